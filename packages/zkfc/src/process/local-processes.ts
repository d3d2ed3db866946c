import type { CallPorts } from '@baton/hadoop'
import type { Address, Exec } from '@baton/runtime'
import { hasSignal, numbersOf, parseStat, type ProcStat } from '@baton/runtime/proc/process-files'
import {
  LISTEN,
  parseTcpTable,
  TCP_TABLES,
  unreadOrLeadingTo,
  type TcpSocket,
} from '@baton/runtime/proc/tcp-table'
import { isOwnConnection, listPeerPorts } from './connection-owner.ts'
import { isUnsupervised } from './supervision.ts'
import type { ProcessIdentity } from '../core/inputs-and-effects.ts'
import type { FreezeProblem } from '../reports/report.ts'
import type { FrozenSockets } from '../core/lease/unsynced-edits.ts'
import { isSameProcess } from '../core/name-node/process-identity.ts'
import { explainUnseenOwner, FREEZE_PROBLEMS } from './freeze-problems.ts'
import { codeOf, ifReadable, ifReadableNow, isMissing } from './proc-files.ts'
import type { ProcessSignal, ProcReader } from './proc-files.ts'
import { ProcessSampler, type DumpJavaThreads } from './process-sampler.ts'
import { hasStandbyThread } from './standby-thread.ts'
import { StopCheck, threadStateNow } from './stop-check.ts'
import { countJournalConnections, hasAbandonedCalls, readSockets, readTable } from './tcp-table.ts'
import type { LeaseProblem } from '../core/lease-faults.ts'

/*
 * Inspects and signals the NameNode's process through /proc.
 *
 * Only a proof that the process is gone lets a controller delete its breadcrumb without the
 * NameNode having confirmed standby. So every doubt gives `unknown`: an unreadable file, a second
 * owner of the port, another namespace, or a scan that hit its limit.
 *
 * Pids are reused, so a process is identified by its pid and start time, within this controller's
 * PID and network namespaces and one boot of the host. While the NameNode is active, the controller
 * records which process owns its listening socket. Later it checks that this process is gone and
 * that the ports have no listener. Both facts come from the kernel. A test connection would be
 * refused by a firewall or a full backlog, and would be accepted by a proxy.
 */

export type Evidence = 'gone' | 'alive' | 'unknown'

/** The result of a search for the NameNode's process. At least one field is present. */
export interface Inspection {
  /** Absent if the process was not found. */
  readonly identity?: ProcessIdentity
  /**
   * Why the process was not found, or cannot be frozen with SIGSTOP. Absent if it can be frozen.
   */
  readonly problem?: FreezeProblem
}

