import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Application } from '../harness/application.ts'
import { canConnect, run, until } from '../harness/child.ts'
import type { Child, Ended, Teardown } from '../harness/child.ts'
import type { Fabric } from '../harness/ensemble.ts'
import { fourLetterWord } from '../harness/four-letter-word.ts'
import { MAIN } from '../harness/hadoop-cluster.ts'
import type { ControllerKind } from '../harness/hadoop-cluster.ts'
import { withNames } from '../harness/host-cluster.ts'
import { classesOf, javaCommand, quickestHadoop } from '../harness/java.ts'
import { nameNodeBean } from '../harness/name-node-beans.ts'
import { NameNodeProbe } from '../harness/name-node-probe.ts'
import { NamespaceFabric } from '../harness/namespace-fabric.ts'
import { temporaryDirectory } from '../harness/paths.ts'
import { startRelay } from '../harness/relay.ts'
import { writeSite } from '../harness/site.ts'
import { createSshKey, sshServerCommand } from '../harness/ssh-server.ts'
import { unitEnvironment } from '../harness/systemd-unit.ts'
import { SERVER_LINES } from '../harness/zookeeper.ts'
import { hold } from './hold.ts'
import { Part } from './part.ts'
import { PORTS } from './schedule.ts'
import type { Setup } from './schedule.ts'

const DATA_NODE_HOST = 7
const CLIENT_HOST = 8
const ALL_HOSTS = [1, 2, 3, 4, 5, 6, DATA_NODE_HOST, CLIENT_HOST]
const DATA_NODES = ['dn1', 'dn2', 'dn3']
const FENCING = { sshfence: 'sshfence', true: 'shell(/bin/true)' }
const CHEAP_JAVA = ['-Xms48m', '-Xmx256m', '-XX:CICompilerCount=1']

/**
 * A complete HDFS that runs one schedule after another. Hosts 1 to 3 are for the NameNodes, and hosts
 * 4 to 6 for the servers if these run apart. Each of them has its own disk.
 */
export class Cluster {
  readonly parts: Part[] = []
  readonly applications = new Map<string, Application>()
  readonly fabric: NamespaceFabric
  readonly logs: string
  controllers: ControllerKind = 'baton'
  /** Asks each NameNode from its own host, which no failure of the network hinders. */
  probe = new NameNodeProbe({})
  #setup: Setup
  #runCount = 0
  readonly #teardown: Teardown
  readonly #program: readonly string[]
  readonly #directory: string
  readonly #named: Fabric

  private constructor(
    teardown: Teardown,
    program: readonly string[],
    setup: Setup,
    fabric: NamespaceFabric,
    directory: string,
  ) {
    this.#teardown = teardown
    this.#program = program
    this.#setup = setup
    this.fabric = fabric
    this.#directory = directory
    this.#named = withNames(fabric, ALL_HOSTS.length, directory)
    this.logs = join(directory, 'logs')
    mkdirSync(this.logs)
  }

  /** Starts all but the controllers and applications. `program` is the command that runs Baton. */
  static async start(teardown: Teardown, program: readonly string[], setup: Setup) {
    const { path, remove } = temporaryDirectory('chaos')
    teardown.add(remove)
    const fabric = await NamespaceFabric.create(ALL_HOSTS.length)
    teardown.add(() => fabric.close())
    await fabric.useGateway()
    const cluster = new Cluster(teardown, program, setup, fabric, path)
    await cluster.#mountDisks()
    cluster.#configure()
    await cluster.#startServers()
    await cluster.#startHdfs()
    return cluster
  }

  /** True if the cluster has the hosts that this setup needs. */
  fits({ namenodes, servers }: Setup): boolean {
    return namenodes === this.#setup.namenodes && servers === this.#setup.servers
  }

