/**
 * Fast leader election (ZooKeeper 3.9 `FastLeaderElection`; Medeiros, "ZooKeeper's atomic broadcast
 * protocol", 2012).
 *
 * A server that looks for a leader starts a round and votes for itself. It adopts every better vote
 * of that round (`vote.ts`) and broadcasts it to all voters. A higher round wins over a lower one,
 * and its votes are counted afresh. When a quorum agrees with our vote, we wait `finalizeWaitMs`
 * for a better vote and then decide. A server joins an existing leader once a quorum names that
 * leader and the leader itself confirms that it leads.
 *
 * The result is only a good guess. Safety comes from discovery, in which a leader gives up if a
 * server in its quorum has a newer history. So this core can skip some of Java's waits:
 * - It does not wait if every voter has either cast our vote in this round or is `gone`, meaning
 *   that its port refuses connections. It does wait for silent voters.
 * - A server that is gone gets no votes, and its own vote is dropped. If our candidate goes, a new
 *   round begins.
 * - LOOKING messages that arrive before we start looking are used when we start.
 * - A worse vote in this round gets a reply, since its sender may have missed our broadcast.
 * - Servers that are still looking are told when we have a leader, and again when its epoch is set.
 *
 * One rule is stricter than in Java, where a server with a wiped disk can help elect a leader that
 * lacks committed writes. A server that started with an empty data directory (`blank`) abstains as
 * soon as it hears that another server has data. It then joins only a leader that a quorum names
 * without it. `blank-vote.ts` has the one exception. An observer also abstains, and asks for the
 * leader with NO_VOTE.
 *
 * Quorum configurations may differ during a change (`served-memberships.ts`). A server that is in none of
 * our configurations still gets replies. A leader is also joined if a quorum of the leader's own
 * configuration names it, so a new server finds the leader before most new members run. A server
 * that is not a candidate votes for others, starting with the first vote that it receives. A
 * removed server listens like an observer but repeats the best vote, because the others may have
 * logged a change that adds it again and needs its vote.
 */
import { assert, Effects, unreachable } from '@baton/runtime'
import type { Core } from '@baton/runtime'
import { copyBallot, initialElectionState, presentBallot } from './election-state.ts'
import type {
  ElectionEffect,
  ElectionInput,
  ElectionOptions,
  ElectionState,
} from './election-state.ts'
import { chooseVoteWhenBlank } from './blank-vote.ts'
import { readQuorumText } from '../membership/quorum-text.ts'
import { jointly } from '../membership/quorum-verifier.ts'
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'
import {
  ABSTAINING_ZXID,
  hasHistory,
  isAppointed,
  isLaterVote,
  NO_VOTE,
  sameVote,
  selectSids,
  supports,
  copyVote,
} from './vote.ts'
import type { Ballot, Notification, PeerState, Vote } from './vote.ts'

export type { ElectionEffect, ElectionInput, ElectionOptions, ElectionState }

/**
 * The highest election round that is accepted. No real election has so many rounds, so a higher
 * number is corrupt, and would soon exceed the precision of a JavaScript number.
 */
const ROUND_MAX = 2 ** 48

/**
 * A ballot that arrived before this server began its election is ignored after this time. That is
 * harmless, because a sender that is still looking repeats its ballot.
 */
export const EARLY_MS_MAX = 1_000
const NEVER = Number.POSITIVE_INFINITY
const LOOK_AGAIN: readonly ElectionEffect[] = [{ kind: 'lookAgain' }]

export class FastLeaderElection implements Core<ElectionInput, ElectionEffect> {
  readonly state: ElectionState
  #options: ElectionOptions
  #now = 0
  readonly #effects = new Effects<ElectionEffect>()
  /**
   * The servers that get a notification at the end of this step. Each gets one notification, with
   * this server's latest vote and state.
   */
  #recipients = new Set<number>()