export interface LocalProcesses {
  /**
   * Finds the process that listens on *all* of `ports`. Resolves to undefined if there is none,
   * there are several, or a file cannot be read. Never rejects.
   */
  listener(ports: readonly number[]): Promise<ProcessIdentity | undefined>
  /**
   * Finds the process that listens on all of `ports`. If the process cannot be found, or cannot be
   * frozen with SIGSTOP, the result says why. Never rejects.
   */
  inspect(ports: readonly number[]): Promise<Inspection>
  /**
   * Checks whether the process is gone. Never rejects.
   *
   * - `gone`: the process has exited, and nothing listens on `ports` or on the recorded ports. A
   *   killed process also counts if none of its threads can run user code again.
   * - `alive`: the process exists, or another process listens. A process that was just killed may
   *   be `alive` for a few more milliseconds, so callers should retry.
   * - `unknown`: any other case.
   */
  gone(identity: ProcessIdentity, ports: readonly number[]): Promise<Evidence>
  /** Returns the kernel's boot id, or undefined if it cannot be read. */
  bootId(): Promise<string | undefined>
  /**
   * Sends a signal to the recorded process, never to another that has reused its pid. Returns
   * `gone` if the process has exited, and `refused` if permission is missing or the process cannot
   * be identified. `probe` sends no signal. This is synchronous, because a dead disk may block all
   * threads for asynchronous I/O.
   */
  signal(identity: ProcessIdentity, signal: ProcessSignal): 'done' | 'gone' | 'refused'
  /**
   * True if all threads of the process are stopped and cannot run user code until SIGCONT. A thread
   * that waits for a disk counts as stopped if the kernel will stop it when the wait ends. The
   * result may still be false just after SIGSTOP, because threads need a moment to stop. It is also
   * false if the process has exited. If a debugger holds more than `threadsMax` threads, it takes
   * several calls to see them all, and the result is false until then.
   */
  isStopped(identity: ProcessIdentity, threadsMax?: number): boolean
  /**
   * True if the NameNode's threads show that it is a standby or an Observer. This needs no login.
   * False proves nothing, because Java 8 may not name its threads.
   */
  isStandby?(identity: ProcessIdentity): boolean
  /**
   * Returns a message that says why SIGSTOP or SIGKILL would not work on the process, and how to
   * fix that. Returns undefined if the signals will work.
   */
  whyCannotFreeze(identity: ProcessIdentity): LeaseProblem | undefined
  /** Inspects the connections of its clients, and those to the JournalNodes' `ports`. Never rejects. */
  frozenSockets(pid: number, own: CallPorts, ports: readonly number[]): Promise<FrozenSockets>
  /** Absent where processes cannot be sampled at all. */
  readonly sampler?: ProcessSampler
  /** True if it is certain that nothing would restart the process. Never rejects. */
  isUnsupervised?(identity: ProcessIdentity, exec: Exec): Promise<boolean>
  /** True if root or this account has opened the connection on this host. Never rejects. */
  isOwnConnection?(client: Address, server: Address): Promise<boolean>
  /** The source ports of the connections from `peerIps` to `port` of this host. Never rejects. */
  peerPorts?(port: number, peerIps: readonly string[]): Promise<readonly number[] | undefined>
}

/** A scan of /proc gives up after this many processes or file descriptors. */
const PROCESSES_MAX = 50_000
const DESCRIPTORS_MAX = 2_000_000
const BOOT_ID = '/proc/sys/kernel/random/boot_id'
/** The flag `PF_EXITING`, which marks a thread that has begun to exit. */
const EXITING = 0x4
const SIGKILL = 9

/** The LISTEN sockets of each requested port. */
type Listeners = ReadonlyMap<number, readonly TcpSocket[]>

/**
 * The state of a process as /proc shows it. `ending` means that the process got SIGKILL, and that
 * none of its remaining threads can run user code again. A large process stays in that state for
 * seconds while it releases its memory. If a thread waits for a dead disk, the process and its
 * sockets can stay in that state indefinitely.
 */
type Found =
  | { readonly state: 'running' | 'ending'; readonly startTicks: string }
  | { readonly state: 'ended' | 'unreadable' }

export class ProcessScan implements LocalProcesses {
  readonly #proc: ProcReader
  readonly sampler: ProcessSampler
  /** The process that was found last, and the inodes of its listening sockets. */
  #owner: { readonly identity: ProcessIdentity; readonly inodes: readonly string[] } | undefined
  #stopCheck: StopCheck | undefined
  #bootId: string | undefined

  constructor(proc: ProcReader, dumpJavaThreads: DumpJavaThreads) {
    this.#proc = proc
    this.sampler = new ProcessSampler(proc, dumpJavaThreads)
  }

  async listener(ports: readonly number[]): Promise<ProcessIdentity | undefined> {
    return (await this.inspect(ports)).identity
  }

