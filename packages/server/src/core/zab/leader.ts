/**
 * The leader of Zab (Junqueira, Reed, Serafini: "Zab: High-performance broadcast for primary-backup
 * systems", phases 1 to 3; ZooKeeper 3.9 `Leader`, `LearnerHandler`).
 *
 * Discovery: a quorum says which epochs it has accepted; the new one is larger than all of them and
 * is made durable before anybody hears of it. A quorum acknowledges it, telling the end of its
 * history; none may be newer than ours. Synchronization: each learner's history is made equal to
 * ours, NEWLEADER behind it; a quorum's ACK makes all of it committed. Broadcast: proposals in zxid
 * order; one is committed when a quorum has it in its log and every smaller one is committed.
 *
 * Until it serves, a quorum is one of each list that this history was led under, and of our own
 * (served-lists.ts).
 *
 * A learner counts for a quorum only as far as its ACKs go, and this server itself only as far as
 * its own log is synced. What one says that may have lost its disk does not count in discovery
 * (leader-quorum.ts); its ACK of NEWLEADER does, since it was synchronized then. A learner of ours
 * that was founded with an empty history says so.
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
import { Effects, unreachable } from '@baton/runtime'
import type { Core } from '@baton/runtime'
import type { History, LeaderEffect, LeaderInput, OutgoingPacket } from './inputs-and-effects.ts'
import {
  currentList,
  deadlineCheckIntervalMs,
  hasOurHistory,
  initialLeaderState,
  LEADER_PHASES,
  LEARNER_PHASES,
  newLearner,
  pingIntervalMs,
  quorumCheckIntervalMs,
  receiversOf,
} from './leader-state.ts'
import {
  countedLists,
  isCountedQuorum,
  isQuorum,
  mayCount,
  mayHaveCommitted,
} from './leader-quorum.ts'
import type {
  LeaderOptions,
  LeaderPhase,
  LeaderState,
  LearnerPhase,
  LearnerState,
} from './leader-state.ts'
import { OutstandingProposals } from './outstanding-proposals.ts'
import { enterPhase } from './phases.ts'
import { withoutVersion } from '../membership/served-lists.ts'
import { counterOf, EPOCH_MAX, epochOf, formatZxid, NO_ZXID, zxidOf } from '../tree/zxid.ts'

export class Leader implements Core<LeaderInput, LeaderEffect> {
  readonly state: LeaderState
  readonly #options: LeaderOptions
  readonly #proposals: OutstandingProposals
  readonly #effects = new Effects<LeaderEffect>()
  #now = 0
  /** Each learner has deadlines of its own, so all are checked in short intervals. */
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
      case 'listsSaved':
        if (this.state.phase === 'savingLists') this.#saveCurrentEpoch()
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
    // A single voter is its own quorum and hears from nobody.
    this.#advance()
    return effects
  }

  get epoch(): number {
    return this.state.newEpoch
  }

  // What learners say

  #onPacket(id: number, packet: QuorumPacket): void {
    const learner = this.state.learners.get(id)
    // The learner was closed for what came before, in the same read.
    if (learner === undefined) return
    learner.heardAt = this.#now
    if (learner.phase === 'unidentified') return this.#onLearnerInfo(id, learner, packet)
    switch (packet.type) {
      case PacketType.ack:
        return this.#onAck(id, learner, packet.zxid)
      case PacketType.request:
      case PacketType.revalidate:
      case PacketType.ping:
        if (learner.phase === 'upToDate') {
          this.#effects.emit({ kind: 'fromLearner', learner: id, packet })
        } else if (packet.type !== PacketType.ping) {
          this.#close(id, `${packetTypeName(packet.type)} before it was in sync`)
        }
        return
      case PacketType.ackEpoch:
        return this.#onAckEpoch(id, learner, packet)
      default:
        this.#close(id, `${packetTypeName(packet.type)} is not for a leader`)
    }
  }

  #onProgress(id: number): void {
    const { learners, phase } = this.state
    const learner = learners.get(id)
    if (learner === undefined) return
    learner.heardAt = this.#now
    // A snapshot may take longer than initLimit, but no piece of it.
    if (phase === 'synchronization' && !learner.observer) this.state.phaseSince = this.#now
  }

  #onLearnerInfo(id: number, learner: LearnerState, packet: QuorumPacket): void {
    const { type, zxid, data } = packet
    if (type !== PacketType.followerInfo && type !== PacketType.observerInfo) {
      return this.#close(id, `it began with ${packetTypeName(type)}`)
    }
    const info = decodeIfValid(LearnerInfo, data)
    if (info === undefined) return this.#close(id, 'its first packet does not say who it is')
    const sid = Number(info.serverId)
    const refusal = refusalOf({ sid, zxid }, this.#options, this.state, this.#now)
    if (refusal !== undefined) {
      // A learner that is told our epoch knows whether to look for another leader.
      if (this.#isEstablished() && epochOf(zxid) > this.state.newEpoch) this.#tellEpoch(id)
      return this.#close(id, refusal)
    }
    for (const [other, { sid: present }] of this.state.learners) {
      if (present === sid) this.#close(other, `server ${sid} came back on another connection`)
    }
    learner.sid = sid
    learner.observer = type === PacketType.observerInfo
    enterPhase(LEARNER_PHASES, learner, 'waitingForEpoch')
    // The epoch it has accepted, until ACKEPOCH tells the end of its history.
    learner.lastZxid = zxid
    learner.isFounded = info.isFounded === true
    learner.counts = mayCount(this.state, learner, epochOf(zxid))
    this.#answer(id, learner)
  }

  /** What a learner waits for, if the leader has come so far. */
  #answer(id: number, learner: LearnerState): void {
    const answers: readonly LearnerPhase[] = LEADER_PHASES[this.state.phase].answers
    if (!answers.includes(learner.phase)) return
    if (learner.phase === 'agreed') return this.#synchronize(id, learner)
    if (learner.phase === 'ready') return this.#tellUpToDate(id, learner)
    enterPhase(LEARNER_PHASES, learner, 'acceptingEpoch')
    this.#tellEpoch(id)
  }

  #answerAll(): void {
    for (const [id, learner] of this.state.learners) this.#answer(id, learner)
  }

  #tellEpoch(id: number): void {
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
    // Once a quorum has agreed, a newer history elsewhere is known not to be committed.
    if (newer && !this.#isEstablished()) {
      const fault = `server ${learner.sid} has a newer history: epoch ${epoch}, ${formatZxid(zxid)}`
      // What a server without a vote acknowledged is cut back once there is a leader.
      if (mayHaveCommitted(this.#options, learner.sid)) return this.#end(fault)
    }
    enterPhase(LEARNER_PHASES, learner, 'agreed')
    learner.lastZxid = zxid
    learner.baseZxid = said.baseZxid ?? 0
    learner.promised = epoch === PROMISED_BEFORE
    learner.counts = !learner.promised && mayCount(this.state, learner, epoch)
    this.#answer(id, learner)
  }

  /** A quorum has agreed to its epoch, and that is on disk. */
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
      upToZxid: committedZxid,
      lists: countedLists(this.#options, this.state).map(list => {
        return epochOf(list.version) === newEpoch ? list : withoutVersion(list)
      }),
    })
    if (!learner.observer) {
      for (const { zxid, data } of proposals) {
        this.#send([id], { type: PacketType.proposal, zxid, data })
      }
    }
    const data = Buffer.from(currentList(this.#options, this.state).text, 'utf8')
    this.#send([id], { type: PacketType.newLeader, zxid: zxidOf(newEpoch, 0), data })
    this.#updateReceivers()
  }

  #onAck(id: number, learner: LearnerState, zxid: number): void {
    if (counterOf(zxid) === 0) return this.#onAckNewLeader(id, learner, zxid)
    if (!hasOurHistory(learner)) {
      return this.#close(id, 'ACK of a proposal before that of NEWLEADER')
    }
    if (zxid > this.state.lastLoggedZxid) {
      return this.#close(id, `ACK of ${formatZxid(zxid)}, which nobody proposed`)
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

  #tellUpToDate(id: number, learner: LearnerState): void {
    enterPhase(LEARNER_PHASES, learner, 'upToDate')
    this.#send([id], { type: PacketType.upToDate, zxid: NO_ZXID, data: null })
  }

  // The phases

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
      this.#saveLists()
    }
    if (state.phase === 'waitingForEpochAcks' && this.#hasQuorumForNextEpoch()) {
      return this.#end('a quorum is here, but some of it promised this epoch to another leader')
    }
    if (state.phase === 'synchronization' && this.#ownLogSynced() && this.#hasReadyQuorum()) {
      this.#enter('broadcast')
      this.#effects.emit({ kind: 'serve', epoch: state.newEpoch })
      state.lastLoggedZxid = Math.max(state.lastLoggedZxid, zxidOf(state.newEpoch, 0))
      this.#answerAll()
    }
  }

  /** Before anybody hears of them. */
  #saveLists(): void {
    const lists = countedLists(this.#options, this.state).map(withoutVersion)
    this.#enter('savingLists')
    const { foundedAtMs } = this.#options
    this.#effects.emit({ kind: 'saveLists', epoch: this.state.newEpoch, lists, foundedAtMs })
  }

  #saveCurrentEpoch(): void {
    this.#enter('savingCurrent')
    this.#effects.emit({ kind: 'saveEpoch', which: 'current', epoch: this.state.newEpoch })
  }

  /** Waiting does not help: the next election leads to an epoch that nobody has promised yet. */
  #hasQuorumForNextEpoch(): boolean {
    return this.#hasQuorum(({ phase }) => phase === 'agreed', true)
  }

  #ownLogSynced(): boolean {
    return this.state.syncedZxid >= this.state.lastLoggedZxid
  }

  /** A blank server counts here: it was synchronized, and the leader elected without it. */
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

  /** Whether the learners that fulfil `when` and count in discovery are a quorum. */
  #hasQuorum(when: (learner: LearnerState) => boolean, orPromised = false): boolean {
    return isCountedQuorum(this.#options, this.state, when, orPromised)
  }

  // Time

  #onTick(): void {
    const { state } = this
    this.#deadlinesCheckedAt = this.#now
    const { initLimitMs } = this.#options
    if (state.phase !== 'broadcast' && this.#now - state.phaseSince > initLimitMs) {
      return this.#end(`no quorum came through '${state.phase}' within initLimit`)
    }
    for (const [id, learner] of [...state.learners]) this.#checkLearner(id, learner)
    if (this.#now >= state.nextPingAt) {
      state.nextPingAt = this.#now + pingIntervalMs(this.#options)
      this.#ping()
    }
    if (state.phase !== 'broadcast' || this.#now < state.nextQuorumCheckAt) return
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
      return this.#close(id, silenceOf(learner, limitMs))
    }
    // Where the own log is no further, as when all disks are full, nobody is worse than this server.
    const { syncedZxid, proposals } = this.state
    const oldest = proposals.find(({ zxid }) => zxid > learner.ackedZxid && zxid <= syncedZxid)
    if (!inSync || learner.observer || oldest === undefined) return
    if (this.#now - Math.max(oldest.proposedAt, learner.syncBeganAt) <= syncLimitMs) return
    this.#close(id, `server ${learner.sid} did not log ${formatZxid(oldest.zxid)} in time`)
  }

  // Leaving

  #updateReceivers(): void {
    Object.assign(this.state, receiversOf(this.state.learners))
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
  /** The zero of the epoch it has accepted. */
  readonly zxid: number
}

/** Why a learner is sent away for its first packet (`LearnerHandler`); undefined: it is not. */
function refusalOf(
  { sid, zxid }: LearnerIdentity,
  { sid: own, tickMs }: LeaderOptions,
  { learners, phase, newEpoch }: LeaderState,
  now: number,
): string | undefined {
  if (sid === own) return `it says it is server ${sid}, as this one is`
  if (zxid < 0) return 'its first packet has no epoch'
  const epoch = epochOf(zxid)
  if (epoch >= EPOCH_MAX) return `no epoch comes after ${epoch}, which it accepted`
  for (const { sid: present, heardAt } of learners.values()) {
    // A server that comes back has lost its first connection, or said nothing on it for long.
    if (present === sid && now - heardAt < tickMs) return `server ${sid} is here already`
  }
  const late = phase !== 'discovery' && epoch > newEpoch
  return late ? `it accepted epoch ${epoch}, this leader has ${newEpoch}` : undefined
}

/** What is wrong with a learner that was not heard of for so long. */
function silenceOf({ phase, sid }: LearnerState, limitMs: number): string {
  if (phase === 'unidentified') return `it did not say who it is within ${limitMs} ms`
  return `server ${sid} said nothing for ${limitMs} ms`
}
