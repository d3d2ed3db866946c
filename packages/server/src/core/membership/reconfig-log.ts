/**
 * The memberships of one server's `reconfig` txns: which are logged, and which is committed. The
 * version of such a membership is the zxid of its txn.
 *
 * A server learns of a commit from the leader's COMMIT or NEWLEADER, or from an election
 * notification of a member. Each method that commits returns a `MembershipUpdate`, which the caller
 * writes to the file `changedServers`. Nothing waits for that write: until it is done, a restart
 * finds the `reconfig` in the txn log or in the snapshot.
 *
 * The committed membership competes with the one in zoo.cfg. It is in force until the operator
 * edits zoo.cfg.
 */
import { assert } from '@baton/runtime'
import { epochOf } from '../tree/zxid.ts'
import { sameQuorums } from './quorum-verifier.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'

/** The content of the file `changedServers`. */
export interface ChangedMembership {
  /** The result of the last committed `reconfig`, even if zoo.cfg has been edited since. */
  readonly latest: QuorumVerifier | undefined
  /** The membership that `latest` replaced, if that also came from a `reconfig`. */
  readonly previous: QuorumVerifier | undefined
  /** True if `latest` applies, and false if zoo.cfg is newer. */
  readonly isInForce: boolean
}

export interface MembershipUpdate {
  readonly toSave: ChangedMembership & { readonly latest: QuorumVerifier }
  /** The membership that this server has stopped using, or undefined if it keeps its own. */
  readonly replaced: QuorumVerifier | undefined
}

export interface ReconfigLogOptions {
  readonly myId: number
  /** The membership in zoo.cfg. */
  readonly configured: QuorumVerifier
  /** The memberships that the last leader counted. */
  readonly served: readonly QuorumVerifier[]
  readonly changed: ChangedMembership
}

export class ReconfigLog {
  readonly #myId: number
  readonly #configured: QuorumVerifier
  #changed: ChangedMembership
  #logged: readonly QuorumVerifier[] = []
  #leaderMembership: QuorumVerifier | undefined
  /**
   * True if zoo.cfg has a membership that no leader has used yet. The server is then joining, and
   * keeps that membership until a `reconfig` lists the server.
   */
  #isNewlyConfigured: boolean

  constructor({ myId, configured, served, changed }: ReconfigLogOptions) {
    const { latest, previous, isInForce } = changed
    this.#myId = myId
    this.#configured = configured
    this.#changed = { latest, previous, isInForce }
    const isKnown = [...served, latest].some(
      one => one !== undefined && sameQuorums(one, configured),
    )
    this.#isNewlyConfigured = !isInForce && !isKnown
  }

  /** The membership that this server uses: the last committed one, or that of zoo.cfg. */
  get own(): QuorumVerifier {
    const { latest, isInForce } = this.#changed
    return isInForce && latest !== undefined ? latest : this.#configured
  }

  /** The newest known membership of the leader. It differs from `own` on a joining server. */
  get leaderMembership(): QuorumVerifier {
    return this.#leaderMembership ?? this.own
  }

  get changed(): ChangedMembership {
    return this.#changed
  }

  /** The logged memberships that are not known to be committed, oldest first. */
  get logged(): readonly QuorumVerifier[] {
    return this.#logged
  }

  get #committedVersion(): number {
    return Math.max(this.#changed.latest?.version ?? 0, this.#configured.version)
  }

  /** Records a logged membership. One that is not newer than all known ones is a repetition. */
  append(membership: QuorumVerifier): void {
    const last = this.#logged.at(-1)?.version ?? this.#committedVersion
    if (membership.version > last) this.#logged = [...this.#logged, membership]
  }

  /** Forgets the memberships that were logged after `zxid`. */
  truncate(zxid: number): void {
    this.#logged = this.#logged.filter(({ version }) => version <= zxid)
  }

  /**
   * Records that a leader serves with `membership`. A `reconfig` of an earlier epoch has then
   * either created that membership, or has no effect on the quorums (`counted-memberships.ts`).
   */
  beginEpoch(epoch: number, membership: QuorumVerifier): void {
    this.#leaderMembership = membership
    this.#logged = this.#logged.filter(({ version }) => epochOf(version) >= epoch)
  }

  /** Records that all txns up to `zxid` are committed. */
  commitUpTo(zxid: number): MembershipUpdate | undefined {
    const membership = this.#logged.findLast(({ version }) => version <= zxid)
    return membership && this.commit(membership)
  }

  /** Records that `membership` is committed. Does nothing unless it is the newest committed one. */
  commit(membership: QuorumVerifier): MembershipUpdate | undefined {
    if (membership.version <= this.#committedVersion) return undefined
    this.#leaderMembership = membership
    this.#logged = this.#logged.filter(({ version }) => version > membership.version)
    if (membership.servers.has(this.#myId)) this.#isNewlyConfigured = false
    return this.#update({
      latest: membership,
      previous: this.#changed.latest,
      isInForce: !this.#isNewlyConfigured,
    })
  }

  /**
   * Switches back to the membership in zoo.cfg if the leader uses it (`led`). This is needed when
   * this server has adopted an older membership from the other servers, and those were then
   * restarted with the membership in zoo.cfg.
   */
  returnToConfigured(led: QuorumVerifier): MembershipUpdate | undefined {
    if (!sameQuorums(led, this.#configured)) return undefined
    this.#isNewlyConfigured = false
    const { latest, previous } = this.#changed
    if (latest === undefined || sameQuorums(led, this.own)) return undefined
    return this.#update({ latest, previous, isInForce: false })
  }

  #update(toSave: MembershipUpdate['toSave']): MembershipUpdate {
    const before = this.own
    assert(
      toSave.latest.version >= (this.#changed.latest?.version ?? 0),
      'a committed membership must not be replaced by an older one',
    )
    this.#changed = toSave
    return { toSave, replaced: this.own === before ? undefined : before }
  }
}
