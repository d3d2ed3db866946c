/**
 * The minimum interval between log messages about refused connections. The first refusal is logged
 * at once. Later refusals are counted, and their number is logged once per interval.
 */
const TELL_EVERY_MS = 60_000

export class Refusals {
  readonly #tell: (refusedCount: number) => void
  /** The number of refusals since the last log line. */
  #count = 0
  #isQuiet = false

  constructor(tell: (refusedCount: number) => void) {
    this.#tell = tell
  }

  add(): void {
    this.#count++
    if (!this.#isQuiet) this.#tellNow()
  }

  #tellNow(): void {
    this.#tell(this.#count)
    this.#count = 0
    this.#isQuiet = true
    setTimeout(() => {
      this.#isQuiet = false
      if (this.#count > 0) this.#tellNow()
    }, TELL_EVERY_MS).unref()
  }
}
