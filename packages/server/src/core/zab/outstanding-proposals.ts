/**
 * The leader's proposals that wait for a quorum (ZooKeeper 3.9 `Leader.tryToCommit`).
 *
 * A server acknowledges proposals in log order, so its latest ACK covers all earlier ones. A
 * proposal is committed when a quorum has logged it and all earlier proposals are committed. The
 * leader counts itself only as far as its own log is synced.
 */
import { ConfigActivation, encode, PacketType } from '@baton/jute'
import { assert, sameAddress } from '@baton/runtime'
import type { Effects } from '@baton/runtime'
import type { LeaderEffect, LeaderInput, OutgoingPacket } from './inputs-and-effects.ts'
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'
import { currentMembership } from './leader-state.ts'
import type { LeaderOptions, LeaderState, MembershipChange, Proposal } from './leader-state.ts'

const NOTHING = Buffer.alloc(0)

export class OutstandingProposals {
  readonly #options: LeaderOptions
  readonly #state: LeaderState
  readonly #effects: Effects<LeaderEffect>

  constructor(options: LeaderOptions, state: LeaderState, effects: Effects<LeaderEffect>) {
    this.#options = options
    this.#state = state
    this.#effects = effects
  }

  propose({ zxid, data, list }: LeaderInput & { kind: 'propose' }, now: number): void {
    const state = this.#state
    assert(
      state.phase === 'broadcast',
      'the leader must be in the broadcast phase to make a proposal',
    )
    assert(zxid === state.lastLoggedZxid + 1, 'proposals must be numbered without a gap')
    state.lastLoggedZxid = zxid
    state.proposals.push({ zxid, data, proposedAt: now })
    if (list !== undefined) {
      assert(state.change === null, 'a reconfiguration must not begin while another is in progress')
      state.change = { zxid, list }
    }
    this.#send(state.followers, { type: PacketType.proposal, zxid, data })
  }

  /**
   * Commits the proposals that a quorum has logged, oldest first. Call this method after an ACK has
   * arrived, and after the leader has synced its own log.
   */
  commit(): void {
    const state = this.#state
    const { proposals } = state
    const first = proposals[0]
    if (first === undefined) return
    const upTo = this.#loggedByQuorum(first.zxid)
    let count = 0
    for (const proposal of proposals) {
      if (proposal.zxid > upTo) break
      count++
      state.committedZxid = proposal.zxid
      this.#sendCommit(proposal)
      // Apply the txn only after sending its COMMIT. Applying it may trigger a reply to a learner,
      // such as SYNC, and the learner must receive the COMMIT before that reply.
      this.#effects.emit({ kind: 'deliver', zxid: proposal.zxid })
      if (proposal.zxid === state.change?.zxid) break
    }
    if (count === 0) return
    proposals.splice(0, count)
    if (state.change !== null && state.committedZxid >= state.change.zxid)
      this.#activate(state.change)
  }

  /**
   * Returns the highest zxid that can be committed. A `reconfig`, and every proposal after it,
   * needs a quorum of both configurations until it is committed (ZooKeeper 3.9
   * `Proposal.hasAllQuorums`).
   */
  #loggedByQuorum(from: number): number {
    const state = this.#state
    const { change } = state
    const logged = [{ sid: this.#options.sid, zxid: state.syncedZxid }]
    for (const { observer, sid, ackedZxid } of state.learners.values()) {
      if (!observer) logged.push({ sid, zxid: ackedZxid })
    }
    const byOld = loggedByQuorum(logged, currentMembership(this.#options, state), from)
    if (change === null || byOld < change.zxid) return byOld
    return Math.max(change.zxid - 1, Math.min(byOld, loggedByQuorum(logged, change.list, from)))
  }

  /**
   * Announces a committed txn. The followers already have the txn and get COMMIT. The observers get
   * INFORM, which contains the txn.
   */
  #sendCommit({ zxid, data }: Proposal): void {
    const { followers, observers, change } = this.#state
    if (change?.zxid !== zxid) {
      this.#send(followers, { type: PacketType.commit, zxid, data: null })
      this.#send(observers, { type: PacketType.inform, zxid, data })
      return
    }
    const leader = BigInt(this.#chooseNextLeader(change))
    const toFollowers = encode(ConfigActivation, { leader, txn: NOTHING })
    const toObservers = encode(ConfigActivation, { leader, txn: Buffer.from(data) })
    this.#send(followers, { type: PacketType.commitAndActivate, zxid, data: toFollowers })
    this.#send(observers, { type: PacketType.informAndActivate, zxid, data: toObservers })
  }

  #send(to: readonly number[], packet: OutgoingPacket): void {
    if (to.length > 0) this.#effects.emit({ kind: 'send', to, packet })
  }

  /**
   * Picks the leader for the new configuration after a `reconfig`. This server stays the leader if
   * it is still a voter and keeps its quorum address. Otherwise the voter that has acknowledged the
   * most proposals is picked.
   */
  #chooseNextLeader({ list }: MembershipChange): number {
    const { sid } = this.#options
    const own = list.servers.get(sid)
    const before = currentMembership(this.#options, this.#state).servers.get(sid)
    const stays =
      list.weightOf(sid) > 0 &&
      own !== undefined &&
      (before === undefined || sameAddress(own.quorumAddress, before.quorumAddress))
    if (stays) return sid
    const [best] = [...this.#state.learners.values()]
      .filter(learner => !learner.observer && list.weightOf(learner.sid) > 0)
      .sort((one, other) => other.ackedZxid - one.ackedZxid || other.sid - one.sid)
    return best?.sid ?? sid
  }

  /** Switches to the new configuration, and steps down if another server is to lead it. */
  #activate(change: MembershipChange): void {
    const state = this.#state
    const leader = this.#chooseNextLeader(change)
    state.list = change.list
    state.change = null
    if (leader === this.#options.sid) return this.commit()
    const reason = `the list of servers was changed, and server ${leader} is to lead`
    state.phase = 'ended'
    this.#effects.emit({ kind: 'end', reason })
  }
}

/** The zxid up to which a server's log is durable. */
interface Logged {
  readonly sid: number
  readonly zxid: number
}

/** Returns the highest zxid that a quorum has logged, or 0 if that zxid is below `from`. */
export function loggedByQuorum(
  logged: readonly Logged[],
  verifier: Pick<QuorumVerifier, 'containsQuorum'>,
  from = 0,
): number {
  const sids = new Set<number>()
  for (const { sid, zxid } of logged.toSorted((a, b) => b.zxid - a.zxid)) {
    if (zxid < from) return 0
    sids.add(sid)
    if (verifier.containsQuorum(sids)) return zxid
  }
  return 0
}
