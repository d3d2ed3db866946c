import { ifThere, numberAfter, parseStat } from './proc-files.ts'
import type { ProcReader } from './proc-files.ts'

/*
 * These patterns recognize the threads that write edits and serve RPCs, by the shortened thread
 * name in `/proc/PID/task/TID/stat`. Some builds of Java 8 name every thread `java`, so that name
 * counts too. Other threads are ignored. A thread that writes metrics, for example, can wait for a
 * disk without delaying any client.
 */
const ROLES = [
  ['editLog', /^\d+ \(FSEditLog/],
  ['handler', /^\d+ \((IPC Server hand|IPC Ser\S*\.\.|java\))/],
  // An RPC server's listener, for example, may sleep for long in good health. It cannot be told from
  // a handler if the JVM names no threads, or shortens their names in the middle.
  ['server', /^\d+ \(IPC Ser/],
] as const
type Role = (typeof ROLES)[number][0] | 'other'

const roleIn = (stat: string): Role => ROLES.find(([, name]) => name.test(stat))?.[0] ?? 'other'

const THREADS_PER_TURN = 32

export interface Wait {
  /**
   * The thread's id and its count of context switches, which changes whenever it wakes up. So the
   * same name in two samples means that the thread is still in the same wait.
   */
  readonly name: string
  readonly isDisk: boolean
  readonly isRequest: boolean
}

/**
 * Finds the waiting threads of one process. A NameNode can have thousands of threads, so their
 * roles are remembered, and a routine sample reads only the thread that writes edits.
 */
export class ThreadWaits {
  readonly #proc: ProcReader
  readonly #folder: string
  /** A role is undefined after the first sight, when a thread may still have its parent's name. */
  #roles: ReadonlyMap<string, Role | undefined> = new Map()
  #editLog: string | undefined

  constructor(proc: ProcReader, pid: number) {
    this.#proc = proc
    this.#folder = `/proc/${pid}/task`
  }

  async read(withHandlers: boolean): Promise<readonly Wait[]> {
    const isWanted = (role: Role): boolean => (withHandlers ? role !== 'other' : role === 'editLog')
    const ofEditLog = withHandlers ? undefined : this.#readKnownEditLog()
    if (ofEditLog !== undefined) return ofEditLog
    const roles = new Map<string, Role | undefined>()
    const waits: Wait[] = []
    let readCount = 0
    for (const thread of this.#proc.listNow(this.#folder)) {
      const known = this.#roles.get(thread)
      roles.set(thread, known)
      if (known !== undefined && !isWanted(known)) continue
      if (++readCount % THREADS_PER_TURN === 0) await this.#proc.nextTurn()
      const stat = this.#read(thread, 'stat') ?? ''
      const role = roleIn(stat)
      if (this.#roles.has(thread)) roles.set(thread, role)
      const wait = isWanted(role) ? this.#waitOf(thread, role, parseStat(stat)?.state) : undefined
      if (wait !== undefined) waits.push(wait)
    }
    this.#roles = roles
    this.#editLog = [...roles].find(([, role]) => role === 'editLog')?.[0]
    return waits
  }

  /** Listing the threads is costly. Returns undefined if that is needed to find the right one. */
  #readKnownEditLog(): readonly Wait[] | undefined {
    if (this.#editLog === undefined) return undefined
    const stat = this.#read(this.#editLog, 'stat') ?? ''
    if (roleIn(stat) !== 'editLog') return undefined
    const wait = this.#waitOf(this.#editLog, 'editLog', parseStat(stat)?.state)
    return wait ? [wait] : []
  }

  #waitOf(thread: string, role: Role, state: string | undefined): Wait | undefined {
    const isWaiting = state === 'D' || (state === 'S' && role === 'handler')
    const status = isWaiting ? this.#read(thread, 'status') : undefined
    if (status === undefined) return undefined
    const name = `${thread}/${numberAfter('voluntary_ctxt_switches', status)}`
    return { name, isDisk: state === 'D', isRequest: role !== 'editLog' }
  }

  #read(thread: string, file: string): string | undefined {
    return ifThere(() => this.#proc.readNow(`${this.#folder}/${thread}/${file}`))
  }
}
