/**
 * Checks that the lock znode belongs to exactly one ZooKeeper session. No other session may delete
 * it. It must never be created for a closed or expired session, because nothing would then delete
 * it. A client that asks to resume a session must get that same session or be refused.
 */
export class LockOwnerChecker {
  #violation
  #closed = new Set()

  constructor(violation) {
    this.#violation = violation
  }

  on(seen) {
    if (seen.kind === 'sessionClosed') this.#closed.add(seen.session)
    if (seen.kind === 'sessionAnswered') this.#onAnswer(seen.asked, seen.answered)
    if (seen.kind !== 'treeChanged') return
    const before = seen.before.lock
    const after = seen.after.lock
    if (before?.owner === after?.owner) return
    if (before !== undefined && seen.session !== before.owner) {
      const who = `session 0x${seen.session.toString(16)}`
      this.#violation(`${who} deleted the lock of ${before.names}, which it does not own`)
    }
    if (after !== undefined && this.#closed.has(after.owner)) {
      this.#violation(`the lock was granted to ${after.names} on a session that is closed`)
    }
  }

  #onAnswer(asked, answered) {
    if (asked === 0n || answered === 0n || asked === answered) return
    const [old, other] = [asked, answered].map(id => `0x${id.toString(16)}`)
    this.#violation(`session ${old} was asked for and a new session ${other} was handed out`)
  }
}
