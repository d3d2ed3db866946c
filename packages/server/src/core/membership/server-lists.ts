/**
 * Tracks the quorum configurations of one server: which ones it must count, which ones the other
 * servers have, and whether it may be a candidate. `served-lists.ts` explains why this is safe.
 *
 * A configuration comes from zoo.cfg or from a `reconfig`, whose zxid is its version. As in Raft, a
 * server uses the newest configuration in its log. Until it knows that this configuration is
 * committed, it also needs a quorum of the earlier ones. It learns of the commit from the leader's
 * COMMIT or NEWLEADER, or from an election notification of a member. A removed server therefore
 * keeps voting in the old configuration until a leader has counted the new one alone.
 *
 * During a change, the server with the best vote may be unable to lead: its new configuration has
 * no majority yet, or the servers with the old configuration do not know it. It may also be a poor
 * choice, because the new configuration leaves it out. No server can tell these cases apart on its
 * own, so candidates take turns. In the first period, the candidates are the servers that vote in
 * all configurations. In the second period they are the other servers, and after that they are
 * chosen at random.
 *
 * With `reconfigEnabled`, an observer can become a voter in two ways:
 *
 * - A server connects as an observer only while the leader's configuration lists it as one.
 *   Otherwise it connects as a follower, as in ZooKeeper (3.9 `QuorumPeer.updateLearnerType`). It
 * then acknowledges proposals, including the `reconfig` that adds it. This is safe because the
 * leader counts an ACK only for the configurations in which its sender is a voter.
 * - An observer hears of its promotion only with the commit. If the leader dies before that, the
 *   servers that logged the `reconfig` need a quorum of the new configuration, which may need the
 *   observer. So an observer repeats the best vote that it hears, and the new leader counts it
 * until it serves (`leader-quorum.ts`). Servers that know it only as an observer ignore its vote.
 */
import type { Random } from '@baton/runtime'
import { epochOf } from '../tree/zxid.ts'
import { isSamePlace } from './list-difference.ts'
import { readQuorumText } from './quorum-text.ts'
import { jointly, sameQuorums } from './quorum-verifier.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'
import { jointMemberships, membershipsThatCount, findSuccessor } from './served-lists.ts'
import type { HistoryEnd, ServedMemberships } from './served-lists.ts'
import {
  adviceBesideOtherEnsemble,
  adviceToLeader,
  adviceToLearner,
  adviceWithoutLeader,
  adviceToRemoved,
} from './list-advice.ts'
import type { Advice, MembershipView } from './list-advice.ts'

const CANDIDATES_MS = 1_000
const STEP_DOWN_AGAIN_MS = 60_000

export interface MembershipTrackerOptions {
  readonly quorum: {
    readonly myId: number
    readonly verifier: QuorumVerifier
  }
  readonly reconfigEnabled: boolean
  /** The quorum configurations that the last leader used, as stored by `ServedMembershipsFile`. */
  readonly served: { readonly lists: ServedMemberships; readonly path: string }
  /** The quorum configuration from the last `reconfig`, as stored by `ChangedMembershipFile`. */
  readonly changed: {
    readonly list: QuorumVerifier | undefined
    readonly previous: QuorumVerifier | undefined
    readonly isInForce: boolean
  }
  /**
   * Stores a committed quorum configuration on disk. `changed.list` returns it at once, before the
   * write has finished. `as` is `superseded` if the current zoo.cfg is newer than this
   * configuration, and otherwise `inForce`.
   */
  readonly keep: (list: QuorumVerifier, as: 'inForce' | 'superseded') => void
  readonly random: Random
}

/** The fields of an election notification that `MembershipTracker` uses. */
interface Heard {
  readonly isLooking: boolean
  readonly hasHistory: boolean
  readonly leader: number
  readonly peerEpoch: number
  /** The sender's configuration, as text. */
  readonly config: string | undefined
}

