/**
 * Decides whether a server may be the leader while the membership changes. These rules only help
 * the ensemble to find a leader. Safety does not depend on them.
 *
 * During a change, the server with the best vote may be unable to lead: its new membership has no
 * majority yet, or the servers with the old membership do not know it. It may also be a poor
 * choice, because the new membership leaves it out. No server can tell these cases apart on its
 * own, so candidates take turns. In the first period, the candidates are the servers that vote in
 * all memberships. In the second period they are the other servers. After that, the first kind has
 * every other period, because it usually can lead and was only slow. In the periods between, the
 * candidates are chosen at random.
 */
import type { Random } from '@baton/runtime'
import type { QuorumVerifier } from './quorum-verifier.ts'

const PERIOD_MS = 1_000
const STEP_DOWN_AGAIN_MS = 60_000

/** The memberships of one server. */
export interface CandidateMemberships {
  /** The committed membership. */
  readonly own: QuorumVerifier
  /** The membership that the server would lead with. */
  readonly current: QuorumVerifier
  /** The earlier memberships in which the server still needs a quorum. */
  readonly older: readonly QuorumVerifier[]
  /** The membership that is replacing `own` on the other servers, if there is one. */
  readonly successor: QuorumVerifier | undefined
}

/** True if an older membership still needs a quorum, or a newer one is replacing this one. */
export function isChanging({ older, successor }: CandidateMemberships): boolean {
  return older.length > 0 || successor !== undefined
}

export function observesIn({ servers }: QuorumVerifier, sid: number): boolean {
  return servers.get(sid)?.observer === true
}

export class Candidacy {
  readonly #myId: number
  readonly #random: Pick<Random, 'int'>
  #serves = false
  #unservedSinceMs: number
  #mayStepDownAtMs = Number.NEGATIVE_INFINITY
  #stepDownAgainMs = STEP_DOWN_AGAIN_MS

  constructor(myId: number, random: Pick<Random, 'int'>, nowMs: number) {
    this.#myId = myId
    this.#random = random
    this.#unservedSinceMs = nowMs
  }

  onServing(): void {
    this.#serves = true
  }

  onRoleEnded(nowMs: number): void {
    if (this.#serves) this.#unservedSinceMs = nowMs
    this.#serves = false
  }

  /** Returns true if this server may be elected now. Otherwise it only votes for other servers. */
  mayLead(memberships: CandidateMemberships, nowMs: number): boolean {
    const { own, current, older, successor } = memberships
    // An observer may lead only if it has logged its promotion to a voter, because it may then have
    // the newest history.
    if (observesIn(own, this.#myId) && observesIn(current, this.#myId)) return false
    if (!isChanging(memberships)) return true
    const period = this.#periodAt(nowMs)
    if (period > 1 && period % 2 === 1) return this.#random.int(2) === 0
    const votesInAll = [...older, current].every(membership => membership.weightOf(this.#myId) > 0)
    const isFirst = votesInAll && successor === undefined
    return isFirst === (period !== 1)
  }

  /** Returns the next time at which the result of `mayLead` may change, or undefined for never. */
  lookAgainAt(memberships: CandidateMemberships, nowMs: number): number | undefined {
    if (!isChanging(memberships)) return undefined
    return this.#unservedSinceMs + (this.#periodAt(nowMs) + 1) * PERIOD_MS
  }

  #periodAt(nowMs: number): number {
    return Math.floor((nowMs - this.#unservedSinceMs) / PERIOD_MS)
  }

  /**
   * Returns true if this leader should step down so that a server of the new membership can lead.
   * `synced` has the ids of the learners that are in sync. If this server is elected again after
   * stepping down, no other server was able to lead, so it waits twice as long before it steps down
   * again.
   */
  shouldStepDown(
    { own, successor }: CandidateMemberships,
    synced: ReadonlySet<number>,
    nowMs: number,
  ): boolean {
    const next = own.weightOf(this.#myId) > 0 ? successor : own
    if (next?.containsQuorum(synced) !== true || nowMs < this.#mayStepDownAtMs) return false
    // The next leader must vote in both memberships, or servers with the old one cannot find it.
    if (![...synced].some(sid => own.weightOf(sid) > 0 && next.weightOf(sid) > 0)) return false
    this.#mayStepDownAtMs = nowMs + this.#stepDownAgainMs
    this.#stepDownAgainMs *= 2
    return true
  }
}
