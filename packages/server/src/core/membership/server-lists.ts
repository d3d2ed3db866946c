/**
 * Which lists of servers count for this member at present, what the others have, and whether it
 * may lead by them. Why, stands in `served-lists.ts`.
 *
 * The list is that of zoo.cfg, or what `reconfig` made of it while the servers ran: a list whose version
 * is the zxid of its txn. Like Raft, a server goes by the newest one in its log, and until it knows that to
 * be committed also by those before it. It is known from the leader's COMMIT or NEWLEADER, and from a server
 * of the list that says in an election that it has it. One that does not know waits for a quorum of the old
 * list. So a server that was taken out goes on voting under that, until a leader counted the new one alone.
 *
 * While a list is changed the one with the best vote may not be able to lead: its new list has no
 * majority yet, or those with the old list do not know it. Or it should not: it is not in the new
 * list, which everybody else has. No server can tell alone which of these it is. So for a first period
 * those are candidates who vote in all lists, for a second one the others, and then chance says who.
 *
 * With `reconfigEnabled`, an observer can become a voter in two ways:
 *
 * - A server connects as an observer only while the leader's configuration lists it as one.
 *   Otherwise it connects as a follower, as in ZooKeeper (3.9 `QuorumPeer.updateLearnerType`). It then
 *   acknowledges proposals, including the `reconfig` that adds it. This is safe because the leader
 *   counts an ACK only for the configurations in which its sender is a voter.
 * - An observer hears of its promotion only with the commit. If the leader dies before that, the
 *   servers that logged the `reconfig` need a quorum of the new configuration, which may need the
 *   observer. So an observer repeats the best vote that it hears, and the new leader counts it until
 *   it serves (`leader-quorum.ts`). Servers that know it only as an observer ignore its vote.
 */
import type { Random } from '@baton/runtime'
import { epochOf } from '../tree/zxid.ts'
import { isSamePlace } from './list-difference.ts'
import { readQuorumText } from './quorum-text.ts'
import { jointly, sameQuorums } from './quorum-verifier.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'
import { jointLists, listsOfHistory, successorOf } from './served-lists.ts'
import type { HistoryEnd, ServedLists } from './served-lists.ts'
import {
  adviceBesideOtherEnsemble,
  adviceToLeader,
  adviceToLearner,
  adviceToLooker,
  adviceToRemoved,
} from './list-advice.ts'
import type { Advice, ListView } from './list-advice.ts'

const CANDIDATES_MS = 1_000
const STEP_DOWN_AGAIN_MS = 60_000

export interface ServerListsOptions {
  readonly quorum: {
    readonly myId: number
    readonly verifier: QuorumVerifier
  }
  readonly reconfigEnabled: boolean
  /** What `ServedListsFile` holds. */
  readonly served: { readonly lists: ServedLists; readonly path: string }
  /** What `ChangedListFile` holds. */
  readonly changed: {
    readonly list: QuorumVerifier | undefined
    readonly previous: QuorumVerifier | undefined
    readonly isInForce: boolean
  }
  /** Shows in `changed` at once. `superseded`: it was in force before zoo.cfg was written as it is. */
  readonly keep: (list: QuorumVerifier, as: 'inForce' | 'superseded') => void
  readonly random: Random
}

/** What another server says in an election. */
interface Heard {
  readonly isLooking: boolean
  readonly hasHistory: boolean
  readonly leader: number
  readonly peerEpoch: number
  /** Its list of servers, as text. */
  readonly config: string | undefined
}

