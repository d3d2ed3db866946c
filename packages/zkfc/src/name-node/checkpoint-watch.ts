import type { WebEndpoint } from '@baton/hadoop'
import type { Cancel, Clock } from '@baton/runtime'
import type { Checkpoint } from '../core/edit-log/checkpoint.ts'
import { fetchCheckpoint } from './name-node-beans.ts'

export interface CheckpointSource {
  readonly clock: Clock
  /** The value of `dfs.namenode.checkpoint.period`. */
  readonly periodMs: number
  readonly web: WebEndpoint
}

const ASK_EVERY_MS = 30_000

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
      ? ((await fetchCheckpoint(this.#source.web, this.#source.periodMs, this.#source.clock)) ??
        this.#last)
      : undefined
  }
}
