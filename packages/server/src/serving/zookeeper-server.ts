/**
 * The client-facing part of a server in any role (ZooKeeper 3.9 `ZooKeeperServer` and its
 * subclasses). It connects the connections, the sessions, the request pipeline and the tree.
 *
 * The server answers clients between `serve` and `suspend`. During that time, a role orders the
 * writes. Committed txns arrive through `deliver`, with or without a role. `ServerDriver` owns this
 * object. All calls are synchronous, and their output is sent by `endTurn`.
 *
 * No load may keep the server from its quorum. So each kind of work has a `TimeShare`: the clients'
 * requests, each `WaitingLine`, output to many connections, and the committed txns, which fire the
 * watches.
 *
 * The server gives its clients these guarantees:
 * - It replies to a write only after the txn is synced and applied. A failed write is a txn too.
 * - It replies to a read only after all earlier writes of the same session.
 * - It replies to `sync` only after applying every earlier proposal of any session.
 * - It sends a watch event before any reply that shows the change.
 * - It replies to `setWatches` only after the events that the client has missed.
 * - It confirms a new session only after the createSession txn is synced.
 * - It reports "session expired" only if the session is closing or closed, or the password is
 *   wrong.
 * - It deletes an ephemeral znode only if the client closed its session, or was silent for the
 *   session timeout while this process was running.
 * - If the txn log cannot be synced, it sends nothing more and the process exits.
 *
 * `request-pipeline.test.ts` and `zookeeper-server-{watches,crash,fuzz}*.test.ts` check these
 * guarantees.
 */
import { OpCode } from '@baton/jute'
import type { TxnHeader } from '@baton/jute'
import { RepeatedWarnings, TimeShare, type Address } from '@baton/runtime'
import type { ServerOptions } from '../config/server-options.ts'
import type { SaslAcceptor } from '../clients/sasl/sasl-acceptor.ts'
import type { ServerNetworks } from '../network/networks.ts'
import type { ProcessFacts } from '../metrics/process-facts.ts'
import type { Auditor } from '../core/requests/audit.ts'
import { answerAuth, mayRequest } from '../clients/connections/authentication.ts'
import type { ServerConfig } from '../config/config.ts'
import type { ClientBinding } from '../core/membership/client-binding.ts'
import type { QuorumConfig } from '../config/quorum-config.ts'
import type { Ensemble } from '../core/membership/reconfiguration.ts'
import { ContainerManager } from './container-manager.ts'
import { HeldConnections } from '../clients/connections/held-connections.ts'
import { ServerMetrics } from '../metrics/metrics.ts'
import { NamespaceTraffic } from '../metrics/namespace-traffic.ts'
import {
  answerFourLetterWord,
  isWhitelisted,
  type WordSource,
} from '../clients/four-letter-words/four-letter-words.ts'
import { ServerCnxnFactory } from '../clients/connections/server-cnxn-factory.ts'
import type { ServerCnxn } from '../clients/connections/server-cnxn.ts'
import { WaitingLine } from '../clients/connections/waiting-line.ts'
import { Proposer, type ProposerOptions } from '../core/requests/proposer.ts'
import { LearnerProposer, type LearnerProposerOptions } from '../core/requests/learner-proposer.ts'
import { hasLargeReply } from '../core/requests/large-reads.ts'
import { operationOf } from '../core/requests/operations.ts'
import { PrepRequestProcessor } from '../core/requests/prep-request-processor.ts'
import { RequestPipeline, type Obstacle, type TurnTime } from '../core/requests/request-pipeline.ts'
import type { Request } from '../core/requests/request.ts'
import { isOrdering, type Deliveries, type ServingRole } from '../core/requests/serving-role.ts'
import { SaslLogins } from '../clients/sasl/sasl-logins.ts'
import { namespaceOfPath } from '../metrics/quota-figures.ts'
import { QuotaWarnings } from '../metrics/quota-warnings.ts'
import { ConnectionThrottle, type SessionKind } from '../core/clients/connection-throttle.ts'
import { serverStatus, type LeaderStatus, type ServerStatus } from '../metrics/server-status.ts'
import { Sizes } from '../metrics/statistics.ts'
import { SessionGate } from './session-gate.ts'
import type { AclRules } from '../core/tree/acl.ts'
import type { DataTree } from '../core/tree/data-tree.ts'
import { expiryStepMs, HERE, SessionTracker } from '../core/tree/session-tracker.ts'
import type { Txn } from '../core/tree/txn.ts'
import { looksLikeTtl } from '../core/tree/znode.ts'

