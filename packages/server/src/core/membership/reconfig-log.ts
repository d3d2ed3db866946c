/**
 * The quorum configurations of one server's `reconfig` txns: which are logged, and which is
 * committed. The version of such a configuration is the zxid of its txn.
 *
 * A server learns of a commit from the leader's COMMIT or NEWLEADER, or from an election
 * notification of a member. Each method that commits returns a `MembershipUpdate`, which the caller
 * writes to the file `changedServers`. Nothing waits for that write: until it is done, a restart
 * finds the `reconfig` in the txn log.
 *
 * The committed configuration competes with the one in zoo.cfg. It is in force until the operator
 * edits zoo.cfg.
 */
import { assert } from '@baton/runtime'
import { epochOf } from '../tree/zxid.ts'
import { sameQuorums } from './quorum-verifier.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'

/** The content of the file `changedServers`. */
export interface ChangedMembership {
  /** The result of the last committed `reconfig`, even if zoo.cfg has been edited since. */
  readonly list: QuorumVerifier | undefined
  /** The configuration that `list` replaced, if that also came from a `reconfig`. */
  readonly previous: QuorumVerifier | undefined
  /** True if `list` applies, and false if zoo.cfg is newer. */
  readonly isInForce: boolean
}

export interface MembershipUpdate {
  readonly toSave: ChangedMembership & { readonly list: QuorumVerifier }
  /** The configuration that this server has stopped using, or undefined if it keeps its own. */
  readonly replaced: QuorumVerifier | undefined
}

export interface ReconfigLogOptions {
  readonly myId: number
  /** The configuration in zoo.cfg. */
  readonly configured: QuorumVerifier
  /** The configurations that the last leader counted. */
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
   * True if zoo.cfg has a configuration that no leader has used yet. The server is then joining,
   * and keeps that configuration until a `reconfig` lists the server.
   */
  #isNewlyConfigured: boolean

  constructor({ myId, configured, served, changed }: ReconfigLogOptions) {
    const { list, previous, isInForce } = changed
    this.#myId = myId
    this.#configured = configured
    this.#changed = { list, previous, isInForce }
    const isKnown = [...served, list].some(one => one !== undefined && sameQuorums(one, configured))
    this.#isNewlyConfigured = !isInForce && !isKnown
  }

  /** The configuration that this server uses: the last committed one, or that of zoo.cfg. */
  get own(): QuorumVerifier {
    const { list, isInForce } = this.#changed
    return isInForce && list !== undefined ? list : this.#configured
  }

  /** The newest known configuration of the leader. It differs from `own` on a joining server. */
  get leaderMembership(): QuorumVerifier {
    return this.#leaderMembership ?? this.own
  }

  get changed(): ChangedMembership {
    return this.#changed
  }

  /** The logged configurations that are not known to be committed, oldest first. */
  get logged(): readonly QuorumVerifier[] {
    return this.#logged
  }

  get #committedVersion(): number {
    return Math.max(this.#changed.list?.version ?? 0, this.#configured.version)
  }

  /** Records a logged configuration. One that is not newer than all known ones is a repetition. */
  append(list: QuorumVerifier): void {
    const last = this.#logged.at(-1)?.version ?? this.#committedVersion
    if (list.version > last) this.#logged = [...this.#logged, list]
  }

  /** Forgets the configurations that were logged after `zxid`. */
  truncate(zxid: number): void {
    this.#logged = this.#logged.filter(({ version }) => version <= zxid)
  }

  /** Records that a leader serves with `list`. It will commit no `reconfig` of an earlier epoch. */
  beginEpoch(epoch: number, list: QuorumVerifier): void {
    this.#leaderMembership = list
    this.#logged = this.#logged.filter(({ version }) => epochOf(version) >= epoch)
  }

  /** Records that all txns up to `zxid` are committed. */
  commitUpTo(zxid: number): MembershipUpdate | undefined {
    const list = this.#logged.findLast(({ version }) => version <= zxid)
    return list && this.commit(list)
  }

  /** Records that `list` is committed. Does nothing unless it is the newest committed one. */
  commit(list: QuorumVerifier): MembershipUpdate | undefined {
    if (list.version <= this.#committedVersion) return undefined
    this.#leaderMembership = list
    this.#logged = this.#logged.filter(({ version }) => version > list.version)
    if (list.servers.has(this.#myId)) this.#isNewlyConfigured = false
    return this.#update({ list, previous: this.#changed.list, isInForce: !this.#isNewlyConfigured })
  }

  /**
   * Switches back to the configuration in zoo.cfg if the leader uses it (`led`). This is needed when
   * this server has adopted an older configuration from the other servers, and those were then
   * restarted with the configuration in zoo.cfg.
   */
  returnToConfigured(led: QuorumVerifier): MembershipUpdate | undefined {
    if (!sameQuorums(led, this.#configured)) return undefined
    this.#isNewlyConfigured = false
    const { list, previous } = this.#changed
    if (list === undefined || sameQuorums(led, this.own)) return undefined
    return this.#update({ list, previous, isInForce: false })
  }

  #update(toSave: MembershipUpdate['toSave']): MembershipUpdate {
    const before = this.own
    assert(
      toSave.list.version >= (this.#changed.list?.version ?? 0),
      'a committed configuration must not be replaced by an older one',
    )
    this.#changed = toSave
    return { toSave, replaced: this.own === before ? undefined : before }
  }
}
