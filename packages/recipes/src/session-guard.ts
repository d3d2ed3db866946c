/**
 * Detects when the client's session might have expired, in which case all its locks are lost. The
 * servers cannot notify a disconnected client of the expiry, so the client must use its own clock.
 * The servers keep a session for at least the session timeout after the last request that they
 * answered. After that time, a disconnected client must assume that the session has expired.
 */
import type { SessionState, ZooKeeper } from '@baton/client'
import type { Cancel } from '@baton/runtime'

export class SessionGuard {
  static readonly #guards = new WeakMap<ZooKeeper, SessionGuard>()
  readonly #zk: ZooKeeper
  readonly #losses = new Set<() => void>()
  #cancel: Cancel = () => {}
  #isClosing = false

  /**
   * Returns the `SessionGuard` of a client, and creates it on the first call. Each client has only
   * one guard, so that all of its locks share one expiry timer.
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
    // A successor can learn of the session's end before this client gets the server's reply.
    zk.beforeClose(() => {
      this.#isClosing = true
      this.#lose()
    })
  }

  /**
   * True if the session cannot have expired yet. If false, other clients might already hold the
   * locks that this session acquired.
   */
  get isAlive(): boolean {
    return !this.#isClosing && !this.#zk.isOver && this.#zk.runtime.clock.now() < this.#aliveUntil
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
    if (state === 'connected' && !isUncertain && !this.#zk.isOver) return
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