export class ServerLists {
  readonly #options: ServerListsOptions
  /** The list of servers in each server's newest message, as text. */
  readonly #listTexts = new Map<number, string>()
  readonly #connected = new Set<number>()
  /** Without data, and without a leader. */
  readonly #blank = new Set<number>()
  #unknownLeader: ListView['unknownLeader']
  /** Leaders of ensembles that began without this server's data, with their epoch then. */
  readonly #otherEnsembles = new Map<number, number>()
  /** This server's own. */
  #own: QuorumVerifier
  /** The leader's newest known configuration. It differs from `#own` while a server joins. */
  #leaderList: QuorumVerifier | undefined
  #loggedLists: readonly QuorumVerifier[] = []
  /** The newest of them that no later leader has cut off. */
  #pendingList: QuorumVerifier | undefined
  /** zoo.cfg names a list that no leader had yet: what `reconfig` made before is older. */
  #isNewlyConfigured: boolean
  #historyLists: readonly QuorumVerifier[] = []
  /** The lists that its history was led under, without this server's own. */
  #olderLists: readonly QuorumVerifier[] = []
  #all: QuorumVerifier
  #serves = false
  #unservedSinceMs: number
  #mayStepDownAtMs = Number.NEGATIVE_INFINITY
  #stepDownAgainMs = STEP_DOWN_AGAIN_MS

