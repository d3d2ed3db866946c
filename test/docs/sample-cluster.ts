/*
 * The manual's example cluster in virtual time, with the sample files of `deploy/`. The daemons and
 * the commands run their real code. Only ssh, systemd and the view of processes are imitated.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Configuration, IpcClient, IpcError } from '@baton/hadoop'
import { JournalEpochs, readJournalNodeConfig } from '@baton/journal'
import { NamespaceProtocol, ReferenceNameNode } from '@baton/reference-namenode'
import { BUILD } from '@baton/runtime'
import { parseZooCfg, startServer, withMyId } from '@baton/server'
import { Simulation } from '@baton/simulation'
import { Zkfc } from '@baton/zkfc/daemon'
import { run } from '../../packages/cli/test/test-io.ts'
import { ROOT } from '../support/paths.ts'
import { NAMESERVICE, RPC_PORT } from '../simulated/worlds/controllers/cluster-conf.ts'
import { formatZkMain, localProcesses } from '../simulated/worlds/controllers/programs.ts'
import { simHttp } from '../simulated/worlds/journal/sim-http.ts'
import { startTestJournalNode } from '../../packages/journal/test/test-journal-node.ts'

const CONF = '/etc/hadoop/conf'
const NAMENODES = ['nn1', 'nn2']
const THREE = [1, 2, 3]
const SSH_CONNECT_MS = 30_000
const UNITS = ['hadoop-hdfs-namenode', 'baton-zkfc']
  .map(name => `Id=${name}.service\nLoadState=loaded\nActiveState=active\nUnitFileState=enabled`)
  .join('\n\n')

const sample = name => readFileSync(join(ROOT, 'deploy/conf', name), 'utf8')
const FILES = {
  [`${CONF}/core-site.xml`]: sample('core-site.xml'),
  // The cluster has no power switch, so it lacks the sample's second fencing method.
  [`${CONF}/hdfs-site.xml`]: sample('hdfs-site.xml').replace(/shell\(.*\)/, ''),
  '/etc/baton/fencing/id_ecdsa': 'a key',
}

export class SampleCluster {
  sim = new Simulation({ seed: 1, wallTimeAtStartMs: Date.parse('2026-03-02T09:14:00Z') })
  #processes = new Map()
  #nameNodes = new Map()

  /** Starts the cluster. nn1 is then active, and has written some edits. */
  async start() {
    const names = [...NAMENODES, ...THREE.flatMap(n => [`jn${n}`, `zk${n}`]), 'worker']
    for (const name of names) this.#install(this.host(name))
    for (const n of THREE) this.#startServer(n)
    for (const n of THREE) await this.#run(`jn${n}`, startJournalNode)
    await this.sim.runFor(2000)
    await this.#run('nn1', async (runtime, conf) => {
      await formatZkMain(conf.with([['dfs.ha.namenode.id', 'nn1']]), runtime)
      await ReferenceNameNode.format({
        runtime,
        conf,
        nameserviceId: NAMESERVICE,
        namenodeId: 'nn1',
      })
    })
    for (const id of NAMENODES) await this.#startNameNode(id)
    for (const name of ['dn1', 'dn2', 'dn3']) this.#startDataNode(name)
    for (const id of NAMENODES) await this.#startController(id)
    await this.#write('nn1', 20)
    await this.sim.runFor(10_000)
    return this
  }

  host(name) {
    return this.sim.host(`${name}.example.com`)
  }

  /** Runs a command on the host `name`, on a terminal without colours. */
  async baton(name, line) {
    const host = this.host(name)
    let onLoaded
    let result
    const loaded = new Promise(resolve => (onLoaded = resolve))
    let runtime
    const io = {
      columns: () => 110,
      defaultConfDirectory: CONF,
      localAddresses: () => [host.ip],
      runtime: () => (runtime ??= new Promise(resolve => onLoaded(host.spawn('baton', resolve)))),
    }
    const ended = run(line.split(' '), { env: { NO_COLOR: '1' }, io }).then(ran => (result = ran))
    // Virtual time must not pass while the command's modules are loading.
    await Promise.race([loaded, ended])
    await this.sim.runUntil(() => result !== undefined)
    return result
  }

  #install(host) {
    for (const [path, text] of Object.entries(FILES)) host.disk.put(path, Buffer.from(text))
    host.onExec(async command => {
      const answer = (exitCode, stdout, stderr = '') => ({
        exitCode,
        stdout,
        stderr,
        timedOut: false,
      })
      if (command[0] === 'systemctl') return answer(0, UNITS)
      if (command[0] !== 'ssh') return answer(127, '')
      const target = this.sim.network.find(command[command.indexOf('--') + 1])
      if (!this.sim.network.blocked(host, target)) return answer(0, 'baton-login\n')
      await this.sim.sleep(SSH_CONNECT_MS)
      return answer(255, '', `ssh: connect to host ${target.name} port 22: Connection timed out\n`)
    })
  }

  /** Runs `work` in a new process, which stays alive. */
  async #run(name, work) {
    let isDone = false
    this.host(name).spawn('main', async (runtime, self) => {
      const from = { directory: CONF, disk: runtime.disk, env: {}, systemProperties: {} }
      await work(runtime, await Configuration.load({ ...from, overrides: [], warn() {} }), self)
      isDone = true
    })
    await this.sim.runUntil(() => isDone)
  }

  #startServer(id) {
    const text = `${sample('zoo-ensemble.cfg')}\npreAllocSize=64\n`
    const config = withMyId(parseZooCfg(text, 'zoo.cfg'), id)
    this.host(`zk${id}`).spawn('server', runtime => startServer({ runtime, config }))
  }

  #startNameNode(namenodeId) {
    return this.#run(namenodeId, async (runtime, conf, self) => {
      const whose = { nameserviceId: NAMESERVICE, namenodeId }
      const startHttp = asHadoop(simHttp(runtime.network))
      this.#processes.set(namenodeId, {
        get process() {
          return self.alive ? self : undefined
        },
      })
      this.#nameNodes.set(
        namenodeId,
        await ReferenceNameNode.start({ runtime, conf, ...whose, startHttp }),
      )
    })
  }

  async #startController(namenodeId) {
    const world = {
      sim: { host: name => this.host(name) },
      nameNodes: this.#processes,
      runningNameNodes: this.#nameNodes,
      activeNameNodes: () => [],
      observe() {},
    }
    await this.#run(namenodeId, (runtime, conf) =>
      new Zkfc({
        runtime,
        conf,
        identity: { nameserviceId: NAMESERVICE, namenodeId },
        localProcesses: localProcesses(world, namenodeId),
        openJournal: own => JournalEpochs.open(own, NAMESERVICE, runtime.network),
        stateDirectory: '/var/lib/baton-zkfc',
        user: 'hdfs',
      }).start(),
    )
    await this.sim.runUntil(() => this.#nameNodes.get('nn1').state === 'active')
  }

  #startDataNode(name) {
    this.host('worker').spawn(name, runtime => {
      const ipc = new IpcClient(runtime, { user: 'hdfs' })
      const beat = id =>
        this.#call(ipc, id, NamespaceProtocol.sendHeartbeat, { name }).catch(error => {
          // A DataNode keeps trying while its NameNode is down.
          if (!(error instanceof IpcError)) throw error
        })
      NAMENODES.forEach(beat)
      runtime.clock.every(3000, () => NAMENODES.forEach(beat))
    })
  }

  #write(id, count) {
    return this.#run('worker', async runtime => {
      const ipc = new IpcClient(runtime, { user: 'hdfs' })
      for (let n = 0; n < count; n++)
        await this.#call(ipc, id, NamespaceProtocol.mkdir, { path: `/${n}` })
    })
  }

  #call(ipc, id, method, request) {
    const address = { host: this.host(id).name, port: RPC_PORT }
    return ipc.call(address, method, request, { rpcTimeoutMs: 5000 })
  }
}

/** Lets the stand-in NameNode report the version that an operator's NameNode would. */
function asHadoop(startHttp) {
  const body = Buffer.from(JSON.stringify({ beans: [{ Version: '3.4.3, r9d50c68' }] }))
  const version = { status: 200, headers: { 'Content-Length': String(body.length) }, body }
  return (address, answer) =>
    startHttp(address, async (target, request) =>
      target.endsWith('Version') ? version : answer(target, request),
    )
}

function startJournalNode(runtime, conf, { host }) {
  return startTestJournalNode({
    runtime,
    config: readJournalNodeConfig(conf),
    startHttp: simHttp(runtime.network),
    hostName: host.name,
    localAddresses: [host.ip],
    version: BUILD.version,
    growthBytes: 4096,
  })
}
