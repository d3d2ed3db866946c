import type { ZkResult } from '../inputs-and-effects.ts'
import type { ZkSession } from '../session/zk-session.ts'

/** `parked`: the check waits for a connection to ZooKeeper. */
type Phase = 'passed' | 'parked' | 'verifying'

/**
 * Checks before each step of an activation that this session still holds the lock.
 *
 * Normally that needs no request. After a reconnect, a stall of this process or a change of the
 * lock, a `sync` and a read must first show that this session owns the lock.
 *
 * A step that changes the state of a NameNode also needs "recent contact": data has arrived from
 * ZooKeeper within a third of the negotiated session timeout, and this process has not stalled
 * since. The server counts the timeout from the last data that *we* sent. So the session, and with
 * it the lock, lasts for another two thirds of the timeout, in which the step can run.
 */
export class LockCheck {
  private readonly state: { phase: Phase } = { phase: 'passed' }
  readonly #session: ZkSession

  constructor(session: ZkSession) {
    this.#session = session
  }

  get phase(): string {
    if (this.state.phase !== 'verifying') return this.state.phase
    return this.#session.isSyncing ? 'verifySync' : 'verifyLock'
  }

  get isPassed(): boolean {
    return this.state.phase === 'passed'
  }

  /** Returns true if a step may run now. Otherwise it begins to verify the lock, if it can. */
  passes(needsRecentContact: boolean): boolean {
    const session = this.#session
    const isOurs = needsRecentContact ? session.hasRecentContact : session.isTrusted
    if (!session.isConnected) this.state.phase = 'parked'
    else if (isOurs) this.state.phase = 'passed'
    else {
      this.state.phase = 'verifying'
      session.verifyLock()
    }
    return this.isPassed
  }

  /** Handles a reply from ZooKeeper. After `held`, the caller must call `passes` again. */
  onReply(result: ZkResult): 'pending' | 'held' | 'lost' | 'failed' {
    if (this.state.phase !== 'verifying') return 'pending'
    if (this.#session.isSyncing) return 'failed'
    if (!this.#session.owns(result)) return 'lost'
    this.#session.trust()
    return 'held'
  }

  cancel(): void {
    this.state.phase = 'passed'
  }
}