  constructor(options: ElectionOptions, state: ElectionState = initialElectionState()) {
    assert(
      options.observer || options.verifier.voters.has(options.sid),
      `server ${options.sid} must have the role (voter or observer) that the quorum configuration gives it`,
    )
    this.#options = options
    this.state = state
  }

  /**
   * Sets the quorum configurations in which a leader needs a quorum of votes. They apply from the
   * next election round on.
   */
  count(
    lists: Pick<
      ElectionOptions,
      'observer' | 'repeatsBestVote' | 'verifier' | 'historyMemberships' | 'configText'
    >,
  ): void {
    this.#options = { ...this.#options, ...lists }
  }

  /**
   * True if this server was elected, but so many voters have since switched to a better vote, or
   * begun a new round, that no quorum is left to follow it. Their later ballots are in `early`.
   * Once a voter has left, the `absent` servers are not expected to take its place.
   */
  isOutvoted(verifier: QuorumVerifier, absent: readonly number[]): boolean {
    const { state, round, proposal, early } = this.state
    if (state !== 'leading') return false
    const loyal = [...verifier.voters].filter(sid => {
      const ballot = early.get(sid)?.ballot
      if (ballot === undefined || ballot.leader === proposal.leader) return true
      if (ballot.electionEpoch !== round) return ballot.electionEpoch < round
      return !isLaterVote(ballot, proposal)
    })
    if (loyal.length === verifier.voters.size) return false
    return !verifier.containsQuorum(new Set(loyal.filter(sid => !absent.includes(sid))))
  }

  get wakeAt(): number {
    const { lookAgainAt = NEVER, decideAt = NEVER, notifyAt = NEVER } = this.state
    return Math.min(lookAgainAt, decideAt, notifyAt)
  }

  step(input: ElectionInput, now: number): readonly ElectionEffect[] {
    this.#now = now
    const effects = this.#effects.begin()
    switch (input.kind) {
      case 'lookForLeader':
        this.#onLookForLeader(input)
        break
      case 'notification':
        this.#onNotification(input.from, input.message)
        break
      case 'gone':
        this.#onGone(input.sid)
        break
      case 'present':
        this.#onPresent(input.sid)
        break
      case 'settled':
        this.#onSettled(input.state, input.vote)
        break
      case 'left':
        this.state.started = false
        break
      case 'tick':
        if (now >= (this.state.lookAgainAt ?? NEVER)) return LOOK_AGAIN
        this.#onTick()
        break
      default:
        unreachable(input)
    }
    if (this.#isLooking) this.#decideIfDue()
    this.#sendNotifications()
    return effects
  }

  get #isLooking(): boolean {
    return this.state.started && this.state.state === 'looking'
  }

  #onLookForLeader(input: ElectionInput & { kind: 'lookForLeader' }): void {
    const { zxid, peerEpoch, blank, promised = false, mayLead = true, lookAgainAt } = input
    const { state } = this
    const { observer, sid, minNotificationIntervalMs } = this.#options
    const early = [...state.early]
    state.started = true
    state.state = 'looking'
    state.mayLead = mayLead
    state.floor = input.refusesOlder === true ? { ...NO_VOTE, zxid, peerEpoch } : undefined
    state.lookAgainAt = lookAgainAt
    state.own = observer ? NO_VOTE : { leader: sid, zxid, peerEpoch: mayLead ? peerEpoch : 0 }
    state.blank = blank && !observer
    state.knowsHistory = state.blank && (state.knowsHistory || promised)
    state.heard.clear()
    state.established.clear()
    state.early.clear()
    state.askers.clear()
    this.#enterRound(state.round + 1)
    state.notifyIntervalMs = minNotificationIntervalMs
    state.notifyAt = this.#now + minNotificationIntervalMs
    for (const [from, { ballot, at }] of early) {
      if (this.#now - at > EARLY_MS_MAX) continue
      state.askers.add(from)
      this.#onLookingBallot(from, ballot)
    }
    this.#broadcast()
  }

