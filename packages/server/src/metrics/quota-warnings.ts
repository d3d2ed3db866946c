import type { Clock, Logger } from '@baton/runtime'
import type { QuotaExcess } from '../core/requests/quota-check.ts'

const PERIOD_MS = 60_000

interface LastWarning {
  atMs: number
  /** The number of writes over the quota since the last warning. */
  count: number
}

/** Logs writes that exceed a quota, at most once a minute per quota. */
export class QuotaWarnings {
  readonly #clock: Pick<Clock, 'now'>
  readonly #logger: Pick<Logger, 'warn'>
  readonly #lastWarnings = new Map<string, LastWarning>()

  constructor(clock: Pick<Clock, 'now'>, logger: Pick<Logger, 'warn'>) {
    this.#clock = clock
    this.#logger = logger
  }

  onExceeded({ path, unit, wanted, max, isRefused }: QuotaExcess): void {
    const now = this.#clock.now()
    const name = `${unit} ${path}`
    const last = this.#lastWarnings.get(name)
    if (last !== undefined && now - last.atMs < PERIOD_MS) {
      last.count++
      return
    }
    const writesCount = 1 + (last?.count ?? 0)
    this.#lastWarnings.set(name, { atMs: now, count: 0 })
    const message = isRefused
      ? `writes are refused because they would exceed the hard quota for ${unit}`
      : `the quota for ${unit} is exceeded; writes are still accepted`
    this.#logger.warn({ path, wanted, max, writesCount }, message)
  }
}
