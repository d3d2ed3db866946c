/**
 * Decides when to send a ping and when a connection has timed out. This follows ZooKeeper's
 * `ClientCnxn`, with two additions that tolerate pauses of this process.
 *
 * A ping is sent a third of the session timeout after the last request, or sooner if the caller asks. A
 * connection times out when nothing was received for two thirds of the timeout **and** a request
 * has been unanswered for one third. After a pause, such as a stopped container, the server may
 * have been silent only because it received no requests.
 *
 * After a pause, replies may also be waiting unread in the kernel. An expired deadline must
 * therefore be confirmed by a second timer tick that fires on time.
 */

export const PING_MS_MAX = 10_000
/**
 * When a deadline seems to have expired, it is checked again after this delay. That is long enough
 * for the event loop to read any replies that are waiting in the sockets.
 */
export const CONFIRM_MS = 10
/**
 * If the timer that rechecks an expired deadline fires later than this, the process may have been
 * paused again, so the deadline is checked once more.
 */
const LATE_MS = 50
/**
 * An expired deadline is rechecked at most this many times. Without a limit, an overloaded client
 * whose timers are always late would never time out.
 */
const CONFIRM_COUNT_MAX = 20

/**
 * A deadline that tolerates pauses of this process. When its time has passed, it is checked again
 * after a short delay, so that waiting replies can be read first. It expires only if the timer for
 * that second check fires on time.
 */
export class ConfirmedDeadline {
  #confirmAt: number | undefined
  #count = 0

  clear(): void {
    this.#confirmAt = undefined
    this.#count = 0
  }

  /**
   * Returns the time at which the deadline must be checked next: `dueAt`, or the time of the second
   * check if `dueAt` was already found to have passed.
   */
  wakeAt(dueAt: number): number {
    return this.#confirmAt ?? dueAt
  }

  passed(dueAt: number, now: number): boolean {
    if (now < dueAt) {
      this.clear()
      return false
    }
    if (this.#confirmAt === undefined) {
      this.#confirmAt = now + CONFIRM_MS
      return false
    }
    if (now < this.#confirmAt) return false
    if (now - this.#confirmAt <= LATE_MS || this.#count >= CONFIRM_COUNT_MAX) return true
    this.#count++
    this.#confirmAt = now + CONFIRM_MS
    return false
  }
}

export class Liveness {
  readonly #pingMsMax: number
  #timeoutMs = 0
  #lastSentMs = 0
  #lastHeardMs = Number.NEGATIVE_INFINITY
  readonly #silence = new ConfirmedDeadline()

  constructor(pingMsMax = PING_MS_MAX) {
    this.#pingMsMax = pingMsMax
  }

  begin(timeoutMs: number, now: number): void {
    this.#timeoutMs = timeoutMs
    this.#lastSentMs = now
    this.heard(now)
  }

  get lastHeardMs(): number {
    return this.#lastHeardMs
  }

  sent(now: number): void {
    this.#lastSentMs = now
  }

  heard(now: number): void {
    this.#lastHeardMs = now
    this.#silence.clear()
  }

  get pingDueAt(): number {
    return this.#lastSentMs + Math.min(this.#timeoutMs / 3, this.#pingMsMax)
  }

  /**
   * Returns true if the server has been silent for so long that the connection has timed out.
   * `oldestSentAt` is the send time of the oldest unanswered request, if there is one.
   */
  isSilent(oldestSentAt: number | undefined, now: number): boolean {
    return this.#silence.passed(this.#silentAt(oldestSentAt), now)
  }

  wakeAt(oldestSentAt: number | undefined): number {
    return Math.min(this.pingDueAt, this.#silence.wakeAt(this.#silentAt(oldestSentAt)))
  }

  #silentAt(oldestSentAt: number | undefined): number {
    if (oldestSentAt === undefined) return Number.POSITIVE_INFINITY
    const third = this.#timeoutMs / 3
    return Math.max(this.#lastHeardMs + 2 * third, oldestSentAt + third)
  }
}
