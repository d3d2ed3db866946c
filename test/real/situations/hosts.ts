import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { IpcClient } from '@baton/hadoop'
import { NamespaceProtocol } from '@baton/reference-namenode'
import { createNodeRuntime } from '@baton/runtime/node'
import { canConnect, freePorts, run, until } from '../../support/child.ts'
import type { Child, ChildOptions, Ended, Teardown } from '../../support/child.ts'
import { eventsIn } from '../../support/controller-events.ts'
import { BATON, temporaryDirectory } from '../../support/paths.ts'
import { writeSite } from '../../support/site.ts'
import type { Client } from './client.ts'
import { startDataNodes } from './data-nodes.ts'

/*
 * A small cluster of three hosts. Each host is a loopback address with its own files and processes.
 * All run a coordination server and a JournalNode, and normally the first two also a NameNode and
 * its controller. The methods of `Host` are the things that an operator can do there.
 */

export const DAEMONS = ['baton-server', 'baton-journalnode', 'namenode', 'baton-zkfc'] as const
export type Daemon = (typeof DAEMONS)[number]

/** The default ports of Hadoop and ZooKeeper. Each host uses free ports in their place. */
const USUAL_PORTS = [2181, 2888, 3888, 8485, 8480, 8020, 9870, 8019] as const
type UsualPort = (typeof USUAL_PORTS)[number]

/**
 * The daemons that must be listening before the other daemons start, each with its default port.
 */
const LISTENS_AT: Readonly<Partial<Record<Daemon, UsualPort>>> = {
  'baton-server': 2181,
  'baton-journalnode': 8485,
}

const NUMBERS = [1, 2, 3]
const NAMESERVICE = 'mycluster'
const EVERY_HOST = {
  core: {
    'ha.zookeeper.session-timeout.ms': '6000',
    'ha.health-monitor.rpc-timeout.ms': '3000',
    'ha.failover-controller.graceful-fence.rpc-timeout.ms': '1000',
  },
  hdfs: {
    'dfs.ha.tail-edits.in-progress': 'true',
    'dfs.ha.fencing.ssh.private-key-files': undefined,
    'baton.fencing.ssh.rehearsal': undefined,
    'baton.zkfc.fencing-rehearsal.interval.ms': '1000',
    // Give the controller more time to see that a killed NameNode process is gone. On a busy
    // machine, the kernel may need longer than the default limit to end the process.
    'baton.zkfc.process-evidence.limit.ms': '5000',
  },
}

/** A unit whose daemon has exited, and that systemd is about to start again. */
interface RestartingUnit {
  readonly daemon: Daemon
  readonly name: string
  readonly journal: string
}

export class Hosts {
  readonly directory: string
  readonly all: readonly Host[]
  /** The client that measures the outage, if the current test case has one. */
  client: Client | undefined
  /** The number of hosts that the files list as NameNodes. */
  #nameNodeCount = 2
  readonly #teardown: Teardown
  #hasDataNodes = false

  private constructor(directory: string, ports: readonly number[], teardown: Teardown) {
    this.directory = directory
    this.#teardown = teardown
    writeFileSync(join(directory, 'fence.sh'), FENCE_SCRIPT, { mode: 0o755 })
    this.all = NUMBERS.map(number => {
      const own = ports.slice((number - 1) * USUAL_PORTS.length)
      return new Host(this, number, new Map(USUAL_PORTS.map((port, at) => [port, own[at] ?? 0])))
    })
    for (const host of this.all) host.writeFiles()
  }

  /** Formats the cluster and starts all daemons. Does not wait for an active NameNode. */
  static async start(teardown: Teardown): Promise<Hosts> {
    const { path, remove } = temporaryDirectory('hosts')
    teardown.add(remove)
    const ports = await freePorts(NUMBERS.length * USUAL_PORTS.length)
    const hosts = new Hosts(path, ports, teardown)
    const [first] = hosts.all
    if (first === undefined) throw new Error('there is no host')
    for (const daemon of ['baton-server', 'baton-journalnode'] as const) {
      await Promise.all(hosts.all.map(host => host.start(daemon)))
    }
    const formats = ['zkfc -formatZK', 'reference-namenode --id nn1 --format']
    for (const { exitCode, text } of await Promise.all(formats.map(one => first.baton(one)))) {
      if (exitCode !== 0) throw new Error(`cannot format: ${text}`)
    }
    for (const daemon of ['namenode', 'baton-zkfc'] as const) {
      for (const host of hosts.all) await host.start(daemon)
    }
    return hosts
  }

