import { ifReadableNow, type ProcReader } from './proc-files.ts'

/** A routine scan reads this many handlers for the first time, and as many for the second time. */
const STEP = 40
/** An idle handler wakes up every second (Hadoop `CallQueueManager.take`). */
const STUCK_MS = 1_900
/** The kernel keeps 15 characters of a thread's name. */
const HANDLER_NAME = 'IPC Server hand\n'
const THREADS_PER_TURN = 128

/**
 * Finds the RPC handlers that sleep in the middle of a call. No port reveals them while others are
 * free. A JVM that does not name its threads, as some builds of Java 8, seems to have no handlers.
 */
export class HandlerScan {
  readonly #proc: ProcReader
  readonly #folder: string
  /** The handlers in the order in which they are due. */
  #handlers: readonly string[] | undefined
  readonly #seen = new Map<string, { readonly runs: string; readonly sinceMs: number }>()
  #isAnyStuck = false

  constructor(proc: ProcReader, pid: number) {
    this.#proc = proc
    this.#folder = `/proc/${pid}/task`
  }

  /** Returns since when each is stuck. Reading hundreds is costly, so they take turns until one is. */
  async scan(nowMs: number): Promise<readonly number[]> {
    const all = this.#handlers ?? (await this.#list())
    this.#handlers = [...all.slice(STEP), ...all.slice(0, STEP)]
    const due = this.#isAnyStuck ? all : all.slice(0, 2 * STEP)
    const startsMs: number[] = []
    for (const [thread, runs] of await this.#read(due, 'schedstat')) {
      // A kernel without these statistics shows zeros.
      if (!/^[1-9]/.test(runs)) continue
      const before = this.#seen.get(thread)
      if (before?.runs !== runs) this.#seen.set(thread, { runs, sinceMs: nowMs })
      else if (nowMs - before.sinceMs >= STUCK_MS) startsMs.push(before.sinceMs)
    }
    this.#isAnyStuck = startsMs.length > 0
    return startsMs
  }

  async #list(): Promise<readonly string[]> {
    const names = await this.#read(this.#proc.listNow(this.#folder), 'comm')
    const handlers = names.flatMap(([thread, name]) => (name === HANDLER_NAME ? thread : []))
    // The handlers of one port have consecutive ids. This order gives each scan some of every port.
    return handlers.sort((a, b) => (Number(a) % STEP) - (Number(b) % STEP))
  }

  async #read(threads: readonly string[], file: string): Promise<[string, string][]> {
    const texts: [string, string][] = []
    for (const thread of threads) {
      const text = ifReadableNow(() => this.#proc.readNow(`${this.#folder}/${thread}/${file}`))
      if (texts.push([thread, text ?? '']) % THREADS_PER_TURN === 0) await this.#proc.nextTurn()
    }
    return texts
  }
}
