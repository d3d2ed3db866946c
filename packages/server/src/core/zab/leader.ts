/**
 * The Zab leader (Junqueira, Reed, Serafini: "Zab: High-performance broadcast for primary-backup
 * systems", phases 1 to 3; ZooKeeper 3.9 `Leader`, `LearnerHandler`).
 *
 * - Discovery: a quorum reports its accepted epochs. The leader picks a larger epoch, and saves it
 *   before sending it. A quorum acknowledges that epoch and reports the end of its history, which
 *   must not be newer than the leader's.
 * - Synchronization: each learner receives the leader's history, followed by NEWLEADER. When a
 *   quorum has acknowledged NEWLEADER, the whole history is committed.
 * - Broadcast: proposals are sent in zxid order. A proposal is committed when a quorum has logged
 *   it and all earlier proposals are committed.
 *
 * Until the leader serves, it needs a quorum of its own configuration and of every configuration
 * that its history was written under (`served-memberships.ts`).
 *
 * A learner counts towards a quorum only up to its last ACK, and the leader only as far as its own
 * log is synced. A learner that may have lost its disk does not count in discovery
 * (`leader-quorum.ts`). Its ACK of NEWLEADER does count, because it has the history by then. A
 * Baton learner reports if its history is empty because the ensemble is new.
 */
import {
  AckEpoch,
  decodeIfValid,
  encode,
  LeaderInfo,
  LearnerInfo,
  packetTypeName,
  PacketType,
  PROMISED_BEFORE,
  ZAB_PROTOCOL_VERSION,
} from '@baton/jute'
import type { QuorumPacket } from '@baton/jute'
import { Effects, unreachable, enterPhase } from '@baton/runtime'
import type { Core } from '@baton/runtime'
import {
  DIFFERING_TREE_ZXID,
  HUNG_DISK_ZXID,
  OTHER_TREE_SCHEME,
  SAME_TREE_ZXID,
} from './inputs-and-effects.ts'
import type { History, LeaderEffect, LeaderInput, OutgoingPacket } from './inputs-and-effects.ts'
import {
  currentMembership,
  deadlineCheckIntervalMs,
  hasOurHistory,
  initialLeaderState,
  LEADER_PHASES,
  LEARNER_PHASES,
  newLearner,
  pingIntervalMs,
  quorumCheckIntervalMs,
  selectReceivers,
} from './leader-state.ts'
import {
  countedMemberships,
  isBackedByQuorum,
  isCountedQuorum,
  isQuorum,
  mayCount,
  mayHaveCommitted,
  needsSnapshot,
} from './leader-quorum.ts'
import type {
  LeaderOptions,
  LeaderPhase,
  LeaderState,
  LearnerPhase,
  LearnerState,
} from './leader-state.ts'
import { OutstandingProposals } from './outstanding-proposals.ts'
import { isFollowerOverdue, shouldHandOver } from './overdue-logs.ts'
import { withoutVersion } from '../membership/served-memberships.ts'
import { counterOf, EPOCH_MAX, epochOf, formatZxid, NO_ZXID, zxidOf } from '../tree/zxid.ts'

export class Leader implements Core<LeaderInput, LeaderEffect> {
  readonly state: LeaderState
  readonly #options: LeaderOptions
  readonly #proposals: OutstandingProposals
  readonly #effects = new Effects<LeaderEffect>()
  #now = 0
  /**
   * The time at which the leader last checked its learners for timeouts. Each learner has its own
   * deadline, so the leader checks at short intervals.
   */
  #deadlinesCheckedAt = Number.NEGATIVE_INFINITY

  constructor(options: LeaderOptions, state: LeaderState) {
    this.#options = options
    this.state = state
    this.#proposals = new OutstandingProposals(options, state, this.#effects)
  }

  static begin(options: LeaderOptions, history: History, now: number): Leader {
    return new Leader(options, initialLeaderState(options, history, now))
  }

  get wakeAt(): number {
    if (this.state.phase === 'ended') return Number.POSITIVE_INFINITY
    return this.#deadlinesCheckedAt + deadlineCheckIntervalMs(this.#options)
  }