  /** Finds a host by its name or its address. */
  host(name: string): Host {
    const found = this.all.find(host => host.name === name || host.address === name)
    if (found === undefined) throw new Error(`there is no host "${name}"`)
    return found
  }

  start(options: ChildOptions): Child {
    return this.#teardown.start(options)
  }

  atTeardown(cleanUp: () => void): void {
    this.#teardown.add(cleanUp)
  }

  /** Cuts or restores the network between the NameNodes and the services and clients. */
  setNetworkDown(isDown: boolean): void {
    if (this.client !== undefined) this.client.isCutOff = isDown
    for (const host of this.all) {
      for (const daemon of ['baton-server', 'baton-journalnode'] as const) {
        host.running(daemon).signal(isDown ? 'SIGSTOP' : 'SIGCONT')
      }
    }
  }

  /** Begins a new segment of the edit log, like `hdfs dfsadmin -rollEdits`. */
  async rollEdits(): Promise<void> {
    const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
    const roll = ({ rpcAddress }: Host): Promise<unknown> =>
      client.call(rpcAddress, NamespaceProtocol.rollEdits, {}, { rpcTimeoutMs: 30_000 })
    try {
      await Promise.any(this.nameNodes.map(roll))
    } finally {
      client.close()
    }
  }

  /** Returns `host:port` of the same service on each host. */
  addresses(port: UsualPort): readonly string[] {
    return this.all.map(host => `${host.address}:${host.port(port)}`)
  }

  /** Makes both NameNodes leave safe mode, like `hdfs dfsadmin -safemode leave`. */
  async leaveSafeMode(): Promise<void> {
    for (const host of this.nameNodes) await host.setSafeMode(false)
  }