  /** Returns the numbers of the hosts that a word of a schedule names. */
  hostsOf(place: string): readonly number[] {
    const servers = this.#setup.servers === 'apart' ? [4, 5, 6] : [1, 2, 3]
    const [, kind, number] = /^(host|server)(\d)$/.exec(place) ?? []
    if (kind !== undefined) return [Number(number) + (kind === 'host' ? 0 : servers[0] - 1)]
    const namenodes = ALL_HOSTS.slice(0, Number(this.#setup.namenodes))
    const others = { datanodes: [DATA_NODE_HOST], clients: [CLIENT_HOST], all: ALL_HOSTS }
    return { namenodes, servers, ...others }[place] ?? []
  }

  /** Returns the daemons that a word names: `jn1`, all `jn`, or all on `host1`. */
  partsOf(word: string): Part[] {
    return this.parts.filter(
      ({ name, host }) =>
        [name, name.replace(/\d$/, '')].includes(word) || this.hostsOf(word).includes(host),
    )
  }

  address(host: number): string {
    return this.fabric.clientAddress(host).host
  }

  disk(host: number): string {
    return join(this.#directory, `disk${host}`)
  }

  baton(host: number, args: readonly string[]): Promise<Ended> {
    return this.#run(host, [...this.#program, ...args])
  }

  hadoop(host: number, tool: keyof typeof MAIN, args: readonly string[]): Promise<Ended> {
    return this.#run(host, [...this.#java(host, MAIN[tool]), ...args])
  }

  /**
   * Makes nn1 active under new controllers. These get a new znode and a new state directory, so that
   * they know nothing of earlier schedules.
   */
  async reset(setup: Setup, controllers: ControllerKind): Promise<void> {
    const [first, ...others] = this.partsOf('zkfc')
    await this.#deactivate()
    this.#setup = setup
    this.controllers = controllers
    this.#runCount += 1
    this.#configure()
    succeeded(await this.baton(1, ['zkfc', '-formatZK', '-nonInteractive']))
    first.start()
    const isActive = async (): Promise<boolean> => (await this.probe.state('nn1')) === 'active'
    await until('nn1 is active', isActive, { everyMs: 250, watch: [first.child] })
    for (const part of others) part.start()
    if (this.applications.size === 0) await this.#startApplications()
    for (const { name, child } of others) {
      const watches = (): boolean => /should become standby|lockHeldByOther/.test(child.log)
      await until(`${name} watches the lock`, watches, { everyMs: 250, watch: [child] })
    }
  }

  /**
   * Ends the controllers and makes a standby active. The active NameNode would answer from memory,
   * and so hide an edit that the JournalNodes have lost.
   */
  async activateAnother(): Promise<void> {
    const wereActive = await this.#deactivate()
    const [{ name }] = this.partsOf('nn').filter(part => !wereActive.includes(part.name))
    await this.probe.forceActive(name)
  }

  /** Ends the controllers, sends the active NameNodes to standby, and returns their names. */
  async #deactivate(): Promise<readonly string[]> {
    for (const part of this.partsOf('zkfc')) {
      const release = part.holdDown('SIGKILL')
      await part.child?.exited
      release()
    }
    const active = await this.probe.active(60_000)
    for (const id of active) await this.probe.forceStandby(id)
    return active
  }

  /** Returns what does not work yet, or undefined if the cluster is whole. */
  async problem(): Promise<string | undefined> {
    const dead = this.parts.find(part => part.child !== undefined && part.running === undefined)
    if (dead !== undefined) return `${dead.name} does not run`
    for (const { name, host } of this.partsOf('zk')) {
      const answer = await fourLetterWord(this.fabric.clientAddress(host), 'srvr')
      if (!answer.includes('Mode: ')) return `${name} does not serve`
    }
    for (const { name, host } of this.partsOf('jn')) {
      if (!(await canConnect(this.address(host), PORTS.journal))) return `${name} does not listen`
    }
    for (const { name, host } of this.partsOf('nn')) {
      const state = await this.probe.state(name)
      if (state !== 'active' && state !== 'standby') return `${name} does not answer`
      // A NameNode that exits during the request is found by the next call.
      const read = (bean: string) =>
        nameNodeBean(PORTS.http, bean, this.address(host)).catch((error: unknown) => ({
          FSState: String(error),
        }))
      const { FSState } = await read('FSNamesystemState')
      if (FSState !== 'Operational') return `the state of ${name} is ${FSState}`
      // After a cut, TCP may hold back the DataNodes' reports of new blocks for many seconds.
      const { LiveNodes = '{}' } = await read('NameNodeInfo')
      const heard = Object.values(JSON.parse(LiveNodes)).filter(one => one.lastContact <= 3)
      if (heard.length !== DATA_NODES.length) return `${name} lacks DataNodes`
    }
    return undefined
  }

  /** Returns the processor time that this process and all of its children have used. */
  cpuMs(): number {
    const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8')
    const pids = [process.pid, ...children.split(' ').filter(pid => pid !== '')]
    // Fields 14 to 17 count the hundredths of a second of a process and of its former children.
    const ticks = pids.flatMap(pid =>
      readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 15),
    )
    return ticks.reduce((total, each) => total + 10 * Number(each), 0)
  }

  async #mountDisks(): Promise<void> {
    for (const host of new Set([...this.hostsOf('namenodes'), ...this.hostsOf('servers')])) {
      const path = this.disk(host)
      const unmount = await hold(
        `mkdir '${path}'; truncate -s 256M '${path}.img'; mkfs.ext4 -q '${path}.img'
        mount -o loop '${path}.img' '${path}'`,
        `fsfreeze -u '${path}' 2>/dev/null || :; umount -l '${path}'`,
      )
      this.#teardown.add(unmount)
    }
  }

