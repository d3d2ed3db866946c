/**
 * The driver of a follower or an observer (the I/O half of ZooKeeper 3.9 `Learner`). It connects to
 * the leader, passes the leader's packets to the core, and carries out the effects in order. It
 * reads no packets while the history is being replaced, so nothing is appended to the old history.
 *
 * A txn can fire thousands of watches, so commits get a limited time in each turn. The leader's
 * answers for clients stay in order with them, while proposals and pings are answered at once.
 */
import {
  decodeIfValid,
  encode,
  ForwardedRequest,
  JuteError,
  OpCode,
  PacketType,
  Revalidate,
  Revalidated,
  TouchedSessions,
} from '@baton/jute'
import {
  assert,
  CoreRunner,
  formatAddress,
  NetworkError,
  TimeShare,
  unreachable,
} from '@baton/runtime'
import type { Address, Cancel, Connection } from '@baton/runtime'
import { HostWatch } from './host-watch.ts'
import { LearnerCnxn } from './learner-cnxn.ts'
import { TruncationError } from '../storage/files/persistence-error.ts'
import type {
  ForwardedRequest as Forwarded,
  LearnerProposer,
} from '../core/requests/learner-proposer.ts'
import type { DataTree } from '../core/tree/data-tree.ts'
import { decodeTxn } from '../core/tree/txn.ts'
import { JAVA_LEADER } from '../core/zab/follower-state.ts'
import { Follower } from '../core/zab/follower.ts'
import { hasOlderThan, haveCommonZnode, isEmpty } from '../core/zab/founding.ts'
import {
  DIFFERING_TREE_ZXID,
  HUNG_DISK_ZXID,
  OTHER_TREE_SCHEME,
  SAME_TREE_ZXID,
} from '../core/zab/inputs-and-effects.ts'
import type {
  FollowerEffect,
  FollowerInput,
  SaveMemberships,
} from '../core/zab/inputs-and-effects.ts'
import { TxnDigests } from '../core/zab/txn-digests.ts'
import { readQuorumText } from '../core/membership/quorum-text.ts'
import type { QuorumVerifier } from '../core/membership/quorum-verifier.ts'
import { formatZxid, NO_ZXID } from '../core/tree/zxid.ts'
import { initConfig, computeLimitsMs } from './peer-context.ts'
import type { PeerContext, PeerRole, RoleBegin } from './peer-context.ts'
import { RoleDisk } from './role-disk.ts'
import { SnapshotReceiver } from './snapshot-receiver.ts'
import type { Compared } from './tree-comparison.ts'

const QUEUED_BYTES_MAX = 64 * 1024 * 1024
/** While the waiting commits count for more than this, no packet is read from the leader. */
const BACKLOG_BYTES_MAX = 64 * 1024 * 1024
/** Each commit counts for this much besides its txn, which limits their number too. */
const COMMIT_BYTES = 4096
const WARN_OF_CONNECT_MS = 1_500
/**
 * How long the elected server's quorum port may stay closed. A Java server opens it only to lead, and
 * may have found a better candidate since our election. Its changed vote proves nothing, because it
 * can still lead. ZooKeeper's `Learner` gives up after 0.4 s in 3.9, and after 4 s in 3.4. Leaving too
 * early is costly, because a Java leader without followers waits for `initLimit`.
 */
const REFUSED_MS_MAX = 2_000
/** `Learner` retries this often, so a site can wait longer with `leaderConnectDelayDuringRetryMs`. */
const REFUSED_RETRIES_MIN = 4
const CONNECT_TIMEOUT_MS_MAX = 5_000
/** The packets with which a leader continues this server's history, instead of replacing it. */
const KEEPS_OWN_HISTORY: ReadonlySet<number> = new Set([PacketType.diff, PacketType.trunc])

