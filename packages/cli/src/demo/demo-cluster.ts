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
  CONTROLLER_KEYS,
  IpcClient,
  JOURNALNODE_KEYS,
  journalNodeBean,
  QJOURNAL_KEYS,
  readBean,
} from '@baton/hadoop'
import { ControlClient, FENCING_METHODS_KEY, readEventFiles } from '@baton/zkfc'
import type { ControllerEvent, ControllerReport } from '@baton/zkfc'
import { createProcLocalProcesses } from '@baton/zkfc/node'
import { STATE_DIRECTORY } from '@baton/zkfc/settings'
import { formatAddress, type Address, type Runtime } from '@baton/runtime'
import { writeMissing } from '../server/ensemble/ensemble-files.ts'
import { logFields } from '../server/ensemble/log-line.ts'
import { serverMode } from '../server/ensemble/server-mode.ts'
import { OwnProcesses, signalProcess, type OwnProcess } from '../shared/processes/own-processes.ts'
import { CONFIGURATION, DIRECTORY_PREFIX } from '../shared/cluster/running-demo.ts'
import { freePorts } from './free-ports.ts'
import { RunFailure } from '../shared/processes/until.ts'

export type NameNodeId = 'nn1' | 'nn2'
export const NAMENODES: readonly NameNodeId[] = ['nn1', 'nn2']
export const NAMESERVICE = 'demo'
export const SESSION_TIMEOUT_MS = 6_000
/**
 * The time after which a session without heartbeats has certainly expired. It exceeds the session
 * timeout, because the server looks for expired sessions only once per tick of 1 s.
 */
export const SESSION_GONE_MS = SESSION_TIMEOUT_MS + 1_500
export const HEALTH_TIMEOUT_MS = 3_000
export const GRACEFUL_FENCE_MS = 1_000

/** The number of log lines to show for a process that failed to start. */
const LAST_LINES = 5
const POLL_INTERVAL_MS = 10
const BEAN_MS = 2_000
const ANSWER = { rpcTimeoutMs: 1_000, connectTimeoutMs: 1_000 }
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
    // Loading extra certificates slows down every start of Node, and the demo does not use TLS.
    const env = { HADOOP_CONF_DIR: this.configuration, NODE_EXTRA_CA_CERTS: undefined }
    this.#processes = new OwnProcesses({ ...process.env, ...env })
    this.#ipc = new IpcClient(options.runtime, { user: 'demo' })
    this.#control = new ControlClient(this.#ipc, ANSWER)
    options.over.addEventListener('abort', () => this.#killAll())
  }

  /** Reserves ports and creates the empty directory. Starts no process. */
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
    if (pid !== undefined) this.#pids.set(name, pid)
    void whenEnded.then(() => {
      if (this.#pids.get(name) === pid) this.#pids.delete(name)
    })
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

  /** Returns the process id, or undefined if the daemon is not running. */
  pidOf(name: DaemonName): number | undefined {
    return this.#pids.get(name)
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
    writeFileSync(this.#powerOffMarker(id), '')
    // Freeze the controller first, so that it cannot react when the other daemons stop answering.
    const journalNode = JOURNALNODES[NAMENODES.indexOf(id)] ?? 'journalnode1'
    this.#poweredOff = [`zkfc-${id}`, id, journalNode, server]
    for (const name of this.#poweredOff) this.signal(name, 'SIGSTOP')
  }

  async powerOn(id: NameNodeId): Promise<void> {
    rmSync(this.#powerOffMarker(id))
    await Promise.all(this.#poweredOff.map(name => this.kill(name)))
    for (const name of this.#poweredOff.toReversed()) this.start(name)
  }

  /**
   * Returns the path of the marker file that tells the fencing script that a host is unreachable.
   */
  #powerOffMarker(id: NameNodeId): string {
    return `${join(this.directory, FENCE)}.${id}`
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
        this.#pids.set(name, listener.pid)
        found.push(
          `${name} was started by hand as process ${listener.pid}; the drill uses that process`,
        )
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

  async failover(from: NameNodeId, to: NameNodeId): Promise<void> {
    await this.#run('haadmin', ['--conf', this.configuration, 'haadmin', '-failover', from, to])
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
    if (this.#failed !== undefined) throw this.#startFailure(this.#failed)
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
    if (exitCode !== 0) throw this.#startFailure(name)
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
  #startFailure(name: string): RunFailure {
    const lines = readFileSync(this.#logPathOf(name), 'utf8')
      .trimEnd()
      .split('\n')
      .slice(-LAST_LINES)
    return new RunFailure([`${name} did not start:`, ...lines.map(logLineText)].join('\n  '))
  }

  async writeFiles(): Promise<void> {
    for (const name of [CONFIGURATION, 'logs']) mkdirSync(join(this.directory, name))
    await this.#writeServers()
    writeFileSync(join(this.directory, FENCE), FENCE_SCRIPT, { mode: 0o755 })
    const core = {
      'ha.zookeeper.quorum': this.connectString,
      [CONTROLLER_KEYS.sessionTimeoutMs.key]: SESSION_TIMEOUT_MS,
      [CONTROLLER_KEYS.healthTimeoutMs.key]: HEALTH_TIMEOUT_MS,
      [CONTROLLER_KEYS.gracefulFenceTimeoutMs.key]: GRACEFUL_FENCE_MS,
      'hadoop.tmp.dir': join(this.directory, 'tmp'),
    }
    writeFileSync(join(this.configuration, 'core-site.xml'), site(core))
    writeFileSync(join(this.configuration, 'hdfs-site.xml'), site(this.#hdfsSite()))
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
    const fence = `${join(this.directory, FENCE)} $target_namenodeid $target_port`
    return Object.assign(
      {
        'dfs.nameservices': NAMESERVICE,
        'dfs.namenode.shared.edits.dir': `qjournal://${journalNodes.join(';')}/${NAMESERVICE}`,
        [QJOURNAL_KEYS.isTailed.key]: true,
        [`dfs.ha.namenodes.${NAMESERVICE}`]: NAMENODES.join(','),
        [COMMON_KEYS.isAutomatic.key]: true,
        // Both controllers share the directory, so `baton explain` shows the events of both.
        [STATE_DIRECTORY.key]: this.#stateDirectory,
        [FENCING_METHODS_KEY]: `shell(${fence})`,
      },
      Object.fromEntries(perNameNode.flatMap(keys => Object.entries(keys))),
    )
  }
}

const IN_ELECTION: ReadonlySet<string> = new Set(['active', 'standby'])

const FENCE = 'fence.sh'
/** The fencing script kills the process that listens on the port, and waits until it is gone. */
const FENCE_SCRIPT = `#!/bin/sh
# fence.sh ID PORT: exit 0 only when nobody listens there any more.
[ ! -e "$0.$1" ] || { echo "that host does not answer" >&2; exit 2; }
set -- $(grep "$(printf ':%04X' "$2") [^ ]* 0A" /proc/net/tcp)
[ $# -gt 0 ] || exit 0
socket="socket:.\${10}]"
pid=$(ls -l /proc/[0-9]*/fd 2>/dev/null | sed -n "/^.proc/h; /$socket/{ g; s/[^0-9]//g; p; q; }")
kill -9 "$pid" || exit 1
while kill -0 "$pid" 2>/dev/null; do sleep 0.02; done
`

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
