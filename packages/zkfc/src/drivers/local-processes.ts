import type { ProcessIdentity } from '../core/inputs-and-effects.ts'
import { FREEZE_PROBLEMS } from './freeze-problems.ts'
import { codeOf, hasSignal, isMissing, numbersOf, parseStat } from './proc-files.ts'
import type { ProcessSignal, ProcReader, ProcStat } from './proc-files.ts'
import { ProcessLooks } from './process-look.ts'
import type { DumpJavaThreads, ProcessLook } from './process-look.ts'
import { hasUnreadBytes } from './waiting-requests.ts'

/*
 * What this host's kernel knows of the NameNode's process, and what may be concluded from it.
 *
 * "Process proven gone" is the one fact that lets a controller delete its breadcrumb without its
 * NameNode having confirmed standby, so everything here errs towards `unknown`: an unreadable file,
 * a second owner of the port, another namespace, a scan that hit its bound.
 *
 * A process is named by pid *and* start time (pids are reused), seen from the pid and network
 * namespaces of this controller, in one boot of the host. While the NameNode answers active the
 * controller records who owns its listening socket; later it asks whether that very process is
 * gone and the ports have no listener any more. Both are read from the kernel: connecting would
 * say "refused" for a port that a full backlog or a firewall hides, and "accepted" for a proxy.
 */

export type Evidence = 'gone' | 'alive' | 'unknown'

export interface LocalProcesses {
  /**
   * The one process that holds a LISTEN socket for *every* port of `ports`; undefined where there
   * is none, more than one, or anything could not be read. Never rejects.
   */
  listener(ports: readonly number[]): Promise<ProcessIdentity | undefined>
  /**
   * `gone`: proven: that process has ended and nothing listens on `ports` nor on the recorded ones;
   * or it was killed, and none of its threads will run a program again. `alive`: that very process
   * exists, or something else listens. `unknown`: anything else.
   * A process that was just killed may be `alive` for some milliseconds more: ask again.
   * Never rejects.
   */
  gone(identity: ProcessIdentity, ports: readonly number[]): Promise<Evidence>
  /** The kernel's boot id; undefined where there is none to read. */
  bootId(): Promise<string | undefined>
  /**
   * To that very process, never to another that has its pid now. `gone`: it has ended. `refused`: this
   * account may not, or nothing can be told of it. `probe` sends nothing. It does not wait for
   * anything, since a dead disk may hold all that does.
   */
  signal(identity: ProcessIdentity, signal: ProcessSignal): 'done' | 'gone' | 'refused'
  /**
   * Whether no thread of the process can run its program until the process is continued. A thread
   * that waits for a disk counts if it has to stop before it leaves the kernel. The threads need a
   * moment to stop after the signal. False if the process has ended.
   */
  isStopped(identity: ProcessIdentity): boolean
  /**
   * Why `signal` would not stop or kill the process, and the remedy. Returns undefined if the
   * signals will work. Linux reports success for some signals that it drops, so `signal` cannot tell.
   */
  whyCannotFreeze(identity: ProcessIdentity): string | undefined
  /** Whether requests from other hosts wait unread in the sockets of the process. Never rejects. */
  hasWaitingRequests(identity: ProcessIdentity): Promise<boolean>
  /**
   * What can be seen of that very process while it does not answer; `withThreads`: whether its
   * threads wait for each other, too. Undefined: it has ended, or may not be looked at. Never
   * rejects. Absent: nothing can be seen from here.
   */
  look?(identity: ProcessIdentity, withThreads: boolean): Promise<ProcessLook | undefined>
}

/** Beyond these a scan says `unknown`: the host is not one this was made for. */
const PROCESSES_MAX = 50_000
const DESCRIPTORS_MAX = 2_000_000
const BOOT_ID = '/proc/sys/kernel/random/boot_id'
const LISTEN_STATE = '0A'
/** Flag `PF_EXITING`: a thread that got the signal, and takes itself apart. */
const EXITING = 0x4
const SIGKILL = 9
const SIGSTOP = 19
const TCP_TABLES = ['/proc/net/tcp', '/proc/net/tcp6'] as const

/** Inodes of LISTEN sockets, for each port asked for. */
type Listeners = ReadonlyMap<number, readonly string[]>

/**
 * `ending`: it got SIGKILL, and `threads` are left, none of which will run a program again. One that
 * waits for a dead disk holds such a process, with its sockets, for as long as the disk is dead; a
 * large one needs seconds to give its memory back.
 */
type Found =
  | { readonly state: 'running'; readonly startTicks: string }
  | { readonly state: 'ending'; readonly startTicks: string; readonly threads: readonly string[] }
  | { readonly state: 'ended' | 'unreadable' }

export class ProcessScan implements LocalProcesses {
  readonly #proc: ProcReader
  readonly #looks: ProcessLooks

  constructor(proc: ProcReader, dumpJavaThreads: DumpJavaThreads) {
    this.#proc = proc
    this.#looks = new ProcessLooks(proc, dumpJavaThreads)
  }