/** The warning for each error code of a failed connection attempt to the leader. */
const CONNECT_WARNINGS: Readonly<Record<string, string>> = {
  ECONNREFUSED:
    "the elected leader does not accept connections at the quorum port in this server's " +
    'server.N line; if this repeats, compare that line with those of the other servers',
  ENOTFOUND:
    "the host name in the elected leader's server.N line does not resolve; check the name and " +
    'the name servers',
  ETLS:
    "the TLS handshake with the elected leader's quorum port failed; check the certificates, the " +
    'trust stores and sslQuorum of both servers',
}
const NO_ANSWER =
  "the elected leader's quorum port cannot be reached; check that its host is up, that no " +
  'firewall blocks the port, and that its server.N line is the same on all servers'

export interface ElectedLeader {
  readonly sid: number
  /** The leader's quorum port. */
  readonly address: Address
  /** The leader's quorum configuration, from its notifications. */
  readonly list: QuorumVerifier
}

export class Following implements PeerRole {
  readonly name: 'following' | 'observing'
  readonly #context: PeerContext
  readonly #leader: ElectedLeader
  readonly #core: Follower
  readonly #run: CoreRunner<FollowerInput, FollowerEffect>
  readonly #onEnd: (reason: string) => void
  readonly #onRefused: () => void
  readonly #connecting = new AbortController()
  readonly #begunMs: number
  readonly #deadlineMs: number
  readonly #commits: TimeShare
  readonly #disk: RoleDisk
  readonly #watch: HostWatch
  readonly #txnDigests = new TxnDigests()
  /** The leader's quorum configuration, from NEWLEADER. */
  #leaderMembership = ''
  #hasWarnedOfConnect = false
  #connectedMs = 0
  #lastPongMs = 0
  #backlogBytes = 0
  /** The size of the txns that were logged since the last commit. The next one counts for them. */
  #appendedBytes = 0
  #needsSnapshot = false
  #hasFoundDifference = false
  /** The last comparison with a Baton leader's tree. A Java leader has no use for the result. */
  #compared: Compared | undefined
  #replacing = false
  #receiver: SnapshotReceiver | undefined
  #cnxn: LearnerCnxn | undefined
  #proposer: LearnerProposer | undefined
  #cancelRetry: Cancel = () => {}

