import { hasSignal, parseStat } from '@baton/runtime/proc/process-files'
import type { ProcessIdentity } from '../core/inputs-and-effects.ts'
import { ifThere } from './proc-files.ts'
import type { ProcReader } from './proc-files.ts'

const SIGSTOP = 19
/** A check reads this many threads, even if the first one decides the matter. */
const THREADS_MIN = 64

/** Returns the state letter of a thread, or undefined if the thread has ended. */
export function threadStateNow(proc: ProcReader, pid: number, thread: string): string | undefined {
  const stat = ifThere(() => proc.readNow(`/proc/${pid}/task/${thread}/stat`))
  const state = stat === undefined ? 'X' : (parseStat(stat)?.state ?? 'unknown')
  return state === 'Z' || state === 'X' ? undefined : state
}

/**
 * Finds out whether all threads of a process are stopped, without reading thousands at once.
 *
 * Usually one thread decides the matter: it runs, or it has stopped for SIGSTOP (state T), and then the
 * kernel has marked all others to stop too. A thread that a debugger holds (t) or that waits for a disk
 * (D) says nothing about the others. If a check sees only those, the next one continues after them.
 * So a single thread that the debugger resumes is noticed some checks later. That delays no signal,
 * because SIGSTOP is repeated whatever the result is.
 */
export class StopCheck {
  readonly identity: ProcessIdentity
  readonly #proc: ProcReader
  #firstIndex = 0
  /** The threads that were seen held by a debugger or ended, since one was last seen otherwise. */
  readonly #held = new Set<string>()

  constructor(proc: ProcReader, identity: ProcessIdentity) {
    this.#proc = proc
    this.identity = identity
  }

  /** Implements `LocalProcesses.isStopped`, but throws if a file cannot be read. */
  isStopped(threadsMax: number): boolean {
    const { pid } = this.identity
    const threads = this.#proc.listNow(`/proc/${pid}/task`)
    const first = this.#firstIndex % threads.length
    const chosen = [...threads.slice(first), ...threads.slice(0, first)].slice(0, threadsMax)
    const states = this.#read(chosen)
    if (!states.every(state => 'TtD'.includes(state))) return false
    if (states.includes('T')) return true
    this.#firstIndex += chosen.length
    if (states.length === 0) return false
    if (!states.includes('D')) return threads.every(thread => this.#held.has(thread))
    // A thread in a disk wait has not handled the pending SIGSTOP yet. That is safe only if it is the
    // only thread, because any other thread could wake up and continue.
    const isOnly = states.length === 1 && chosen.length === threads.length
    return isOnly && hasSignal('ShdPnd', SIGSTOP, this.#proc.readNow(`/proc/${pid}/status`))
  }

  /** Returns the states of the threads that have not ended, as far as they are needed. */
  #read(threads: readonly string[]): readonly string[] {
    const states: string[] = []
    let isDecided = false
    for (const thread of threads) {
      const state = threadStateNow(this.#proc, this.identity.pid, thread)
      if (state === undefined || state === 't') this.#held.add(thread)
      else this.#held.clear()
      if (state === undefined) continue
      states.push(state)
      isDecided ||= state !== 't' && state !== 'D'
      if (isDecided && states.length >= THREADS_MIN) break
    }
    return states
  }
}
