/**
 * Detects when the session, and with it every lease, may have expired. A disconnected client cannot
 * be notified of the expiry, so it must use its own clock. The servers keep a session for at least
 * its timeout after the last request that they answered.
 */
import type { SessionState, ZooKeeper } from '@baton/client'
import type { Cancel } from '@baton/runtime'

export class SessionGuard {
  static readonly #guards = new WeakMap<ZooKeeper, SessionGuard>()
  readonly #zk: ZooKeeper
  readonly #losses = new Set<() => void>()
  #cancel: Cancel = () => {}

  /**
   * Returns the one `SessionGuard` of this client, so that all of the client's leases share a
   * timer.
   */
  static of(zk: ZooKeeper): SessionGuard {
    const known = SessionGuard.#guards.get(zk)
    if (known !== undefined) return known
    const guard = new SessionGuard(zk)
    SessionGuard.#guards.set(zk, guard)
    return guard
  }

  private constructor(zk: ZooKeeper) {
    this.#zk = zk
    zk.onState(state => this.#onState(state))
  }

  /** False if the session may have expired, so that other clients may already hold its locks. */
  get isAlive(): boolean {
    return !this.#zk.isOver && this.#zk.runtime.clock.now() < this.#aliveUntil
  }

  /** Calls `run` once, when the session has expired or may have expired. */
  onLoss(run: () => void): Cancel {
    this.#losses.add(run)
    this.#onState(this.#zk.state)
    return () => {
      this.#losses.delete(run)
      if (this.#losses.size === 0) this.#cancel()
    }
  }

  get #aliveUntil(): number {
    return this.#zk.lastAcknowledgedSendMs + this.#zk.negotiatedTimeoutMs
  }

  #onState(state: SessionState): void {
    this.#cancel()
    if (this.#losses.size === 0) return
    // A read-only server has no quorum, so it cannot know whether the session is still valid.
    const isUncertain = state === 'disconnected' || this.#zk.isReadOnly
    if (state === 'connected' && !isUncertain) return
    const { clock } = this.#zk.runtime
    if (!isUncertain || !this.isAlive) return this.#lose()
    this.#cancel = clock.after(this.#aliveUntil - clock.now(), () => this.#lose())
  }

  #lose(): void {
    const losses = [...this.#losses]
    this.#losses.clear()
    for (const run of losses) run()
  }
}
