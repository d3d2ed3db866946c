import type { ControllerEvent, EventOf } from '../core/events.ts'

/**
 * What the next active NameNode's controller knows about the time before it got the lock. These are
 * hints, not bounds: a lock goes at once if its session is closed, and each election of a
 * ZooKeeper leader restarts the session timeout.
 */
export interface BeforeLock {
  /** How long the lock outlives a host that fails. */
  readonly sessionTimeoutMs: number
  /** How long the controller had no connection to ZooKeeper shortly before it got the lock. */
  readonly disconnectedMs: number
  /**
   * The estimated time from the start of the outage until the controller got the lock. It assumes
   * that the old host failed, and that this also caused the controller's disconnections.
   */
  readonly estimateMs: number
}

interface Gap {
  readonly fromAt: number
  untilAt: number
}

const AFTER_PAUSE_MS = 2000
const GAPS_MAX = 100

/**
 * Returns how long before the first sign of a failover a pause may have ended that has held it back.
 * A lock outlives a failed host by the session timeout, so that host has failed during the pause.
 */
export function afterPauseMs(sign: ControllerEvent | undefined): number {
  return Math.max(AFTER_PAUSE_MS, (sign?.kind === 'lockAcquired' && sign.sessionTimeoutMs) || 0)
}

/** Follows one controller, to tell what may have kept it from getting the lock sooner. */
export class LockWatch {
  /** True if the controller waits for another controller's lock, and so sees when it goes. */
  #isWaiting = false
  /** The periods without a connection to ZooKeeper, the oldest first. */
  #gaps: Gap[] = []
  #resumedAt = -Infinity

  take(event: ControllerEvent): void {
    const { kind } = event
    if (kind === 'lockHeldByOther') this.#isWaiting = true
    if (kind === 'resumed') this.#resumedAt = event.at
    if (kind === 'sessionChanged') this.#onSessionChanged(event)
    if (kind === 'controllerStarted' || kind === 'electionLeft' || kind === 'lockAcquired') {
      this.#isWaiting = false
      this.#gaps = []
    }
  }

  #onSessionChanged({ at, state }: EventOf<'sessionChanged'>): void {
    const last = this.#gaps.at(-1)
    if (last?.untilAt === Infinity) {
      if (state === 'connected') last.untilAt = at
    } else if (state === 'disconnected' || state === 'expired') {
      this.#gaps = [...this.#gaps.slice(-GAPS_MAX), { fromAt: at, untilAt: Infinity }]
    }
  }

  /** True if the controller has had no connection to ZooKeeper at some time since `at`. */
  wasDisconnectedSince(at: number): boolean {
    return this.#gaps.some(({ untilAt }) => untilAt > at)
  }

  /** True if a pause ended just before this event. */
  isJustResumed(event: ControllerEvent): boolean {
    return event.at - this.#resumedAt <= afterPauseMs(event)
  }

  /** Returns undefined if the lock may have been free for long, or the stored event does not say. */
  before(event: EventOf<'lockAcquired'>): BeforeLock | undefined {
    const { at, sessionTimeoutMs } = event
    if (!sessionTimeoutMs || !this.#isWaiting || this.isJustResumed(event)) return undefined
    let beganAt = at - sessionTimeoutMs
    let nextAt = at
    let disconnectedMs = 0
    for (const { fromAt, untilAt } of this.#gaps.toReversed()) {
      // An old session would have expired in a longer period with a connection. The factor allows
      // for ZooKeeper, which expires a session up to one tick late.
      if (nextAt - untilAt > 1.5 * sessionTimeoutMs) break
      disconnectedMs += Math.min(untilAt, at) - fromAt
      beganAt = Math.min(beganAt, fromAt)
      nextAt = fromAt
    }
    return { sessionTimeoutMs, disconnectedMs, estimateMs: at - beganAt }
  }
}