  step(input: LeaderInput, now: number): readonly LeaderEffect[] {
    const effects = this.#effects.begin()
    if (this.state.phase === 'ended') return effects
    this.#now = now
    switch (input.kind) {
      case 'connected':
        this.state.learners.set(input.learner, newLearner(now))
        break
      case 'packet':
        this.#onPacket(input.learner, input.packet)
        break
      case 'closed':
        this.#remove(input.learner)
        break
      case 'progress':
        this.#onProgress(input.learner)
        break
      case 'propose':
        this.#proposals.propose(input, now)
        break
      case 'epochSaved':
        this.#onEpochSaved(input.which, input.epoch)
        break
      case 'membershipsSaved':
        if (this.state.phase === 'savingMemberships') this.#saveCurrentEpoch()
        break
      case 'logSynced':
        this.state.syncedZxid = Math.max(this.state.syncedZxid, input.zxid)
        this.#proposals.commit()
        break
      case 'tick':
        this.#onTick()
        break
      default:
        unreachable(input)
    }
    // Try to enter the next phase after every input, and not only after a packet. A single voter
    // is its own quorum and receives no packets.
    this.#advance()
    return effects
  }

  get epoch(): number {
    return this.state.newEpoch
  }

  // The methods below handle the packets that followers and observers (learners) send.

