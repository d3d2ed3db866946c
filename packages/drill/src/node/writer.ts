import { setTimeout as sleep } from 'node:timers/promises'

const RETRY_PAUSE_MS = 5
const WRITE_PAUSE_MS = 25
const ACKNOWLEDGED_MAX = 200_000

/** A file system in which a drill creates test directories. It hides which protocol is used. */
export interface Namespace {
  /**
   * Creates a directory through the given NameNode, and returns true if the NameNode acknowledged
   * the write. If it returns false, the directory may or may not exist.
   */
  makeDirectory(nameNode: string, path: string): Promise<boolean>
  /** Returns the names of the entries in the directory. */
  list(nameNode: string, directory: string): Promise<ReadonlySet<string>>
  close(): void
}

export interface WriterOptions {
  /** The file system to write to. Closing the `Writer` also closes it. */
  readonly namespace: Namespace
  readonly nameNodes: readonly string[]
  /** The directory to write to, with a trailing `/`. */
  readonly directory: string
  /** A name prefix that no other writer in the directory uses. */
  readonly prefix?: string
}

/**
 * The test client of a demo or drill. It continuously creates directories on the active NameNode,
 * and records each write that the NameNode acknowledged.
 */
export class Writer {
  /** The names of the directories whose creation was acknowledged. */
  readonly acknowledged: string[] = []
  readonly #options: WriterOptions
  readonly #done: Promise<void>
  #running = true
  #lastAckMs = performance.now()
  #longestPauseMs = 0

  constructor(options: WriterOptions) {
    this.#options = options
    this.#done = this.#run()
  }

  /** Starts a new measurement of the longest time without an acknowledged write. */
  mark(): void {
    this.#longestPauseMs = 0
    this.#lastAckMs = performance.now()
  }

  /**
   * The longest time without an acknowledged write since the last call of `mark()`. The time since
   * the latest acknowledged write counts too.
   */
  get longestPauseMs(): number {
    return Math.max(this.#longestPauseMs, performance.now() - this.#lastAckMs)
  }

  async stop(): Promise<void> {
    this.#running = false
    await this.#done
  }

  close(): void {
    this.#running = false
    this.#options.namespace.close()
  }

  /**
   * Returns the names of the directories that were acknowledged but are missing on the NameNode.
   */
  async lostOn(nameNode: string): Promise<readonly string[]> {
    const { namespace, directory } = this.#options
    const names = await namespace.list(nameNode, directory)
    return this.acknowledged.filter(name => !names.has(name))
  }

  async #run(): Promise<void> {
    const { namespace, nameNodes, directory, prefix = 'w' } = this.#options
    let target = 0
    for (let count = 0; this.#running && this.acknowledged.length < ACKNOWLEDGED_MAX; count++) {
      const name = `${prefix}${count}`
      if (await namespace.makeDirectory(nameNodes[target] ?? '', directory + name)) {
        const now = performance.now()
        this.#longestPauseMs = Math.max(this.#longestPauseMs, now - this.#lastAckMs)
        this.#lastAckMs = now
        this.acknowledged.push(name)
        await sleep(WRITE_PAUSE_MS)
      } else {
        target = (target + 1) % nameNodes.length
        await sleep(RETRY_PAUSE_MS)
      }
    }
  }
}
