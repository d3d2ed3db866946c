/** Finds stalls through a NameNode's ports, where no controller of Baton reports them. */
import { STALL_SAMPLE_MS, StallObserver } from '@baton/hadoop'
import type { ServiceReport, StallObserverOptions } from '@baton/hadoop'
import { sleep, type Clock } from '@baton/runtime'

/** The second sample comes early, because under load the first one nearly always finds a wait. */
const SECOND_SAMPLE_MS = 300
/** How long a patient caller waits for a verdict, and for the first answer of a silent NameNode. */
const VERDICT_MS_MAX = 25_000
const SILENCE_MS_MAX = 8_000
/** Sampling ends this long after the last question. A scrape by Prometheus is more frequent. */
const UNASKED_MS_MAX = 120_000

export class RemoteStalls {
  readonly #observer: StallObserver
  readonly #clock: Clock
  readonly #closed = new AbortController()
  #asked = { atMs: -Infinity, isActive: false }
  #first: Promise<void> | undefined
  #settled = Promise.resolve()

  constructor(options: StallObserverOptions) {
    this.#observer = new StallObserver(options)
    this.#clock = options.runtime.clock
  }

  /** Returns what is known. With `isPatient`, it first waits until a suspicion is decided. */
  async ask(isActive: boolean, isPatient: boolean): Promise<ServiceReport> {
    this.#asked = { atMs: this.#clock.now(), isActive }
    if (this.#first === undefined) {
      this.#first = this.#observer.sample(isActive)
      this.#settled = new Promise(resolve => void this.#follow(resolve))
    }
    if (isPatient) await (isActive ? this.#settled : this.#first)
    return this.#observer.report
  }

  close(): void {
    this.#closed.abort()
    this.#observer.close()
  }

  async #follow(onSettled: () => void): Promise<void> {
    const [observer, clock, { signal }] = [this.#observer, this.#clock, this.#closed]
    await this.#first
    const beganMs = clock.now()
    let next = sleep(clock, SECOND_SAMPLE_MS, signal)
    while (clock.now() - this.#asked.atMs < UNASKED_MS_MAX) {
      const isOver =
        clock.now() - beganMs > (observer.hasSeenLife ? VERDICT_MS_MAX : SILENCE_MS_MAX)
      if (isOver || observer.report.stall !== null || !observer.isSuspicious(beganMs)) onSettled()
      await next
      if (signal.aborted) break
      next = sleep(clock, STALL_SAMPLE_MS, signal)
      await observer.sample(this.#asked.isActive)
    }
    observer.suspend()
    this.#first = undefined
    onSettled()
  }
}
