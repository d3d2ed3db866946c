/**
 * Lets the other servers elect a leader among themselves if nobody can connect to this one, or if
 * they agree on another tree (`zab/tree-repair.ts`).
 *
 * A server can vote over the connections that it opens, although its own ports cannot be reached:
 * for example after its host has got a new address. With the best vote, it would win every round. So
 * after rounds that it has won in vain, it votes only for other servers for a short time. Then it
 * tries again, because it may be the only server that can lead. Safety does not depend on this.
 *
 * It votes for no server with an older history. That leader would have to give up, and a Java leader
 * does so only after `initLimit`.
 */

/** A single round also fails if the other servers crash, or find a better candidate. */
const FAILED_ROUNDS_MIN = 2
export const STAND_ASIDE_MS = 5_000
/** The others may be unable to elect a leader, for example because they cannot reach each other. */
const OTHER_TREE_INTERVAL_MS = 600_000

export class StandAside {
  #failedRounds = 0
  #isReached = false
  #untilMs = -Infinity
  #otherTreeAtMs = -Infinity

  /** A learner has connected to this server's quorum port, which proves that the port works. */
  onLearner(): void {
    this.#isReached = true
    this.#failedRounds = 0
    this.#untilMs = -Infinity
  }

  /** Forgets a single failed round, which says nothing about an election on another day. */
  onServing(): void {
    if (this.#failedRounds < FAILED_ROUNDS_MIN) this.#failedRounds = 0
  }

  onLooking(): void {
    this.#isReached = false
  }

  /** This server was elected, but has begun no epoch. Returns true if it now stands aside. */
  onFailedToLead(nowMs: number): boolean {
    if (this.#isReached || ++this.#failedRounds < FAILED_ROUNDS_MIN) return false
    this.#untilMs = nowMs + STAND_ASIDE_MS
    return true
  }

  /** This server leads, but a majority has another tree. Returns true if it now stands aside. */
  onOtherTree(nowMs: number): boolean {
    if (nowMs - this.#otherTreeAtMs < OTHER_TREE_INTERVAL_MS) return false
    this.#otherTreeAtMs = nowMs
    return true
  }

  /** Returns the time until which this server stands aside, or undefined if it may lead. */
  untilMs(nowMs: number): number | undefined {
    const untilMs = Math.max(this.#untilMs, this.#otherTreeAtMs + STAND_ASIDE_MS)
    return nowMs < untilMs ? untilMs : undefined
  }
}