  #onPacket(id: number, packet: QuorumPacket): void {
    const learner = this.state.learners.get(id)
    // Ignore the packet if the leader has already closed this learner's connection because of an
    // earlier packet.
    if (learner === undefined) return
    learner.heardAt = this.#now
    if (learner.phase === 'unidentified') return this.#onLearnerInfo(id, learner, packet)
    if (packet.type === PacketType.ping) {
      learner.isDiskHung = packet.zxid === HUNG_DISK_ZXID
      learner.hasSameTree = packet.zxid === SAME_TREE_ZXID
      learner.otherTree = packet.authinfo?.find(({ scheme }) => scheme === OTHER_TREE_SCHEME)?.id
    }
    switch (packet.type) {
      case PacketType.ack:
        return this.#onAck(id, learner, packet.zxid)
      case PacketType.request:
      case PacketType.revalidate:
      case PacketType.ping:
        if (learner.phase === 'upToDate') {
          this.#effects.emit({ kind: 'fromLearner', learner: id, packet })
          if (packet.zxid === DIFFERING_TREE_ZXID) this.#onDifferingTree(id)
        } else if (packet.type !== PacketType.ping) {
          this.#close(id, `${packetTypeName(packet.type)} arrived before the learner was in sync`)
        }
        return
      case PacketType.ackEpoch:
        return this.#onAckEpoch(id, learner, packet)
      default:
        this.#close(id, `${packetTypeName(packet.type)} is not a packet that a leader accepts`)
    }
  }

  #onDifferingTree(id: number): void {
    if (!isBackedByQuorum(this.#options, this.state, this.#now)) return
    this.#send([id], { type: PacketType.ping, zxid: DIFFERING_TREE_ZXID, data: null })
  }

  #onProgress(id: number): void {
    const { learners, phase } = this.state
    const learner = learners.get(id)
    if (learner === undefined) return
    learner.heardAt = this.#now
    // Restart the `initLimit` timeout of the synchronization phase. Sending a snapshot may then
    // take longer than `initLimit` in total, as long as no single chunk does.
    if (phase === 'synchronization' && !learner.observer) this.state.phaseSince = this.#now
  }

  #onLearnerInfo(id: number, learner: LearnerState, packet: QuorumPacket): void {
    const { type, zxid, data } = packet
    if (type !== PacketType.followerInfo && type !== PacketType.observerInfo) {
      return this.#close(
        id,
        `its first packet was ${packetTypeName(type)}, not FOLLOWERINFO or OBSERVERINFO`,
      )
    }
    const info = decodeIfValid(LearnerInfo, data)
    if (info === undefined) return this.#close(id, 'its first packet has no server id')
    const sid = Number(info.serverId)
    const refusal = findRefusalReason({ sid, zxid }, this.#options, this.state, this.#now)
    if (refusal !== undefined) {
      // If the learner has accepted a higher epoch than the leader's, send the leader's epoch
      // before closing. The learner then sees that this leader is outdated, and looks for another
      // one.
      if (this.#isEstablished() && epochOf(zxid) > this.state.newEpoch) this.#sendEpoch(id)
      return this.#close(id, refusal)
    }
    for (const [other, { sid: present }] of this.state.learners) {
      if (present === sid) this.#close(other, `server ${sid} came back on another connection`)
    }
    learner.sid = sid
    learner.observer = type === PacketType.observerInfo
    enterPhase(LEARNER_PHASES, learner, 'waitingForEpoch')
    // `lastZxid` holds the learner's accepted epoch until ACKEPOCH reports its real last zxid.
    learner.lastZxid = zxid
    learner.isFounded = info.isFounded === true
    learner.counts = mayCount(this.state, learner, epochOf(zxid))
    this.#answer(id, learner)
  }

  /** Sends the learner its next message, if the leader's phase allows that yet. */
  #answer(id: number, learner: LearnerState): void {
    const answers: readonly LearnerPhase[] = LEADER_PHASES[this.state.phase].answers
    if (!answers.includes(learner.phase)) return
    if (learner.phase === 'agreed') return this.#synchronize(id, learner)
    if (learner.phase === 'ready') return this.#sendUpToDate(id, learner)
    enterPhase(LEARNER_PHASES, learner, 'acceptingEpoch')
    this.#sendEpoch(id)
  }

  #answerAll(): void {
    for (const [id, learner] of this.state.learners) this.#answer(id, learner)
  }

  #sendEpoch(id: number): void {
    const data = encode(LeaderInfo, {
      protocolVersion: ZAB_PROTOCOL_VERSION,
      ours: { isOurs: true, historyEpoch: this.state.historyEpoch },
      foundedAtMs: this.#options.foundedAtMs,
    })
    this.#send([id], { type: PacketType.leaderInfo, zxid: zxidOf(this.state.newEpoch, 0), data })
  }

  #onAckEpoch(id: number, learner: LearnerState, packet: QuorumPacket): void {
    if (learner.phase !== 'acceptingEpoch') return this.#close(id, 'ACKEPOCH out of order')
    const { zxid } = packet
    const said = decodeIfValid(AckEpoch, packet.data)
    if (said === undefined || zxid < 0) return this.#close(id, 'ACKEPOCH without an epoch')
    const epoch = said.currentEpoch
    const { historyEpoch, committedZxid } = this.state
    const newer = epoch > historyEpoch || (epoch === historyEpoch && zxid > committedZxid)
    // A learner with a newer history than the leader matters only until a quorum has accepted the
    // new epoch. Once a quorum has accepted it, the learner's extra txns are known to be
    // uncommitted.
    if (newer && !this.#isEstablished()) {
      const fault = `server ${learner.sid} has a newer history: epoch ${epoch}, ${formatZxid(zxid)}`
      // Give up the leadership only if that server was a voter, because only then can its extra
      // txns be committed. Otherwise they are truncated during synchronization.
      if (mayHaveCommitted(this.#options, learner.sid)) return this.#end(fault)
    }
    enterPhase(LEARNER_PHASES, learner, 'agreed')
    learner.lastZxid = zxid
    learner.baseZxid = said.baseZxid ?? 0
    learner.isJava = said.baseZxid === undefined
    const { hostTimeoutMs: timeoutMs, hostTimeoutDelayMs: delayMs = 0 } = said
    learner.hostTimeoutOffer = timeoutMs === undefined ? undefined : { timeoutMs, delayMs }
    learner.promised = epoch === PROMISED_BEFORE
    learner.counts = !learner.promised && mayCount(this.state, learner, epoch)
    this.#answer(id, learner)
  }

  /** True once a quorum has accepted the new epoch and the leader has saved it as current. */
  #isEstablished(): boolean {
    return this.state.phase === 'synchronization' || this.state.phase === 'broadcast'
  }

  #synchronize(id: number, learner: LearnerState): void {
    enterPhase(LEARNER_PHASES, learner, 'synchronizing')
    learner.syncBeganAt = this.#now
    const { committedZxid, proposals, newEpoch } = this.state
    this.#effects.emit({
      kind: 'synchronize',
      learner: id,
      peerZxid: learner.lastZxid,
      peerBaseZxid: learner.baseZxid,
      ...(needsSnapshot(this.#options, this.state, learner) && { needsSnapshot: true }),
      upToZxid: committedZxid,
      lists: countedMemberships(this.#options, this.state).map(list => {
        return epochOf(list.version) === newEpoch ? list : withoutVersion(list)
      }),
    })
    if (!learner.observer) {
      for (const { zxid, data } of proposals) {
        this.#send([id], { type: PacketType.proposal, zxid, data })
      }
    }
    const data = Buffer.from(currentMembership(this.#options, this.state).text, 'utf8')
    this.#send([id], { type: PacketType.newLeader, zxid: zxidOf(newEpoch, 0), data })
    this.#updateReceivers()
  }

  #onAck(id: number, learner: LearnerState, zxid: number): void {
    if (counterOf(zxid) === 0) return this.#onAckNewLeader(id, learner, zxid)
    if (!hasOurHistory(learner)) {
      return this.#close(id, 'the learner acknowledged a proposal before it acknowledged NEWLEADER')
    }
    if (zxid > this.state.lastLoggedZxid) {
      return this.#close(id, `ACK of ${formatZxid(zxid)}, which was never proposed`)
    }
    if (zxid <= learner.ackedZxid) return
    learner.ackedZxid = zxid
    this.#proposals.commit()
  }

  #onAckNewLeader(id: number, learner: LearnerState, zxid: number): void {
    if (learner.phase === 'upToDate') return
    if (learner.phase !== 'synchronizing' || epochOf(zxid) !== this.state.newEpoch) {
      return this.#close(id, `ACK of ${formatZxid(zxid)} out of order`)
    }
    enterPhase(LEARNER_PHASES, learner, 'ready')
    learner.ackedZxid = Math.max(learner.ackedZxid, zxid)
    this.#answer(id, learner)
  }

  #sendUpToDate(id: number, learner: LearnerState): void {
    enterPhase(LEARNER_PHASES, learner, 'upToDate')
    learner.joinedZxid = this.state.lastLoggedZxid
    this.#send([id], { type: PacketType.upToDate, zxid: NO_ZXID, data: null })
  }

  // The methods below move the leader to its next Zab phase once a quorum is ready for it.

  /** Enters the next phase as soon as a quorum allows it. */
  #advance(): void {
    const { state } = this
    if (state.phase === 'discovery' && this.#hasQuorum(l => l.phase === 'waitingForEpoch')) {
      let largest = state.acceptedEpoch
      for (const { phase, lastZxid } of state.learners.values()) {
        if (phase === 'waitingForEpoch') largest = Math.max(largest, epochOf(lastZxid))
      }
      state.newEpoch = largest + 1
      this.#enter('savingAccepted')
      this.#effects.emit({ kind: 'saveEpoch', which: 'accepted', epoch: state.newEpoch })
    }
    if (state.phase === 'waitingForEpochAcks' && this.#hasQuorum(l => l.phase === 'agreed')) {
      this.#saveMemberships()
    }
    if (state.phase === 'waitingForEpochAcks' && this.#hasQuorumForNextEpoch()) {
      return this.#end(
        'a quorum is connected, but some of its servers accepted this epoch from another leader',
      )
    }
    if (state.phase === 'synchronization' && this.#hasReadyQuorum()) {
      this.#enter('broadcast')
      this.#effects.emit({ kind: 'serve', epoch: state.newEpoch })
      state.lastLoggedZxid = Math.max(state.lastLoggedZxid, zxidOf(state.newEpoch, 0))
      this.#answerAll()
    }
  }

  /** Saves the quorum configurations that this leader needs, before any learner receives them. */
  #saveMemberships(): void {
    const lists = countedMemberships(this.#options, this.state).map(withoutVersion)
    this.#enter('savingMemberships')
    const { foundedAtMs } = this.#options
    this.#effects.emit({ kind: 'saveMemberships', epoch: this.state.newEpoch, lists, foundedAtMs })
  }

  #saveCurrentEpoch(): void {
    this.#enter('savingCurrent')
    this.#effects.emit({ kind: 'saveEpoch', which: 'current', epoch: this.state.newEpoch })
  }

  /**
   * Returns true if the leader would have a quorum if it also counted the learners that had already
   * accepted this epoch from another leader. Those learners can never count in this epoch, so
   * waiting does not help. A new election helps, because it leads to an unused epoch.
   */
  #hasQuorumForNextEpoch(): boolean {
    return this.#hasQuorum(({ phase }) => phase === 'agreed', true)
  }

  /** True if a quorum has the leader's history. Learners that started without data count too. */
  #hasReadyQuorum(): boolean {
    return isQuorum(this.#options, this.state, hasOurHistory)
  }

  #onEpochSaved(which: string, epoch: number): void {
    const { state } = this
    if (epoch !== state.newEpoch) return
    if (which === 'accepted' && state.phase === 'savingAccepted') {
      state.acceptedEpoch = epoch
      this.#enter('waitingForEpochAcks')
      this.#answerAll()
    } else if (which === 'current' && state.phase === 'savingCurrent') {
      this.#enter('synchronization')
      this.#answerAll()
    }
  }

  #enter(phase: LeaderPhase): void {
    enterPhase(LEADER_PHASES, this.state, phase)
    this.state.phaseSince = this.#now
  }

  /** True if the learners that satisfy `when`, and that count in discovery, are a quorum. */
  #hasQuorum(when: (learner: LearnerState) => boolean, orPromised = false): boolean {
    return isCountedQuorum(this.#options, this.state, when, orPromised)
  }

  // The methods below ping the learners and check the timeouts.

  #onTick(): void {
    const { state } = this
    this.#deadlinesCheckedAt = this.#now
    const { initLimitMs } = this.#options
    if (state.phase !== 'broadcast' && this.#now - state.phaseSince > initLimitMs) {
      return this.#end(`no quorum completed the phase '${state.phase}' within initLimit`)
    }
    for (const [id, learner] of [...state.learners]) this.#checkLearner(id, learner)
    if (this.#now >= state.nextPingAt) {
      state.nextPingAt = this.#now + pingIntervalMs(this.#options)
      this.#ping()
    }
    if (state.phase !== 'broadcast') return
    if (shouldHandOver(this.#options, state, this.#now)) {
      return this.#end('its disk has stored no txn within syncLimit, so another server should lead')
    }
    if (this.#now < state.nextQuorumCheckAt) return
    state.nextQuorumCheckAt = this.#now + quorumCheckIntervalMs(this.#options)
    if (!this.#hasReadyQuorum()) this.#end('it lost its quorum')
  }

  #ping(): void {
    const zxid = this.state.lastLoggedZxid
    const to: number[] = []
    for (const [id, { phase }] of this.state.learners) if (phase === 'upToDate') to.push(id)
    this.#send(to, { type: PacketType.ping, zxid, data: null })
  }

  #checkLearner(id: number, learner: LearnerState): void {
    const { initLimitMs, syncLimitMs } = this.#options
    const inSync = learner.phase === 'upToDate'
    const limitMs = inSync ? syncLimitMs : initLimitMs
    if (this.#now - learner.heardAt > limitMs) {
      return this.#close(id, describeSilence(learner, limitMs))
    }
    if (!inSync || learner.observer) return
    if (!isFollowerOverdue(this.#options, this.state, learner, this.#now)) return
    const txn = formatZxid(learner.due.zxid)
    this.#close(id, `server ${learner.sid} did not log ${txn} in time; check its disk`)
  }

  // The methods below remove learners and end this server's leadership.

  #updateReceivers(): void {
    Object.assign(this.state, selectReceivers(this.state.learners))
  }

  #remove(id: number): void {
    if (this.state.learners.delete(id)) this.#updateReceivers()
  }

  #close(id: number, reason: string): void {
    this.#remove(id)
    this.#effects.emit({ kind: 'close', learner: id, reason })
  }

  #end(reason: string): void {
    this.state.phase = 'ended'
    this.#effects.emit({ kind: 'end', reason })
  }

  #send(to: readonly number[], packet: OutgoingPacket): void {
    if (to.length > 0) this.#effects.emit({ kind: 'send', to, packet })
  }
}

