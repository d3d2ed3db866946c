import type { FailureKind } from '../events.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'

/** Why an attempt to become active has failed. */
export interface Failure {
  readonly text: string
  readonly failure?: FailureKind
}

/** An attempt to make our NameNode active that has failed. */
export interface FailedAttempt {
  readonly text: string
  /** The time of the next attempt. */
  readonly nextMs: number
}

/** Exponential backoff with jitter between attempts to become active. */
export class RetryBackoff {
  readonly #settings: Pick<FailoverSettings, 'backoffBaseMs' | 'backoffMaxMs'>
  #failures = 0
  #failedAtMs = -Infinity
  #jitter = 1
  /**
   * The message of the last failed attempt to activate the NameNode. It is cleared after a
   * successful attempt, or when the failure is long past.
   */
  #refusal = ''

  constructor(settings: Pick<FailoverSettings, 'backoffBaseMs' | 'backoffMaxMs'>) {
    this.#settings = settings
  }

  seed(jitterSeed: number): void {
    this.#jitter = jitterSeed >>> 0
  }

  reset(): void {
    this.#failures = 0
    this.#refusal = ''
  }

  /**
   * Counts a failure and returns the delay before the next attempt. The count restarts if the
   * previous failure is old, for example because another NameNode has been active since.
   */
  onFailure(
    text: string,
    startedMs: number,
    now: number,
  ): { readonly failures: number; readonly isNew: boolean; readonly delayMs: number } {
    const { backoffBaseMs, backoffMaxMs } = this.#settings
    if (startedMs - this.#failedAtMs > FORGOTTEN_AFTER * backoffMaxMs) this.reset()
    this.#failures += 1
    this.#failedAtMs = now
    const isNew = this.#refusal !== text
    this.#refusal = text
    const doublings = Math.min(this.#failures - 1, 16)
    const ceilingMs = Math.min(backoffMaxMs, backoffBaseMs * 2 ** doublings)
    // A linear congruential generator (Numerical Recipes). It is random enough to keep two
    // controllers from retrying at the same time.
    this.#jitter = (Math.imul(this.#jitter, 1_664_525) + 1_013_904_223) >>> 0
    const delayMs = Math.round(ceilingMs / 2 + (ceilingMs / 2) * (this.#jitter / 2 ** 32))
    return { failures: this.#failures, isNew, delayMs }
  }
}

const FORGOTTEN_AFTER = 2

/** Reports why an attempt to become active failed, and chooses the time of the next attempt. */
export function scheduleRetry(
  context: StepContext,
  backoff: RetryBackoff,
  { text, failure, startedMs }: Failure & { readonly startedMs: number },
): FailedAttempt {
  const { failures, isNew, delayMs } = backoff.onFailure(text, startedMs, context.now)
  // If the same failure happens again, its message is not reported a second time. The scheduled
  // retry is reported every time.
  if (isNew) context.event({ kind: 'decision', text, ...(failure && { failure }) })
  const durationMs = context.now - startedMs
  const attempt = failures + 1
  context.event({ kind: 'retryScheduled', what: 'becoming active', delayMs, attempt, durationMs })
  return { text, nextMs: context.now + delayMs }
}
