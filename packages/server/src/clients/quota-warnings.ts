import type { Clock, Logger } from '@baton/runtime'
import type { QuotaExcess } from '../core/requests/quota-check.ts'

const PERIOD_MS = 60_000

interface Told {
  atMs: number
  /** The number of writes over the quota since the last warning. */
  count: number
}

/** Logs writes that exceed a quota, at most once a minute per quota. */
export class QuotaWarnings {
  readonly #clock: Pick<Clock, 'now'>
  readonly #logger: Pick<Logger, 'warn'>
  readonly #told = new Map<string, Told>()

  constructor(clock: Pick<Clock, 'now'>, logger: Pick<Logger, 'warn'>) {
    this.#clock = clock
    this.#logger = logger
  }

  onExceeded({ path, unit, wanted, max, isRefused }: QuotaExcess): void {
    const now = this.#clock.now()
    const name = `${unit} ${path}`
    const told = this.#told.get(name)
    if (told !== undefined && now - told.atMs < PERIOD_MS) {
      told.count++
      return
    }
    const writesCount = 1 + (told?.count ?? 0)
    this.#told.set(name, { atMs: now, count: 0 })
    const message = isRefused
      ? `writes are refused: the quota has no room for so many ${unit}`
      : `there are more ${unit} than the quota allows; nothing is refused`
    this.#logger.warn({ path, wanted, max, writesCount }, message)
  }
}