export class MembershipTracker {
  readonly #options: MembershipTrackerOptions
  /** The configuration in each server's latest notification, as text. */
  readonly #membershipTexts = new Map<number, string>()
  readonly #connected = new Set<number>()
  /** Servers that have no data and are looking for a leader. */
  readonly #blank = new Set<number>()
  #unknownLeader: MembershipView['unknownLeader']
  /**
   * The leaders of other ensembles, whose history is unrelated to this server's. The map has the
   * last known epoch of each, by server id.
   */
  readonly #otherEnsembles = new Map<number, number>()
  /** The committed configuration of this server. */
  #own: QuorumVerifier
  /**
   * The newest known quorum configuration of the leader. It differs from `#own` while this server
   * is joining the ensemble.
   */
  #leaderMembership: QuorumVerifier | undefined
  #loggedMemberships: readonly QuorumVerifier[] = []
  /**
   * The newest quorum configuration in this server's txn log that is not yet committed and that no
   * later leader has discarded.
   */
  #pendingMembership: QuorumVerifier | undefined
  /**
   * True if zoo.cfg has a quorum configuration that no leader has used yet. That configuration then
   * takes precedence over the result of any `reconfig`.
   */
  #isNewlyConfigured: boolean
  #historyMemberships: readonly QuorumVerifier[] = []
  /** The earlier quorum configurations under which this server's txns were written. */
  #olderMemberships: readonly QuorumVerifier[] = []
  #all: QuorumVerifier
  #serves = false
  #unservedSinceMs: number
  #mayStepDownAtMs = Number.NEGATIVE_INFINITY
  #stepDownAgainMs = STEP_DOWN_AGAIN_MS

  constructor(options: MembershipTrackerOptions, nowMs: number) {
    this.#options = options
    const { changed, quorum } = options
    this.#own = (changed.isInForce ? changed.list : undefined) ?? quorum.verifier
    this.#all = this.#own
    const known = [
      ...options.served.lists.lists,
      ...(changed.list === undefined ? [] : [changed.list]),
    ]
    const isKnown = known.some(list => sameQuorums(list, quorum.verifier))
    this.#isNewlyConfigured = !changed.isInForce && !isKnown
    this.#unservedSinceMs = nowMs
  }

  /** The newest configuration that this server knows to be committed. */
  get own(): QuorumVerifier {
    return this.#own
  }

  /** The configuration that this server would lead with. It may be logged but not yet committed. */
  get current(): QuorumVerifier {
    return this.#pendingMembership ?? this.#own
  }