  constructor(options: ServerListsOptions, nowMs: number) {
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

  /** This server's list, as far as it is known to be in force. */
  get own(): QuorumVerifier {
    return this.#own
  }

  /** The list that this server would lead with. */
  get current(): QuorumVerifier {
    return this.#pendingList ?? this.#own
  }

  /** True if this server connects to the leader as an observer, and false if as a follower. */
  get isObserver(): boolean {
    const { reconfigEnabled } = this.#options
    if (!this.#observesIn(this.#own)) return false
    return !reconfigEnabled || this.#observesIn(this.#leaderList ?? this.#own)
  }

  /** True if this server repeats the best vote that it hears when it has no vote of its own. */
  get lendsVote(): boolean {
    return this.#options.reconfigEnabled || !this.isObserver
  }

  #observesIn({ servers }: QuorumVerifier): boolean {
    return servers.get(this.#options.quorum.myId)?.observer === true
  }

  /** The lists of servers that the history was led under. */
  get historyLists(): readonly QuorumVerifier[] {
    return this.#historyLists
  }

  /** All lists that count, as one. */
  get all(): QuorumVerifier {
    return this.#all
  }

  onNotification(sid: number, message: Heard): void {
    this.#connected.add(sid)
    this.#listTexts.set(sid, message.config ?? '')
    // The server may have been given this data since.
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

  /** Of or for one of an ensemble that this server leaves alone: neither can lead the other. */
  isOfOtherEnsemble(sid: number, { leader }: Pick<Heard, 'leader'>): boolean {
    return this.#otherEnsembles.has(sid) || this.#otherEnsembles.has(leader)
  }

  /** The list that a server has, as far as it is known: ZooKeeper before 3.5 does not tell it. */
  listOf(sid: number): QuorumVerifier {
    return readQuorumText(this.#listTexts.get(sid) ?? '') ?? this.#own
  }

  // `reconfig`

  /** The list of each one in the log that may not be committed, the oldest first. */
  get loggedLists(): readonly QuorumVerifier[] {
    return this.#loggedLists
  }

  /** The txn of a `reconfig` was logged. */
  onLogged(data: Uint8Array | null | undefined): QuorumVerifier | undefined {
    const list = readQuorumText(Buffer.from(data ?? []).toString())
    const last = this.#loggedLists.at(-1)?.version ?? this.#newestVersion
    if (list !== undefined && list.version > last) this.#loggedLists = [...this.#loggedLists, list]
    return list
  }

  /** What was logged behind it is cut off. */
  onTruncated(zxid: number): void {
    this.#loggedLists = this.#loggedLists.filter(({ version }) => version <= zxid)
  }

  /** All txns up to `zxid` are committed. True: that puts another list in force. */
  onCommitted(zxid: number): boolean {
    if (this.#loggedLists.length === 0) return false
    const list = this.#loggedLists.findLast(({ version }) => version <= zxid)
    return list !== undefined && this.#adopt(list)
  }

  /**
   * A leader begins to serve, or this server with it: its history is committed up to `zxid`, and `list` is
   * in force, or what was made of that in its epoch. An older change in the history that is not its list is
   * over. `leader`: another server, which may have told an older list in the election. True: another list is
   * in force here.
   */
  onLeaderServes(
    list: QuorumVerifier,
    { epoch, zxid, leader }: { epoch: number; zxid: number; leader?: number },
  ): boolean {
    if (leader !== undefined && list.version <= zxid) this.#listTexts.set(leader, list.text)
    this.#leaderList = list
    const isOver = ({ version }: QuorumVerifier): boolean => epochOf(version) < epoch
    this.#loggedLists = this.#loggedLists.filter(one => !isOver(one))
    // A leader of Java's also tells one that is only proposed.
    const isAdopted = list.version <= zxid && this.#adopt(list)
    return this.onCommitted(zxid) || isAdopted || this.#returnToConfigured(list)
  }

  /** Puts a list in force, if it is newer than those before. */
  #adopt(list: QuorumVerifier): boolean {
    if (list.version <= this.#newestVersion) return false
    const { keep, quorum } = this.#options
    this.#leaderList = list
    this.#loggedLists = this.#loggedLists.filter(({ version }) => version > list.version)
    if (this.#isNewlyConfigured && !list.servers.has(quorum.myId)) {
      // This server is to be in the next list.
      keep(list, 'superseded')
      return false
    }
    this.#isNewlyConfigured = false
    this.#replaceOwn(list)
    keep(list, 'inForce')
    return true
  }

  /** The servers were restarted with the list of zoo.cfg, after this one had taken over an older one. */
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
    for (const [sid, text] of this.#listTexts) {
      if (text === this.#own.text) this.#listTexts.set(sid, list.text)
    }
    this.#own = list
  }

  /**
   * The list that a server tells which is not looking. It has to be one of ours, at the same place: a
   * foreign ensemble that reaches us by mistake changes nothing.
   */
  adoptFrom(sid: number, text: string | undefined): boolean {
    const list = readQuorumText(text ?? '')
    const [known, told] = [this.#own.servers.get(sid), list?.servers.get(sid)]
    if (list === undefined || known === undefined || told === undefined) return false
    const isSame = isSamePlace(known.electionAddress, told.electionAddress)
    return isSame && this.#adopt(list)
  }

  /** The version of the newest list that was in force. */
  get #newestVersion(): number {
    const { changed, quorum } = this.#options
    return Math.max(changed.list?.version ?? 0, quorum.verifier.version)
  }

  /** Which lists count follows from where the history ends. */
  recount(history: HistoryEnd): void {
    const { quorum, served, changed } = this.#options
    const { epoch, lists } = served.lists
    const last = lists.at(-1)
    const isLater = ({ version }: QuorumVerifier): boolean => epochOf(version) >= epoch
    const { list, previous } = changed
    const isNewest = last !== undefined && list !== undefined && isLater(list)
    const established = isNewest ? [list] : listsOfHistory(served.lists, history)
    const votesIn = (one: QuorumVerifier): boolean => one.weightOf(quorum.myId) > 0
    // A server that got its vote in this epoch is in none of the lists that the epoch began with.
    const votedInPrevious = previous !== undefined && isLater(previous) && votesIn(previous)
    const former = votedInPrevious ? [previous] : lists
    const isOut = established.length > 0 && !established.some(votesIn) && former.some(votesIn)
    const before = isOut ? [...former, ...(isNewest ? [list] : [])] : established
    // A later leader has that list, or has cut it off. Where the file was removed none counts.
    const logged = this.#loggedLists.filter(
      one => last !== undefined && (isLater(one) || sameQuorums(one, last)),
    )
    this.#pendingList = logged.at(-1)
    const known = logged.length > 0 && before.length === 0 ? [this.#own] : before
    this.#historyLists = [...known, ...logged]
    this.#olderLists = jointLists(this.current, this.#historyLists).slice(0, -1)
    this.#all = jointly(this.current, this.#olderLists)
  }

  // Candidates

  onServing(): void {
    this.#serves = true
  }

  onRoleEnded(nowMs: number): void {
    if (this.#serves) this.#unservedSinceMs = nowMs
    this.#serves = false
  }

  /** Whether this server is a candidate at present, or votes for others only. */
  mayLead(nowMs: number): boolean {
    const { quorum, random } = this.#options
    // A server that has logged its own promotion may have the newest history.
    if (this.#observesIn(this.#own) && this.#observesIn(this.current)) return false
    if (!this.isChanging) return true
    const period = this.#periodAt(nowMs)
    if (period > 1) return random.int(2) === 0
    const lists = [...this.#olderLists, this.current]
    const votesInAll = lists.every(list => list.weightOf(quorum.myId) > 0)
    const isFirst = votesInAll && this.successor === undefined
    return isFirst === (period === 0)
  }

  /** When `mayLead` may say something else; undefined: it stays as it is. */
  lookAgainAt(nowMs: number): number | undefined {
    if (!this.isChanging) return undefined
    return this.#unservedSinceMs + (this.#periodAt(nowMs) + 1) * CANDIDATES_MS
  }

  #periodAt(nowMs: number): number {
    return Math.floor((nowMs - this.#unservedSinceMs) / CANDIDATES_MS)
  }

  /** Several lists count, or one takes the place of ours: the candidates change from period to period. */
  get isChanging(): boolean {
    return this.#olderLists.length > 0 || this.successor !== undefined
  }

  /**
   * Whether this leader, with these servers in sync, is to step down for one with the list that takes
   * the place of its own, or that `reconfig` made without it. If it leads once more after that, none of
   * the others could, and it waits longer each time.
   */
  shouldStepDown(synced: ReadonlySet<number>, nowMs: number): boolean {
    const isVoter = this.#own.weightOf(this.#options.quorum.myId) > 0
    const successor = isVoter ? this.successor : this.#own
    if (successor?.containsQuorum(synced) !== true || nowMs < this.#mayStepDownAtMs) return false
    // Servers with the old list know of nobody else.
    const own = this.#own
    const isHeir = (sid: number): boolean => own.weightOf(sid) > 0 && successor.weightOf(sid) > 0
    if (![...synced].some(isHeir)) return false
    this.#mayStepDownAtMs = nowMs + this.#stepDownAgainMs
    this.#stepDownAgainMs *= 2
    return true
  }

  /** The list that takes the place of ours, where this server is not. */
  get successor(): QuorumVerifier | undefined {
    const { myId: sid } = this.#options.quorum
    const own = this.#own
    if ([...this.#listTexts.values()].every(text => text === own.text)) return undefined
    return successorOf({ sid, own }, this.#heard)
  }

  get #heard(): ReadonlyMap<number, QuorumVerifier> {
    return new Map([...this.#connected].map(sid => [sid, this.listOf(sid)]))
  }

  /** What an operator is to know of lists that differ; undefined: none does. */
  advice(leader: number | undefined): Advice | undefined {
    const { quorum, served } = this.#options
    const sid = quorum.myId
    const view = {
      sid,
      own: this.#own,
      historyLists: this.#historyLists,
      others: this.#heard,
      blank: this.#blank,
      unknownLeader: this.#unknownLeader,
    }
    if (this.#own.version > 0 && !this.#own.servers.has(sid)) return adviceToRemoved(view)
    const stranger = [...this.#otherEnsembles.keys()].at(-1)
    if (stranger !== undefined) return adviceBesideOtherEnsemble(view, { stranger, leader })
    if (leader === undefined) return adviceToLooker(view, served.path)
    // This leader steps down soon for one with the new list, which then says what is left to do.
    if (leader === sid && this.successor !== undefined) return undefined
    return leader === sid ? adviceToLeader(view) : adviceToLearner(view, leader)
  }
}
