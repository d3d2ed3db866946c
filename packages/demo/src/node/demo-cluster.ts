import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  COMMON_KEYS,
  IpcClient,
  JOURNALNODE_KEYS,
  journalNodeBean,
  QJOURNAL_KEYS,
  readBean,
} from '@baton/hadoop'
import { ControlClient, readEventFiles } from '@baton/zkfc'
import type { ControllerEvent, ControllerReport } from '@baton/zkfc'
import { createProcLocalProcesses } from '@baton/zkfc/node'
import { STATE_DIRECTORY, ZKFC_KEYS } from '@baton/zkfc/settings'
import { formatAddress, type Address, type Runtime } from '@baton/runtime'
import { clusterVariablesIn, HOST_ROOT } from '@baton/runtime/node/host-root'
import { OwnProcesses, signalProcess, type OwnProcess } from '@baton/runtime/node/own-processes'
import { freePorts } from '@baton/runtime/node/free-ports'
import { CommandFailure } from '@baton/runtime/command-errors'
import { stateIn } from '@baton/runtime/proc/process-files'
import { writeMissing } from '../ensemble/ensemble-files.ts'
import { logFields } from '../ensemble/log-line.ts'
import { serverMode } from '../ensemble/server-mode.ts'
import { CONFIGURATION, DIRECTORY_PREFIX } from './running-demo.ts'
import { unreachableMarker, writeFencing } from './demo-fencing.ts'
import { DemoNetwork } from './demo-network.ts'

export type NameNodeId = 'nn1' | 'nn2'
export const NAMENODES: readonly NameNodeId[] = ['nn1', 'nn2']
const NAMESERVICE = 'demo'
/**
 * The least time that a session outlives its controller. The default timeout is 10 s, and the last
 * heartbeat may be a third of that old.
 */
export const SESSION_LEFT_MS_MIN = 6_666
/**
 * The only timeout of the controllers that the demo shortens. It applies only to a proven hang, so
 * a slow machine does not reach it.
 */
export const HUNG_LIMIT_MS = 3_000
/** The limit for each wait of the demo. Only a fault should reach it, even on a busy machine. */
export const PATIENCE_MS = 180_000

/** The number of log lines to show for a process that failed to start. */
const LAST_LINES = 5
const POLL_INTERVAL_MS = 10
const BEAN_MS = 10_000
const ANSWER = { rpcTimeoutMs: 5_000, connectTimeoutMs: 5_000 }
const SWITCHOVER_TRIES_MAX = 10
const SWITCHOVER_PAUSE_MS = 1_000
/**
 * How often the removal of the demo's directory is retried. The removal can fail because a process
 * that has just been killed may still create a file there.
 */
const REMOVE_RETRIES_MAX = 10

export function otherThan(id: NameNodeId): NameNodeId {
  return id === 'nn1' ? 'nn2' : 'nn1'
}

export type ServerName = `server${number}`
export type JournalNodeName = `journalnode${number}`
export type DaemonName = ServerName | JournalNodeName | NameNodeId | `zkfc-${NameNodeId}`

/** The coordination servers. */
export const SERVERS: readonly ServerName[] = ['server1', 'server2', 'server3']
export const JOURNALNODES: readonly JournalNodeName[] = [
  'journalnode1',
  'journalnode2',
  'journalnode3',
]
/** All daemons in start order: each comes after the daemons that it depends on. */
const DAEMONS: readonly DaemonName[] = [
  ...SERVERS,
  ...JOURNALNODES,
  ...NAMENODES,
  ...NAMENODES.map(id => `zkfc-${id}` as const),
]
const PORTS_EACH = 3

function daemonsOf(id: NameNodeId): readonly DaemonName[] {
  return [id, `zkfc-${id}`]
}

export interface DemoClusterOptions {
  /** The executable and leading arguments that start a `baton` process. */
  readonly program: readonly string[]
  /** When this signal aborts, all processes are killed and no new ones are started. */
  readonly over: AbortSignal
  readonly onEvent: (event: ControllerEvent) => void
  readonly runtime: Runtime
}

