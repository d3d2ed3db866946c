import { setTimeout as sleep } from 'node:timers/promises'

const RETRY_PAUSE_MS = 5
const WRITE_PAUSE_MS = 25
const ACKNOWLEDGED_MAX = 200_000

/** Where directories are made, whatever protocol that takes. */
export interface Namespace {
  /** False: refused, unreachable, or no answer in time; that one is unknown and never counted. */
  makeDirectory(nameNode: string, path: string): Promise<boolean>
  /** Names in it. */
  list(nameNode: string, directory: string): Promise<ReadonlySet<string>>
  close(): void
}

export interface WriterOptions {
  /** Closed with the writer. */
  readonly namespace: Namespace
  readonly nameNodes: readonly string[]
  /** Below which it writes; `/` at the end. */
  readonly directory: string
  /** Of the names, which no other writer there has. */
  readonly prefix?: string
}

/** Makes directories without end at whichever NameNode is active; remembers each acknowledged. */
export class Writer {
  /** Names. */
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

  /** Starts a new measurement. */
  mark(): void {
    this.#longestPauseMs = 0
    this.#lastAckMs = performance.now()
  }

  /** The longest time without an acknowledged write since `mark`, one still running included. */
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

  /** Acknowledged names that the NameNode does not list. */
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
