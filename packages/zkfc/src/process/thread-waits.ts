import { stateIn, textAfter } from '@baton/runtime/proc/process-files'
import { ifThere, type ProcReader } from './proc-files.ts'

/*
 * These patterns recognize the threads that write edits and serve RPCs, by the 15 characters of their
 * names that the kernel keeps. Other threads are ignored. A thread that writes metrics, for example,
 * can wait for a disk without delaying any client.
 */
const ROLES = [
  ['editLog', /^FSEditLog/],
  ['handler', /^IPC Server hand/],
  // Some builds of Java 8 name every thread `java`, and others shorten names in the middle. Such a
  // thread may be an RPC server's listener, for example, which sleeps for long in good health.
  ['unnamed', /^(IPC Ser\S*\.\.|java$)/],
  ['server', /^IPC Ser/],
] as const
type Role = (typeof ROLES)[number][0] | 'other'

const THREADS_PER_TURN = 32
/** In each turn, this many handlers are read for the first time, and as many for the second time. */
const STEP = 10
const TURN_MS = 3_900
/** An idle handler wakes up every second (Hadoop `CallQueueManager.take`). */
const STUCK_MS = 1_900

export interface Wait {
  /**
   * The thread's id and its count of context switches, which changes whenever it wakes up. So the
   * same name in two samples means that the thread is still in the same wait.
   */
  readonly name: string
  readonly role: Role
  readonly isDisk: boolean
  /** The time of the first sample that has shown this wait. */
  readonly sinceMs: number
  /** True for a handler that sleeps in the middle of a call. No port reveals it while others are free. */
  readonly isStuck: boolean
}

/**
 * Finds the waiting threads of one process. A NameNode can have thousands of threads, so their roles
 * are remembered. A routine sample reads the thread that writes edits, and the handlers in turns.
 */
export class ThreadWaits {
  readonly #proc: ProcReader
  readonly #folder: string
  /** A role is undefined after the first sight, when a thread may still have its parent's name. */
  #threads = new Map<string, { role?: Role; wait?: Wait | undefined }>()
  #editLog: string | undefined
  /** The handlers in the order in which they are due. */
  #handlers: readonly string[] = []
  #turnMs = -Infinity
  #isAnyStuck = false

  constructor(proc: ProcReader, pid: number) {
    this.#proc = proc
    this.#folder = `/proc/${pid}/task`
  }

  async read(withHandlers: boolean, nowMs: number): Promise<readonly Wait[]> {
    // Listing the threads is costly, so a routine sample does that only to find the edit log's.
    const known = withHandlers ? undefined : this.#editLog
    const threads = known ? [known] : this.#list(withHandlers)
    const due = withHandlers ? [] : this.#takeTurn(nowMs)
    const waits: Wait[] = []
    for (const [at, thread] of [...new Set([...threads, ...due])].entries()) {
      if (at % THREADS_PER_TURN === THREADS_PER_TURN - 1) await this.#proc.nextTurn()
      const wait = this.#readThread(thread, nowMs)
      if (wait !== undefined) waits.push(wait)
    }
    if (known === undefined || this.#threads.get(known)?.role !== 'editLog') this.#sortByRole()
    this.#isAnyStuck = waits.some(({ isStuck }) => isStuck)
    return waits
  }

  /** Reading hundreds of handlers is costly, so they take turns until one is stuck. */
  #takeTurn(nowMs: number): readonly string[] {
    const all = this.#handlers
    if (this.#isAnyStuck) return all
    if (nowMs - this.#turnMs < TURN_MS) return []
    this.#turnMs = nowMs
    this.#handlers = [...all.slice(STEP), ...all.slice(0, STEP)]
    return all.slice(0, 2 * STEP)
  }

  #list(withHandlers: boolean): readonly string[] {
    const threads = this.#proc.listNow(this.#folder)
    const alive = new Set(threads)
    for (const thread of this.#threads.keys()) if (!alive.has(thread)) this.#threads.delete(thread)
    return threads.filter(thread => {
      const role = this.#threads.get(thread)?.role
      return role === undefined || (withHandlers ? role !== 'other' : role === 'editLog')
    })
  }

  #sortByRole(): void {
    const withRole = (wanted: Role): string[] =>
      [...this.#threads].flatMap(([thread, { role }]) => (role === wanted ? thread : []))
    this.#editLog = withRole('editLog')[0]
    const handlers = withRole('handler')
    if (handlers.length === this.#handlers.length) return
    // The handlers of one port have consecutive ids. This order gives each sample some of every port.
    const turnCount = Math.ceil(handlers.length / STEP)
    this.#handlers = handlers.sort((a, b) => (Number(a) % turnCount) - (Number(b) % turnCount))
  }

  #readThread(thread: string, nowMs: number): Wait | undefined {
    const status = ifThere(() => this.#proc.readNow(`${this.#folder}/${thread}/status`)) ?? ''
    const threadName = textAfter('Name', status)
    const role: Role = ROLES.find(([, pattern]) => pattern.test(threadName))?.[0] ?? 'other'
    const state = stateIn(status)
    const mayServe = role === 'handler' || role === 'unnamed'
    const isWaiting = state === 'D' ? role !== 'other' : state === 'S' && mayServe
    const name = `${thread}/${textAfter('voluntary_ctxt_switches', status)}`
    const before = this.#threads.get(thread)
    const sinceMs = before?.wait?.name === name ? before.wait.sinceMs : nowMs
    const isStuck = role === 'handler' && nowMs - sinceMs >= STUCK_MS
    const wait = isWaiting ? { name, role, isDisk: state === 'D', sinceMs, isStuck } : undefined
    this.#threads.set(thread, { wait, ...(before && { role }) })
    return wait
  }
}