/**
 * Runs coordination servers, JournalNodes, NameNodes and controllers as real processes. Their files
 * are in one temporary directory.
 */
export class DemoCluster {
  readonly directory: string
  readonly #ports: readonly number[]
  readonly #options: DemoClusterOptions
  readonly #processes: OwnProcesses
  /** The process ids of the running daemons, including those that the user started by hand. */
  readonly #pids = new Map<DaemonName, number>()
  readonly #startedByHand = new Set<DaemonName>()
  readonly #network: DemoNetwork
  readonly #ipc: IpcClient
  readonly #control: ControlClient
  /** The daemons that are stopped with SIGSTOP to simulate the power loss of their host. */
  #poweredOff: readonly DaemonName[] = []
  /** The name of the first process that exited with an error. */
  #failed: string | undefined

  private constructor(ports: readonly number[], options: DemoClusterOptions) {
    this.#ports = ports
    this.#options = options
    this.directory = mkdtempSync(join(tmpdir(), DIRECTORY_PREFIX))
    this.#network = new DemoNetwork(this.directory)
    this.#processes = new OwnProcesses({
      ...process.env,
      ...Object.fromEntries(clusterVariablesIn(process.env).map(name => [name, undefined])),
      [HOST_ROOT]: this.directory,
      HADOOP_CONF_DIR: this.configuration,
      NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${this.#network.nodeOptions}`,
      // Loading extra certificates slows down every start of Node, and the demo does not use TLS.
      NODE_EXTRA_CA_CERTS: undefined,
    })
    this.#ipc = new IpcClient(options.runtime, { user: 'demo' })
    this.#control = new ControlClient(this.#ipc, ANSWER)
    options.over.addEventListener('abort', () => this.#killAll())
  }

  /** Reserves ports and creates the directory. Starts no process. */
  static async create(options: DemoClusterOptions): Promise<DemoCluster> {
    return new DemoCluster(await freePorts(PORTS_EACH * DAEMONS.length), options)
  }

  get configuration(): string {
    return join(this.directory, CONFIGURATION)
  }

  /**
   * Returns an address on which a daemon of the demo listens. `which` selects the port: 0 is the
   * daemon's main port, and 1 is its web port or quorum port.
   */
  addressOf(name: DaemonName, which = 0): Address {
    const port = this.#ports[PORTS_EACH * DAEMONS.indexOf(name) + which] ?? 0
    return { host: '127.0.0.1', port }
  }

