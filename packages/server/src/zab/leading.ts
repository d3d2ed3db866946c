/**
 * The driver of a leader (the I/O half of ZooKeeper 3.9 `Leader` and `LearnerHandler`). It passes
 * each learner's packets to the core, and carries out the core's effects in order.
 *
 * A txn can fire thousands of watches, so commits get a limited time in each turn. Proposals, pings
 * and requests overtake the commits that wait, as if the quorum had answered later. Anything else
 * comes after them. If the role ends first, their txns stay in the log for the next role.
 */
import {
  decode,
  encode,
  ForwardedRequest,
  HostTimeout,
  JuteError,
  OpCode,
  packetTypeName,
  PacketType,
  Revalidate,
  Revalidated,
  TouchedSessions,
} from '@baton/jute'
import type { QuorumPacket } from '@baton/jute'
import { CoreRunner, formatAddress, maxOf, TimeShare, unreachable } from '@baton/runtime'
import type { Address, Connection } from '@baton/runtime'
import type { LeaderStatus } from '../metrics/server-status.ts'
import { HostWatch } from './host-watch.ts'
import { LearnerCnxn } from './learner-cnxn.ts'
import type { Proposer } from '../core/requests/proposer.ts'
import type { Request } from '../core/requests/request.ts'
import type { History, LeaderEffect, LeaderInput } from '../core/zab/inputs-and-effects.ts'
import { agreedHostTimeoutMs, offeredTimeoutMs } from '../core/zab/host-timeout.ts'
import { isQuorum, isTreeOutvoted } from '../core/zab/leader-quorum.ts'
import { currentMembership, hasOurHistory, LEARNER_PHASES } from '../core/zab/leader-state.ts'
import type { LeaderOptions, LearnerState } from '../core/zab/leader-state.ts'
import { SessionReports } from '../core/zab/session-reports.ts'
import { Leader } from '../core/zab/leader.ts'
import type { QuorumVerifier } from '../core/membership/quorum-verifier.ts'
import type { Ensemble } from '../core/membership/reconfiguration.ts'
import { jointMemberships } from '../core/membership/served-memberships.ts'
import { counterOf, epochOf, NO_ZXID, zxidOf } from '../core/tree/zxid.ts'
import { computeLimitsMs } from './peer-context.ts'
import type { PeerContext, PeerRole, RoleBegin } from './peer-context.ts'
import { RoleDisk } from './role-disk.ts'
import { synchronizeLearner } from './synchronize-learner.ts'

/** A learner's connection. The object also identifies the learner as the owner of sessions. */
interface Learner {
  readonly id: number
  readonly cnxn: LearnerCnxn
  readonly watch: HostWatch
  readonly reports: SessionReports
  /**
   * The learner's latest ACK that has not been passed to the `Leader` state machine yet. Only the
   * latest is kept, because an ACK also acknowledges all earlier proposals.
   */
  ack: QuorumPacket | undefined
  /** The number of packets that will be sent together at the end of this event loop iteration. */
  unsentCount: number
}

const QUEUED_BYTES_MAX = 256 * 1024 * 1024
/**
 * The maximum number of connections that have not yet sent their server id. If there are more, the
 * oldest such connection is closed.
 */
const UNIDENTIFIED_MAX = 64
/** For the ACK latency metric, the creation times of this many recent proposals are kept. */
const TIMED_PROPOSALS_MAX = 4096
const MEMBERSHIP_OF_OTHER_DATA =
  'the list of servers has a newer version than the data, so reconfig is refused. On every server, ' +
  'remove the version from the name of the file that dynamicConfigFile names, and restart the server'