  /** True if this server connects to the leader as an observer, and false if as a follower. */
  get isObserver(): boolean {
    const { reconfigEnabled } = this.#options
    if (!this.#observesIn(this.#own)) return false
    return !reconfigEnabled || this.#observesIn(this.#leaderMembership ?? this.#own)
  }

  /**
   * True if this server, when it has no vote of its own in an election, repeats the best vote that
   * it has received.
   */
  get lendsVote(): boolean {
    return this.#options.reconfigEnabled || !this.isObserver
  }

  #observesIn({ servers }: QuorumVerifier): boolean {
    return servers.get(this.#options.quorum.myId)?.observer === true
  }

  /** The quorum configurations under which this server's txns were written. */
  get historyMemberships(): readonly QuorumVerifier[] {
    return this.#historyMemberships
  }

  /** A verifier that requires a quorum in the current configuration and in each older one. */
  get all(): QuorumVerifier {
    return this.#all
  }

  onNotification(sid: number, message: Heard): void {
    this.#connected.add(sid)
    this.#membershipTexts.set(sid, message.config ?? '')
    // If the sender was recorded as the leader of an unrelated ensemble and now reports a later
    // epoch, drop that record. Its data may have been deleted, and it may have joined our ensemble.
    const isLater = !message.isLooking && message.peerEpoch > (this.#otherEnsembles.get(sid) ?? 0)
    if (isLater) this.#otherEnsembles.delete(sid)
    if (message.isLooking && !message.hasHistory) this.#blank.add(sid)
    else this.#blank.delete(sid)
    const isUnknown = !message.isLooking && !this.#all.servers.has(message.leader)
    if (isUnknown) this.#unknownLeader = { leader: message.leader, told: sid }
    else if (!message.isLooking) this.#unknownLeader = undefined
  }

  onDisconnected(sid: number): void {
    this.#connected.delete(sid)
    this.#otherEnsembles.delete(sid)
  }

  onOtherEnsemble(leader: number | undefined, epoch: number): void {
    if (leader !== undefined) this.#otherEnsembles.set(leader, epoch)
  }

  /**
   * Returns true if the sender of a notification, or the server that it votes for, belongs to
   * another ensemble whose history is unrelated to this server's.
   */
  isOfOtherEnsemble(sid: number, { leader }: Pick<Heard, 'leader'>): boolean {
    return this.#otherEnsembles.has(sid) || this.#otherEnsembles.has(leader)
  }

  /**
   * Returns the quorum configuration that server `sid` last sent. If it sent none, as ZooKeeper
   * before 3.5 does, returns this server's own configuration.
   */
  membershipOf(sid: number): QuorumVerifier {
    return readQuorumText(this.#membershipTexts.get(sid) ?? '') ?? this.#own
  }

  // The methods below track the quorum configurations that `reconfig` txns log and commit.

  /** Logged configurations that may not be committed yet, oldest first. */
  get loggedMemberships(): readonly QuorumVerifier[] {
    return this.#loggedMemberships
  }

  /** Records the data of a `reconfig` txn that was logged, and returns its configuration. */
  onLogged(data: Uint8Array | null | undefined): QuorumVerifier | undefined {
    const list = readQuorumText(Buffer.from(data ?? []).toString())
    const last = this.#loggedMemberships.at(-1)?.version ?? this.#newestVersion
    if (list !== undefined && list.version > last)
      this.#loggedMemberships = [...this.#loggedMemberships, list]
    return list
  }

  /** Forgets the configurations that were logged after `zxid`. */
  onTruncated(zxid: number): void {
    this.#loggedMemberships = this.#loggedMemberships.filter(({ version }) => version <= zxid)
  }

  /**
   * Records that all txns up to `zxid` are committed. Returns true if the configuration changed.
   */
  onCommitted(zxid: number): boolean {
    if (this.#loggedMemberships.length === 0) return false
    const list = this.#loggedMemberships.findLast(({ version }) => version <= zxid)
    return list !== undefined && this.#adopt(list)
  }

  /**
   * Is called when this server starts to serve, as the leader or as a learner. The history is
   * committed up to `zxid`, and `list` is the leader's quorum configuration. Logged changes of
   * earlier epochs that the leader did not adopt are discarded. A learner passes the id of its
   * `leader`, because that leader's notifications may have carried an older configuration. Returns
   * true if this server's configuration changed.
   */
  onLeaderServes(
    list: QuorumVerifier,
    { epoch, zxid, leader }: { epoch: number; zxid: number; leader?: number },
  ): boolean {
    if (leader !== undefined && list.version <= zxid) this.#membershipTexts.set(leader, list.text)
    this.#leaderMembership = list
    const isOver = ({ version }: QuorumVerifier): boolean => epochOf(version) < epoch
    this.#loggedMemberships = this.#loggedMemberships.filter(one => !isOver(one))
    // Adopt the configuration only if it is committed. A Java leader may send a proposed one.
    const isAdopted = list.version <= zxid && this.#adopt(list)
    return this.onCommitted(zxid) || isAdopted || this.#returnToConfigured(list)
  }

  /** Adopts a committed configuration if it is newer than all known ones. */
  #adopt(list: QuorumVerifier): boolean {
    if (list.version <= this.#newestVersion) return false
    const { keep, quorum } = this.#options
    this.#leaderMembership = list
    this.#loggedMemberships = this.#loggedMemberships.filter(
      ({ version }) => version > list.version,
    )
    if (this.#isNewlyConfigured && !list.servers.has(quorum.myId)) {
      // This server is still joining the ensemble. So it stores the committed configuration, but
      // continues to use the one from its zoo.cfg.
      keep(list, 'superseded')
      return false
    }
    this.#isNewlyConfigured = false
    this.#replaceOwn(list)
    keep(list, 'inForce')
    return true
  }

  /**
   * Switches back to the quorum configuration in zoo.cfg if the leader uses that configuration
   * (`led`). This is needed when this server has adopted an older configuration from the other
   * servers, and those were then restarted with the configuration in zoo.cfg.
   */
  #returnToConfigured(led: QuorumVerifier): boolean {
    const { changed, keep, quorum } = this.#options
    if (!sameQuorums(led, quorum.verifier)) return false
    this.#isNewlyConfigured = false
    if (changed.list === undefined || sameQuorums(led, this.#own)) return false
    this.#replaceOwn(quorum.verifier)
    keep(changed.list, 'superseded')
    return true
  }

  #replaceOwn(list: QuorumVerifier): void {
    for (const [sid, text] of this.#membershipTexts) {
      if (text === this.#own.text) this.#membershipTexts.set(sid, list.text)
    }
    this.#own = list
  }

  /**
   * Adopts the quorum configuration in a notification from a server that has a leader. The sender
   * must be a known member at its known address. Otherwise a server of another ensemble that
   * connects by mistake could change this server's configuration.
   */
  adoptFrom(sid: number, text: string | undefined): boolean {
    const list = readQuorumText(text ?? '')
    const [known, told] = [this.#own.servers.get(sid), list?.servers.get(sid)]
    if (list === undefined || known === undefined || told === undefined) return false
    const isSame = isSamePlace(known.electionAddress, told.electionAddress)
    return isSame && this.#adopt(list)
  }

  /** The version of the newest committed configuration. */
  get #newestVersion(): number {
    const { changed, quorum } = this.#options
    return Math.max(changed.list?.version ?? 0, quorum.verifier.version)
  }

  /** Recomputes the configurations in which a quorum is needed, from the last zxid and epoch. */
  recount(history: HistoryEnd): void {
    const { quorum, served, changed } = this.#options
    const { epoch, lists } = served.lists
    const last = lists.at(-1)
    const isLater = ({ version }: QuorumVerifier): boolean => epochOf(version) >= epoch
    const { list, previous } = changed
    const isNewest = last !== undefined && list !== undefined && isLater(list)
    const established = isNewest ? [list] : membershipsThatCount(served.lists, history)
    const votesIn = (one: QuorumVerifier): boolean => one.weightOf(quorum.myId) > 0
    // Find the configurations in which this server may have voted earlier. If a `reconfig` made it
    // a voter during this epoch, the configurations stored at the start of the epoch do not list
    // it, so use `previous` instead.
    const votedInPrevious = previous !== undefined && isLater(previous) && votesIn(previous)
    const former = votedInPrevious ? [previous] : lists
    const isOut = established.length > 0 && !established.some(votesIn) && former.some(votesIn)
    const before = isOut ? [...former, ...(isNewest ? [list] : [])] : established
    // Keep a logged `reconfig` of an earlier epoch only if the last leader adopted its
    // configuration. Keep no logged `reconfig` at all if the operator has removed the file
    // `lastServers`.
    const logged = this.#loggedMemberships.filter(
      one => last !== undefined && (isLater(one) || sameQuorums(one, last)),
    )
    this.#pendingMembership = logged.at(-1)
    const known = logged.length > 0 && before.length === 0 ? [this.#own] : before
    this.#historyMemberships = [...known, ...logged]
    this.#olderMemberships = jointMemberships(this.current, this.#historyMemberships).slice(0, -1)
    this.#all = jointly(this.current, this.#olderMemberships)
  }

  // The methods below decide whether this server may be the leader while the quorum configuration
  // changes.

  onServing(): void {
    this.#serves = true
  }

  onRoleEnded(nowMs: number): void {
    if (this.#serves) this.#unservedSinceMs = nowMs
    this.#serves = false
  }

  /**
   * Returns true if this server may be elected leader at present. Otherwise it only votes for other
   * servers.
   */
  mayLead(nowMs: number): boolean {
    const { quorum, random } = this.#options
    // An observer may lead only if it has logged its promotion to a voter, because it may then have
    // the newest history.
    if (this.#observesIn(this.#own) && this.#observesIn(this.current)) return false
    if (!this.isChanging) return true
    const period = this.#periodAt(nowMs)
    if (period > 1) return random.int(2) === 0
    const lists = [...this.#olderMemberships, this.current]
    const votesInAll = lists.every(list => list.weightOf(quorum.myId) > 0)
    const isFirst = votesInAll && this.successor === undefined
    return isFirst === (period === 0)
  }

  /**
   * Returns the next time at which the result of `mayLead` may change. Returns undefined if no
   * membership change is in progress, because the result is then constant.
   */
  lookAgainAt(nowMs: number): number | undefined {
    if (!this.isChanging) return undefined
    return this.#unservedSinceMs + (this.#periodAt(nowMs) + 1) * CANDIDATES_MS
  }

  #periodAt(nowMs: number): number {
    return Math.floor((nowMs - this.#unservedSinceMs) / CANDIDATES_MS)
  }

  /**
   * True while the quorum configuration is changing: either an older configuration still needs a
   * quorum, or a newer one is replacing this server's. During a change, groups of servers take
   * turns as the candidates for leader.
   */
  get isChanging(): boolean {
    return this.#olderMemberships.length > 0 || this.successor !== undefined
  }

  /**
   * Returns true if this leader should step down so that a server of the new quorum configuration
   * can lead. `synced` has the ids of the learners that are in sync. If this server is elected
   * again after stepping down, no other server was able to lead, so it waits twice as long before
   * it steps down again.
   */
  shouldStepDown(synced: ReadonlySet<number>, nowMs: number): boolean {
    const isVoter = this.#own.weightOf(this.#options.quorum.myId) > 0
    const successor = isVoter ? this.successor : this.#own
    if (successor?.containsQuorum(synced) !== true || nowMs < this.#mayStepDownAtMs) return false
    // The next leader must vote in both configurations, or servers with the old one cannot find it.
    const own = this.#own
    const votesInBoth = (sid: number): boolean =>
      own.weightOf(sid) > 0 && successor.weightOf(sid) > 0
    if (![...synced].some(votesInBoth)) return false
    this.#mayStepDownAtMs = nowMs + this.#stepDownAgainMs
    this.#stepDownAgainMs *= 2
    return true
  }

  /** The configuration that is replacing ours and leaves this server out, if there is one. */
  get successor(): QuorumVerifier | undefined {
    const { myId: sid } = this.#options.quorum
    const own = this.#own
    if ([...this.#membershipTexts.values()].every(text => text === own.text)) return undefined
    return findSuccessor({ sid, own }, this.#heard)
  }

  get #heard(): ReadonlyMap<number, QuorumVerifier> {
    return new Map([...this.#connected].map(sid => [sid, this.membershipOf(sid)]))
  }

  /** Returns advice for the operator if the servers' configurations differ. */
  advice(leader: number | undefined): Advice | undefined {
    const { quorum, served } = this.#options
    const sid = quorum.myId
    const view = {
      sid,
      own: this.#own,
      historyMemberships: this.#historyMemberships,
      others: this.#heard,
      blank: this.#blank,
      unknownLeader: this.#unknownLeader,
    }
    if (this.#own.version > 0 && !this.#own.servers.has(sid)) return adviceToRemoved(view)
    const stranger = [...this.#otherEnsembles.keys()].at(-1)
    if (stranger !== undefined) return adviceBesideOtherEnsemble(view, { stranger, leader })
    if (leader === undefined) return adviceWithoutLeader(view, served.path)
    // Give no advice if this leader will soon step down. The next leader logs the remaining steps.
    if (leader === sid && this.successor !== undefined) return undefined
    return leader === sid ? adviceToLeader(view) : adviceToLearner(view, leader)
  }
}