  async inspect(ports: readonly number[]): Promise<Inspection> {
    const listeners = await this.#listeners(ports)
    const here = await this.#surroundings()
    const names = await ifReadable(() => this.#proc.list('/proc'))
    if (listeners === undefined || here === undefined || names === undefined) {
      return { problem: FREEZE_PROBLEMS.noProc }
    }
    const sockets = [...listeners.values()].flat()
    const [socket] = sockets
    // The caller has reached the NameNode on this host, but no socket here listens on the port. So
    // the port is forwarded to another network namespace.
    if (socket === undefined || [...listeners.values()].some(found => found.length === 0)) {
      return { problem: FREEZE_PROBLEMS.otherNetworkNamespace }
    }
    const pids = names.filter(name => /^\d+$/.test(name)).map(Number)
    const owners = await this.#owners(pids, sockets)
    if (owners === undefined) return { problem: FREEZE_PROBLEMS.tooManyFiles }
    const [pid] = owners
    if (pid === undefined)
      return { problem: await explainUnseenOwner(this.#proc, pids, socket.uid) }
    const found = await this.#find(pid)
    const there = await this.#namespaces(String(pid))
    if (found.state !== 'running' || there === undefined)
      return { problem: FREEZE_PROBLEMS.ended(pid) }
    // The pid may have been reused since the scan. Check again that the process holds the sockets,
    // so that the start time that was just read belongs to their owner.
    const isSoleOwner =
      owners.length === 1 && (await this.#heldBy(pid, sockets)).held.length === sockets.length
    if (!isSoleOwner) return { problem: FREEZE_PROBLEMS.severalOwners(owners) }
    // Reject a process in another PID namespace, such as a container. Its pid there differs from
    // the pid that this controller sees.
    if (there.pidNamespace !== here.pidNamespace)
      return { problem: FREEZE_PROBLEMS.otherPidNamespace }
    if (there.networkNamespace !== here.networkNamespace) {
      return { problem: FREEZE_PROBLEMS.otherNetworkNamespace }
    }
    const identity = { pid, startTicks: found.startTicks, ...here, ports: [...ports] }
    this.#owner = { identity, inodes: sockets.map(({ inode }) => inode) }
    const problem = this.#freezeProblem(identity)
    return problem === undefined ? { identity } : { identity, problem }
  }

  async gone(identity: ProcessIdentity, ports: readonly number[]): Promise<Evidence> {
    const here = await this.#surroundings()
    if (here === undefined) return 'unknown'
    if (here.bootId !== identity.bootId) return 'unknown'
    if (here.pidNamespace !== identity.pidNamespace) return 'unknown'
    if (here.networkNamespace !== identity.networkNamespace) return 'unknown'
    const found = await this.#find(identity.pid)
    if (found.state === 'unreadable') return 'unknown'
    if (found.state === 'running' && found.startTicks === identity.startTicks) return 'alive'
    // Read the listening sockets only after the old process was seen to be gone. In this order, a
    // new process that has taken over the ports is noticed.
    const listeners = await this.#listeners([...new Set([...ports, ...identity.ports])])
    if (listeners === undefined) return 'unknown'
    const sockets = [...listeners.values()].flat()
    if (sockets.length === 0) return 'gone'
    if (found.state !== 'ending' || found.startTicks !== identity.startTicks) return 'alive'
    // A killed process keeps its sockets until it has freed its memory, but cannot answer on them.
    // Linux 5 and 6 show its file descriptors only to root by then, so compare the inodes.
    const owner = this.#owner
    const inodes =
      owner !== undefined && isSameProcess(identity, owner.identity) ? owner.inodes : []
    return sockets.every(({ inode }) => inodes.includes(inode)) ? 'gone' : 'alive'
  }

  isUnsupervised({ pid }: ProcessIdentity, exec: Exec): Promise<boolean> {
    return isUnsupervised(
      pid,
      async path => (await ifReadable(() => this.#proc.read(path))) ?? '',
      exec,
    )
  }

  signal(identity: ProcessIdentity, signal: ProcessSignal): 'done' | 'gone' | 'refused' {
    // What was seen of the threads during one freeze says nothing about the next.
    if (signal === 'continue') this.#stopCheck = undefined
    const found = this.#findNow(identity)
    if (typeof found === 'string') return found
    if (signal !== 'probe' && this.#whySignalsMiss(identity.pid) !== undefined) return 'refused'
    try {
      this.#proc.signal(identity.pid, signal)
      return 'done'
    } catch (error) {
      const code = codeOf(error)
      if (code === undefined) throw error
      return code === 'ESRCH' ? 'gone' : 'refused'
    }
  }

  isStopped(identity: ProcessIdentity, threadsMax = Infinity): boolean {
    if (typeof this.#findNow(identity) === 'string') return false
    if (this.#stopCheck === undefined || !isSameProcess(identity, this.#stopCheck.identity)) {
      this.#stopCheck = new StopCheck(this.#proc, identity)
    }
    return ifReadableNow(() => this.#stopCheck?.isStopped(threadsMax)) ?? false
  }

  isStandby({ pid }: ProcessIdentity): boolean {
    return hasStandbyThread(this.#proc, pid)
  }

  whyCannotFreeze(identity: ProcessIdentity): LeaseProblem | undefined {
    const problem = this.#freezeProblem(identity)
    return problem && { cause: problem.cause, remedy: `To fix this, ${problem.remedy}` }
  }

  #freezeProblem(identity: ProcessIdentity): FreezeProblem | undefined {
    const problem = this.#whySignalsMiss(identity.pid)
    if (problem !== undefined) return problem
    const outcome = this.signal(identity, 'probe')
    if (outcome === 'done') return undefined
    return FREEZE_PROBLEMS[outcome === 'gone' ? 'ended' : 'signalRefused'](identity.pid)
  }

  /**
   * Checks whether kill() on `pid` would report success without stopping the process, or would
   * signal a different process. Returns the reason if so, and otherwise undefined.
   */
  #whySignalsMiss(pid: number): FreezeProblem | undefined {
    // `NSpid` lists one pid for each PID namespace, from the namespace that /proc belongs to down
    // to that of the process. More than one pid for this process means that /proc belongs to an
    // outer namespace, so its pids are not valid for kill().
    const status = ifReadableNow(() => this.#proc.readNow('/proc/self/status')) ?? ''
    if (numbersOf('NSpid', status).length > 1) return FREEZE_PROBLEMS.foreignProc
    return pid === 1 ? FREEZE_PROBLEMS.processOne : undefined
  }

  /** Reads the stat of the process. Returns `gone` if it has exited or its pid has been reused. */
  #findNow({ pid, startTicks, bootId }: ProcessIdentity): ProcStat | 'gone' | 'refused' {
    try {
      const stat = parseStat(this.#proc.readNow(`/proc/${pid}/stat`))
      if (stat === undefined) return 'refused'
      this.#bootId ??= this.#proc.readNow(BOOT_ID).trim()
      if (this.#bootId !== bootId || stat.startTicks !== startTicks) return 'gone'
      if (stat.state !== 'Z') return stat
      // A process that has exited stays in /proc until its parent collects the exit code.
      const hasEnded = (thread: string) => threadStateNow(this.#proc, pid, thread) === undefined
      return this.#proc.listNow(`/proc/${pid}/task`).every(hasEnded) ? 'gone' : stat
    } catch (error) {
      if (codeOf(error) === undefined) throw error
      return isMissing(error) ? 'gone' : 'refused'
    }
  }

  async frozenSockets(
    pid: number,
    own: CallPorts,
    ports: readonly number[],
  ): Promise<FrozenSockets> {
    const toJournalNodes: TcpSocket[] = []
    let isAnyAbandoned = false
    await ifReadable(async () => {
      for await (const sockets of readSockets(this.#proc, unreadOrLeadingTo(ports))) {
        isAnyAbandoned ||= hasAbandonedCalls(sockets, own)
        for (const socket of sockets)
          if (ports.includes(socket.remotePort)) toJournalNodes.push(socket)
      }
    })
    // The tables also list the connections of other processes, such as this controller's own.
    const { held } = await this.#heldBy(pid, toJournalNodes)
    return { ...countJournalConnections(held), hasAbandonedCalls: isAnyAbandoned }
  }

  isOwnConnection(client: Address, server: Address): Promise<boolean> {
    return isOwnConnection(this.#proc, client, server)
  }

  peerPorts(port: number, peerIps: readonly string[]): Promise<readonly number[] | undefined> {
    return listPeerPorts(this.#proc, port, peerIps)
  }

  async bootId(): Promise<string | undefined> {
    const text = await ifReadable(() => this.#proc.read(BOOT_ID))
    return text?.trim() || undefined
  }

  /** Finds the listening sockets on `ports`. Returns undefined if a table cannot be read. */
  #listeners(ports: readonly number[]): Promise<Listeners | undefined> {
    return ifReadable(async () => {
      const found = new Map<number, TcpSocket[]>(ports.map(port => [port, []]))
      for (const table of TCP_TABLES) {
        for await (const piece of readTable(this.#proc, table)) {
          const sockets = parseTcpTable(piece)
          const listening = sockets.filter(({ state }) => state === LISTEN)
          // Compare only the port. The NameNode may be bound to any address of this host.
          for (const socket of listening) found.get(socket.localPort)?.push(socket)
          // Linux lists all listening sockets before the first connection (`tcp_seq_next`).
          if (listening.length < sockets.length) break
        }
      }
      return found
    })
  }

  /**
   * Returns the processes that have any of the sockets open, among those that this user may
   * inspect. Returns undefined if there are too many processes or file descriptors to scan.
   */
  async #owners(
    pids: readonly number[],
    sockets: readonly TcpSocket[],
  ): Promise<readonly number[] | undefined> {
    if (pids.length > PROCESSES_MAX) return undefined
    const owners: number[] = []
    let descriptorCount = 0
    for (const pid of pids) {
      const { held, readCount } = await this.#heldBy(pid, sockets)
      descriptorCount += readCount
      if (descriptorCount > DESCRIPTORS_MAX) return undefined
      if (held.length > 0) owners.push(pid)
    }
    return owners
  }

  /** Reads the file descriptors of a process, as far as it may, until it has found all `sockets`. */
  async #heldBy(
    pid: number,
    sockets: readonly TcpSocket[],
  ): Promise<{ readonly held: readonly TcpSocket[]; readonly readCount: number }> {
    const targetOf = ({ inode }: TcpSocket): string => `socket:[${inode}]`
    const missing = new Set(sockets.map(targetOf))
    let readCount = 0
    await ifReadable(async () => {
      for await (const descriptors of this.#proc.descriptors(`/proc/${pid}/fd`)) {
        readCount += descriptors.length
        for (const { target } of descriptors) missing.delete(target)
        if (missing.size === 0) break
      }
    })
    return { held: sockets.filter(socket => !missing.has(targetOf(socket))), readCount }
  }

  /**
   * Reads the state of a process from /proc. The state is `ended` if the process does not exist, or
   * is only a zombie without running threads.
   */
  async #find(pid: number): Promise<Found> {
    try {
      const stat = parseStat(await this.#proc.read(`/proc/${pid}/stat`))
      if (stat === undefined) return { state: 'unreadable' }
      const { startTicks } = stat
      let isEnding = false
      // The main thread may exit before the others, and the process then continues without it.
      for (const thread of await this.#proc.list(`/proc/${pid}/task`)) {
        const state = await this.#threadState(`/proc/${pid}/task/${thread}`)
        if (state === 'running') return { state, startTicks }
        isEnding ||= state === 'ending'
      }
      return isEnding ? { state: 'ending', startTicks } : { state: 'ended' }
    } catch (error) {
      return { state: isMissing(error) ? 'ended' : 'unreadable' }
    }
  }

  async #threadState(path: string): Promise<'running' | 'ending' | 'ended'> {
    try {
      const stat = parseStat(await this.#proc.read(`${path}/stat`))
      if (stat?.state === 'Z' || stat?.state === 'X') return 'ended'
      const isEnding =
        ((stat?.flags ?? 0) & EXITING) !== 0 ||
        hasSignal('SigPnd', SIGKILL, await this.#proc.read(`${path}/status`))
      return isEnding ? 'ending' : 'running'
    } catch (error) {
      if (isMissing(error)) return 'ended'
      throw error
    }
  }

  async #surroundings(): Promise<
    Pick<ProcessIdentity, 'bootId' | 'pidNamespace' | 'networkNamespace'> | undefined
  > {
    const bootId = await this.bootId()
    const namespaces = await this.#namespaces('self')
    return bootId === undefined || namespaces === undefined ? undefined : { bootId, ...namespaces }
  }

  async #namespaces(
    pid: string,
  ): Promise<Pick<ProcessIdentity, 'pidNamespace' | 'networkNamespace'> | undefined> {
    const pidNamespace = await ifReadable(() => this.#proc.link(`/proc/${pid}/ns/pid`))
    const networkNamespace = await ifReadable(() => this.#proc.link(`/proc/${pid}/ns/net`))
    if (pidNamespace === undefined || networkNamespace === undefined) return undefined
    return { pidNamespace, networkNamespace }
  }
}