/** The options for a leader or a standalone server, which orders writes itself. */
export interface ProposerRole extends Pick<
  ProposerOptions,
  'name' | 'claims' | 'reportLagMs' | 'onPrepared' | 'onZxidsUsedUp'
> {
  /** The ensemble that `reconfig` changes. Only a leader has one. */
  readonly ensemble?: Ensemble
}

/** The options plus the resources that `startServer` has opened. */
export interface OpenedOptions extends ServerOptions {
  readonly facts: ProcessFacts
  /** The audit log, or undefined if auditing is off. */
  readonly audit: Auditor | undefined
  readonly saslAcceptor: SaslAcceptor | undefined
  readonly networks: ServerNetworks
}

export interface ZooKeeperServerOptions extends OpenedOptions {
  /** Returns the current quorum configuration. A standalone server has none. */
  readonly quorum?: (() => QuorumConfig) | undefined
  readonly tree: DataTree
  /** The sessions that belong to `tree`: the timeout in milliseconds by session id. */
  readonly sessions: ReadonlyMap<bigint, number>
  /**
   * Returns the number of bytes in the txn log that are not yet synced to disk. If the number
   * exceeds a limit, the server stops reading requests.
   */
  readonly unsyncedBytes: () => number
  /** Returns the zxid of the last txn that is synced to disk. */
  readonly syncedZxid: () => number
  readonly diskWatch: {
    readonly isHung: boolean
    readonly isFull: boolean
    readonly slowWaitMs?: number | undefined
  }
  /** Returns true while the server has no data. Only a member of an ensemble can be blank. */
  readonly isBlank?: () => boolean
  readonly isReceivingSnapshot?: (() => boolean) | undefined
  readonly hasOtherTree?: (() => boolean) | undefined
  /** Returns the host timeout that is in force, or 0 for none. */
  readonly hostTimeoutMs?: (() => number) | undefined
  readonly areTicketsOverdue?: (() => boolean) | undefined
  /** Returns the counts of followers and observers, if this server is the leader. */
  readonly learners?: (() => LeaderStatus | undefined) | undefined
  /**
   * Is called after a batch of replies is flushed, so that the caller can process the requests that
   * were submitted meanwhile.
   */
  readonly onTurnEnd: () => void
}

/** The offset of the session id in a connect request, after the version, zxid and timeout. */
const SESSION_ID_OFFSET = 16
const REQUEST_BYTES_MIN = 8

export class ZooKeeperServer implements Deliveries {
  readonly metrics: ServerMetrics
  /** The global sessions of the whole ensemble. */
  readonly sessions: SessionTracker
  /** The options without the initial tree, so that the tree can be freed once it is replaced. */
  readonly #options: Omit<ZooKeeperServerOptions, 'tree' | 'sessions'>
  readonly #config: ServerConfig
  readonly #aclRules: AclRules
  readonly #startedMs: number
  /**
   * The logger for warnings about misbehaving clients. It limits how often a warning is repeated.
   */
  readonly #warnings: RepeatedWarnings
  readonly #quotaWarnings: QuotaWarnings
  readonly #connectionThrottle: ConnectionThrottle
  readonly #requestTime: TimeShare
  readonly #writes: WaitingLine
  readonly #largeReads: WaitingLine
  readonly #gate: SessionGate
  readonly #pipeline: RequestPipeline
  readonly #factory: ServerCnxnFactory
  readonly #containers: ContainerManager
  readonly #logins: SaslLogins
  readonly #traffic: NamespaceTraffic
  /**
   * The component that keeps client connections open during a leader election. If it is undefined,
   * an election closes all client connections.
   */
  readonly #held: HeldConnections | undefined
  /** The trace mask, with ZooKeeper's default value. */
  readonly #trace = { mask: 306n }
  #stopped = false
  #turn: TurnTime | undefined
  #servingSinceMs = 0