  /** Writes the site files of each host. All timeouts have their defaults. */
  #configure(): void {
    const servers = (port: number): string[] =>
      this.hostsOf('servers').map(host => `${this.address(host)}:${port}`)
    const nameNodes = this.hostsOf('namenodes')
    const addresses = nameNodes.flatMap(host => [
      [`dfs.namenode.rpc-address.mycluster.nn${host}`, `${this.address(host)}:${PORTS.rpc}`],
      [`dfs.namenode.http-address.mycluster.nn${host}`, `${this.address(host)}:${PORTS.http}`],
      [`dfs.namenode.name.dir.mycluster.nn${host}`, `file://${this.disk(host)}/name`],
    ])
    const methods = this.#setup.fencing.split(',').map(method => FENCING[method])
    for (const host of ALL_HOSTS) {
      const core = {
        'ha.zookeeper.quorum': servers(PORTS.zookeeper).join(','),
        'ha.zookeeper.parent-znode': `/run-${this.#runCount}`,
        'hadoop.tmp.dir': join(this.#directory, 'tmp'),
      }
      const hdfs = {
        ...Object.fromEntries(addresses),
        'dfs.ha.namenodes.mycluster': nameNodes.map(each => `nn${each}`).join(','),
        'dfs.ha.namenode.id': nameNodes.includes(host) ? `nn${host}` : undefined,
        'dfs.namenode.shared.edits.dir': `qjournal://${servers(PORTS.journal).join(';')}/mycluster`,
        'dfs.journalnode.edits.dir': join(this.disk(host), 'journal'),
        'dfs.namenode.resource.du.reserved': '1048576',
        'dfs.namenode.safemode.extension': '0',
        'dfs.ha.fencing.methods': methods.join('\n'),
        'dfs.ha.fencing.ssh.private-key-files': join(this.#directory, 'key'),
        'baton.zkfc.state-dir': join(this.disk(host), `state-${this.#runCount}`),
      }
      writeSite(this.#configuration(host), { core, hdfs })
    }
  }

  async #startServers(): Promise<void> {
    const hosts = this.hostsOf('servers')
    const peers = hosts.map((host, at) => `server.${at + 1}=${this.address(host)}:2888:3888`)
    for (const [at, host] of hosts.entries()) {
      const data = join(this.disk(host), 'zookeeper')
      mkdirSync(data)
      writeFileSync(join(data, 'myid'), `${at + 1}\n`)
      const file = join(this.#configuration(host), 'zoo.cfg')
      const own = [`dataDir=${data}`, `clientPort=${PORTS.zookeeper}`, 'preAllocSize=1024']
      const lines = [...SERVER_LINES, 'initLimit=10', 'syncLimit=5', ...own, ...peers]
      writeFileSync(file, `${lines.join('\n')}\n`)
      const server = (): string[] => [...this.#program, 'server', file]
      this.#add(`zk${at + 1}`, host, server, 'baton-server.service').start()
      const journalNode = (): string[] => [...this.#program, 'journalnode']
      this.#add(`jn${at + 1}`, host, journalNode, 'baton-journalnode.service').start()
    }
    await this.#untilWhole()
  }

  async #startHdfs(): Promise<void> {
    const key = join(this.#directory, 'key')
    await createSshKey(key)
    succeeded(await this.hadoop(1, 'nn', ['-format', '-nonInteractive']))
    const [, ...standbys] = this.hostsOf('namenodes')
    for (const host of standbys) {
      cpSync(join(this.disk(1), 'name'), join(this.disk(host), 'name'), { recursive: true })
    }
    const relays = {}
    for (const host of this.hostsOf('namenodes')) {
      const address = this.address(host)
      const sshd = sshServerCommand(join(this.#configuration(host), 'sshd'), { address, key })
      this.#add(`sshd${host}`, host, () => sshd).start()
      this.#add(`nn${host}`, host, () => this.#java(host, MAIN.nn)).start()
      this.#add(`zkfc${host}`, host, () =>
        this.controllers === 'baton' ? [...this.#program, 'zkfc'] : this.#java(host, MAIN.zkfc),
      )
      const rpc = await startRelay(this.#teardown, {
        path: join(this.#directory, `nn${host}.sock`),
        target: { host: address, port: PORTS.rpc },
        wrap: command => this.fabric.command(host, command),
      })
      relays[`nn${host}`] = { rpc }
    }
    this.probe = new NameNodeProbe(relays)
    this.#teardown.add(() => this.probe.close())
    this.#add('datanodes', DATA_NODE_HOST, () => [
      ...this.#java(DATA_NODE_HOST, 'DataNodes', [classesOf('DataNodes')]),
      this.address(DATA_NODE_HOST),
      ...DATA_NODES.map(name => join(this.#directory, name)),
    ]).start()
    await this.#untilWhole()
  }

  async #startApplications(): Promise<void> {
    const advice = succeeded(await this.baton(1, ['client-config', '--json']))
    const kinds = Object.entries({ default: {}, advised: JSON.parse(advice.stdout) })
    const started = kinds.map(async ([name, settings]) => {
      const options = { name, settings, host: CLIENT_HOST, works: { directories: 1000 } }
      const application = await Application.start(this, options)
      await application.untilRests()
      this.applications.set(name, application)
    })
    await Promise.all(started)
  }

  startJava(program: string, name: string, host: number, args: readonly string[]): Child {
    return this.#teardown.start({
      name,
      command: this.#named.command(host, [
        ...this.#java(host, program, [classesOf(program)]),
        ...args,
      ]),
      logFile: join(this.logs, `${name}.log`),
      stdin: 'pipe',
    })
  }

  async #untilWhole(): Promise<void> {
    const isWhole = async (): Promise<boolean> => (await this.problem()) === undefined
    const watch = this.parts.flatMap(({ child }) => child ?? [])
    await until('the cluster has started', isWhole, { everyMs: 500, watch })
  }

  #add(name: string, host: number, command: () => readonly string[], unit?: string): Part {
    const part = new Part(this.#teardown, name, host, () => ({
      command: this.#named.command(host, command()),
      logFile: join(this.logs, `${name}.log`),
      env: { ...(unit && unitEnvironment(unit)), HADOOP_CONF_DIR: this.#configuration(host) },
      cwd: this.#directory,
    }))
    this.parts.push(part)
    return part
  }

  #run(host: number, command: readonly string[]): Promise<Ended> {
    const env = { HADOOP_CONF_DIR: this.#configuration(host) }
    return run(this.#named.command(host, command), { env })
  }

  #java(host: number, main: string, classes: readonly string[] = []): string[] {
    return javaCommand('hadoop', main, {
      flags: [...CHEAP_JAVA, ...quickestHadoop(), `-Dhadoop.log.dir=${this.#directory}`],
      classPath: [this.#configuration(host), ...classes],
    })
  }

  #configuration(host: number): string {
    return join(this.#directory, `conf${host}`)
  }
}

function succeeded(ended: Ended): Ended {
  if (ended.exitCode !== 0)
    throw new Error(`a command exited with ${ended.exitCode}: ${ended.text}`)
  return ended
}
