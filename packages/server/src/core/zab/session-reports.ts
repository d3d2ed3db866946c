/**
 * Tells a leader up to which time it knows of the clients of one learner. A learner answers each
 * PING, in order, with the sessions that were active since its previous answer. An answer therefore
 * covers every contact before the time at which the leader sent that PING.
 *
 * The leader expires a session only when the reports cover its deadline. Otherwise it could expire
 * a session whose client has reached a follower just in time.
 */
export class SessionReports {
  readonly #unansweredPingsAt: number[] = []
  #coveredUntil: number | undefined

  onPing(now: number): void {
    this.#coveredUntil ??= now
    this.#unansweredPingsAt.push(now)
  }

  onReport(): void {
    this.#coveredUntil = this.#unansweredPingsAt.shift() ?? this.#coveredUntil
  }

  /**
   * Returns how far the reports lag behind `now`. A lag above `lagMsMax` counts as none, so that a
   * learner that has died does not keep the sessions of its host alive.
   */
  lagMs(now: number, lagMsMax: number): number {
    const lagMs = now - (this.#coveredUntil ?? now)
    return lagMs > lagMsMax ? 0 : lagMs
  }
}
