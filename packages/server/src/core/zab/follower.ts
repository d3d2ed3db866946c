/**
 * A Zab follower or observer (phases 1 to 3 of the paper; ZooKeeper 3.9 `Learner`, `Follower`,
 * `Observer`).
 *
 * The learner reports its accepted epoch. It saves the leader's larger epoch, and then sends
 * ACKEPOCH with its last zxid. It stores the configurations that the leader counts
 * (`served-memberships.ts`), and receives the leader's history by DIFF, TRUNC or SNAP.
 *
 * At NEWLEADER it first syncs everything that it has received, then saves the current epoch, and
 * only then sends ACK. ZOOKEEPER-3911, 4643, 4646 and 4785 were each caused by an ACK that came too
 * early. From then on it acknowledges a proposal once it is logged, and applies it once it is
 * committed. Clients are not served before UPTODATE, and never see an uncommitted proposal.
 */
import {
  AckEpoch,
  ConfigActivation,
  decodeIfValid,
  encode,
  HostTimeout,
  LeaderInfo,
  LearnerInfo,
  packetTypeName,
  PacketType,
  PROMISED_BEFORE,
  ZAB_PROTOCOL_VERSION,
} from '@baton/jute'
import type { QuorumPacket } from '@baton/jute'
import { assert, enterPhase, Effects, unreachable } from '@baton/runtime'
import type { Core } from '@baton/runtime'
import {
  hasForeignHistory,
  FOLLOWER_PHASES,
  initialFollowerState,
  JAVA_LEADER,
  losesOwnWrites,
  OWN_WRITES_STAY,
} from './follower-state.ts'
import type { FollowerOptions, FollowerPhase, FollowerState } from './follower-state.ts'
import { foundingToKeep, hasForeignFounding } from './founding.ts'
import type { FollowerEffect, FollowerInput, History } from './inputs-and-effects.ts'
import { jointMemberships, parseMemberships } from '../membership/served-memberships.ts'
import { counterOf, epochOf, formatZxid, zxidOf } from '../tree/zxid.ts'

export type { FollowerOptions, FollowerState } from './follower-state.ts'

/**
 * A learner reports this zxid, the last of epoch 0, to force a snapshot. No leader has it in its
 * log, so none can send a DIFF.
 */
const UNKNOWN_ZXID = zxidOf(1, 0) - 1

export class Follower implements Core<FollowerInput, FollowerEffect> {
  readonly state: FollowerState
  readonly #options: FollowerOptions
  readonly #effects = new Effects<FollowerEffect>()

  constructor(options: FollowerOptions, state: FollowerState) {
    this.#options = options
    this.state = state
  }

  static begin(options: FollowerOptions, history: History, now: number): Follower {
    return new Follower(options, initialFollowerState(history, now))
  }

  /** The time at which this learner gives up on the leader, unless a packet arrives before. */
  get wakeAt(): number {
    const { phase, heardAt } = this.state
    return phase === 'ended' ? Number.POSITIVE_INFINITY : heardAt + this.#limitMs
  }