  async listener(ports: readonly number[]): Promise<ProcessIdentity | undefined> {
    const listeners = await this.#listeners(ports)
    const here = await this.#surroundings()
    if (ports.length === 0 || listeners === undefined || here === undefined) return undefined
    const pid = await this.#soleOwner([...listeners.values()])
    if (pid === undefined) return undefined
    const found = await this.#find(pid)
    const there = await this.#namespaces(String(pid))
    if (found.state !== 'running' || there === undefined) return undefined
    // The pid may have changed hands since the scan: the start time must be the owner's.
    if ((await this.#soleOwner([...listeners.values()], [String(pid)])) !== pid) return undefined
    // A container's process is seen from outside with another pid than it has inside: what the
    // controller sees of it ends at the container's wall.
    if (there.pidNamespace !== here.pidNamespace) return undefined
    if (there.networkNamespace !== here.networkNamespace) return undefined
    return { pid, startTicks: found.startTicks, ...here, ports: [...ports] }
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
    // Read after the process was seen gone: a listener found now belongs to somebody else.
    const listeners = await this.#listeners([...new Set([...ports, ...identity.ports])])
    if (listeners === undefined) return 'unknown'
    const inodes = [...listeners.values()].flat()
    if (inodes.length === 0) return 'gone'
    if (found.state !== 'ending' || found.startTicks !== identity.startTicks) return 'alive'
    return (await this.#holdsAll(identity.pid, found.threads, inodes)) ? 'gone' : 'alive'
  }

  /** Whoever connects to a socket of a process that is ending gets no answer. */
  async #holdsAll(
    pid: number,
    threads: readonly string[],
    inodes: readonly string[],
  ): Promise<boolean> {
    const wanted = new Set(inodes.map(inode => `socket:[${inode}]`))
    // The first thread may have ended, and then the process shows no descriptors of its own.
    const folder = `/proc/${pid}/task/${threads[0] ?? ''}/fd`
    const descriptors = (await this.#attempt(() => this.#proc.list(folder))) ?? []
    return (await this.#openOf(folder, descriptors, wanted)).size === wanted.size
  }

  look(identity: ProcessIdentity, withThreads: boolean): Promise<ProcessLook | undefined> {
    return this.#looks.look(identity, withThreads)
  }

  signal(identity: ProcessIdentity, signal: ProcessSignal): 'done' | 'gone' | 'refused' {
    const found = this.#findNow(identity)
    if (typeof found === 'string') return found
    try {
      this.#proc.signal(identity.pid, signal)
      return 'done'
    } catch (error) {
      const code = codeOf(error)
      if (code === undefined) throw error
      return code === 'ESRCH' ? 'gone' : 'refused'
    }
  }

  isStopped(identity: ProcessIdentity): boolean {
    if (typeof this.#findNow(identity) === 'string') return false
    const states = this.#attemptNow(() => this.#threadStatesNow(identity.pid)) ?? []
    if (states.length === 0 || !states.every(state => 'TtD'.includes(state))) return false
    // The first thread that stops for SIGSTOP (T) has marked all others. A debugger (t) does not.
    if (states.includes('T') || !states.includes('D')) return true
    // Linux hands a pending signal to one thread. Any other thread would wake up and continue.
    const status = this.#statusNow(identity.pid)
    return states.length === 1 && hasSignal('ShdPnd', SIGSTOP, status)
  }

  /** The state letters of the threads that have not ended. */
  #threadStatesNow(pid: number): readonly string[] {
    return this.#proc.listNow(`/proc/${pid}/task`).flatMap(thread => {
      try {
        const state = parseStat(this.#proc.readNow(`/proc/${pid}/task/${thread}/stat`))?.state
        return state === 'Z' || state === 'X' ? [] : (state ?? 'unknown')
      } catch (error) {
        if (isMissing(error)) return []
        throw error
      }
    })
  }

  whyCannotFreeze(identity: ProcessIdentity): string | undefined {
    // `NSpid` has one id for each namespace from that of /proc down to that of the process.
    if (numbersOf('NSpid', this.#statusNow('self')).length > 1) return FREEZE_PROBLEMS.foreignProc
    const outcome = this.signal(identity, 'probe')
    if (outcome === 'gone') return FREEZE_PROBLEMS.ended(identity.pid)
    if (outcome === 'refused') return FREEZE_PROBLEMS.signalRefused(identity.pid)
    return identity.pid === 1 ? FREEZE_PROBLEMS.processOne : undefined
  }

  /** The text of `/proc/PID/status`, or an empty text if it cannot be read. */
  #statusNow(pid: number | 'self'): string {
    return this.#attemptNow(() => this.#proc.readNow(`/proc/${pid}/status`)) ?? ''
  }

  #attemptNow<T>(read: () => T): T | undefined {
    try {
      return read()
    } catch (error) {
      if (codeOf(error) !== undefined) return undefined
      throw error
    }
  }

  /** `gone` also where another process has its pid. */
  #findNow({ pid, startTicks, bootId }: ProcessIdentity): ProcStat | 'gone' | 'refused' {
    try {
      const stat = parseStat(this.#proc.readNow(`/proc/${pid}/stat`))
      if (stat === undefined) return 'refused'
      const isSameBoot = this.#proc.readNow(BOOT_ID).trim() === bootId
      if (!isSameBoot || stat.startTicks !== startTicks) return 'gone'
      // A process that has exited stays in /proc until its parent collects the exit code.
      return stat.state === 'Z' && this.#threadStatesNow(pid).length === 0 ? 'gone' : stat
    } catch (error) {
      if (codeOf(error) === undefined) throw error
      return isMissing(error) ? 'gone' : 'refused'
    }
  }

  async hasWaitingRequests({ ports }: ProcessIdentity): Promise<boolean> {
    const tables = await Promise.all(TCP_TABLES.map(table => this.#table(table)))
    return tables.some(text => hasUnreadBytes(text ?? '', ports))
  }

  async bootId(): Promise<string | undefined> {
    const text = await this.#attempt(() => this.#proc.read(BOOT_ID))
    return text?.trim() || undefined
  }

  /** undefined: a table cannot be read. No tcp6 table at all is a kernel without IPv6. */
  async #listeners(ports: readonly number[]): Promise<Listeners | undefined> {
    const found = new Map<number, string[]>(ports.map(port => [port, []]))
    for (const table of TCP_TABLES) {
      const text = await this.#table(table)
      if (text === undefined) return undefined
      for (const line of text.split('\n')) {
        const fields = line.trim().split(/\s+/)
        if (fields[3] !== LISTEN_STATE) continue
        // Whatever address it is bound to: another address of this host may be a way to it.
        const port = Number.parseInt(fields[1]?.split(':').at(-1) ?? '', 16)
        found.get(port)?.push(fields[9] ?? '')
      }
    }
    return found
  }

  async #table(path: string): Promise<string | undefined> {
    try {
      return await this.#proc.read(path)
    } catch (error) {
      return path.endsWith('6') && isMissing(error) ? '' : undefined
    }
  }

  /** The one process that has a socket of each group open, and no other process has any. */
  async #soleOwner(
    groups: readonly (readonly string[])[],
    among?: readonly string[],
  ): Promise<number | undefined> {
    if (groups.some(inodes => inodes.length === 0 || inodes.includes(''))) return undefined
    const wanted = new Set(groups.flat().map(inode => `socket:[${inode}]`))
    const names = among ?? (await this.#attempt(() => this.#proc.list('/proc')))
    const pids = (names ?? []).filter(name => /^\d+$/.test(name))
    if (pids.length === 0 || pids.length > PROCESSES_MAX) return undefined
    let owner: string | undefined
    let descriptorCount = 0
    for (const pid of pids) {
      // Another account's descriptors cannot be read; a process of the NameNode's own account can.
      const descriptors = (await this.#attempt(() => this.#proc.list(`/proc/${pid}/fd`))) ?? []
      descriptorCount += descriptors.length
      if (descriptorCount > DESCRIPTORS_MAX) return undefined
      const open = await this.#openOf(`/proc/${pid}/fd`, descriptors, wanted)
      if (open.size === 0) continue
      if (owner !== undefined || open.size !== wanted.size) return undefined
      owner = pid
    }
    return owner === undefined ? undefined : Number(owner)
  }

  async #openOf(
    folder: string,
    descriptors: readonly string[],
    wanted: ReadonlySet<string>,
  ): Promise<ReadonlySet<string>> {
    const open = new Set<string>()
    for (const descriptor of descriptors) {
      const link = await this.#attempt(() => this.#proc.link(`${folder}/${descriptor}`))
      if (link !== undefined && wanted.has(link)) open.add(link)
      if (open.size === wanted.size) break
    }
    return open
  }

  /** `ended`: there is no such process, or only its zombie, which holds nothing any more. */
  async #find(pid: number): Promise<Found> {
    try {
      const stat = parseStat(await this.#proc.read(`/proc/${pid}/stat`))
      if (stat === undefined) return { state: 'unreadable' }
      const { startTicks } = stat
      const threads: string[] = []
      // The first thread may have ended before the others; the process goes on without it.
      for (const thread of await this.#proc.list(`/proc/${pid}/task`)) {
        const state = await this.#threadState(`/proc/${pid}/task/${thread}`)
        if (state === 'running') return { state, startTicks }
        if (state === 'ending') threads.push(thread)
      }
      return threads.length === 0 ? { state: 'ended' } : { state: 'ending', startTicks, threads }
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
    const pidNamespace = await this.#attempt(() => this.#proc.link(`/proc/${pid}/ns/pid`))
    const networkNamespace = await this.#attempt(() => this.#proc.link(`/proc/${pid}/ns/net`))
    if (pidNamespace === undefined || networkNamespace === undefined) return undefined
    return { pidNamespace, networkNamespace }
  }

  /** undefined where the kernel does not let it be read, whatever the reason. */
  async #attempt<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read()
    } catch (error) {
      if (codeOf(error) !== undefined) return undefined
      throw error
    }
  }
}
