export type Cancel = () => void

export interface Clock {
  /** Monotonic time in fractional milliseconds, from an arbitrary origin. Use it for deadlines. */
  now(): number
  /** Milliseconds since 1970. This clock can jump, so use it only for displayed or stored times. */
  wallTime(): number
  /**
   * Calls `run` once, after at least `delayMs`. Returns a function that cancels the timer. Calling
   * that function again, or after the timer has fired, has no effect.
   */
  after(delayMs: number, run: () => void): Cancel
  /**
   * Calls `run` every `intervalMs`. If the process was too busy for several intervals, the missed
   * calls are not made up later. If `inBackground` is true, the timer does not keep the process
   * alive.
   */
  every(intervalMs: number, run: () => void, options?: { readonly inBackground?: boolean }): Cancel
  /**
   * Calls `run` once, after all I/O events of the current event loop iteration have been handled.
   * Callers use this to combine the work for many events into one write or one sync.
   */
  afterTurn(run: () => void): void
  /**
   * Is like `afterTurn`, but first lets the process accept waiting connections for a short time. A
   * simulation does not need it, because its connections arrive without a backlog.
   */
  readonly afterAccepts?: (run: () => void) => void
  /**
   * The total time in which the process has waited for events. A simulation does not have it,
   * because simulated code takes no time.
   */
  idleMs?(): number
  /**
   * The time that each `TimeShare` gets in a turn, if it is not the default. Simulated code takes
   * no time, so a simulation sets this to 0 to imitate a busy process, in which every job waits.
   */
  readonly shareMs?: number
}