  /** Starts a round with only our own vote. */
  #enterRound(round: number): void {
    const { state } = this
    state.round = round
    state.ballots.clear()
    state.abstaining = state.own.zxid === ABSTAINING_ZXID || state.knowsHistory || !state.mayLead
    this.#propose(state.own)
  }

  #propose(vote: Vote): void {
    const { state } = this
    state.proposal = copyVote(vote)
    state.decideAt = undefined
    if (!this.#options.observer && !state.abstaining) {
      state.ballots.set(this.#options.sid, presentBallot(state, this.#options.observer))
    }
  }

  #onNotification(from: number, message: Notification): void {
    const { sid, verifier } = this.#options
    const { state } = this
    if (from === sid || message.electionEpoch > ROUND_MAX) return
    state.gone.delete(from)
    state.lists.set(from, message.config ?? '')
    const isLooking = message.state === 'looking'
    if (isLooking) state.askers.add(from)
    else state.askers.delete(from)
    if (!this.#isLooking) {
      state.early.delete(from)
      if (isLooking) this.#answer(from, message)
      return
    }
    if (!isLooking) return this.#onEstablished(from, message)
    const isChoice = verifier.voters.has(from) && verifier.voters.has(message.leader)
    if (isChoice) return this.#onLookingBallot(from, copyBallot(message))
    // If the sender has data, an ensemble already exists, even though it has no leader now. Record
    // that, so that this server does not start a new, empty ensemble.
    if (hasHistory(message)) {
      state.established.set(from, copyBallot(message))
      state.hasSeenOtherEnsemble ||= !verifier.voters.has(message.leader)
    }
    if (!verifier.voters.has(from)) {
      // Do not reply to a sender in a higher round. It would ignore our vote, and a Java server
      // would answer each reply, so the exchange would never end.
      const takes = message.electionEpoch <= state.round
      if (takes && !this.#options.observer) this.#recipients.add(from)
    }
  }

  /** Handles a LOOKING notification that arrives while this server is not looking. */
  #answer(from: number, message: Notification): void {
    const { state } = this
    const { voters } = this.#options.verifier
    const counts = voters.has(from) && voters.has(message.leader)
    if (counts) state.early.set(from, { ballot: copyBallot(message), at: this.#now })
    if (state.started) this.#recipients.add(from)
  }

  #onLookingBallot(from: number, ballot: Ballot): void {
    const { state } = this
    const abstains = ballot.zxid === ABSTAINING_ZXID
    const mayVote = state.own.zxid !== ABSTAINING_ZXID
    const isNewRound = ballot.electionEpoch > state.round && mayVote
    state.established.delete(from)
    if (isNewRound) this.#enterRound(ballot.electionEpoch)
    this.#abstainIfBlank(from, ballot)
    if (ballot.electionEpoch < state.round) {
      // An observer does not reply to this notification. A voter answers every notification of an
      // observer at once, so the two servers would exchange messages forever.
      if (!this.#options.observer) this.#recipients.add(from)
      return
    }
    if (abstains) state.ballots.delete(from)
    else if (state.abstaining && !this.#beginsToVote(ballot)) this.#askAgainSoon()
    else this.#compare(from, ballot)
    if (isNewRound) this.#announce()
  }

  /**
   * A server that may not become the leader abstains until it learns of a candidate. This method
   * ends the abstention if `ballot` names a candidate that the server can vote for, and returns
   * true in that case.
   */
  #beginsToVote(ballot: Ballot): boolean {
    const { state } = this
    const { blank, floor, mayLead, own } = state
    if (mayLead || blank || own.zxid === ABSTAINING_ZXID) return false
    if (floor !== undefined && !isLaterVote(ballot, floor)) return false
    const isChoice = this.#mayLead(ballot.leader) && !state.gone.has(ballot.leader)
    if (isChoice) state.abstaining = false
    return isChoice
  }

  #mayLead(sid: number): boolean {
    if (sid === this.#options.sid && !this.state.mayLead) return false
    return this.#options.verifier.weightOf(sid) > 0
  }

  /** Counts a ballot of the current round, and adopts its vote if that is better than ours. */
  #compare(from: number, ballot: Ballot): void {
    const { state } = this
    const { observer } = this.#options
    const before = state.ballots.get(from)
    const isNews = before === undefined || !sameVote(before, ballot)
    state.ballots.set(from, ballot)
    // Voters do not broadcast their new votes to observers. So an observer that sees an election in
    // progress must ask again soon to learn the result.
    if (isNews && observer) this.#askAgainSoon()
    if (sameVote(ballot, state.proposal)) return
    if (this.#mayLead(ballot.leader) && isLaterVote(ballot, state.proposal)) {
      if (state.gone.has(ballot.leader)) return
      this.#propose(ballot)
      this.#announce()
    } else if (isNews && !observer) {
      // Reply only once to each vote. Two servers whose configurations have different weights may
      // each reject the other's vote, and would otherwise reply to each other forever.
      this.#recipients.add(from)
    }
  }

  /**
   * Makes a server that started without data abstain once it learns that another server has data.
   * `blank-vote.ts` describes the one exception.
   */
  #abstainIfBlank(from?: number, ballot?: Ballot): void {
    const { state } = this
    if (!state.blank || state.own.zxid === ABSTAINING_ZXID) return
    if (from !== undefined && ballot !== undefined) state.heard.set(from, ballot)
    state.knowsHistory ||= ballot !== undefined && hasHistory(ballot)
    if (!state.knowsHistory) return
    const best = chooseVoteWhenBlank(state, this.#options.verifier.voters.size)
    const isBetter = best !== undefined && isLaterVote(best, state.proposal)
    if (state.abstaining === (best === undefined) && !isBetter) return
    state.abstaining = best === undefined
    if (state.abstaining) state.ballots.delete(this.#options.sid)
    this.#propose(best ?? state.own)
    this.#broadcast()
  }

  /** Handles a notification from a server that leads or already has a leader. */
  #onEstablished(from: number, message: Notification): void {
    const { state } = this
    const { voters } = this.#options.verifier
    const ballot = copyBallot(message)
    if (ballot.state === 'observing') return
    if (this.#mayFollowSuccessor(from, ballot)) return this.#decide(ballot, false)
    // A server names itself as the leader exactly when it is LEADING. A Java server briefly breaks
    // this rule while it changes its state. Ignore such a message, because we will ask again.
    if ((ballot.state === 'leading') !== (ballot.leader === from)) return
    this.#abstainIfBlank(voters.has(from) ? from : undefined, ballot)
    if (!voters.has(ballot.leader)) {
      // We cannot follow a leader that is not in our configuration. Record its ensemble anyway, so
      // that we do not start a second one.
      state.established.set(from, ballot)
      state.hasSeenOtherEnsemble ||= hasHistory(ballot)
      return
    }
    const before = state.established.get(from)
    if (before === undefined || !sameVote(before, ballot)) this.#askAgainSoon()
    state.established.set(from, ballot)
    if (this.#isNamedSuccessor(ballot)) return this.#decide(state.own, false)
    if (ballot.electionEpoch === state.round) state.ballots.set(from, ballot)
    else state.ballots.delete(from)
    const sameRound = ballot.electionEpoch === state.round && this.#names(state.ballots, ballot)
    if (!sameRound && !this.#names(state.established, ballot)) return
    if (!this.#mayJoin(ballot)) return
    state.round = ballot.electionEpoch
    this.#decide(ballot, false)
  }

  /**
   * Returns true if a quorum of `ballots` names the same leader as `ballot`. A quorum of the
   * leader's configuration is always enough. A quorum of this server's own configuration is enough
   * only if this server started with data, because a server without data may have voted for another
   * leader before it lost its disk.
   */
  #names(ballots: ReadonlyMap<number, Ballot>, ballot: Ballot): boolean {
    const { verifier, sid } = this.#options
    const { own, blank, lists } = this.state
    const sids = selectSids(ballots, one => supports(one, ballot))
    const list = readQuorumText(lists.get(ballot.leader) ?? '')
    if (list === undefined) return verifier.containsQuorum(sids)
    // A server that has no data and is not a voter in the leader's configuration may join that
    // leader without waiting for a quorum to name it.
    if (!hasHistory(own) && !list.voters.has(sid)) return true
    return list.containsQuorum(sids) || (!blank && verifier.containsQuorum(sids))
  }

  /**
   * Returns true if the leader that `ballot` names has itself confirmed that it leads. If the
   * ballot names this server, it must instead match this server's vote in the current round. That
   * excludes ballots that refer to this server's leadership before a restart.
   */
  #mayJoin(ballot: Ballot): boolean {
    const { state } = this
    if (ballot.leader !== this.#options.sid) {
      return state.established.get(ballot.leader)?.state === 'leading'
    }
    const castNow = ballot.electionEpoch === state.round && sameVote(ballot, state.own)
    return castNow && !state.abstaining
  }

  /**
   * Returns true if a Java leader has named this server as its successor in a `reconfig`, and a
   * quorum already follows this server without an election (`QuorumPeer.updateVote`). Those
   * followers ignore all votes until they time out, so an election would have to wait for them.
   */
  #isNamedSuccessor(ballot: Ballot): boolean {
    const { sid, verifier } = this.#options
    const { abstaining, blank, established, own, proposal } = this.state
    const follows = (one: Ballot): boolean => one.leader === sid && isAppointed(one)
    if (!follows(ballot) || !this.#mayLead(sid)) return false
    if (abstaining || blank || !sameVote(proposal, own)) return false
    return verifier.containsQuorum(new Set([sid, ...selectSids(established, follows)]))
  }

  /**
   * Returns true if the sender is a Java server that its leader has named as its successor. Java's
   * followers join it without an election. A quorum may never name it before this server does,
   * because the old leader leads on until it has missed its followers.
   */
  #mayFollowSuccessor(from: number, ballot: Ballot): boolean {
    const { abstaining, blank } = this.state
    if (!isAppointed(ballot) || ballot.leader !== from) return false
    return this.#mayLead(from) && !abstaining && !blank
  }

  /**
   * Shortens the interval at which this server repeats its notification. The caller has seen that
   * an election is under way or that a leader exists, so a useful answer is likely.
   */
  #askAgainSoon(): void {
    const { state } = this
    const { minNotificationIntervalMs } = this.#options
    state.notifyIntervalMs = minNotificationIntervalMs
    const soon = this.#now + minNotificationIntervalMs
    state.notifyAt = Math.min(state.notifyAt ?? soon, soon)
  }

  #onGone(sid: number): void {
    const { state } = this
    if (sid === this.#options.sid) return
    state.gone.add(sid)
    state.early.delete(sid)
    state.askers.delete(sid)
    if (!this.#isLooking) return
    state.ballots.delete(sid)
    state.established.delete(sid)
    state.heard.delete(sid)
    if (state.proposal.leader !== sid) return this.#abstainIfBlank()
    this.#enterRound(state.round + 1)
    this.#broadcast()
  }

  /**
   * Sends this server's vote and state again when server `sid` has reconnected, because messages on
   * the previous connection may have been lost.
   */
  #onPresent(sid: number): void {
    const { state } = this
    const { observer, verifier } = this.#options
    state.gone.delete(sid)
    const hears = this.#isLooking ? verifier.voters : verifier.servers
    if (!state.started || sid === this.#options.sid || !hears.has(sid)) return
    if (this.#isLooking || !observer) this.#recipients.add(sid)
  }

  #onSettled(peerState: PeerState, vote: Vote): void {
    const { state } = this
    assert(peerState !== 'looking', 'a server that has taken a role must not be LOOKING')
    if (state.state === peerState && sameVote(state.proposal, vote)) return
    state.started = true
    state.state = peerState
    this.#settle(vote)
  }

  #onTick(): void {
    const { state } = this
    const { maxNotificationIntervalMs } = this.#options
    if (state.notifyAt === undefined || this.#now < state.notifyAt) return
    state.notifyIntervalMs = Math.min(state.notifyIntervalMs * 2, maxNotificationIntervalMs)
    state.notifyAt = this.#now + state.notifyIntervalMs
    this.#broadcast()
  }

  #decideIfDue(): void {
    const { state } = this
    const { verifier, finalizeWaitMs } = this.#options
    const sids = selectSids(state.ballots, ballot => sameVote(ballot, state.proposal))
    // Electing a leader without data would start a new, empty ensemble. Never do that if an
    // ensemble with data is known to exist.
    const founds = !hasHistory(state.proposal)
    const { hasSeenOtherEnsemble, established } = state
    const mayNot = founds && (hasSeenOtherEnsemble || [...established.values()].some(hasHistory))
    if (
      state.abstaining ||
      mayNot ||
      !this.#countedBy(state.proposal.leader).containsQuorum(sids)
    ) {
      state.decideAt = undefined
      return
    }
    state.decideAt ??= this.#now + finalizeWaitMs
    const settled = [...verifier.voters].every(sid => sids.has(sid) || state.gone.has(sid))
    if (!settled && this.#now < state.decideAt) return
    // Servers without data that elect a leader without data start a new ensemble. This is the only
    // place where that happens: a server that joins an existing leader starts none.
    this.#decide(state.proposal, state.blank && founds)
  }

  /**
   * Returns a verifier for the quorum that `leader` will need before it can serve, as far as this
   * server knows. The election must require the same quorum. Otherwise it could elect a leader that
   * cannot start serving, and the followers would wait for that leader in vain.
   */
  #countedBy(leader: number): QuorumVerifier {
    const { sid, verifier, historyMemberships = [] } = this.#options
    const text = this.state.lists.get(leader)
    if (leader === sid || text === undefined || text === verifier.text) return verifier
    const list = readQuorumText(text)
    return list === undefined ? verifier : jointly(list, historyMemberships)
  }

  #decide(vote: Vote, founding: boolean): void {
    const { state } = this
    const { sid, observer } = this.#options
    const elected = vote.leader === sid ? 'leading' : observer ? 'observing' : 'following'
    this.#sendNotifications()
    for (const [from, ballot] of state.ballots) {
      if (sameVote(ballot, vote)) state.askers.delete(from)
    }
    state.state = elected
    this.#settle(vote)
    this.#effects.emit({ kind: 'elected', state: elected, vote: copyVote(vote), founding })
  }

  #settle(vote: Vote): void {
    const { state } = this
    state.proposal = copyVote(vote)
    state.abstaining = false
    state.lookAgainAt = undefined
    state.decideAt = undefined
    state.notifyAt = undefined
    state.ballots.clear()
    state.established.clear()
    if (this.#options.observer) return
    for (const asker of state.askers) this.#recipients.add(asker)
  }

  get #sendsVote(): boolean {
    return !this.#options.observer || this.#options.repeatsBestVote === true
  }

  /** Broadcasts this server's changed vote, unless this server sends no votes, like an observer. */
  #announce(): void {
    if (this.#sendsVote) this.#broadcast()
  }

  #broadcast(): void {
    for (const sid of this.#options.verifier.voters) {
      if (sid !== this.#options.sid) this.#recipients.add(sid)
    }
  }

  /** Sends the current state to every server that is due a notification. */
  #sendNotifications(): void {
    if (this.#recipients.size === 0) return
    const { configText, verifier } = this.#options
    const ballot = presentBallot(this.state, !this.#sendsVote)
    const message = { ...ballot, config: configText ?? verifier.text }
    for (const to of this.#recipients) this.#effects.emit({ kind: 'notify', to, message })
    this.#recipients = new Set()
  }
}