interface LearnerIdentity {
  readonly sid: number
  /** The learner's accepted epoch, as a zxid with counter 0. */
  readonly zxid: number
}

/** Returns the reason to refuse a learner's first packet, if any (Java's `LearnerHandler`). */
function findRefusalReason(
  { sid, zxid }: LearnerIdentity,
  { sid: own, tickMs }: LeaderOptions,
  { learners, phase, newEpoch }: LeaderState,
  now: number,
): string | undefined {
  if (sid === own) return `it claims the id ${sid}, which is this server's id`
  if (zxid < 0) return 'its first packet has no epoch'
  const epoch = epochOf(zxid)
  if (epoch >= EPOCH_MAX) return `it accepted epoch ${epoch}, and no higher epoch is possible`
  for (const { sid: present, heardAt } of learners.values()) {
    // Refuse a second connection with the same id while the first is active. If the server had
    // really reconnected, its first connection would be closed or silent.
    if (present === sid && now - heardAt < tickMs) return `server ${sid} is already connected`
  }
  const late = phase !== 'discovery' && epoch > newEpoch
  return late
    ? `it has accepted epoch ${epoch}, which is newer than this leader's epoch ${newEpoch}`
    : undefined
}

/** Returns the reason for closing a learner that has been silent for `limitMs`. */
function describeSilence({ phase, sid }: LearnerState, limitMs: number): string {
  if (phase === 'unidentified') return `it did not send its server id within ${limitMs} ms`
  return `server ${sid} said nothing for ${limitMs} ms`
}