export class Leading implements PeerRole {
  readonly name = 'leading'
  readonly #context: PeerContext
  readonly #begin: RoleBegin
  readonly #options: LeaderOptions
  readonly #core: Leader
  readonly #run: CoreRunner<LeaderInput, LeaderEffect>
  /** The quorum configuration that elected this leader. */
  readonly #list: QuorumVerifier
  /** True if the leader's txns were written under another quorum configuration than its own. */
  readonly #changesMembership: boolean
  readonly #onEnd: (reason: string) => void
  readonly #learners = new Map<number, Learner>()
  readonly #commits: TimeShare
  readonly #disk: RoleDisk
  /** The creation time of each proposal, indexed by zxid modulo the array's length. */
  readonly #madeWallMs = new Float64Array(TIMED_PROPOSALS_MAX)
  /** The host timeout that each server has last offered. It outlives the server's connection. */
  readonly #hostTimeoutOffersMs = new Map<number, number>()
  /** The host timeout of the ensemble, or 0 if only `syncLimit` applies. */
  hostTimeoutMs = 0
  #proposer: Proposer | undefined
  #lastId = 0

  constructor(context: PeerContext, begin: RoleBegin, onEnd: (reason: string) => void) {
    this.#context = context
    this.#begin = begin
    const verifier = (this.#list = context.lists.current)
    this.#changesMembership = jointMemberships(verifier, begin.historyMemberships).length > 1
    this.#onEnd = onEnd
    const { quorum, config, runtime } = context
    this.#options = {
      sid: quorum.myId,
      verifier,
      historyMemberships: begin.historyMemberships,
      foundedAtMs: foundedAtMs(context, begin.history),
      reconfigEnabled: config.reconfigEnabled,
      tickMs: config.tickTimeMs,
      ...computeLimitsMs(context),
    }
    this.#core = Leader.begin(this.#options, begin.history, runtime.clock.now())
    this.#commits = new TimeShare(runtime.clock, context.endTurn)
    this.#run = new CoreRunner({
      core: this.#core,
      clock: runtime.clock,
      carryOut: effect => this.#schedule(effect),
      wake: () => this.#onWake(),
    })
    this.#disk = new RoleDisk(context, begin.founding, done => this.#run.step(done), onEnd)
  }

  get epoch(): number {
    return this.#core.epoch
  }

  get isServing(): boolean {
    return this.#core.state.phase === 'broadcast'
  }

  /** The state of the `Leader` state machine, for status reports and tests. */
  get state(): Leader['state'] {
    return this.#core.state
  }

  /** The ids of all synchronized learners, including those without a vote. */
  get syncedSids(): ReadonlySet<number> {
    return new Set(this.#synced.map(({ sid }) => sid))
  }

  get #synced(): readonly LearnerState[] {
    return [...this.#core.state.learners.values()].filter(({ phase }) => phase === 'upToDate')
  }

  /** Returns the learner counts that the four-letter words report. */
  status(): LeaderStatus {
    const { learners } = this.#core.state
    const synced = this.#synced
    const observersCount = synced.filter(({ observer }) => observer).length
    const { voters } = this.#context.lists.own
    const nonVoters = synced.filter(({ observer, sid }) => !observer && !voters.has(sid))
    return {
      learnersCount: learners.size,
      syncedFollowersCount: synced.length - observersCount,
      syncedNonVotersCount: nonVoters.length,
      syncedObserversCount: observersCount,
      pendingSyncsCount: this.#proposer?.waitingCount ?? 0,
    }
  }

  /** Returns the synchronized observers. */
  observers(): { readonly sid: number; readonly remote: Address }[] {
    return [...this.#core.state.learners].flatMap(([id, { sid, phase, observer }]) => {
      const remote = this.#learners.get(id)?.cnxn.remote
      return observer && phase === 'upToDate' && remote !== undefined ? [{ sid, remote }] : []
    })
  }

  /**
   * Runs the first step of the `Leader` state machine. A leader that is the only voter receives no
   * packet that would trigger a step, and starts serving through this call.
   */
  begin(): void {
    this.#run.step({ kind: 'tick' })
  }

  #onWake(): void {
    const { lists, endTurn, runtime } = this.#context
    this.#run.step({ kind: 'tick' })
    this.#agreeOnHostTimeout()
    this.#stepDownIfCutOff()
    this.#stepDownIfTreeDiffers()
    if (lists.shouldStepDown(this.syncedSids, runtime.clock.now())) {
      this.#onEnd(
        'this server is not in the new list of servers, and all servers in that list now use it',
      )
    }
    endTurn()
  }

  /** Chooses the host timeout, and sends it to each synchronized learner that has another one. */
  #agreeOnHostTimeout(): void {
    const { state } = this.#core
    const now = this.#context.runtime.clock.now()
    const offersMs = this.#hostTimeoutOffersMs
    offersMs.set(this.#options.sid, offeredTimeoutMs(this.#begin.hostTimeoutOffer(), 0))
    for (const { sid, phase, hostTimeoutOffer, syncBeganAt } of state.learners.values()) {
      if (LEARNER_PHASES[phase].history === 'own') continue
      offersMs.set(sid, offeredTimeoutMs(hostTimeoutOffer, now - syncBeganAt))
    }
    const { voters } = currentMembership(this.#options, state)
    const proposedVoters = state.change?.list.voters ?? []
    const timeoutMs = agreedHostTimeoutMs([...voters, ...proposedVoters], offersMs)
    this.hostTimeoutMs = timeoutMs
    for (const [id, { phase, hostTimeoutOffer, syncBeganAt }] of state.learners) {
      const learner = this.#learners.get(id)
      if (learner === undefined || phase !== 'upToDate') continue
      // An observer that has offered no timeout gets none. It may not know the packet.
      const ownMs = offeredTimeoutMs(hostTimeoutOffer, now - syncBeganAt) > 0 ? timeoutMs : 0
      if (ownMs === learner.watch.timeoutMs) continue
      learner.watch.setTimeoutMs(ownMs)
      learner.cnxn.send(PacketType.hostTimeout, NO_ZXID, encode(HostTimeout, { timeoutMs: ownMs }))
    }
  }

  /** Ends the role if the followers whose hosts are reachable are no quorum. */
  #stepDownIfCutOff(): void {
    const { state } = this.#core
    const sids = [...state.learners]
      .filter(([id, { observer }]) => !observer && this.#learners.get(id)?.watch.isUnreachable)
      .map(([, { sid }]) => sid)
    const counts = (one: LearnerState): boolean => hasOurHistory(one) && !sids.includes(one.sid)
    if (sids.length === 0 || isQuorum(this.#options, state, counts)) return
    this.#begin.onUnreachable(sids)
    this.#onEnd(`it lost its quorum: other hosts were unreachable for ${this.hostTimeoutMs} ms`)
  }

  /** Lets a server with the majority's tree lead. This server then repairs its tree as a follower. */
  #stepDownIfTreeDiffers(): void {
    const now = this.#context.runtime.clock.now()
    if (this.#run.isClosed || !isTreeOutvoted(this.#options, this.#core.state, now)) return
    if (!this.#begin.standAsideForOtherTree()) return
    this.#onEnd("a majority of the servers agrees on a tree that differs from this leader's")
  }

  /** Returns how far the learners' reports of active sessions lag behind the present. */
  #reportLagMs(): number {
    const now = this.#context.runtime.clock.now()
    const learners = [...this.#learners.values()]
    return Math.max(
      0,
      maxOf(learners.map(({ reports }) => reports.lagMs(now, this.#options.tickMs))),
    )
  }

  #quorumAddressOf(id: number): Address | undefined {
    const sid = this.#core.state.learners.get(id)?.sid
    return sid === undefined ? undefined : this.#context.lists.all.servers.get(sid)?.quorumAddress
  }

  onLogSynced(zxid: number): void {
    this.#countAck(this.#context.quorum.myId, zxid)
    this.#run.step({ kind: 'logSynced', zxid })
  }

  flush(): void {
    for (const learner of this.#learners.values()) {
      if (learner.unsentCount > 0) this.#countPackets(learner)
      learner.cnxn.flush()
    }
  }

  #countPackets(learner: Learner): void {
    const sid = this.#core.state.learners.get(learner.id)?.sid
    const { learnerPackets } = this.#context.serving.metrics
    if (sid !== undefined) learnerPackets.of(String(sid))?.add(learner.unsentCount)
    learner.unsentCount = 0
  }

  /** Accepts a learner's connection on the quorum port. */
  accept(connection: Connection): void {
    this.#closeOldestUnidentified()
    const id = ++this.#lastId
    const { config, logger, endTurn } = this.#context
    const watch = new HostWatch(
      this.#context,
      () => this.#quorumAddressOf(id),
      () => this.#stepDownIfCutOff(),
    )
    const cnxn = new LearnerCnxn(connection, {
      // A packet may be twice as large as the largest request. That leaves room for the request's
      // txn, the txn header and the extra bytes that ZooKeeper allows.
      dataBytesMax: 2 * config.peerFrameBytesMax,
      queuedBytesMax: QUEUED_BYTES_MAX,
      onPacket: packet => this.#onPacket(learner, packet),
      onGarbage: fault => {
        this.#context.warnings.warn(connection.remote, 'garbage', `is closed: ${fault}`)
      },
      onClosed: reason => {
        watch.stop()
        if (!this.#learners.delete(id)) return
        const fields = { peer: formatAddress(connection.remote), reason }
        logger.info(fields, 'a learner disconnected')
        this.#run.step({ kind: 'closed', learner: id })
      },
      onTurnEnd: () => {
        watch.onHeard()
        this.#passOnAck(learner)
        endTurn()
      },
    })
    const reports = new SessionReports()
    const learner: Learner = { id, cnxn, watch, reports, ack: undefined, unsentCount: 0 }
    this.#learners.set(id, learner)
    this.#run.step({ kind: 'connected', learner: id })
  }

  #closeOldestUnidentified(): void {
    const { learners } = this.#core.state
    const unidentified = [...learners].filter(([, { phase }]) => phase === 'unidentified')
    const [oldest] = unidentified
    if (oldest === undefined || unidentified.length < UNIDENTIFIED_MAX) return
    const [id] = oldest
    this.#closeLearner(
      id,
      `it did not send its server id, and ${UNIDENTIFIED_MAX} other connections are waiting`,
    )
    this.#run.step({ kind: 'closed', learner: id })
  }

  async close(reason: string): Promise<void> {
    this.#run.close()
    this.#commits.clear()
    const learners = [...this.#learners.values()]
    this.#learners.clear()
    for (const { cnxn } of learners) cnxn.close(reason)
    await this.#disk.settle()
  }

  /**
   * Handles a packet from a learner. ACKs that arrive together are merged into one, so that the
   * leader checks for a quorum only once.
   */
  #onPacket(learner: Learner, packet: QuorumPacket): void {
    const { ack } = learner
    if (packet.type === PacketType.ack && counterOf(packet.zxid) > 0) {
      if (ack === undefined || packet.zxid > ack.zxid) learner.ack = packet
      return
    }
    this.#passOnAck(learner)
    this.#run.step({ kind: 'packet', learner: learner.id, packet })
  }

  #passOnAck(learner: Learner): void {
    const { id, ack } = learner
    if (ack === undefined) return
    learner.ack = undefined
    const sid = this.#core.state.learners.get(id)?.sid
    if (sid !== undefined) this.#countAck(sid, ack.zxid)
    this.#run.step({ kind: 'packet', learner: id, packet: ack })
  }

  /** Records the ACK latency of a server that has logged all txns up to `zxid`. */
  #countAck(sid: number, zxid: number): void {
    const madeWallMs = this.#madeWallMs[zxid % TIMED_PROPOSALS_MAX]
    if (!madeWallMs || epochOf(zxid) !== this.epoch) return
    const { runtime, serving } = this.#context
    const latencyMs = Math.max(0, runtime.clock.wallTime() - madeWallMs)
    serving.metrics.ackLatency.of(String(sid))?.add(latencyMs)
  }

  #schedule(effect: LeaderEffect): void {
    if (effect.kind === 'deliver') {
      this.#carryOutInTurn(effect)
      return this.#onCommitted(effect.zxid)
    }
    if (this.#commits.isIdle) return this.#carryOut(effect)
    switch (effect.kind === 'send' ? effect.packet.type : effect.kind) {
      case PacketType.commit:
      case PacketType.inform:
        return this.#carryOutInTurn(effect)
      case 'fromLearner':
      case 'close':
      case PacketType.proposal:
      case PacketType.ping:
        return this.#carryOut(effect)
      default:
        this.#commits.catchUp()
        if (!this.#run.isClosed) this.#carryOut(effect)
    }
  }

  #carryOutInTurn(effect: LeaderEffect): void {
    this.#commits.run(() => this.#carryOut(effect))
  }

  #carryOut(effect: LeaderEffect): void {
    switch (effect.kind) {
      case 'send': {
        const { type, zxid } = effect.packet
        const isPing = type === PacketType.ping && this.isServing
        const data = isPing ? this.#context.comparison.tell() : effect.packet.data
        for (const id of effect.to) {
          const learner = this.#learners.get(id)
          if (learner === undefined) continue
          learner.cnxn.send(type, zxid, data)
          learner.unsentCount++
          if (type === PacketType.upToDate) this.#logSynchronized(learner)
          if (isPing) learner.reports.onPing(this.#context.runtime.clock.now())
        }
        if (type === PacketType.upToDate) this.#context.comparison.beginPeriod()
        return
      }
      case 'deliver':
        return this.#proposer?.deliver(this.#context.log.deliver(effect.zxid))
      case 'fromLearner':
        return this.#onLearnerPacket(effect.learner, effect.packet)
      case 'saveEpoch':
        return void this.#disk.saveEpoch(effect)
      case 'saveMemberships':
        return void this.#disk.saveMemberships(effect)
      case 'synchronize':
        return this.#synchronize(effect)
      case 'serve':
        return this.#serve(effect.epoch)
      case 'close':
        return this.#closeLearner(effect.learner, effect.reason)
      case 'end':
        return this.#onEnd(effect.reason)
      default:
        unreachable(effect)
    }
  }

  /** Is called at UPTODATE. The learner has stored the history and the epoch, so it can vote. */
  #logSynchronized({ id, cnxn }: Learner): void {
    const server = this.#core.state.learners.get(id)?.sid
    const fields = { peer: formatAddress(cnxn.remote), server }
    this.#context.logger.info(fields, 'a learner is synchronized')
  }

  #synchronize(effect: LeaderEffect & { kind: 'synchronize' }): void {
    const { learner } = effect
    const cnxn = this.#learners.get(learner)?.cnxn
    if (cnxn === undefined) return
    const onPiece = (): void => this.#run.step({ kind: 'progress', learner })
    synchronizeLearner(this.#context, { ...effect, cnxn, onPiece })
  }

  #closeLearner(id: number, reason: string): void {
    const learner = this.#learners.get(id)
    if (learner === undefined) return
    this.#learners.delete(id)
    const kind = reason.replace(/\d+/g, '')
    this.#context.warnings.warn(learner.cnxn.remote, kind, `is disconnected: ${reason}`)
    learner.cnxn.close(reason)
  }

  /** Applies the rest of the history, which is now committed, and starts to accept requests. */
  #serve(epoch: number): void {
    const { config, log, logger, serving, lists, applyMembership } = this.#context
    for (const { header, txn } of log.deliverUpTo(log.lastLoggedZxid)) serving.deliver(header, txn)
    this.#proposer = serving.makeProposer(zxidOf(epoch, 0), {
      name: 'leader',
      claims: { epoch, historyEpoch: this.#core.state.historyEpoch },
      onPrepared: request => this.#propose(request),
      ensemble: this.#ensemble,
      reportLagMs: () => this.#reportLagMs(),
      onZxidsUsedUp: () => this.#onEnd('the epoch has no zxid left'),
    })
    serving.serve(this.#proposer)
    applyMembership(lists.onLeaderServes(this.#list, { epoch, zxid: log.lastLoggedZxid }))
    if (this.#changesMembership) this.#proposer.proposeNoOp()
    if (config.reconfigEnabled && epochOf(lists.own.version) > epoch) {
      logger.warn({ dynamicConfigFile: config.dynamicConfigFile }, MEMBERSHIP_OF_OTHER_DATA)
    }
  }

  /** The view of the ensemble that a `reconfig` request is checked against. */
  get #ensemble(): Ensemble {
    const { lists, quorum } = this.#context
    return {
      // Prefer the `Leader` state machine's configuration. A request that waited for a `reconfig`
      // can run before `lists` has been updated with the result of that `reconfig`.
      membership: () => this.#core.state.list ?? lists.own,
      isChanging: () => this.#core.state.change !== null,
      isInSync: list => list.containsQuorum(new Set([quorum.myId, ...this.#syncedFollowers])),
      rules: quorum,
    }
  }

  get #syncedFollowers(): readonly number[] {
    return this.#synced.filter(({ observer }) => !observer).map(({ sid }) => sid)
  }

  #onCommitted(zxid: number): void {
    const updates = this.#context.lists.onCommitted(zxid)
    if (updates.length === 0) return
    this.#commits.catchUp()
    this.#context.applyMembership(updates)
  }

  #propose(request: Request): void {
    const { log, serving, lists } = this.#context
    log.append(request)
    const list =
      request.txn?.type === OpCode.reconfig ? lists.onLogged(request.txn.body.data) : undefined
    const data = log.lastTxn
    serving.metrics.onProposal(data.byteLength)
    this.#madeWallMs[log.lastLoggedZxid % TIMED_PROPOSALS_MAX] = request.wallTimeMs
    this.#run.step({ kind: 'propose', zxid: log.lastLoggedZxid, data, list })
  }

  // Client requests that learners forward

  /**
   * Handles a learner's REQUEST, REVALIDATE or PING packet. If the packet is malformed, the method
   * closes the learner's connection instead of throwing.
   */
  #onLearnerPacket(id: number, packet: QuorumPacket): void {
    const learner = this.#learners.get(id)
    if (learner === undefined || this.#proposer === undefined) return
    try {
      this.#onClientPacket(learner, packet)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.#closeLearner(id, `its ${packetTypeName(packet.type)} cannot be read: ${error.message}`)
    }
  }

  #onClientPacket(learner: Learner, packet: QuorumPacket): void {
    const { data } = packet
    if (packet.type === PacketType.ping) learner.reports.onReport()
    if (data === null) {
      if (packet.type !== PacketType.ping) this.#closeLearner(learner.id, 'a packet without data')
      return
    }
    if (packet.type === PacketType.ping) return this.#touch(data)
    if (packet.type === PacketType.revalidate) return this.#revalidate(learner, data)
    this.#onRequest(learner, packet, data)
  }

  #touch(data: Buffer): void {
    for (const { sessionId, timeoutMs } of decode(TouchedSessions, data)) {
      this.#proposer?.touch(sessionId, timeoutMs)
    }
  }

  #revalidate(learner: Learner, data: Buffer): void {
    const { sessionId, timeoutMs, keeps } = decode(Revalidate, data)
    const how = { timeoutMs, keeps: keeps === true }
    this.#context.serving.metrics.revalidateCount++
    this.#proposer?.revalidateRemote(learner, sessionId, how, isValid => {
      const answer = encode(Revalidated, { sessionId, isValid, keeps: keeps || undefined })
      // Look the learner up again, because it may have disconnected while the answer was pending.
      this.#learners.get(learner.id)?.cnxn.send(PacketType.revalidate, NO_ZXID, answer)
    })
  }

  #onRequest(learner: Learner, { authinfo }: QuorumPacket, data: Buffer): void {
    const { sessionId, cxid, type, body } = decode(ForwardedRequest, data)
    if (type !== OpCode.sync) {
      const ids = authinfo ?? []
      return this.#proposer?.submitRemote({ sessionId, cxid, type, body, learner, ids })
    }
    this.#proposer?.whenApplied(() => {
      this.#learners.get(learner.id)?.cnxn.send(PacketType.sync, 0, null)
    })
  }
}

/**
 * Returns the time at which the ensemble was first formed. A leader without any data is forming a
 * new ensemble, so it returns the current time.
 */
function foundedAtMs(
  { founding, runtime }: PeerContext,
  { lastLoggedZxid }: History,
): number | undefined {
  return founding.atMs ?? (lastLoggedZxid === 0 ? runtime.clock.wallTime() : undefined)
}
