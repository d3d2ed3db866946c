import { NOTABLE_LOAD_TXNS, type TailerSample } from '@baton/hadoop'
import { sleep, type Clock } from '@baton/runtime'
import type { EditLoading } from '../reports/report.ts'
import type { ControllerEvent } from '../core/events.ts'

const PAUSE_MS_MIN = 200
/** The pauses grow with the activation, so a long one costs few requests. */
const PAUSE_SHARE = 0.05

/**
 * Measures how our NameNode loads edits, for the forecasts of the commands. The controller decides
 * nothing by it, and never waits for it.
 */
export class LoadMeter {
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #fetchTxid: () => Promise<number | undefined>
  /** Undefined until the NameNode has lacked or loaded many edits. */
  report: EditLoading | undefined
  #activation = new AbortController()

  constructor(clock: Pick<Clock, 'now' | 'after'>, fetchTxid: () => Promise<number | undefined>) {
    this.#clock = clock
    this.#fetchTxid = fetchTxid
  }

  /** Remembers the speed, which the NameNode's metrics lose after an attempt that finds no edits. */
  onSample({ txid, writtenTxid, txnsPerSecond }: TailerSample): void {
    if (writtenTxid - txid >= NOTABLE_LOAD_TXNS) this.report ??= {}
    if (txnsPerSecond !== undefined) this.report = { ...this.report, txnsPerSecond }
  }

  onEvent({ kind }: Pick<ControllerEvent, 'kind'>): void {
    if (kind === 'activationStarted' || kind === 'activationEnded') this.stop()
    if (kind !== 'activationStarted' || this.report === undefined) return
    this.#activation = new AbortController()
    void this.#followActivation(this.#activation.signal)
  }

  stop(): void {
    this.#activation.abort()
  }

  /** The txid jumps at the end of each segment, so its last jump is the end of the loading. */
  async #followActivation(ended: AbortSignal): Promise<void> {
    const startMs = this.#clock.now()
    this.report = { ...this.report, inActivationMs: 0 }
    let before = await this.#fetchTxid()
    while (!ended.aborted) {
      const pauseMs = Math.max(PAUSE_MS_MIN, PAUSE_SHARE * (this.#clock.now() - startMs))
      await sleep(this.#clock, pauseMs, ended)
      const inActivationMs = Math.round(this.#clock.now() - startMs)
      const txid = await this.#fetchTxid()
      if (txid === undefined) continue
      if (txid - (before ?? txid) >= NOTABLE_LOAD_TXNS)
        this.report = { ...this.report, inActivationMs }
      before = txid
    }
  }
}
