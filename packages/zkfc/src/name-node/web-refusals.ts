import { isWebRefusal, WEB_REFUSAL_ADVICE } from '@baton/hadoop'
import type { JmxFailure } from '@baton/hadoop'
import type { Logger } from '@baton/runtime'
import type { ControllerProblem } from '../core/controller/report.ts'

/**
 * Remembers which NameNodes refuse the controller's requests to their web ports, and logs each
 * change. The readers of `/jmx` treat a refusal like any missing answer, so they report nothing.
 */
export class WebRefusals {
  readonly #logger: Logger
  readonly #byOrigin = new Map<string, ControllerProblem>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  get problems(): readonly ControllerProblem[] {
    return [...this.#byOrigin.values()]
  }

  onRead(origin: string, failure: JmxFailure | undefined): void {
    const kind = failure?.kind
    if (kind === undefined && this.#byOrigin.delete(origin)) {
      this.#logger.info({}, `the controller may read ${origin}/jmx again`)
    }
    if (!isWebRefusal(kind) || this.#byOrigin.get(origin)?.kind === kind) return
    const text =
      `the controller may not read ${origin}/jmx (${failure?.detail}), so it sees neither the` +
      ' DataNodes nor the progress of that NameNode. It gives up a long activation, and hands no role over'
    this.#byOrigin.set(origin, { kind, text })
    this.#logger.warn({}, `${text}. To fix this, ${WEB_REFUSAL_ADVICE[kind]}`)
  }
}
