/** What the other servers have said about their memberships and their leaders. */
import type { MembershipView } from './list-advice.ts'
import { readQuorumText } from './quorum-text.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'
import { findSuccessor } from './served-memberships.ts'

/** The fields of an election notification that matter here. */
export interface Heard {
  readonly isLooking: boolean
  readonly hasHistory: boolean
  readonly leader: number
  readonly peerEpoch: number
  /** The sender's membership, as text. */
  readonly config: string | undefined
}

export class PeerMemberships {
  /** The membership in each server's latest notification, as text. */
  readonly #texts = new Map<number, string>()
  readonly #connected = new Set<number>()
  /** Servers that have no data and are looking for a leader. */
  readonly #blank = new Set<number>()
  /** Connected servers that have shown data. If they abstain later, their ballots hide it. */
  readonly #withData = new Set<number>()
  #unknownLeader: MembershipView['unknownLeader']
  /**
   * The leaders of other ensembles, whose history is unrelated to this server's. The map has the
   * last known epoch of each, by server id.
   */
  readonly #otherEnsembles = new Map<number, number>()

  /** Records a notification. `known` has all servers of this server's memberships. */
  onNotification(sid: number, message: Heard, known: QuorumVerifier): void {
    this.#connected.add(sid)
    this.#texts.set(sid, message.config ?? '')
    // If the sender was recorded as the leader of an unrelated ensemble and now reports a later
    // epoch, drop that record. Its data may have been deleted, and it may have joined our ensemble.
    const isLater = !message.isLooking && message.peerEpoch > (this.#otherEnsembles.get(sid) ?? 0)
    if (isLater) this.#otherEnsembles.delete(sid)
    if (message.hasHistory && message.leader === sid) this.#withData.add(sid)
    if (message.isLooking && !message.hasHistory && !this.#withData.has(sid)) this.#blank.add(sid)
    else this.#blank.delete(sid)
    if (message.isLooking) return
    const { leader } = message
    this.#unknownLeader = known.servers.has(leader) ? undefined : { leader, reportedBy: sid }
  }

  /** `mayHaveEnded` is true if a new connection has failed too. The server may return with other data. */
  onDisconnected(sid: number, { mayHaveEnded }: { readonly mayHaveEnded: boolean }): void {
    this.#connected.delete(sid)
    this.#withData.delete(sid)
    if (mayHaveEnded) this.#otherEnsembles.delete(sid)
  }

  /** Records the membership in a leader's NEWLEADER, which may be newer than its notification. */
  onLeaderMembership(leader: number, membership: QuorumVerifier): void {
    this.#texts.set(leader, membership.text)
  }

  /** Assumes that the servers that shared this server's membership have switched with it. */
  onOwnReplaced(before: QuorumVerifier, after: QuorumVerifier): void {
    for (const [sid, text] of this.#texts)
      if (text === before.text) this.#texts.set(sid, after.text)
  }

  onOtherEnsemble(leader: number, epoch: number): void {
    this.#otherEnsembles.set(leader, epoch)
  }

  leadsOtherEnsemble(sid: number): boolean {
    return this.#otherEnsembles.has(sid)
  }

  /** The leader of another ensemble that was found last, if there is one. */
  get foreignLeader(): number | undefined {
    return [...this.#otherEnsembles.keys()].at(-1)
  }

  /**
   * Returns the membership that server `sid` last sent. If it sent none, as ZooKeeper before 3.5
   * does, returns `own`.
   */
  membershipOf(sid: number, own: QuorumVerifier): QuorumVerifier {
    const text = this.#texts.get(sid) ?? ''
    return text === own.text ? own : (readQuorumText(text) ?? own)
  }

  /** Returns the membership that is replacing `own` on the other servers, if there is one. */
  successorOf(own: QuorumVerifier, myId: number): QuorumVerifier | undefined {
    if ([...this.#texts.values()].every(text => text === own.text)) return undefined
    return findSuccessor({ sid: myId, own }, this.view(own).others)
  }

  view(own: QuorumVerifier): Pick<MembershipView, 'others' | 'blank' | 'unknownLeader'> {
    const others = new Map([...this.#connected].map(sid => [sid, this.membershipOf(sid, own)]))
    return { others, blank: this.#blank, unknownLeader: this.#unknownLeader }
  }
}