  constructor(
    context: PeerContext,
    leader: ElectedLeader,
    begin: RoleBegin,
    onEnd: (reason: string) => void,
    /**
     * Is called when the leader's quorum port refuses a connection. The leader may not have opened
     * the port yet, or may be dead.
     */
    onRefused: () => void,
  ) {
    this.#context = context
    this.#leader = leader
    this.#onEnd = onEnd
    this.#onRefused = onRefused
    const { quorum, config, runtime, epochs, founding, log } = context
    const isObserver = context.lists.isObserver
    this.name = isObserver ? 'observing' : 'following'
    const nowMs = runtime.clock.now()
    this.#begunMs = nowMs
    this.#deadlineMs = nowMs + quorum.initLimit * config.tickTimeMs
    const options = {
      sid: quorum.myId,
      observer: isObserver,
      ...computeLimitsMs(context),
      hostTimeoutOffer: begin.hostTimeoutOffer(),
      // This tells the leader that the history is empty because the ensemble is new, and not
      // because the disk was wiped.
      isFounded: !epochs.blank && epochs.current === 0,
      baseZxid: log.store.baseZxid,
      historyMemberships: begin.historyMemberships,
      founding: {
        atMs: founding.atMs,
        hasOlderThan: (atMs: number) => {
          context.ownHistory.catchUp()
          return hasOlderThan(context.serving.tree, atMs)
        },
      },
      snapshotRequestEpoch: begin.snapshotRequestEpoch,
      leader: leader.sid,
      leaderMembership: leader.list,
    }
    this.#core = Follower.begin(options, begin.history, nowMs)
    this.#commits = new TimeShare(runtime.clock, () => this.#afterWaitingCommits())
    this.#run = new CoreRunner({
      core: this.#core,
      clock: runtime.clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.#onWake(),
    })
    this.#disk = new RoleDisk(context, begin.founding, done => this.#run.step(done), onEnd)
    this.#watch = new HostWatch(
      context,
      () => this.#cnxn?.remote,
      () => {
        begin.onUnreachable([leader.sid])
        onEnd(`the leader's host was unreachable for ${this.hostTimeoutMs} ms`)
      },
    )
    this.#run.arm()
    const { delayMs = 0 } = begin
    if (delayMs === 0) void this.#connect()
    else this.#cancelRetry = runtime.clock.after(delayMs, () => void this.#connect())
  }

  get epoch(): number {
    return this.#core.epoch
  }

  get hostTimeoutMs(): number {
    return this.#watch.timeoutMs
  }

  get hasOtherTree(): boolean {
    return this.#hasFoundDifference && this.#context.comparison.differs
  }

  get isReceivingSnapshot(): boolean {
    return this.#receiver !== undefined
  }

  get isServing(): boolean {
    return this.#core.state.phase === 'serving'
  }

  /**
   * True if the leader belongs to another ensemble, whose history is unrelated to this server's.
   * This server must not join such a leader.
   */
  get isOfOtherEnsemble(): boolean {
    return this.#core.state.isOfOtherEnsemble
  }

  /** True if the leader cannot build on this server's history and must send a snapshot. */
  get needsSnapshot(): boolean {
    return this.#needsSnapshot
  }

  /** True once the leader has accepted our connection. */
  get isLinked(): boolean {
    return this.#cnxn !== undefined
  }

  #onWake(): void {
    // Reset the timeout for a silent leader while this server waits for its own disk. It reads no
    // packets during that time, so the silence is not the leader's fault.
    if (this.#replacing || this.#receiver?.isWaiting === true) this.#run.step({ kind: 'progress' })
    this.#run.step({ kind: 'tick' })
    this.#context.endTurn()
  }

  onLogSynced(zxid: number): void {
    this.#run.step({ kind: 'logSynced', zxid })
  }

  flush(): void {
    this.#cnxn?.flush()
  }

  async close(reason: string): Promise<void> {
    this.#run.close()
    this.#commits.clear()
    this.#watch.stop()
    this.#cancelRetry()
    this.#connecting.abort()
    this.#receiver?.abandon()
    this.#cnxn?.close(reason)
    await this.#disk.settle()
  }

  // The methods below connect to the leader and carry out the effects of the follower's state
  // machine.

  /**
   * Connects to the leader's quorum port. A new leader may not have opened that port yet, so failed
   * attempts are repeated until `initLimit` has passed, and refused ones for `REFUSED_MS_MAX`.
   */
  async #connect(): Promise<void> {
    const { runtime, quorum, quorumNetwork } = this.#context
    const timeoutMs = Math.min(CONNECT_TIMEOUT_MS_MAX, quorum.cnxTimeoutMs)
    try {
      const { signal } = this.#connecting
      this.#onConnected(await quorumNetwork.connect(this.#leader.address, { timeoutMs, signal }))
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      if (this.#run.isClosed) return
      const isRefused = error.code === 'ECONNREFUSED'
      const refusedMs = Math.max(REFUSED_MS_MAX, REFUSED_RETRIES_MIN * quorum.leaderConnectRetryMs)
      if (runtime.clock.now() < (isRefused ? this.#begunMs + refusedMs : this.#deadlineMs)) {
        this.#cancelRetry = runtime.clock.after(quorum.leaderConnectRetryMs, () => {
          void this.#connect()
        })
        if (isRefused) this.#onRefused()
        // A failed authentication has already been logged.
        if (error.code !== 'EACCES') this.#warnOfFailedConnect(error)
        return
      }
      const reason = `${formatAddress(this.#leader.address)} did not accept a connection (${error.code})`
      this.#run.step({ kind: 'closed', reason })
    }
  }

  /** Warns once if connecting keeps failing. An elected leader opens its quorum port at once. */
  #warnOfFailedConnect({ code, fault }: NetworkError): void {
    const { runtime, logger } = this.#context
    if (this.#hasWarnedOfConnect || runtime.clock.now() < this.#begunMs + WARN_OF_CONNECT_MS) return
    this.#hasWarnedOfConnect = true
    const leader = formatAddress(this.#leader.address)
    logger.warn({ leader, code, fault }, CONNECT_WARNINGS[code] ?? NO_ANSWER)
  }

  #onConnected(connection: Connection): void {
    if (this.#run.isClosed) return connection.destroy('the role ended meanwhile')
    const { config, endTurn, logger, runtime } = this.#context
    this.#connectedMs = runtime.clock.now()
    this.#cnxn = new LearnerCnxn(connection, {
      dataBytesMax: 2 * config.peerFrameBytesMax,
      queuedBytesMax: QUEUED_BYTES_MAX,
      onPacket: packet => {
        if (KEEPS_OWN_HISTORY.has(packet.type)) this.#context.ownHistory.catchUp()
        if (packet.type === PacketType.newLeader)
          this.#leaderMembership = packet.data?.toString() ?? ''
        this.#run.step({ kind: 'packet', packet })
        if (packet.type === PacketType.leaderInfo && this.#core.state.hasRequestedSnapshot)
          this.#context.repair.onSnapshotRequested()
        if (packet.type === PacketType.ping && this.isServing) {
          this.#commits.run(() => this.#compareTrees(packet.data))
        }
      },
      onGarbage: fault =>
        logger.warn({ leader: this.#leader.address }, `the leader sent invalid data: ${fault}`),
      onClosed: reason =>
        this.#run.step({ kind: 'closed', reason: `the leader is gone: ${reason}` }),
      onTurnEnd: () => {
        this.#watch.onHeard()
        endTurn()
      },
    })
    this.#run.step({ kind: 'connected' })
    endTurn()
  }

  get #leaderSentFoundingTime(): boolean {
    return this.#core.state.leaderFoundedAtMs !== undefined
  }

  get #isJavaLeader(): boolean {
    return this.#core.state.leaderHistoryEpoch === JAVA_LEADER
  }

  #carryOut(effect: FollowerEffect): void {
    switch (effect.kind) {
      case 'append':
        return this.#append(effect.zxid, effect.data)
      case 'deliver':
        this.#deliverInTurn(effect.zxid)
        return this.#onCommitted(effect.zxid)
      case 'send': {
        const { type, zxid, data } = effect.packet
        return this.#cnxn?.send(type, zxid, data)
      }
      case 'syncDone':
        return this.#commits.run(() => this.#onSyncDone())
      case 'pong':
        return effect.zxid === DIFFERING_TREE_ZXID ? this.#fetchTree() : this.#pong(effect.zxid)
      case 'hostTimeout':
        return this.#watch.setTimeoutMs(effect.timeoutMs)
      case 'revalidated':
        return this.#commits.run(() => this.#onRevalidated(effect.data))
      case 'saveEpoch':
        return void this.#disk.saveEpoch(effect)
      case 'saveMemberships':
        return void this.#saveMemberships(effect)
      case 'truncate':
        return this.#replace(this.#truncate(effect.zxid))
      case 'receiveSnapshot':
        return this.#receiveSnapshot(effect.zxid)
      case 'serve':
        return this.#serve(effect.committedZxid)
      case 'end':
        this.#commits.catchUp()
        return this.#onEnd(effect.reason)
      default:
        unreachable(effect)
    }
  }

  #deliverInTurn(zxid: number): void {
    const bytes = COMMIT_BYTES + this.#appendedBytes
    this.#appendedBytes = 0
    this.#backlogBytes += bytes
    if (this.#isJavaLeader) this.#txnDigests.onCommit(zxid, this.#context.runtime.clock.now())
    this.#commits.run(() => {
      this.#backlogBytes -= bytes
      const { header, txn } = this.#context.log.deliver(zxid)
      this.#context.serving.deliver(header, txn)
      if (this.#txnDigests.counts(zxid)) this.#compareTrees(null)
    })
  }

  #afterWaitingCommits(): void {
    const { config, runtime, log, endTurn } = this.#context
    if (this.isServing && this.#backlogBytes <= BACKLOG_BYTES_MAX) this.#cnxn?.resume()
    // The leader's pings wait among the unread packets. Without the answers, the leader would expire
    // the sessions of this server's clients. Every leader accepts an answer that comes unasked.
    const isPongDue = runtime.clock.now() - this.#lastPongMs >= config.tickTimeMs / 2
    if (isPongDue && this.#backlogBytes > BACKLOG_BYTES_MAX) this.#pong(log.lastLoggedZxid)
    endTurn()
  }

  #compareTrees(digest: Buffer | null): void {
    const { comparison, repair, serving, log } = this.#context
    const isJavaLeader = this.#isJavaLeader
    const compared = isJavaLeader
      ? comparison.compareWithTxn(this.#txnDigests)
      : comparison.compareWithPing(digest)
    serving.metrics.digestMismatchCount = comparison.mismatchCount
    if (compared === undefined) return
    if (!isJavaLeader) this.#compared = compared
    if (!compared.differs || this.#hasFoundDifference) return
    this.#hasFoundDifference = true
    void this.#disk.run(
      repair.begin({ epoch: this.epoch, lastZxid: log.lastLoggedZxid, isJavaLeader }),
    )
  }

  #fetchTree(): void {
    this.#needsSnapshot = true
    this.#onEnd("a majority has confirmed the leader's tree, so this server requests a snapshot")
  }

  #onSyncDone(): void {
    if (this.#proposer?.onSync() === false)
      this.#onEnd('the leader sent SYNC, but no sync was pending')
  }

  #append(zxid: number, data: Uint8Array): void {
    try {
      const { header, txn } = decodeTxn(data)
      if (header.zxid === zxid) {
        this.#appendedBytes += data.length
        this.#countProposal(header.time)
        if (this.#isJavaLeader && this.isServing) {
          this.#txnDigests.onProposal(header, this.#context.runtime.clock.now())
        }
        this.#context.log.appendEncoded(header, txn, data)
        if (txn.type === OpCode.reconfig) this.#context.lists.onLogged(txn.body.data)
        return
      }
      this.#onEnd(`PROPOSAL ${formatZxid(zxid)} holds the txn ${formatZxid(header.zxid)}`)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.#onEnd(`PROPOSAL ${formatZxid(zxid)} cannot be read: ${error.message}`)
    }
  }

  /**
   * Records how long a proposal took to arrive from the leader. Nothing is recorded during
   * synchronization, or on an observer, which receives only committed txns.
   */
  #countProposal(madeWallMs: number): void {
    if (!this.isServing || this.name === 'observing') return
    const { runtime, serving } = this.#context
    serving.metrics.onProposalReceived(Math.max(0, runtime.clock.wallTime() - madeWallMs))
  }

  /** Called when all txns up to `zxid` are committed. */
  #onCommitted(zxid: number): void {
    const updates = this.#context.lists.onCommitted(zxid)
    if (updates.length > 0) {
      this.#commits.catchUp()
      this.#context.applyMembership(updates)
    }
    if (this.#backlogBytes > BACKLOG_BYTES_MAX) this.#cnxn?.pause()
    this.#reconnectIfTypeChanged()
  }

  /**
   * Reconnects to the leader if this server has changed between follower and observer. A learner
   * can announce its type only in the first packet of a connection.
   */
  #reconnectIfTypeChanged(): void {
    const { isObserver } = this.#context.lists
    if (isObserver === (this.name === 'observing')) return
    this.#onEnd(`this server reconnects as ${isObserver ? 'an observer' : 'a follower'}`)
  }

  #replace(work: Promise<void>): void {
    this.#replacing = true
    void this.#disk.run(work.finally(() => (this.#replacing = false)))
  }

  async #saveMemberships(effect: SaveMemberships): Promise<void> {
    this.#cnxn?.pause()
    await this.#disk.saveMemberships(effect)
    // Resume reading from the leader now only if it sent DIFF. After TRUNC or SNAP, reading resumes
    // later, when the log has been truncated or replaced.
    if (this.#core.state.phase === 'synchronizing') this.#cnxn?.resume()
  }

  async #truncate(zxid: number): Promise<void> {
    this.#cnxn?.pause()
    const { log, serving, logger } = this.#context
    if (!this.#leaderSentFoundingTime && serving.tree.lastProcessedZxid > zxid) {
      return this.#requestSnapshot('the leader would truncate txns that this server has applied')
    }
    const from = formatZxid(log.lastLoggedZxid)
    logger.warn(
      { from, to: formatZxid(zxid) },
      'truncating the txn log, because the leader never committed its last txns',
    )
    try {
      await log.truncate(zxid)
    } catch (error) {
      if (!(error instanceof TruncationError)) throw error
      return this.#requestSnapshot(error.message)
    }
    this.#context.lists.onTruncated(zxid)
    // If the tree already contains txns that were just truncated, reload it from disk. There is no
    // other way to undo an applied txn.
    if (serving.tree.lastProcessedZxid > zxid) {
      log.clear()
      const { tree, sessions } = await log.store.reload()
      this.#replaceState(tree, sessions)
    }
    this.#run.step({ kind: 'logTruncated', zxid: log.lastLoggedZxid })
    this.#cnxn?.resume()
  }

  /** Disconnects from the leader, so that the next connection can force it to send a snapshot. */
  #requestSnapshot(why: string): void {
    this.#needsSnapshot = !this.#core.state.hasRequestedSnapshot
    this.#onEnd(
      this.#needsSnapshot
        ? `${why}, so this server requests a snapshot`
        : `${why}, and the leader does not send a snapshot. Stop this server, move all its files ` +
            'except myid to another directory, and start it while that leader runs',
    )
  }

  #receiveSnapshot(zxid: number): void {
    const cnxn = this.#cnxn
    assert(cnxn !== undefined, 'the connection to the leader must be open when a snapshot arrives')
    cnxn.pause()
    this.#context.logger.info({ zxid: formatZxid(zxid) }, 'the leader sends its snapshot')
    this.#receiver = new SnapshotReceiver(cnxn, {
      tree: this.#context.serving.tree,
      onPiece: () => this.#run.step({ kind: 'progress' }),
    })
    void this.#disk.attempt(this.#install(zxid, this.#receiver))
  }

  /** Installs the leader's snapshot. If the transfer is interrupted, nothing changes. */
  async #install(zxid: number, receiver: SnapshotReceiver): Promise<void> {
    const { log } = this.#context
    await log.settle()
    const state = await log.store.installSnapshot(
      zxid,
      writer => receiver.receive(writer),
      ({ tree }) => this.#keepsOldFiles(tree),
    )
    this.#receiver = undefined
    if (state === undefined) return
    this.#context.ownHistory.giveUp()
    log.clear()
    // Forget all logged `reconfig` txns, because the leader's snapshot has replaced the txn log
    // that contained them.
    this.#context.lists.onTruncated(0)
    this.#replaceState(state.tree, state.sessions)
    this.#run.step({ kind: 'snapshotInstalled', zxid })
    this.#cnxn?.resume()
  }

  /**
   * Returns true if this server must keep a copy of its data files before the leader's snapshot
   * `next` replaces them. The leader may belong to a new ensemble that was formed after other
   * servers lost their disks, and these files may then be the last copy of the old data. No copy is
   * needed if the leader has reported when its ensemble was formed, or if both trees have a znode
   * in common (see `founding.ts`).
   */
  async #keepsOldFiles(next: DataTree): Promise<boolean> {
    const { serving, ownHistory, founding } = this.#context
    if (this.#leaderSentFoundingTime || haveCommonZnode(serving.tree, next)) return false
    ownHistory.catchUp()
    if (isEmpty(serving.tree) || haveCommonZnode(serving.tree, next)) return false
    await founding.save(undefined)
    return true
  }

  #replaceState(tree: DataTree, sessions: ReadonlyMap<bigint, number>): void {
    const lastZxid = tree.lastProcessedZxid
    initConfig(this.#context, { tree, lastZxid })
    this.#context.serving.replaceState(tree, sessions)
  }

  #serve(committedZxid: number): void {
    const { log, serving, runtime } = this.#context
    const { followerSyncTime, observerSyncTime } = serving.metrics
    const syncTime = this.name === 'observing' ? observerSyncTime : followerSyncTime
    syncTime.add(runtime.clock.now() - this.#connectedMs)
    for (const { header, txn } of log.deliverUpTo(committedZxid)) serving.deliver(header, txn)
    const { newEpoch: epoch, leaderHistoryEpoch: historyEpoch } = this.#core.state
    this.#proposer = serving.makeLearnerProposer({
      name: this.name === 'observing' ? 'observer' : 'follower',
      sendRequest: request => this.#forward(request),
      lastLoggedZxid: () => log.lastLoggedZxid,
      claims: historyEpoch === JAVA_LEADER ? undefined : { epoch, historyEpoch },
      sendRevalidate: (sessionId, timeoutMs, keeps) => {
        const data = encode(Revalidate, { sessionId, timeoutMs, keeps: keeps || undefined })
        this.#cnxn?.send(PacketType.revalidate, NO_ZXID, data)
      },
    })
    serving.serve(this.#proposer)
    if (this.#isJavaLeader) this.#context.comparison.beginPeriod()
    const { lists, applyMembership } = this.#context
    const list = readQuorumText(this.#leaderMembership) ?? lists.own
    const { sid: leader } = this.#leader
    applyMembership(lists.onLeaderServes(list, { epoch, zxid: committedZxid, leader }))
    this.#reconnectIfTypeChanged()
  }

  #forward(request: Forwarded): void {
    this.#cnxn?.send(PacketType.request, NO_ZXID, encode(ForwardedRequest, request), request.ids)
  }

  #pong(zxid: number): void {
    this.#lastPongMs = this.#context.runtime.clock.now()
    const touched = encode(TouchedSessions, this.#context.serving.takeTouched())
    const otherTree =
      this.#compared?.differs === true
        ? [{ scheme: OTHER_TREE_SCHEME, id: this.#compared.tree }]
        : null
    this.#cnxn?.send(PacketType.ping, this.#reportZxid ?? zxid, touched, otherTree)
  }

  /** The zxid with which an answer to PING tells the leader about this server's disk or tree, if any. */
  get #reportZxid(): number | undefined {
    const { diskWatch, repair } = this.#context
    if (diskWatch.isHung) return HUNG_DISK_ZXID
    if (repair.wantedEpoch === this.epoch) return DIFFERING_TREE_ZXID
    return this.#compared?.differs === false ? SAME_TREE_ZXID : undefined
  }

  #onRevalidated(data: Buffer): void {
    // Use `decodeIfValid`, because an exception here would escape into the Zab state machine's
    // loop.
    const said = decodeIfValid(Revalidated, data)
    if (said === undefined)
      return this.#onEnd('the leader sent a REVALIDATE packet that cannot be read')
    this.#proposer?.onRevalidated(said.sessionId, said.isValid, said.keeps === true)
  }
}
