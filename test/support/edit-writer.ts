import { setTimeout as sleep } from 'node:timers/promises'
import { until } from './child.ts'
import type { NameNodeProbe } from './name-node-probe.ts'

/** How many paths `missingOn` looks up concurrently. */
const CONCURRENT_LOOKUPS = 32

/** After this time without an answer, the writer tries the other NameNode. */
const REQUEST_TIMEOUT_MS = 5_000

export interface EditWriterOptions {
  /** The number of concurrent writers. The default is 1. */
  readonly threads?: number
  /** The kind of edit: a new directory (the default), or a file that is closed and then renamed. */
  readonly edit?: 'makeDirectory' | 'createAndRename'
  /** How long each writer pauses after an acknowledged edit. The default is 10 ms. */
  readonly pauseMs?: number
}

/** Keeps writing edits to whichever NameNode accepts them, and records each acknowledged path. */
export class EditWriter {
  readonly acknowledged: string[] = []
  readonly #probe: NameNodeProbe
  readonly #ids: readonly string[]
  readonly #edit: 'makeDirectory' | 'createAndRename'
  readonly #pauseMs: number
  readonly #startedAt = performance.now()
  #running = true
  #done: Promise<unknown>
  #lastAt = performance.now()
  #longestGapMs = 0
  #refusedCount = 0
  #isReadOnly = false
  #pendingEdits = 0

  /** Starts writing paths of the form `/<prefix>-<thread>-<number>`. */
  constructor(
    probe: NameNodeProbe,
    ids: readonly string[],
    prefix: string,
    { threads = 1, edit = 'makeDirectory', pauseMs = 10 }: EditWriterOptions = {},
  ) {
    this.#probe = probe
    this.#ids = ids
    this.#edit = edit
    this.#pauseMs = pauseMs
    const prefixes = Array.from({ length: threads }, (_, at) => `/${prefix}-${at}`)
    this.#done = Promise.all(prefixes.map(one => this.#run(one)))
  }

  get elapsedMs(): number {
    return performance.now() - this.#startedAt
  }

  /**
   * Returns the longest time between two acknowledged requests since this method was last called,
   * in milliseconds. The wait for the current request counts too.
   */
  takeLongestGapMs(): number {
    const longest = Math.max(this.#longestGapMs, performance.now() - this.#lastAt)
    this.#longestGapMs = 0
    return longest
  }

  /** The number of edits so far that were refused or timed out. */
  get refusedCount(): number {
    return this.#refusedCount
  }

  /** The time since the last acknowledged request, in milliseconds. */
  get waitingMs(): number {
    return performance.now() - this.#lastAt
  }

  /**
   * Suspends all edits until the returned function is called. Meanwhile the writer reads, so an outage
   * of the NameNodes is still measured as a gap between two answers.
   */
  async readOnly(): Promise<() => void> {
    this.#isReadOnly = true
    await until('no edit is under way', () => this.#pendingEdits === 0)
    return () => void (this.#isReadOnly = false)
  }

  /** Returns whether the NameNode acknowledged the request. */
  async #request(id: string, path: string): Promise<boolean> {
    if (this.#isReadOnly) return this.#probe.exists(id, '/', REQUEST_TIMEOUT_MS).catch(() => false)
    this.#pendingEdits += 1
    const isAcknowledged = await this.#probe[this.#edit](id, path, REQUEST_TIMEOUT_MS)
    this.#pendingEdits -= 1
    if (isAcknowledged) this.acknowledged.push(path)
    return isAcknowledged
  }

  async #run(prefix: string): Promise<void> {
    let target = 0
    for (let count = 0; this.#running; count++) {
      const path = `${prefix}-${count}`
      const id = this.#ids[target] ?? ''
      if (await this.#request(id, path)) {
        const now = performance.now()
        this.#longestGapMs = Math.max(this.#longestGapMs, now - this.#lastAt)
        this.#lastAt = now
        await sleep(this.#pauseMs)
      } else {
        this.#refusedCount += 1
        target = (target + 1) % this.#ids.length
        await sleep(20)
      }
    }
  }

  async stop(): Promise<void> {
    this.#running = false
    await this.#done
  }

  /**
   * Returns the acknowledged paths that the NameNode does not have. Skips the first `from` paths.
   */
  async missingOn(id: string, from = 0): Promise<string[]> {
    const asked = this.acknowledged.slice(from)
    const missing: string[] = []
    const ask = async (): Promise<void> => {
      for (let path = asked.pop(); path !== undefined; path = asked.pop()) {
        if (!(await this.#probe.exists(id, path))) missing.push(path)
      }
    }
    await Promise.all(Array.from({ length: CONCURRENT_LOOKUPS }, ask))
    return missing
  }
}