  get #limitMs(): number {
    const { initLimitMs, syncLimitMs } = this.#options
    return this.state.phase === 'serving' ? syncLimitMs : initLimitMs
  }

  step(input: FollowerInput, now: number): readonly FollowerEffect[] {
    const effects = this.#effects.begin()
    const { state } = this
    if (state.phase === 'ended') return effects
    switch (input.kind) {
      case 'connected':
        state.heardAt = now
        this.#sendLearnerInfo()
        break
      case 'packet':
        state.heardAt = now
        this.#onPacket(input.packet)
        break
      case 'progress':
        state.heardAt = now
        break
      case 'closed':
        this.#end(input.reason)
        break
      case 'epochSaved':
        this.#onEpochSaved(input.which, input.epoch)
        break
      case 'membershipsSaved':
        if (state.phase === 'savingMemberships') this.#beginSync()
        break
      case 'logSynced':
        state.syncedZxid = Math.max(state.syncedZxid, input.zxid)
        this.#onLogSynced()
        break
      case 'logTruncated':
        this.#onHistoryReplaced('truncating', input.zxid)
        break
      case 'snapshotInstalled':
        this.#onHistoryReplaced('installing', input.zxid)
        break
      case 'tick':
        this.#onTick(now)
        break
      default:
        unreachable(input)
    }
    return effects
  }

  get epoch(): number {
    return this.state.newEpoch
  }

  // The methods below run Zab's discovery phase, in which the follower accepts the leader's new
  // epoch.

  #sendLearnerInfo(): void {
    const { state } = this
    assert(
      state.phase === 'connecting',
      'a follower must connect to the leader only once per attempt',
    )
    this.#enter('waitingForEpoch')
    const { observer, sid, isFounded } = this.#options
    const info = encode(LearnerInfo, {
      serverId: BigInt(sid),
      protocolVersion: ZAB_PROTOCOL_VERSION,
      configVersion: 0,
      // This flag tells a Baton leader that this server has no data because the ensemble is new,
      // and not because it lost its disk. The leader may then count the server towards its quorum.
      isFounded: isFounded || undefined,
    })
    const type = observer ? PacketType.observerInfo : PacketType.followerInfo
    this.#send(type, zxidOf(state.acceptedEpoch, 0), info)
  }

  #onPacket(packet: QuorumPacket): void {
    const { state } = this
    assert(
      FOLLOWER_PHASES[state.phase].takes !== 'nothing',
      'a packet must not be processed while the quorum configurations are saved or the history is replaced',
    )
    switch (packet.type) {
      case PacketType.leaderInfo:
        return this.#onLeaderInfo(packet)
      case PacketType.diff:
      case PacketType.trunc:
      case PacketType.snap:
        return this.#onSyncPacket(packet)
      case PacketType.proposal:
        return this.#onProposal(packet)
      case PacketType.inform:
        return this.#onInform(packet.zxid, packet.data)
      case PacketType.commit:
        return this.#onCommit(packet.zxid)
      case PacketType.commitAndActivate:
      case PacketType.informAndActivate:
        return this.#onReconfigured(packet)
      case PacketType.newLeader:
        return this.#onNewLeader(packet)
      case PacketType.upToDate:
        return this.#onUpToDate()
      default:
        this.#onService(packet)
    }
  }

  #onLeaderInfo({ zxid, data }: QuorumPacket): void {
    const { state } = this
    if (state.phase !== 'waitingForEpoch') return this.#end('LEADERINFO out of order')
    const info = decodeIfValid(LeaderInfo, data)
    if (info === undefined) {
      return this.#end('the leader uses a protocol older than that of ZooKeeper 3.4')
    }
    const epoch = epochOf(zxid)
    state.newEpoch = epoch
    state.leaderFoundedAtMs = info.foundedAtMs
    if (epoch < state.acceptedEpoch) {
      const isForeign = hasForeignFounding(state, this.#options)
      state.isOfOtherEnsemble = isForeign || epoch < epochOf(state.lastLoggedZxid)
      return this.#end(
        `the leader's epoch ${epoch} is below ${state.acceptedEpoch}, which this server has ` +
          'accepted',
      )
    }
    state.leaderHistoryEpoch = info.ours?.isOurs === true ? info.ours.historyEpoch : JAVA_LEADER
    if (epoch === state.acceptedEpoch) return this.#ackEpoch(PROMISED_BEFORE)
    this.#enter('savingAccepted')
    this.#effects.emit({ kind: 'saveEpoch', which: 'accepted', epoch })
  }

  #ackEpoch(currentEpoch: number): void {
    this.#enter('agreed')
    const { baseZxid, snapshotRequestEpoch, hostTimeoutOffer } = this.#options
    const { timeoutMs: hostTimeoutMs, delayMs: hostTimeoutDelayMs } = hostTimeoutOffer ?? {}
    const data = encode(AckEpoch, { currentEpoch, baseZxid, hostTimeoutMs, hostTimeoutDelayMs })
    // To make the leader send a snapshot, report a zxid that is not in the leader's log. Reporting
    // a false zxid is safe only if this ACKEPOCH does not count towards the leader's quorum.
    const { state } = this
    state.hasRequestedSnapshot =
      currentEpoch === PROMISED_BEFORE && snapshotRequestEpoch === this.epoch
    const zxid = state.hasRequestedSnapshot ? UNKNOWN_ZXID : state.lastLoggedZxid
    this.#send(PacketType.ackEpoch, zxid, data)
  }

  #onEpochSaved(which: string, epoch: number): void {
    const { state } = this
    if (epoch !== state.newEpoch) return
    if (which === 'accepted' && state.phase === 'savingAccepted') {
      state.acceptedEpoch = epoch
      this.#ackEpoch(state.currentEpoch)
    } else if (which === 'current' && state.phase === 'savingCurrent') {
      state.currentEpoch = epoch
      this.#enter('ready')
      this.#send(PacketType.ack, zxidOf(epoch, 0), null)
      this.#ackProposals()
    }
  }

  // The methods below run Zab's synchronization phase, in which the follower receives the leader's
  // history.

  #onSyncPacket({ type, zxid, data }: QuorumPacket): void {
    const { state } = this
    const { historyMemberships, leaderMembership } = this.#options
    if (state.phase !== 'agreed') return this.#end(`${packetTypeName(type)} out of order`)
    if (type === PacketType.diff && state.hasRequestedSnapshot) {
      return this.#end('the leader sent DIFF, although a snapshot was requested')
    }
    if (zxid < 0) return this.#end(`${packetTypeName(type)} without a zxid`)
    const isTrunc = type === PacketType.trunc
    if (type !== PacketType.diff && losesOwnWrites(state, this.#options, { zxid, isTrunc })) {
      return this.#end(OWN_WRITES_STAY)
    }
    // A Java leader sends no quorum configurations in this packet, so use the configuration from
    // its election notifications. Keep the earlier configurations too, because a new leader needs a
    // quorum in them until the new epoch has a txn.
    const lists =
      data === null
        ? leaderMembership && jointMemberships(leaderMembership, historyMemberships)
        : parseMemberships(data.toString())
    if (data !== null && lists === undefined) {
      return this.#end(`${packetTypeName(type)} with a list of servers that cannot be read`)
    }
    const isForeign = hasForeignFounding(state, this.#options)
    if (isForeign || hasForeignHistory(state, this.#options, lists ?? [])) {
      state.isOfOtherEnsemble = true
      return this.#end("the leader's ensemble was formed without this server's data")
    }
    state.syncPacket = { type, zxid }
    if (lists === undefined) return this.#beginSync()
    this.#enter('savingMemberships')
    const foundedAtMs = foundingToKeep(state, this.#options)
    this.#effects.emit({ kind: 'saveMemberships', epoch: state.newEpoch, lists, foundedAtMs })
  }

  #beginSync(): void {
    const { state } = this
    assert(
      state.syncPacket !== undefined,
      'the leader must have sent DIFF, TRUNC or SNAP before its history',
    )
    const { type, zxid } = state.syncPacket
    state.syncPacket = undefined
    state.committedZxid = zxid
    if (type === PacketType.diff) {
      this.#enter('synchronizing')
    } else if (type === PacketType.trunc) {
      if (zxid > state.lastLoggedZxid) {
        const own = formatZxid(state.lastLoggedZxid)
        return this.#end(`the leader sent TRUNC to ${formatZxid(zxid)}, but the log ends at ${own}`)
      }
      this.#enter('truncating')
      this.#effects.emit({ kind: 'truncate', zxid })
    } else {
      this.#enter('installing')
      this.#effects.emit({ kind: 'receiveSnapshot', zxid })
    }
  }

  #onHistoryReplaced(phase: FollowerPhase, zxid: number): void {
    const { state } = this
    if (state.phase !== phase) return
    this.#enter('synchronizing')
    state.lastLoggedZxid = zxid
    state.syncedZxid = zxid
    const isOfJava = state.leaderHistoryEpoch === JAVA_LEADER
    if (phase === 'installing' && isOfJava) state.repeatedZxid = zxid
  }

  #onNewLeader({ zxid }: QuorumPacket): void {
    const { state } = this
    if (state.phase !== 'synchronizing') return this.#end('NEWLEADER out of order')
    if (zxid !== zxidOf(state.newEpoch, 0)) {
      return this.#end(`NEWLEADER ${formatZxid(zxid)} is not of epoch ${state.newEpoch}`)
    }
    this.#enter('logging')
    state.newLeaderZxid = state.lastLoggedZxid
    state.unacked = [...state.proposals]
    this.#onLogSynced()
  }

  #onLogSynced(): void {
    const { state } = this
    if (state.phase === 'logging' && state.syncedZxid >= state.newLeaderZxid) {
      this.#enter('savingCurrent')
      this.#effects.emit({ kind: 'saveEpoch', which: 'current', epoch: state.newEpoch })
    }
    this.#ackProposals()
  }

  #onUpToDate(): void {
    const { state } = this
    if (state.phase !== 'ready') return this.#end('UPTODATE out of order')
    this.#enter('serving')
    this.#send(PacketType.ack, zxidOf(state.newEpoch, 0), null)
    // Apply no more txns than were logged. The committed zxid in a DIFF packet may be higher than
    // the last txn that the leader actually sent.
    const committedZxid = Math.min(state.committedZxid, state.lastLoggedZxid)
    this.#effects.emit({ kind: 'serve', committedZxid })
  }

  // The methods below run Zab's broadcast phase: they log, acknowledge and commit the leader's
  // proposals.

  #onProposal({ zxid, data }: QuorumPacket): void {
    const { state } = this
    if (this.#isRepeated(zxid)) {
      // A Java leader has sent this proposal a second time. Acknowledge it again, because that
      // leader counts only the ACKs for the second copy.
      if (zxid > state.newLeaderZxid) state.unacked.push(zxid)
      return this.#ackProposals()
    }
    if (!this.#append(zxid, data)) return
    state.proposals.push(zxid)
    if (state.phase !== 'synchronizing') state.unacked.push(zxid)
  }

  /** Handles INFORM, which brings an observer a txn that is already committed. */
  #onInform(zxid: number, data: Uint8Array | null): void {
    if (this.#isRepeated(zxid) || !this.#append(zxid, data)) return
    this.state.committedZxid = zxid
    if (this.state.phase === 'serving') this.#effects.emit({ kind: 'deliver', zxid })
  }

  /**
   * Handles the COMMIT or INFORM packet of a `reconfig`. If the packet names another server as the
   * next leader, the current leader commits nothing more and waits for its followers to disconnect.
   */
  #onReconfigured({ type, zxid, data }: QuorumPacket): void {
    const said = decodeIfValid(ConfigActivation, data)
    if (said === undefined)
      return this.#end(`${packetTypeName(type)} does not name the next leader`)
    if (type === PacketType.commitAndActivate) this.#onCommit(zxid)
    else this.#onInform(zxid, said.txn)
    const leader = Number(said.leader)
    if (this.state.phase === 'ended' || leader === this.#options.leader) return
    this.#end(`the list of servers was changed, and server ${leader} is to lead`)
  }

  /**
   * Returns true if a Java leader has already sent a txn with this zxid. A Java leader repeats a
   * zxid in two cases. After a snapshot, it proposes and commits txns that the snapshot already
   * contains. And it gives the error txn of a malformed write the zxid of the previous txn. The
   * learner keeps only the first txn with each zxid.
   */
  #isRepeated(zxid: number): boolean {
    const { state } = this
    if (FOLLOWER_PHASES[state.phase].takes !== 'all') return false
    if (state.leaderHistoryEpoch !== JAVA_LEADER) return false
    if (zxid === state.lastLoggedZxid && counterOf(zxid) > 0) state.repeatedZxid = zxid
    return zxid <= state.repeatedZxid
  }

  #append(zxid: number, data: Uint8Array | null): boolean {
    const { state } = this
    if (FOLLOWER_PHASES[state.phase].takes !== 'all' || data === null) {
      this.#end(`a proposal (${formatZxid(zxid)}) out of order`)
      return false
    }
    const last = state.lastLoggedZxid
    const follows = zxid === last + 1 || (epochOf(zxid) > epochOf(last) && counterOf(zxid) === 1)
    if (!follows) {
      this.#end(`proposal ${formatZxid(zxid)} does not follow ${formatZxid(last)}`)
      return false
    }
    state.lastLoggedZxid = zxid
    this.#effects.emit({ kind: 'append', zxid, data })
    return true
  }

  #onCommit(zxid: number): void {
    const { state } = this
    if (zxid <= state.repeatedZxid && state.proposals[0] !== zxid) return
    const next = state.proposals.shift()
    if (next !== zxid) {
      const expected = next === undefined ? 'nothing is proposed' : `${formatZxid(next)} is next`
      return this.#end(`COMMIT of ${formatZxid(zxid)}, but ${expected}`)
    }
    state.committedZxid = Math.max(state.committedZxid, zxid)
    if (state.phase === 'serving') this.#effects.emit({ kind: 'deliver', zxid })
  }

  /**
   * Sends a separate ACK for every synced proposal, because a Java leader counts them one by one.
   * This includes proposals that were committed before they reached our log.
   */
  #ackProposals(): void {
    const { state } = this
    if (this.#options.observer || (state.phase !== 'ready' && state.phase !== 'serving')) return
    let count = 0
    for (const zxid of state.unacked) {
      if (zxid > state.syncedZxid) break
      count++
      this.#send(PacketType.ack, zxid, null)
    }
    if (count > 0) state.unacked.splice(0, count)
  }

  #onService(packet: QuorumPacket): void {
    switch (packet.type) {
      case PacketType.ping:
        // Do not answer a PING before this learner serves clients, because a Java leader expects
        // the ACK of NEWLEADER as the next packet.
        if (this.state.phase !== 'serving') return
        this.#effects.emit({ kind: 'pong', zxid: packet.zxid })
        return
      case PacketType.hostTimeout: {
        const said = decodeIfValid(HostTimeout, packet.data)
        if (said === undefined) return this.#end('HOSTTIMEOUT without a timeout')
        this.#effects.emit({ kind: 'hostTimeout', timeoutMs: said.timeoutMs })
        return
      }
      case PacketType.sync:
        this.#effects.emit({ kind: 'syncDone' })
        return
      case PacketType.revalidate:
        if (packet.data === null) return this.#end('REVALIDATE without data')
        this.#effects.emit({ kind: 'revalidated', data: packet.data })
        return
      default:
        this.#end(`${packetTypeName(packet.type)} is not a packet that this learner supports`)
    }
  }

  // The methods below check the timeouts, change the phase, and stop following the leader.

  #onTick(now: number): void {
    if (now >= this.wakeAt) this.#end(`the leader said nothing for ${this.#limitMs} ms`)
  }

  #enter(phase: FollowerPhase): void {
    enterPhase(FOLLOWER_PHASES, this.state, phase)
  }

  #send(type: number, zxid: number, data: Uint8Array | null): void {
    this.#effects.emit({ kind: 'send', packet: { type, zxid, data } })
  }

  #end(reason: string): void {
    this.state.phase = 'ended'
    this.#effects.emit({ kind: 'end', reason })
  }
}
