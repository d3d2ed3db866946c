import { setTimeout as sleep } from 'node:timers/promises'
import type { NameNodeProbe } from './name-node-probe.ts'

/** Each file gets this many new parent directories, because two cores cannot serve one call per edit. */
const DEPTH = 21
/** The file itself is created, closed, renamed, and deleted with its parents. */
const EDITS_PER_FILE = DEPTH + 4
/** A NameNode syncs the edits of concurrent calls together, so a high rate needs many writers. */
const EDITS_PER_WRITER = 100
/** The checker samples one kept file and one deleted file out of this many files. */
const SAMPLE_EVERY = 100
const REQUEST_TIMEOUT_MS = 5_000
/** Quicker retries of so many writers would take the processors from the failover. */
const RETRY_MS = 500

/** Creates, closes, renames and deletes empty files at a steady rate, on whichever NameNode accepts that. */
export class FileChurn {
  /** A sample of the files whose last change was acknowledged. */
  readonly acknowledged: { readonly path: string; readonly exists: boolean }[] = []
  readonly #probe: NameNodeProbe
  readonly #ids: readonly string[]
  readonly #done: Promise<unknown>
  #isRunning = true
  #fileCount = 0

  constructor(probe: NameNodeProbe, ids: readonly string[], root: string, editsPerSecond: number) {
    this.#probe = probe
    this.#ids = ids
    const length = Math.ceil(editsPerSecond / EDITS_PER_WRITER)
    const everyMs = (1000 * EDITS_PER_FILE * length) / editsPerSecond
    this.#done = Promise.all(
      Array.from({ length }, (_, at) => this.#write(`${root}/${at}`, everyMs)),
    )
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await this.#done
  }

  /** Returns the files of the sample whose last change the NameNode lacks. */
  async missingOn(id: string): Promise<string[]> {
    const missing: string[] = []
    for (const { path, exists } of this.acknowledged.slice()) {
      if ((await this.#probe.exists(id, path)) !== exists) missing.push(path)
    }
    return missing
  }

  /** The writers keep in step. One that is late does not make up for it, so no burst follows an outage. */
  async #write(directory: string, everyMs: number): Promise<void> {
    for (let target = 0; this.#isRunning;) {
      const nextMs = (Math.round(performance.now() / everyMs) + 1) * everyMs
      const isDone = await this.#changeFile(this.#ids[target], directory)
      if (!isDone) target = (target + 1) % this.#ids.length
      await sleep(isDone ? Math.max(0, nextMs - performance.now()) : RETRY_MS)
    }
  }

  async #changeFile(id: string, directory: string): Promise<boolean> {
    const number = this.#fileCount++
    const top = `${directory}/${number}`
    const [path, exists] = [top + '/a'.repeat(DEPTH), number % SAMPLE_EVERY === 0]
    const isDone =
      (await this.#probe.createAndRename(id, path, REQUEST_TIMEOUT_MS)) &&
      (exists || (await this.#probe.delete(id, top, REQUEST_TIMEOUT_MS)))
    if (isDone && number % SAMPLE_EVERY <= 1) this.acknowledged.push({ path, exists })
    return isDone
  }
}