  #addressText(name: DaemonName, which = 0): string {
    return formatAddress(this.addressOf(name, which))
  }

  get connectString(): string {
    return SERVERS.map(name => this.#addressText(name)).join(',')
  }

  start(name: DaemonName): void {
    const { pid, whenEnded } = this.#start(name, this.#buildArguments(name))
    this.#startedByHand.delete(name)
    if (pid !== undefined) this.#recordPid(name, pid)
    void whenEnded.then(() => {
      if (this.#pids.get(name) !== pid) return
      this.#pids.delete(name)
      rmSync(this.#pidFileOf(name), { force: true })
    })
  }

  #recordPid(name: DaemonName, pid: number): void {
    this.#pids.set(name, pid)
    writeFileSync(this.#pidFileOf(name), `${pid}\n`)
  }

  /** Returns the file in which users of the playground find a daemon's process id. */
  #pidFileOf(name: DaemonName): string {
    return join(this.directory, `${name}.pid`)
  }

  #buildArguments(name: DaemonName): readonly string[] {
    const own = join(this.directory, name)
    if (name.startsWith('server')) return ['server', join(own, 'zoo.cfg')]
    const conf = ['--conf', this.configuration]
    if (name.startsWith('journalnode')) {
      const { editsDirectory, rpc, http } = JOURNALNODE_KEYS
      const edits = `${editsDirectory.key}=${own}`
      const ports = [rpc, http].map(({ key }, at) => `${key}=${this.#addressText(name, at)}`)
      return [...conf, ...[edits, ...ports].flatMap(pair => ['-D', pair]), 'journalnode']
    }
    const [, id] = name.split('-')
    return id === undefined
      ? ['reference-namenode', ...conf, '--id', name]
      : [...conf, '-D', `dfs.ha.namenode.id=${id}`, 'zkfc']
  }

  /** The NameNodes and controllers that the user has started, outside the demo's network. */
  get outsiders(): readonly DaemonName[] {
    return NAMENODES.flatMap(daemonsOf).filter(name => this.#startedByHand.has(name))
  }

  /** Returns true if a signal has stopped the daemon. Throws if the daemon has exited. */
  isStopped(name: DaemonName): boolean {
    if (!this.signal(name, 0)) throw this.#failure(name, 'has exited')
    return stateIn(readFileSync(`/proc/${this.#pids.get(name)}/status`, 'utf8')) === 'T'
  }

  /**
   * Sends a signal to a daemon, and returns false if the daemon is not running. Signal 0 only tests
   * whether it is running.
   */
  signal(name: DaemonName, signal: NodeJS.Signals | 0): boolean {
    const pid = this.#pids.get(name)
    return pid !== undefined && signalProcess(pid, signal)
  }

  async kill(name: DaemonName): Promise<void> {
    this.signal(name, 'SIGKILL')
    while (this.signal(name, 0)) await sleep(POLL_INTERVAL_MS)
  }

  async restart(name: DaemonName): Promise<void> {
    await this.kill(name)
    this.start(name)
  }

  /**
   * Simulates a power loss of the host of NameNode `id`. It sends SIGSTOP to the NameNode, its
   * controller, one JournalNode, and the coordination server named by `server`.
   */
  powerOff(id: NameNodeId, server: ServerName): void {
    writeFileSync(unreachableMarker(this.directory, id), '')
    // Freeze the controller first, so that it cannot react when the other daemons stop answering.
    const journalNode = JOURNALNODES[NAMENODES.indexOf(id)] ?? 'journalnode1'
    this.#poweredOff = [`zkfc-${id}`, id, journalNode, server]
    for (const name of this.#poweredOff) this.signal(name, 'SIGSTOP')
  }

  async powerOn(): Promise<void> {
    this.reconnect()
    await Promise.all(this.#poweredOff.map(name => this.kill(name)))
    for (const name of this.#poweredOff.toReversed()) this.start(name)
  }

  /** Cuts a NameNode and its controller off from all other daemons. Both keep running. */
  cutOff(id: NameNodeId): void {
    writeFileSync(unreachableMarker(this.directory, id), '')
    this.#network.cutOff({
      pids: daemonsOf(id).flatMap(name => this.#pids.get(name) ?? []),
      ports: daemonsOf(id).flatMap(name => [0, 1].map(which => this.addressOf(name, which).port)),
    })
  }

  /** Makes all hosts reachable again. */
  reconnect(): void {
    for (const id of NAMENODES) rmSync(unreachableMarker(this.directory, id), { force: true })
    this.#network.reconnect()
  }

  /**
   * Repairs the demo cluster after the user has experimented with it. Daemons that were killed are
   * restarted. If the user has restarted a daemon by hand, its new process id is recorded. Returns
   * one line of text for each repair.
   */
  async repair(): Promise<readonly string[]> {
    const found: string[] = []
    for (const name of DAEMONS) {
      // SIGCONT resumes a daemon that the user has stopped with SIGSTOP. If the signal is
      // delivered, the daemon is running and needs no other repair.
      if (this.signal(name, 'SIGCONT')) continue
      const listener = await createProcLocalProcesses().listener([this.addressOf(name).port])
      if (listener === undefined) {
        this.start(name)
        found.push(`${name} was down and has been restarted`)
      } else {
        this.#recordPid(name, listener.pid)
        this.#startedByHand.add(name)
        found.push(`${name} was started by hand as process ${listener.pid}; a drill may restart it`)
      }
    }
    return found
  }

  /** Formats the journal on the JournalNodes, and creates the election znode. */
  async format(): Promise<void> {
    const znode = [...this.#buildArguments('zkfc-nn1'), '-formatZK', '-nonInteractive']
    await Promise.all([
      this.#run('format-journal', [...this.#buildArguments('nn1'), '--format']),
      this.#run('format-znode', znode),
    ])
  }

  /**
   * Runs `baton switchover`. The command refuses while a daemon is starting or answers too slowly,
   * so it is repeated, as an operator would do.
   */
  async switchOver(to: NameNodeId): Promise<void> {
    for (let tries = 0; tries < SWITCHOVER_TRIES_MAX; tries++) {
      const { exitCode } = await this.#start('switchover', ['switchover', to]).whenEnded
      if (exitCode === 0) return
      await sleep(SWITCHOVER_PAUSE_MS, undefined, { signal: this.#options.over })
    }
    throw this.#failure('switchover', 'has failed')
  }

  /** Returns the events of all controllers, including those started by hand, oldest first. */
  events(): Promise<readonly ControllerEvent[]> {
    return readEventFiles(this.#options.runtime.disk, this.#stateDirectory)
  }

  /**
   * Returns the mode of a coordination server, such as `leader` or `follower`. Returns undefined if
   * the server is not serving clients.
   */
  modeOf(server: ServerName): Promise<string | undefined> {
    return serverMode(this.#options.runtime, this.addressOf(server))
  }

  /**
   * Returns the number of edits written since the JournalNode started, or undefined if it is down.
   */
  async txnsWrittenBy(name: JournalNodeName): Promise<number | undefined> {
    const web = { access: this.#options.runtime, url: `http://${this.#addressText(name, 1)}` }
    const { bean, failure } = await readBean(
      web,
      journalNodeBean(`Journal-${NAMESERVICE}`),
      BEAN_MS,
    )
    const isDown = failure?.kind === 'closed' || failure?.kind === 'silent'
    return isDown ? undefined : Number(bean?.['TxnsWritten'] ?? 0)
  }

  /** Returns the status reports of the controllers that answer. */
  async reports(): Promise<readonly ControllerReport[]> {
    const addresses = NAMENODES.map(id => this.addressOf(`zkfc-${id}`))
    const answers = addresses.map(address => this.#control.getControllerStatus(address))
    return (await Promise.all(answers)).flatMap(one => (one.kind === 'answered' ? [one.value] : []))
  }

  async areInElection(): Promise<boolean> {
    const roles = (await this.reports()).map(({ role }) => role)
    return roles.length === NAMENODES.length && roles.every(role => IN_ELECTION.has(role))
  }

  get #stateDirectory(): string {
    return join(this.directory, 'state')
  }

  /**
   * Throws if one of the demo's processes has exited with an error. The thrown error includes the
   * last lines of that process's log. The demo calls this while the cluster starts.
   */
  throwIfEnded(): void {
    if (this.#failed !== undefined) throw this.#failure(this.#failed)
  }

  /** Resolves once every process has ended. */
  async whenEnded(): Promise<void> {
    this.#ipc.close()
    await this.#processes.whenEnded()
  }

  removeFiles(): void {
    rmSync(this.directory, { recursive: true, force: true, maxRetries: REMOVE_RETRIES_MAX })
  }

  #killAll(): void {
    this.#processes.signal('SIGKILL')
    for (const name of DAEMONS) this.signal(name, 'SIGKILL')
  }

  /** Runs a command to completion, and throws if it fails. */
  async #run(name: string, argv: readonly string[]): Promise<void> {
    const { exitCode } = await this.#start(name, argv).whenEnded
    this.#options.over.throwIfAborted()
    if (exitCode !== 0) throw this.#failure(name)
  }

  #start(name: string, argv: readonly string[]): OwnProcess {
    const { over, program, onEvent } = this.#options
    over.throwIfAborted()
    const log = this.#logPathOf(name)
    appendFileSync(log, '')
    const started = this.#processes.start([...program, ...argv], line => {
      appendFileSync(log, `${line}\n`)
      const event = logFields(line)?.['event'] as ControllerEvent | undefined
      if (event !== undefined) onEvent(event)
    })
    void started.whenEnded.then(({ exitCode }) => {
      if (exitCode !== 0) this.#failed ??= name
    })
    return started
  }

  #logPathOf(name: string): string {
    return join(this.directory, 'logs', `${name}.log`)
  }

  /** Builds an error that includes the last lines of the process's log as plain text. */
  #failure(name: string, what = 'did not start'): CommandFailure {
    const lines = readFileSync(this.#logPathOf(name), 'utf8')
      .trimEnd()
      .split('\n')
      .slice(-LAST_LINES)
    return new CommandFailure([`${name} ${what}:`, ...lines.map(logLineText)].join('\n  '))
  }

  async writeFiles(): Promise<void> {
    for (const name of [CONFIGURATION, 'logs']) mkdirSync(join(this.directory, name))
    await this.#writeServers()
    const core = {
      'ha.zookeeper.quorum': this.connectString,
      'hadoop.tmp.dir': join(this.directory, 'tmp'),
    }
    const hdfs = { ...this.#hdfsSite(), ...writeFencing(this.directory) }
    writeFileSync(join(this.configuration, 'core-site.xml'), site(core))
    writeFileSync(join(this.configuration, 'hdfs-site.xml'), site(hdfs))
  }

  async #writeServers(): Promise<void> {
    const members = SERVERS.map((name, at) => ({
      id: at + 1,
      observer: false,
      directory: join(this.directory, name),
      file: join(this.directory, name, 'zoo.cfg'),
      clientAddress: this.addressOf(name),
      quorumPort: this.addressOf(name, 1).port,
      electionPort: this.addressOf(name, 2).port,
    }))
    for (const member of members) await writeMissing(this.#options.runtime.disk, member, members)
  }

  #hdfsSite(): Values {
    const perNameNode = NAMENODES.map(id => {
      const suffix = `${NAMESERVICE}.${id}`
      return {
        [`dfs.namenode.rpc-address.${suffix}`]: this.#addressText(id),
        [`dfs.namenode.http-address.${suffix}`]: this.#addressText(id, 1),
        [`${COMMON_KEYS.zkfcPort.key}.${suffix}`]: this.addressOf(`zkfc-${id}`).port,
      }
    })
    const journalNodes = JOURNALNODES.map(name => this.#addressText(name))
    return Object.assign(
      {
        'dfs.nameservices': NAMESERVICE,
        'dfs.namenode.shared.edits.dir': `qjournal://${journalNodes.join(';')}/${NAMESERVICE}`,
        // Each JournalNode gets its own directory and ports with -D. Commands see those of the first.
        [JOURNALNODE_KEYS.editsDirectory.key]: join(this.directory, 'journalnode1'),
        [JOURNALNODE_KEYS.http.key]: this.#addressText('journalnode1', 1),
        [QJOURNAL_KEYS.isTailed.key]: true,
        [`dfs.ha.namenodes.${NAMESERVICE}`]: NAMENODES.join(','),
        [COMMON_KEYS.isAutomatic.key]: true,
        // Both controllers share the directory, so `baton explain` shows the events of both.
        [STATE_DIRECTORY.key]: this.#stateDirectory,
        [ZKFC_KEYS.hungLimitMs.key]: HUNG_LIMIT_MS,
      },
      Object.fromEntries(perNameNode.flatMap(keys => Object.entries(keys))),
    )
  }
}

const IN_ELECTION: ReadonlySet<string> = new Set(['active', 'standby'])

type Values = Readonly<Record<string, string | number | boolean>>

function site(values: Values): string {
  const rows = Object.entries(values).map(
    ([name, value]) => `  <property><name>${name}</name><value>${value}</value></property>`,
  )
  return `<?xml version="1.0"?>\n<configuration>\n${rows.join('\n')}\n</configuration>\n`
}

function logLineText(line: string): string {
  const { msg = line, err } = (logFields(line) ?? {}) as {
    msg?: string
    err?: { message?: string }
  }
  return err?.message === undefined ? msg : `${msg}: ${err.message}`
}
