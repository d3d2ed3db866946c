import type { Cancel, Clock } from '@baton/runtime'
import type { Checkpoint } from '../core/edit-log/checkpoint.ts'
import { fetchAttribute } from './data-node-contact.ts'
import type { NameNodeWeb } from './thread-dump.ts'

export interface CheckpointSource {
  readonly clock: Clock
  /** The value of `dfs.namenode.checkpoint.period`. */
  readonly periodMs: number
  readonly web: NameNodeWeb
}

const ASK_EVERY_MS = 30_000

/**
 * Resolves to undefined if the web port does not give the numbers. Only the active NameNode's
 * answer matters, because it purges the JournalNodes when a standby has uploaded an image.
 */
export async function fetchCheckpoint({
  clock,
  periodMs,
  web,
}: CheckpointSource): Promise<Checkpoint | undefined> {
  const [atMs, txnCount] = await Promise.all([
    fetchAttribute(web, 'FSNamesystem', 'LastCheckpointTime'),
    fetchAttribute(web, 'FSNamesystem', 'TransactionsSinceLastCheckpoint'),
  ])
  if (typeof atMs !== 'number' || typeof txnCount !== 'number' || atMs <= 0) return undefined
  return { ageMs: Math.max(0, clock.wallTime() - atMs), txnCount, periodMs }
}

/** Keeps the last checkpoint of our NameNode for the metrics, while that NameNode is active. */
export class CheckpointWatch {
  readonly #source: CheckpointSource
  readonly #isActive: () => boolean
  #last: Checkpoint | undefined
  #cancel: Cancel | undefined

  constructor(source: CheckpointSource, isActive: () => boolean) {
    this.#source = source
    this.#isActive = isActive
  }

  get last(): Checkpoint | undefined {
    return this.#isActive() ? this.#last : undefined
  }

  start(): void {
    this.#cancel = this.#source.clock.after(ASK_EVERY_MS, () => {
      void this.#runOnce().then(() => this.#cancel && this.start())
    })
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }

  /** One failed query keeps the last answer, so that it does not interrupt an alert. */
  async #runOnce(): Promise<void> {
    this.#last = this.#isActive()
      ? ((await fetchCheckpoint(this.#source)) ?? this.#last)
      : undefined
  }
}
