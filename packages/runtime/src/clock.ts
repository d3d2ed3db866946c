export type Cancel = () => void

export interface Clock {
  /** Monotonic time in fractional milliseconds, from an arbitrary origin. Use it for deadlines. */
  now(): number
  /** Milliseconds since 1970. This clock can jump, so use it only for displayed or stored times. */
  wallTime(): number
  /** Calls `run` once, after at least `delayMs`. Canceling twice or too late has no effect. */
  after(delayMs: number, run: () => void): Cancel
  /**
   * Calls `run` every `intervalMs`; missed runs are skipped. With `inBackground`, the timer does
   * not keep the process alive.
   */
  every(intervalMs: number, run: () => void, options?: { readonly inBackground?: boolean }): Cancel
  /**
   * Calls `run` once, after the I/O events of the current event loop turn. Use it to batch the work
   * for many events into one write or one sync.
   */
  afterTurn(run: () => void): void
}