  /** Starts the DataNodes, which then run until the end of the test. */
  startDataNodes(): void {
    if (this.#hasDataNodes) return
    this.#hasDataNodes = true
    const reachable = () => this.nameNodes.filter(host => !host.blocksDataNodes)
    this.#teardown.add(startDataNodes(() => reachable().map(host => host.rpcAddress)))
  }

  get nameNodes(): readonly Host[] {
    return this.all.slice(0, this.#nameNodeCount)
  }

  /** Adds the third NameNode to the files of every host, or removes it. */
  listNameNodes(count: 2 | 3): void {
    this.#nameNodeCount = count
    for (const host of this.all) host.writeFiles()
  }

  /** Replaces names such as `host1:2181` in `text` with the real addresses. */
  real(text: string): string {
    return text.replaceAll(/host\d(?::\d+)?/g, name => {
      const [host = '', usual] = name.split(':')
      const port = USUAL_PORTS.find(one => String(one) === usual)
      const { address } = this.host(host)
      return port === undefined ? address : `${address}:${this.host(host).port(port)}`
    })
  }

  /** Replaces the real addresses and paths in `text` with names such as `host1:2181`. */
  named(text: string): string {
    let named = text.replaceAll(this.directory, '/etc/baton')
    for (const host of this.all) {
      for (const port of USUAL_PORTS) named = named.replaceAll(String(host.port(port)), `${port}`)
      named = named.replaceAll(host.address, host.name)
    }
    return named
  }
}

export class Host {
  readonly name: string
  readonly address: string
  readonly namenodeId: string
  readonly hosts: Hosts
  readonly #number: number
  readonly #ports: Map<UsualPort, number>
  readonly #daemons = new Map<Daemon, Child>()
  /**
   * Additional configuration keys that the current test case sets on purpose. Unlike the wrong
   * values below, the simulated operator does not correct them.
   */
  usual: ReadonlyMap<string, string> = new Map()
  /** True if the firewall of this host keeps the DataNodes from its NameNode. */
  blocksDataNodes = false
  /** Additional environment variables of the operator's commands. */
  operatorEnvironment: Readonly<Record<string, string>> = {}
  #restartingUnit: RestartingUnit | undefined
  /**
   * The wrong configuration values that the current test case has written to this host's files, by
   * key.
   */
  readonly #wrong = new Map<string, string>()

  constructor(hosts: Hosts, number: number, ports: Map<UsualPort, number>) {
    this.hosts = hosts
    this.#number = number
    this.#ports = ports
    this.name = `host${number}`
    this.address = `127.0.0.${number}`
    this.namenodeId = `nn${number}`
    for (const name of ['bin', 'conf', 'logs', 'server']) {
      mkdirSync(join(this.directory, name), { recursive: true })
    }
    this.setRestartingUnit(undefined)
  }

  get directory(): string {
    return join(this.hosts.directory, this.name)
  }

  get environment(): Readonly<Record<string, string>> {
    return {
      HADOOP_CONF_DIR: join(this.directory, 'conf'),
      PATH: `${join(this.directory, 'bin')}:${process.env['PATH']}`,
      ...this.operatorEnvironment,
    }
  }

  /** Writes this host's `systemctl` and `journalctl`, which print what systemd's would. */
  setRestartingUnit(unit: RestartingUnit | undefined): void {
    this.#restartingUnit = unit
    const installed = DAEMONS.filter(name => name !== 'namenode' && name !== unit?.name)
    const units = [
      ...installed.map(name => `Id=${name}.service\nLoadState=loaded\nActiveState=inactive`),
      ...(unit ? [`Id=${unit.name}.service\nLoadState=loaded\nSubState=auto-restart`] : []),
    ]
    const outputs = { systemctl: units.join('\n\n'), journalctl: unit?.journal ?? '' }
    for (const [name, output] of Object.entries(outputs)) {
      const script = `#!/bin/sh\ncat <<'END'\n${output}\nEND\n`
      writeFileSync(join(this.directory, 'bin', name), script, { mode: 0o755 })
    }
  }

  /** Does what systemd does for a unit that it restarts. */
  async restartUnit(): Promise<void> {
    if (this.#restartingUnit !== undefined) await this.startAndWait(this.#restartingUnit.daemon)
    this.setRestartingUnit(undefined)
  }

  /**
   * Starts a daemon, and waits until it listens or has exited. Without this wait, the next action of
   * the operator would race with the start.
   */
  async startAndWait(daemon: Daemon): Promise<void> {
    await this.start(daemon)
    if (daemon !== 'namenode' && daemon !== 'baton-zkfc') return
    const child = this.running(daemon)
    const isUp = async (): Promise<boolean> =>
      child.exitCode !== undefined || this.listens(daemon === 'namenode' ? 8020 : 8019)
    await until(`${daemon} listens on ${this.name}`, isUp)
  }

  port(usual: UsualPort): number {
    return this.#ports.get(usual) ?? 0
  }

  get rpcAddress(): { readonly host: string; readonly port: number } {
    return { host: this.address, port: this.port(8020) }
  }

  async listens(port: UsualPort): Promise<boolean> {
    return canConnect(this.address, this.port(port))
  }

  /**
   * Starts a daemon unless it is running, like `systemctl start`. Waits until a server or
   * JournalNode listens.
   */
  async start(daemon: Daemon): Promise<void> {
    this.#run(daemon)
    const port = LISTENS_AT[daemon]
    if (port === undefined) return
    await until(`${daemon} listens on ${this.name}`, () => this.listens(port), {
      watch: [this.running(daemon)],
    })
  }

  /**
   * Starts the NameNode, and waits until its controller has noticed that it runs. Because of this
   * wait, the NameNode that a test starts first wins the election.
   */
  async startNameNode(): Promise<void> {
    await this.startAndWait('namenode')
    const controller = this.running('baton-zkfc')
    const health = (): string | undefined =>
      eventsIn(controller.log).findLast(event => event.kind === 'healthChanged')?.to
    const hasNoticed = (): boolean =>
      controller.exitCode !== undefined || health() !== 'notResponding'
    await until(`the controller on ${this.name} notices its NameNode`, hasNoticed)
  }

  /** Restarts the standby NameNode, and waits until its controller watches the lock again. */
  async restartNameNode(): Promise<void> {
    const controller = this.running('baton-zkfc')
    const count = (kind: string): number =>
      eventsIn(controller.log).filter(event => event.kind === kind).length
    const [leftCount, watchCount] = [count('electionLeft'), count('lockHeldByOther')]
    await this.running('namenode').stop()
    await until('the controller has left the election', () => count('electionLeft') > leftCount)
    await this.start('namenode')
    await until('the controller watches the lock', () => count('lockHeldByOther') > watchCount)
  }

  /**
   * Starts a daemon's process. It does nothing for the NameNode and the controller of a host that
   * the files do not list as a NameNode.
   */
  #run(daemon: Daemon): void {
    const isHere =
      this.hosts.nameNodes.includes(this) ||
      daemon === 'baton-server' ||
      daemon === 'baton-journalnode'
    const running = this.#daemons.get(daemon)
    if (!isHere || (running !== undefined && running.exitCode === undefined)) return
    const args = {
      'baton-server': ['server', join(this.directory, 'conf/zoo.cfg')],
      'baton-journalnode': ['journalnode'],
      'baton-zkfc': ['zkfc'],
      namenode: ['reference-namenode', '--id', this.namenodeId],
    }[daemon]
    const child = this.hosts.start({
      name: `${daemon} on ${this.name}`,
      command: [...BATON, ...args],
      logFile: join(this.directory, 'logs', `${daemon}.log`),
      env: this.environment,
    })
    this.#daemons.set(daemon, child)
    if (daemon === 'namenode') {
      writeFileSync(join(this.hosts.directory, this.namenodeId), `${child.pid}\n`)
    }
  }

  /** Returns `name` as a `Daemon`. Throws if there is no daemon with that name. */
  daemon(name = ''): Daemon {
    const found = DAEMONS.find(one => one === name)
    if (found === undefined) throw new Error(`there is no daemon "${name}"`)
    return found
  }

  async restart(daemon: Daemon): Promise<void> {
    await this.#daemons.get(daemon)?.stop()
    await this.start(daemon)
  }

  /** Sends a signal to a daemon, if this host has one. */
  async signal(daemon: Daemon, signal: 'SIGKILL' | 'SIGSTOP'): Promise<void> {
    const child = this.#daemons.get(daemon)
    child?.signal(signal)
    if (signal === 'SIGKILL') await child?.exited
  }

  async untilNameNodeEnds(): Promise<void> {
    await this.#daemons.get('namenode')?.exited
  }

  running(daemon: Daemon): Child {
    const child = this.#daemons.get(daemon)
    if (child === undefined) throw new Error(`there is no ${daemon} on ${this.name}`)
    return child
  }

  /**
   * Runs the `baton` command on this host. `args` is one string, which a shell splits into
   * arguments.
   */
  async baton(args: string, input = ''): Promise<Ended> {
    const command = ['sh', '-c', `exec ${BATON.join(' ')} ${args}`]
    return run(command, { env: this.environment, input })
  }

  async setSafeMode(isOn: boolean): Promise<void> {
    const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
    const to = this.rpcAddress
    try {
      await client.call(to, NamespaceProtocol.setSafeMode, { on: isOn }, { rpcTimeoutMs: 5_000 })
    } finally {
      client.close()
    }
  }

  /** Writes at least `count` edits to this host's NameNode, by creating deep directories. */
  async writeEdits(count: number): Promise<void> {
    const client = new IpcClient(createNodeRuntime(), { user: userInfo().username })
    const depth = 60
    try {
      for (let done = 0; done < count; done += depth) {
        const path = `/${done}${'/d'.repeat(depth - 1)}`
        await client.call(this.rpcAddress, NamespaceProtocol.mkdir, { path }, { rpcTimeoutMs: 0 })
      }
    } finally {
      client.close()
    }
  }

  /**
   * Makes this host's coordination server the leader. It wins an election against a server that has
   * missed a write.
   */
  async leadEnsemble(): Promise<void> {
    const [current, outdated] = this.hosts.all.filter(host => host !== this)
    if (current === undefined || outdated === undefined) throw new Error('a host is missing')
    const writes = async (): Promise<boolean> => {
      const server = `${this.address}:${this.port(2181)}`
      return (await this.baton(`zkcli -server ${server} set /hadoop-ha x`)).exitCode === 0
    }
    await outdated.signal('baton-server', 'SIGKILL')
    await until('the other two servers have committed a write', writes)
    await current.signal('baton-server', 'SIGKILL')
    await outdated.start('baton-server')
    await until(`${this.name} leads the ensemble`, writes)
    await current.start('baton-server')
  }

  /** Gives the NameNode another RPC address in the files of every host. */
  async moveNameNode(): Promise<void> {
    const [port = 0] = await freePorts(1)
    this.#ports.set(8020, port)
    for (const host of this.hosts.all) host.writeFiles()
  }

  /** Deletes the data of the coordination server, which must not be running. */
  loseCoordinationData(): void {
    rmSync(join(this.directory, 'server/version-2'), { recursive: true })
  }

  /**
   * Imitates a power loss: stops all processes, and makes the fencing script fail for this host.
   */
  async cutPower(): Promise<void> {
    rmSync(join(this.hosts.directory, this.namenodeId))
    for (const daemon of DAEMONS) await this.signal(daemon, 'SIGSTOP')
  }

  /**
   * Writes a wrong value for a key into this host's files. Passing undefined restores the right
   * value.
   */
  set(key: string, value: string | undefined): void {
    if (value === undefined) this.#wrong.delete(key)
    else this.#wrong.set(key, value)
    this.writeFiles()
  }

  restoreConfiguration(): void {
    this.#wrong.clear()
    this.operatorEnvironment = {}
    this.writeFiles()
  }

  isWrong(key: string): boolean {
    return this.#wrong.has(key)
  }

  writeFiles(): void {
    const hosts = this.hosts
    const conf = join(this.directory, 'conf')
    const core: Record<string, string | undefined> = {
      ...EVERY_HOST.core,
      'hadoop.tmp.dir': join(this.directory, 'tmp'),
      'ha.zookeeper.quorum': hosts.addresses(2181).join(','),
    }
    const hdfs: Record<string, string | undefined> = {
      ...EVERY_HOST.hdfs,
      'dfs.ha.namenode.id': this.namenodeId,
      [`dfs.ha.namenodes.${NAMESERVICE}`]: hosts.nameNodes.map(host => host.namenodeId).join(),
      'dfs.ha.fencing.methods': `shell(${hosts.directory}/fence.sh ${hosts.directory}/$target_namenodeid)`,
      'dfs.journalnode.edits.dir': join(this.directory, 'edits'),
      'dfs.journalnode.rpc-address': `${this.address}:${this.port(8485)}`,
      'dfs.journalnode.http-address': `${this.address}:${this.port(8480)}`,
      'dfs.namenode.shared.edits.dir': `qjournal://${hosts.addresses(8485).join(';')}/${NAMESERVICE}`,
      'baton.zkfc.state-dir': join(this.directory, 'state'),
    }
    for (const host of hosts.nameNodes) {
      const suffix = `${NAMESERVICE}.${host.namenodeId}`
      hdfs[`dfs.namenode.rpc-address.${suffix}`] = `${host.address}:${host.port(8020)}`
      hdfs[`dfs.namenode.http-address.${suffix}`] = `${host.address}:${host.port(9870)}`
      hdfs[`dfs.namenode.name.dir.${suffix}`] = `file://${host.directory}/name`
      hdfs[`dfs.ha.zkfc.port.${suffix}`] = String(host.port(8019))
    }
    for (const [key, value] of [...this.usual, ...this.#wrong])
      (key in core ? core : hdfs)[key] = value
    writeSite(conf, { core, hdfs })
    const servers = hosts.all.map(
      (host, at) => `server.${at + 1}=${host.address}:${host.port(2888)}:${host.port(3888)}`,
    )
    const zoo = [
      ...['tickTime=1000', 'initLimit=10', 'syncLimit=5', 'admin.enableServer=false'],
      `dataDir=${this.directory}/server`,
      ...[`clientPort=${this.port(2181)}`, `clientPortAddress=${this.address}`, ...servers],
    ]
    writeFileSync(join(conf, 'zoo.cfg'), `${zoo.join('\n')}\n`)
    writeFileSync(join(this.directory, 'server/myid'), `${this.#number}\n`)
  }
}

/** Kills the process whose id is in the given file, and waits until it is gone. */
const FENCE_SCRIPT = `#!/bin/sh
[ -e "$1" ] || { echo "that host does not answer" >&2; exit 2; }
pid=$(cat "$1")
kill -9 "$pid" 2>/dev/null
tries=0
while kill -0 "$pid" 2>/dev/null && ! grep -q '^State:.Z' "/proc/$pid/status" 2>/dev/null; do
  tries=$((tries + 1))
  [ "$tries" -lt 250 ] || exit 1
  sleep 0.02
done
exit 0
`
