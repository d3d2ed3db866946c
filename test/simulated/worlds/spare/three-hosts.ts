/**
 * The usual small site: three hosts with a JournalNode and a coordination server each, and NameNodes
 * with controllers on the first two. A fourth host can run the NameNode of a second journal, which
 * the site files of the others do not name.
 */
import { askWord, readSrvr } from '@baton/client'
import { Configuration, HAServiceProtocol, IpcClient, IpcError } from '@baton/hadoop'
import { RemoteException, ServiceException } from '@baton/hadoop'
import { JournalEpochs } from '@baton/journal'
import { NamespaceProtocol, ReferenceNameNode } from '@baton/reference-namenode'
import { readZooCfg, startServer } from '@baton/server'
import { Simulation } from '@baton/simulation'
import { Zkfc } from '@baton/zkfc/daemon'
import { NAMESERVICE, RPC_PORT } from '../controllers/cluster-conf.ts'
import { startJournalNode } from '../controllers/journal-quorum.ts'
import { formatZkMain, localProcesses } from '../controllers/programs.ts'
import { simHttp } from '../journal/sim-http.ts'

/** A NameNode has the name of its host. */
export const HOSTS = ['h1', 'h2', 'h3']
export const SECOND = { host: 'h4', nameservice: 'second' }

const describeNameservice = (name, hosts) => [
  ['dfs.nameservices', name],
  [`dfs.ha.namenodes.${name}`, hosts.join(',')],
  [`dfs.namenode.shared.edits.dir.${name}`, `qjournal://h1:8485;h2:8485;h3:8485/${name}`],
  ...hosts.flatMap(host => [
    [`dfs.namenode.rpc-address.${name}.${host}`, `${host}:${RPC_PORT}`],
    [`dfs.namenode.http-address.${name}.${host}`, `${host}:9870`],
  ]),
]
export const SECOND_SITE = describeNameservice(SECOND.nameservice, [SECOND.host, 'h5'])
export const SITE = [
  ...describeNameservice(NAMESERVICE, ['h1', 'h2']),
  ['dfs.ha.automatic-failover.enabled', 'true'],
  ['dfs.ha.fencing.methods', 'shell(power-off)'],
  ['dfs.ha.zkfc.port', '18019'],
  ['ha.zookeeper.quorum', 'h1:2181,h2:2181,h3:2181'],
  // A roll would repair the damage that the tests are about.
  ['baton.zkfc.roll-edits', 'false'],
]
const ZOO_CFG = [
  ...['dataDir=/zk', 'clientPort=2181', 'clientPortAddress=0.0.0.0', 'preAllocSize=64'],
  ...['tickTime=1000', 'initLimit=10', 'syncLimit=3'],
  ...HOSTS.map((host, at) => `server.${at + 1}=${host}:2888:3888`),
].join('\n')
const forever = () => new Promise(() => {})

/** Like service authorization with Kerberos, this admits only the NameNodes to a JournalNode. */
async function authorize(_protocol, { user }) {
  if (user === 'hdfs') return
  const className = 'org.apache.hadoop.security.authorize.AuthorizationException'
  throw new ServiceException(className, `User ${user} is not authorized for this protocol`)
}

export class ThreeHosts {
  readonly sim: Simulation
  /** `localProcesses` reads these two. */
  readonly nameNodes = new Map()
  readonly runningNameNodes = new Map()
  readonly #processes = new Map()

  constructor(seed: number) {
    this.sim = new Simulation({ seed })
  }

  /** Resolves with an idle cluster in which h1 is active. */
  static async start(seed: number): Promise<ThreeHosts> {
    const cluster = new ThreeHosts(seed)
    const { sim } = cluster
    for (const [at, host] of HOSTS.entries()) {
      sim.host(host).disk.put('/zk/myid', Buffer.from(String(at + 1)))
      sim.host(host).disk.put('/zoo.cfg', Buffer.from(ZOO_CFG))
      cluster.start(host, 'journalnode')
      cluster.start(host, 'server')
    }
    await cluster.until(() => cluster.hasServingMajority())
    await cluster.run('h1', async runtime => {
      await formatZkMain(Configuration.fromEntries(SITE), runtime)
      await ReferenceNameNode.format(nameNodeOptions('h1', runtime))
    })
    for (const host of ['h1', 'h2']) {
      cluster.start(host, 'namenode')
      await sim.runUntil(() => cluster.runningNameNodes.has(host))
      cluster.start(host, 'zkfc')
      await cluster.until(() => cluster.write('h1'))
    }
    await sim.runFor(1_000)
    return cluster
  }