  constructor({ tree, sessions, ...options }: ZooKeeperServerOptions) {
    const { config } = options
    this.metrics = new ServerMetrics(config.fsyncWarningMs)
    if (!config.measures) this.metrics.mute()
    this.#traffic = new NamespaceTraffic(this.metrics)
    this.#options = options
    this.#config = config
    this.#aclRules = { skipAcl: config.skipAcl, aclSchemes: config.auth.schemes }
    this.#startedMs = options.runtime.clock.now()
    this.#warnings = new RepeatedWarnings(options.runtime.clock, options.runtime.logger)
    const { clock, random } = options.runtime
    this.#connectionThrottle = new ConnectionThrottle(
      config.connectionThrottle,
      clock.now(),
      random,
    )
    this.#quotaWarnings = new QuotaWarnings(options.runtime.clock, options.runtime.logger)
    this.sessions = new SessionTracker(expiryStepMs(config.tickTimeMs))
    this.sessions.stopExpiring()
    const timeShare = (): TimeShare => new TimeShare(clock, () => this.#flush())
    this.#requestTime = timeShare()
    this.#pipeline = this.#makePipeline(tree)
    this.#gate = this.#makeGate()
    this.#factory = this.#makeFactory()
    this.#writes = new WaitingLine(this.#pipeline.hasTooManyBytes, timeShare())
    this.#largeReads = new WaitingLine(this.#factory.unread.isCongested, timeShare())
    this.#held = this.#makeHeld()
    if (this.#held !== undefined) this.#factory.holdAll()
    this.#containers = this.#makeContainers()
    this.#logins = new SaslLogins({
      acceptor: options.saslAcceptor,
      auth: config.auth,
      logger: options.runtime.logger,
      warnings: this.#warnings,
      onFailed: () => void this.metrics.authFailedCount++,
      onAnswered: cnxn => {
        cnxn.resume()
        this.#flush()
      },
    })
    this.setSessions(sessions)
  }

  /** The address of the client port, with the port number that was actually bound. */
  get clientAddress(): Address {
    return this.#factory.address
  }

  get tree(): DataTree {
    return this.#pipeline.tree
  }

  /** The current role, or undefined while the server is not serving. */
  get role(): ServingRole | undefined {
    return this.#pipeline.role
  }

  get #takesClients(): boolean {
    if (this.role?.name === 'leader') return this.#config.quorum?.leaderServes !== false
    return this.role !== undefined
  }

  /** Opens the client ports. Clients get answers only after `serve` is called. */
  async listen(binding: ClientBinding = this.#config): Promise<void> {
    await this.#factory.listen(binding)
  }

  /** Moves the client port. If this rejects with a `NetworkError`, the old address stays open. */
  async moveClients(binding: ClientBinding): Promise<void> {
    await this.#factory.move(binding)
  }

  /** Stops accepting requests. Submitted requests may still be committed and answered. */
  stopServing(): void {
    this.#stopped = true
    this.#gate.stop()
    this.#containers.stop()
  }

  /** Closes the ports and all connections. The sessions stay alive. */
  async stop(reason: string): Promise<void> {
    this.stopServing()
    await this.#factory.stop(reason)
    this.#warnings.stop()
  }

  /**
   * Starts serving clients in the given role, such as leader or follower. The caller must already
   * have applied all txns that precede this role.
   */
  serve(role: ServingRole): void {
    if (this.role !== undefined) this.suspend('the server has changed its role')
    const inDoubt = this.#held?.inDoubt() ?? []
    for (const session of this.sessions.forgetProposed()) this.#gate.drop(session)
    this.#pipeline.commit.forgetSubmitted()
    this.#pipeline.role = role
    this.#servingSinceMs = this.#options.runtime.clock.now()
    this.#gate.start()
    if (isOrdering(role)) {
      this.#containers.start()
      this.#closeUnknownSessions()
    }
    this.#factory.stopHolding()
    if (role.name === 'read-only')
      this.#factory.closeSessions('this server has entered read-only mode')
    if (!this.#takesClients)
      this.#factory.closeAll('this server is the leader and has leaderServes=no')
    this.#held?.end(inDoubt, role.claims)
    this.#gate.revalidateAgain()
    this.endTurn()
  }

  /** Stops answering clients until the next `serve`, because the server has lost its role. */
  suspend(reason: string): void {
    const { role } = this
    if (role === undefined) return
    this.#pipeline.role = undefined
    this.#pipeline.closeThrottled()
    this.#gate.stop()
    this.#containers.stop()
    // Close all connections if they cannot be kept open until the next role. That includes those of
    // a read-only server, whose clients were told in the handshake that the server is read-only.
    if (this.#held === undefined || role.name === 'read-only') this.#factory.closeAll(reason)
    if (role.name === 'read-only') this.#gate.forgetLocal()
    if (this.#held === undefined) return
    this.#factory.holdAll()
    this.#held.begin()
  }

  deliver(header: TxnHeader, txn: Txn, request?: Request): void {
    // Measure only while serving. Txns that arrive during synchronization with the leader are old,
    // and would distort the latency metrics.
    if (this.role !== undefined) {
      const latencyMs = Math.max(0, this.#time().wallTimeMs - header.time)
      this.metrics.onDelivered(latencyMs, this.role.name)
      this.#traffic.onTxn(txn)
    }
    this.#pipeline.commit.deliver(header, txn, request)
  }

  deliverSync(request: Request): boolean {
    return this.#pipeline.commit.deliverSync(request)
  }

  onRevalidated(sessionId: bigint, valid: boolean, keeps = false): void {
    if (keeps) this.#held?.onRevalidated(sessionId, valid)
    else this.#gate.onRevalidated(sessionId, valid)
  }

  /** Replaces the tree and the sessions after a SNAP or a reload from disk. */
  replaceState(tree: DataTree, sessions: ReadonlyMap<bigint, number>): void {
    const old = this.tree
    this.#held?.onReplaced()
    this.#pipeline.replaceTree(tree)
    if (tree.lastProcessedZxid < old.lastProcessedZxid) {
      this.#factory.closeAll('this server has rolled back changes that the client may have seen')
    }
    for (const watcher of tree.adoptWatches(old)) {
      watcher.close('its persistent watches missed changes')
    }
    this.setSessions(sessions)
  }

  /** Replaces the global sessions. The map has the timeout in milliseconds by session id. */
  setSessions(sessions: ReadonlyMap<bigint, number>): void {
    for (const session of [...this.sessions.sessions()]) {
      if (!sessions.has(session.id)) this.#gate.end(session.id)
    }
    for (const [id, timeoutMs] of sessions) this.#gate.commit(id, timeoutMs)
  }

  /** Returns the sessions that were active since the last call, for a learner's PING reply. */
  takeTouched(): { readonly sessionId: bigint; readonly timeoutMs: number }[] {
    // Count a session as active if the server has paused reading its connection, because an unread
    // ping may be waiting there.
    for (const session of this.#factory.stalledSessions()) this.#gate.touch(session)
    return this.sessions.takeTouched()
  }

  /** Resumes the connections that had to wait, and sends all buffered output. */
  endTurn(): void {
    if (this.role !== undefined) this.#pipeline.resumeThrottled(this.#time().nowMs)
    this.#writes.advance()
    this.#factory.resumeWaiting()
    this.#flush()
  }

  /** Creates the prepare stage, which validates writes against the tree as of `lastZxid`. */
  prepareFor(lastZxid: number, ensemble?: Ensemble): PrepRequestProcessor {
    const { extendedTypesEnabled, reconfigEnabled, frameBytesMax, enforceQuota } = this.#config
    return new PrepRequestProcessor({
      tree: this.tree,
      sessions: this.#gate,
      lastZxid,
      extendedTypes: extendedTypesEnabled,
      reconfigEnabled,
      ensemble,
      frameBytesMax,
      aclRules: this.#aclRules,
      quotaRules: {
        enforceQuota,
        onQuotaExceeded: excess => {
          this.#quotaWarnings.onExceeded(excess)
          if (excess.isRefused) this.metrics.onQuotaExceeded(namespaceOfPath(excess.path))
        },
      },
    })
  }

  /** Creates the role of a leader or a standalone server. Its first txn follows `lastZxid`. */
  makeProposer(lastZxid: number, { ensemble, ...role }: ProposerRole): Proposer {
    const { clock } = this.#options.runtime
    this.metrics.proposals = new Sizes()
    return new Proposer({
      ...role,
      prep: this.prepareFor(lastZxid, ensemble),
      sessions: this.sessions,
      deliveries: this,
      now: () => this.#gate.now(),
      wallTime: () => clock.wallTime(),
      onMoved: ({ cnxn, timeoutMs }) => cnxn?.onMoved(timeoutMs),
    })
  }

  /** Creates the role of a follower or an observer, for one connection to a leader. */
  makeLearnerProposer(link: Omit<LearnerProposerOptions, 'deliveries'>): LearnerProposer {
    return new LearnerProposer({ ...link, deliveries: this })
  }

  status(): ServerStatus {
    const quorum = this.#options.quorum?.()
    const nowMs = this.#options.runtime.clock.now()
    const figures = {
      serverState: this.role?.name ?? 'looking',
      isServing: this.#takesClients,
      isBlank: this.#options.isBlank?.() ?? false,
      isReceivingSnapshot: this.#options.isReceivingSnapshot?.() ?? false,
      hasOtherTree: this.#options.hasOtherTree?.() ?? false,
      areTicketsOverdue: this.#options.areTicketsOverdue?.() ?? false,
      isDiskHung: this.#options.diskWatch.isHung,
      diskWaitMs: this.#options.diskWatch.slowWaitMs,
      isDiskFull: this.#options.diskWatch.isFull,
      tree: this.tree,
      metrics: this.metrics,
      sessionCount: this.sessions.size,
      localSessionCount: this.#gate.localCount,
      outstandingCount: this.#pipeline.commit.outstandingCount,
      connectionCount: [...this.#factory.connections].length,
      connectionDropChance: this.#connectionThrottle.dropChance,
      uptimeMs: nowMs - this.#startedMs,
      servingMs: nowMs - this.#servingSinceMs,
    }
    return serverStatus(figures, {
      config: quorum === undefined ? this.#config : { ...this.#config, quorum },
      ports: this.#factory.ports,
      facts: this.#options.facts,
      hostTimeoutMs: this.#options.hostTimeoutMs?.() ?? 0,
      learners: this.role?.name === 'leader' ? this.#options.learners?.() : undefined,
    })
  }

  /** Returns the state that the four-letter words and the AdminServer read. */
  words(): WordSource {
    const { clock } = this.#options.runtime
    const [nowMs, wallTimeMs] = [this.#gate.now(), clock.wallTime()]
    return {
      status: this.status(),
      facts: this.#options.facts,
      tree: this.tree,
      cnxns: [...this.#factory.connections],
      trace: this.#trace,
      sessions: {
        all: this.sessions,
        local: this.#gate.localSessions,
        isExpiring: this.role !== undefined && isOrdering(this.role),
        wallTimeMs,
        wallTimeOf: deadline => Math.round(wallTimeMs + deadline - nowMs),
      },
    }
  }

  #makePipeline(tree: DataTree): RequestPipeline {
    return new RequestPipeline({
      onRead: (type, payload, bodyBytes) => this.#traffic.onRead(type, payload, bodyBytes),
      tree,
      aclRules: this.#aclRules,
      readLimits: this.#config,
      audit: this.#options.audit,
      outstandingMax: this.#config.globalOutstandingMax,
      unsyncedBytes: this.#options.unsyncedBytes,
      syncedZxid: this.#options.syncedZxid,
      requestThrottle: this.#config.requestThrottle,
      now: () => this.#options.runtime.clock.now(),
      applied: {
        onSessionCreated: (id, timeoutMs) => this.#gate.onCreateSession(id, timeoutMs),
        onSessionClosed: id => this.#gate.end(id),
      },
      upgradeSession: cnxn => this.#gate.upgrade(cnxn),
    })
  }

  #makeGate(): SessionGate {
    const { clock, logger } = this.#options.runtime
    return new SessionGate({
      clock,
      logger,
      config: this.#config,
      sessions: this.sessions,
      pipeline: this.#pipeline,
      time: () => this.#time(),
      stalledSessions: () => this.#factory.stalledSessions(),
      onExpired: () => {
        this.metrics.staleSessionsExpiredCount++
        this.#flush()
      },
      onPaused: pausedMs => this.metrics.pauseTime.add(pausedMs),
      onReattach: () => void this.metrics.connectionRevalidateCount++,
    })
  }

  #makeFactory(): ServerCnxnFactory {
    const config = this.#config
    const { runtime, networks } = this.#options
    const { clock, logger } = runtime
    return new ServerCnxnFactory({
      config,
      clock,
      networks,
      logger,
      warnings: this.#warnings,
      onOutputMeasured: () => this.endTurn(),
      host: {
        clock,
        requestTime: this.#requestTime,
        metrics: this.metrics,
        frameBytesMax: config.frameBytesMax,
        outputQueueBytesMax: config.outputQueueBytesMax,
        aclRules: this.#aclRules,
        onConnectRequest: (cnxn, payload) => this.#onConnectRequest(cnxn, payload),
        onSessionCreated: cnxn => this.#gate.onSessionCreated(cnxn),
        onRequest: (cnxn, payload, isOld) => this.#onRequest(cnxn, payload, isOld),
        onHeard: ({ session }) => void (session && this.#gate.touch(session)),
        allowsWord: word => isWhitelisted(word, config.fourLetterWords),
        onFourLetterWord: (word, argument) =>
          answerFourLetterWord(word, config.fourLetterWords, () => this.words(), argument),
        lastZxid: () => this.tree.lastProcessedZxid,
        turnMs: () => this.#time().nowMs,
        mustWait: cnxn => this.#mustWait(cnxn),
        obstacleTo: (cnxn, payload) => this.#obstacleTo(cnxn, payload),
        onHeld: cnxn => this.#onHeld(cnxn),
        onClosed: cnxn => this.#onClosed(cnxn),
        onTurnEnd: () => this.#flush(),
      },
    })
  }

  #makeHeld(): HeldConnections | undefined {
    const { quorum, minSessionTimeoutMs } = this.#config
    if (quorum?.holdThroughElection !== true) return undefined
    return new HeldConnections({
      clock: this.#options.runtime.clock,
      limits: { ...quorum, minSessionTimeoutMs },
      connections: () => this.#factory.connections,
      pipeline: this.#pipeline,
    })
  }

  #makeContainers(): ContainerManager {
    return new ContainerManager({
      clock: this.#options.runtime.clock,
      tree: () => this.tree,
      config: this.#config,
      deleteContainer: path => {
        this.#pipeline.deleteContainer(path, this.#time())
        this.#flush()
      },
    })
  }

  /**
   * Closes each session that owns ephemeral znodes but is missing from the session table. Data from
   * old servers can contain such znodes.
   */
  #closeUnknownSessions(): void {
    let keptCount = 0
    for (const id of [...this.tree.ephemeralSessions()]) {
      if (this.sessions.get(id) !== undefined) continue
      if (looksLikeTtl(id)) keptCount += this.tree.ephemerals(id).length
      else this.#pipeline.closeSession(id, this.#time())
    }
    if (keptCount === 0) return
    const message = 'TTL znodes exist but will never expire; set extendedTypesEnabled=true'
    this.#options.runtime.logger.warn({ keptCount }, message)
  }

  /** Returns the current time. The clocks are read only once per iteration of the event loop. */
  #time(): TurnTime {
    if (this.#turn !== undefined) return this.#turn
    const { clock } = this.#options.runtime
    const nowMs = this.#requestTime.jobBeganMs ?? clock.now()
    return (this.#turn = { nowMs, wallTimeMs: clock.wallTime() })
  }

  /** A server whose disk hangs cannot take a role, so its clients should move on at once. */
  #onHeld(cnxn: ServerCnxn): void {
    if (this.role === undefined && this.#options.diskWatch.isHung)
      return cnxn.reject('the disk of this server does not answer')
    this.#held?.onActivity(cnxn)
  }

  #onConnectRequest(cnxn: ServerCnxn, payload: Buffer): void {
    if (this.#stopped) return
    if (!this.#takesClients) return cnxn.reject('this server is not currently serving clients')
    this.metrics.connectionTokenDeficit.add(this.#connectionThrottle.deficit)
    if (!this.#connectionThrottle.admits(this.#classifySession(payload), this.#time().nowMs)) {
      this.metrics.connectionRejectedCount++
      return cnxn.reject('too many clients are connecting at once (connection_throttle_tokens)')
    }
    this.metrics.connectionRequestCount++
    this.#gate.onConnectRequest(cnxn, payload)
  }

  /** Returns the kind of session that a connect request asks for. */
  #classifySession(payload: Buffer): SessionKind {
    const end = SESSION_ID_OFFSET + 8
    const isNew = payload.length < end || payload.readBigInt64BE(SESSION_ID_OFFSET) === 0n
    if (!isNew) return 'renewed'
    return this.#config.quorum?.localSessionsEnabled === true ? 'local' : 'global'
  }

  #onRequest(cnxn: ServerCnxn, payload: Buffer, isOld: boolean): void {
    if (this.#stopped || this.role === undefined) return
    if (payload.length < REQUEST_BYTES_MIN)
      return cnxn.reject('the client sent a frame that is too short for a request')
    this.metrics.packetsReceivedCount++
    this.metrics.bytesReceivedCount += payload.length
    const type = payload.readInt32BE(4)
    if (cnxn.isClientGone && operationOf(type)?.kind === 'read') return
    if (type === OpCode.auth) {
      if (!answerAuth(cnxn, payload, this.#config)) this.metrics.authFailedCount++
      return
    }
    if (type === OpCode.sasl) return this.#logins.onToken(cnxn, payload)
    if (!mayRequest(cnxn, payload, this.#config)) return
    // This operation is meant for the leader itself, so ZooKeeper's leader checks no permission.
    if (type === OpCode.deleteContainer) return cnxn.reject('the client sent deleteContainer')
    const { session } = cnxn
    // Drop requests that follow a closeSession or belong to an expired session.
    if (cnxn.isEnding || session === undefined || session.closing) return
    if (!isOld) this.#gate.touch(session, this.#requestTime.jobBeganMs)
    if (type === OpCode.closeSession) cnxn.isEnding = true
    // After a move, ZooKeeper's leader closes the old connection at its next request. A learner
    // does so only at a write. Both still let that connection close the session.
    else if (cnxn.hasMoved && (isOrdering(this.role) || operationOf(type)?.kind === 'write'))
      return cnxn.close('its session moved to another server')
    this.#pipeline.onRequest(cnxn, payload, this.#time())
    if (this.#pipeline.isThrottled(cnxn)) this.metrics.throttleWaitsCount++
  }

  #mustWait(cnxn: ServerCnxn): boolean {
    if (this.#logins.isEvaluating(cnxn) || this.#pipeline.isThrottled(cnxn)) return true
    const { queue } = cnxn
    if (queue === undefined || queue.length === 0) return false
    return this.#pipeline.isFull(queue)
  }

  /** A request waits for its own client and session first, and only then joins a line. */
  #obstacleTo(cnxn: ServerCnxn, payload: Buffer): Obstacle | WaitingLine | undefined {
    if (payload.length < REQUEST_BYTES_MIN) return undefined
    const ownOutput = this.#factory.unread.obstacleFor(cnxn)
    if (ownOutput !== undefined) return ownOutput
    const type = payload.readInt32BE(4)
    const kind = operationOf(type)?.kind
    if (kind === 'write' || kind === 'sync') {
      // closeSession frees resources, and other clients may be waiting for its locks.
      const isExempt = type === OpCode.closeSession && payload.length === REQUEST_BYTES_MIN
      return this.#writes.mustJoin && !isExempt ? this.#writes : undefined
    }
    if (cnxn.isClientGone) return undefined
    const obstacle = this.#pipeline.obstacleToRead(cnxn, payload)
    if (obstacle !== undefined || !this.#largeReadsTakeTurns) return obstacle
    return hasLargeReply(this.tree, payload) ? this.#largeReads : undefined
  }

  /**
   * When time is short, large reads move to their own line, so that small requests need not wait
   * behind thousands of them. Reads are examined for that only while the server sends large output.
   */
  get #largeReadsTakeTurns(): boolean {
    if (this.#largeReads.mustJoin) return true
    return (
      this.#requestTime.hasWaitingJobs && this.#factory.unread.hasLargeOutput(this.#time().nowMs)
    )
  }

  /** Sends the buffered output, and tells `ServerDriver` to process the submitted requests. */
  #flush(): void {
    this.#largeReads.advance()
    this.#turn = undefined
    this.#factory.flush()
    this.#options.onTurnEnd()
  }

  #onClosed(cnxn: ServerCnxn): void {
    // Clients with millions of watches can disconnect together. A closed connection ignores events.
    this.#requestTime.run(() => this.tree.removeWatcher(cnxn))
    this.#gate.onClosed(cnxn)
    this.#logins.onClosed(cnxn)
    this.#held?.onClosed(cnxn)
    const { session } = cnxn
    if (session === undefined) return
    if (session.owner === cnxn) session.owner = HERE
    if (session.cnxn === cnxn) session.cnxn = undefined
  }
}