  async addSecondJournal(): Promise<void> {
    const { host } = SECOND
    await this.run(host, runtime => ReferenceNameNode.format(nameNodeOptions(host, runtime)))
    this.start(host, 'namenode')
    const request = { source: 'user' }
    await this.until(() => this.call(host, HAServiceProtocol.transitionToActive, request))
    await this.until(() => this.write(host))
  }

  /** Starts a daemon, and first kills the one that runs. `entries` override a controller's site files. */
  start(host: string, part: keyof typeof PROGRAMS, entries = []): void {
    this.processOf(host, part)?.kill()
    const main = (runtime, self) => PROGRAMS[part]({ cluster: this, host, runtime, self, entries })
    const process = this.sim.host(host).spawn(part, main)
    this.#processes.set(`${host}/${part}`, process)
    if (part === 'namenode') this.nameNodes.set(host, { process })
  }

  processOf(host: string, part: string) {
    const process = this.#processes.get(`${host}/${part}`)
    return process?.alive ? process : undefined
  }

  /** Runs a command on a host, and resolves with its result. */
  async run(host: string, command) {
    const results = []
    const process = this.sim.host(host).spawn('command', async runtime => {
      results.push(await command(runtime))
    })
    await this.sim.runUntil(() => results.length > 0, { limitMs: 120_000 })
    process.kill()
    return results[0]
  }

  /** Resolves with true if the NameNode of `host` has answered a client's call without an error. */
  call(host: string, method, request = {}): Promise<boolean> {
    return this.run('client', async runtime => {
      try {
        const client = new IpcClient(runtime, { user: 'hdfs', connectTimeoutMs: 2_000 })
        await client.call({ host, port: RPC_PORT }, method, request, { rpcTimeoutMs: 5_000 })
        return true
      } catch (error) {
        if (error instanceof IpcError || error instanceof RemoteException) return false
        throw error
      }
    })
  }

  write(host: string): Promise<boolean> {
    return this.call(host, NamespaceProtocol.append, { path: '/log', entry: 'entry' })
  }

  hasServingMajority(): Promise<boolean> {
    return this.run('client', async runtime => {
      const answers = await Promise.all(
        HOSTS.map(host => askWord(runtime, { host, port: 2181 }, 'srvr')),
      )
      const modes = answers.map(({ text = '' }) => readSrvr(text).mode)
      return modes.includes('leader') && modes.includes('follower')
    })
  }

  async until(isReached: () => Promise<boolean>): Promise<void> {
    const untilMs = this.sim.now + 30_000
    while (!(await isReached())) {
      if (this.sim.now > untilMs) throw this.sim.failure(`never reached: ${isReached}`)
      await this.sim.runFor(250)
    }
  }
}

function nameNodeOptions(host, runtime) {
  const isSecond = host === SECOND.host
  return {
    runtime,
    conf: Configuration.fromEntries(isSecond ? SECOND_SITE : SITE),
    nameserviceId: isSecond ? SECOND.nameservice : NAMESERVICE,
    namenodeId: host,
    superuser: 'hdfs',
    startHttp: simHttp(runtime.network),
    tailIntervalMs: 2_000,
  }
}

const PROGRAMS = {
  async journalnode({ host, runtime }) {
    await startJournalNode(host, runtime, [], { authorize, version: '0.0.0' })
    await forever()
  },
  async server({ runtime }) {
    const config = await readZooCfg(runtime.disk, '/zoo.cfg')
    await (
      await startServer({ runtime, config })
    ).whenEnded
  },
  async namenode({ cluster, host, runtime, self }) {
    const node = await ReferenceNameNode.start(nameNodeOptions(host, runtime))
    cluster.runningNameNodes.set(host, node)
    self.exit((await node.whenEnded).exitCode)
  },
  async zkfc({ cluster, host, runtime, self, entries }) {
    const { sim, nameNodes, runningNameNodes } = cluster
    const world = { sim, nameNodes, runningNameNodes, observe() {}, activeNameNodes: () => [] }
    const zkfc = new Zkfc({
      runtime,
      conf: Configuration.fromEntries([...SITE, ...entries]),
      identity: { nameserviceId: NAMESERVICE, namenodeId: host },
      localProcesses: localProcesses(world, host),
      listeners: [],
      stateDirectory: '/state',
      user: 'hdfs',
      openJournal: conf => JournalEpochs.open(conf, NAMESERVICE, runtime.network),
    })
    await zkfc.start()
    self.exit((await zkfc.whenEnded).exitCode)
  },
}
