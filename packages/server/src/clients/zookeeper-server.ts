/**
 * The client side of a server, whatever its role (ZooKeeper 3.9 `ZooKeeperServer` and its subclasses):
 * connections, sessions, the pipeline, and the tree they read. Nothing is decided here.
 *
 * It serves from `serve` to `suspend`, with the role that orders its clients' writes; what was
 * ordered comes through `deliver`, with a role or without. `ServerDriver` owns it.
 * All its calls are synchronous; what they wrote to clients leaves at `endTurn`.
 *
 * What a server says to its clients, and only after what:
 *
 *   the reply to a write, an error too    its txn is synced and applied; an error is a txn as well
 *   the reply to a read                   every earlier write of the same session was answered
 *   the reply to `sync`                   every write proposed before it, of any session, was applied
 *   anything that shows a change          the watch event of that change was queued on the connection
 *   the reply to `setWatches`             the events it catches up with
 *   the answer to a new session           its createSession is synced
 *   "session expired" (time-out 0)        the session is closing, was closed, or the password is wrong
 *   the end of an ephemeral               the session's time-out passed without a sign of life while
 *                                         this process ran, or its client closed it
 *   nothing more                          the log could not be synced: the process ends
 *
 * `request-pipeline.test.ts`, `zookeeper-server-watches.test.ts`, `-crash.test.ts` (loss of power at any
 * moment) and `-fuzz.test.ts` (any bytes) hold it to that.
 */
import { OpCode } from '@baton/jute'
import type { TxnHeader } from '@baton/jute'
import { RepeatedWarnings, type Address } from '@baton/runtime'
import type { OpenedOptions } from '../server.ts'
import { answerAuth, mayRequest } from './authentication.ts'
import type { ServerConfig } from '../config/config.ts'
import type { ClientPlace } from '../core/membership/client-place.ts'
import type { QuorumConfig } from '../config/quorum-config.ts'
import type { Ensemble } from '../core/membership/reconfiguration.ts'
import { ContainerManager } from './container-manager.ts'
import { HeldConnections } from './held-connections.ts'
import { ServerMetrics } from './metrics.ts'
import { NamespaceTraffic } from './namespace-traffic.ts'
import { answerFourLetterWord, type WordSource } from './four-letter-words.ts'
import { ServerCnxnFactory } from './server-cnxn-factory.ts'
import type { ServerCnxn } from './server-cnxn.ts'
import { Proposer, type ProposerOptions } from '../core/requests/proposer.ts'
import { LearnerProposer, type LearnerProposerOptions } from '../core/requests/learner-proposer.ts'
import { PrepRequestProcessor } from '../core/requests/prep-request-processor.ts'
import { RequestPipeline, type TurnTime } from '../core/requests/request-pipeline.ts'
import type { Request } from '../core/requests/request.ts'
import { isOrdering, type Deliveries, type ServingRole } from '../core/requests/serving-role.ts'
import { SaslLogins } from './sasl-logins.ts'
import { topNameOf } from './quota-figures.ts'
import { QuotaWarnings } from './quota-warnings.ts'
import { ConnectionThrottle, type SessionKind } from '../core/clients/connection-throttle.ts'
import { serverStatus, type LeaderStatus, type ServerStatus } from './server-status.ts'
import { Sizes } from './statistics.ts'
import { SessionGate } from './session-gate.ts'
import type { AclRules } from '../core/tree/acl.ts'
import type { DataTree } from '../core/tree/data-tree.ts'
import { HERE, SessionTracker } from '../core/tree/session-tracker.ts'
import type { Txn } from '../core/tree/txn.ts'
import { looksLikeTtl } from '../core/tree/znode.ts'

/** What a server that orders by itself does with what it ordered. */
export interface ProposerRole extends Pick<
  ProposerOptions,
  'name' | 'claims' | 'onPrepared' | 'onZxidsUsedUp'
> {
  /** Of a leader. */
  readonly ensemble?: Ensemble
}

export interface ZooKeeperServerOptions extends OpenedOptions {
  /** Of a member of an ensemble: how it is configured at present. */
  readonly quorum?: (() => QuorumConfig) | undefined
  readonly tree: DataTree
  /** Of the history the tree stands for: id -> time-out in ms. */
  readonly sessions: ReadonlyMap<bigint, number>
  /** What waits for the disk: clients are read no further above a bound. */
  readonly unsyncedBytes: () => number
  /** What a leader knows of its learners. */
  readonly learners?: (() => LeaderStatus | undefined) | undefined
  /** A turn has ended in which requests may have been submitted; its replies are flushed. */
  readonly onTurnEnd: () => void
}

/** In a connect request: behind version, last zxid and time-out. */
const SESSION_ID_OFFSET = 16

export class ZooKeeperServer implements Deliveries {
  readonly metrics: ServerMetrics
  /** Of the whole ensemble. */
  readonly sessions: SessionTracker
  /** Without the tree it begins with, which another may replace. */
  readonly #options: Omit<ZooKeeperServerOptions, 'tree' | 'sessions'>
  readonly #config: ServerConfig
  readonly #aclRules: AclRules
  readonly #startedMs: number
  /** Of what clients do wrong. */
  readonly #warnings: RepeatedWarnings
  readonly #quotaWarnings: QuotaWarnings
  readonly #connectionThrottle: ConnectionThrottle
  readonly #gate: SessionGate
  readonly #pipeline: RequestPipeline
  readonly #factory: ServerCnxnFactory
  readonly #containers: ContainerManager
  readonly #logins: SaslLogins
  readonly #traffic: NamespaceTraffic
  /** undefined: connections do not outlive the role they were served in. */
  readonly #held: HeldConnections | undefined
  /** What ZooKeeper begins with. */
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
    this.sessions = new SessionTracker(config.tickTimeMs)
    this.sessions.stopExpiring()
    this.#pipeline = this.#makePipeline(tree)
    this.#gate = this.#makeGate()
    this.#factory = this.#makeFactory()
    this.#held = this.#makeHeld()
    if (this.#held !== undefined) this.#factory.holdAll()
    this.#containers = this.#makeContainers()
    this.#logins = new SaslLogins({
      acceptor: options.saslAcceptor,
      auth: config.auth,
      logger: options.runtime.logger,
      warnings: this.#warnings,
      onFailed: () => void this.metrics.authFailedCount++,
      onAnswered: () => this.endTurn(),
    })
    this.setSessions(sessions)
  }

  /** Where clients connect, with the port that was really bound. */
  get clientAddress(): Address {
    return this.#factory.address
  }

  get tree(): DataTree {
    return this.#pipeline.tree
  }

  /** undefined while it does not serve. */
  get role(): ServingRole | undefined {
    return this.#pipeline.role
  }

  get #takesClients(): boolean {
    if (this.role?.name === 'leader') return this.#config.quorum?.leaderServes !== false
    return this.role !== undefined
  }

  /** Lets clients connect; they are answered from `serve` on. */
  async listen(place: ClientPlace = this.#config): Promise<void> {
    await this.#factory.listen(place)
  }

  /** Lets them connect there from now on. Rejects with a `NetworkError`: then nothing has changed. */
  async moveClients(place: ClientPlace): Promise<void> {
    await this.#factory.move(place)
  }

  /** Takes no request any more; what was submitted may still be delivered and answered. */
  stopServing(): void {
    this.#stopped = true
    this.#gate.stop()
    this.#containers.stop()
  }

  /** Closes every connection; sessions live on. */
  async stop(reason: string): Promise<void> {
    this.stopServing()
    await this.#factory.stop(reason)
    this.#warnings.stop()
  }

  /** From now on `role` orders requests. The history is applied up to where it begins. */
  serve(role: ServingRole): void {
    if (this.role !== undefined) this.suspend('another role begins')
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
    if (role.name === 'read-only') this.#factory.closeSessions('this server only reads now')
    if (!this.#takesClients) this.#factory.closeAll('this server leads and serves no clients')
    this.#held?.end(inDoubt, role.claims)
    this.#gate.revalidateAgain()
    this.endTurn()
  }

  /** No synced leader: clients are answered no more until the next `serve`. */
  suspend(reason: string): void {
    const { role } = this
    if (role === undefined) return
    this.#pipeline.role = undefined
    this.#pipeline.closeThrottled()
    this.#gate.stop()
    this.#containers.stop()
    // What a server that only reads tells its clients, no other server would.
    if (this.#held === undefined || role.name === 'read-only') this.#factory.closeAll(reason)
    if (role.name === 'read-only') this.#gate.forgetLocal()
    if (this.#held === undefined) return
    this.#factory.holdAll()
    this.#held.begin()
  }

  deliver(header: TxnHeader, txn: Txn, request?: Request): void {
    // What is taken over with a history is not on its way any more.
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

  /** All that was applied so far is `tree`, with these sessions: a SNAP or a reload from disk. */
  replaceState(tree: DataTree, sessions: ReadonlyMap<bigint, number>): void {
    const old = this.tree
    this.#held?.onReplaced()
    this.#pipeline.replaceTree(tree)
    if (tree.lastProcessedZxid < old.lastProcessedZxid) {
      this.#factory.closeAll('what this server showed last is no part of the history')
    }
    for (const watcher of tree.adoptWatches(old)) {
      ;(watcher as ServerCnxn).close('its persistent watches missed changes')
    }
    this.setSessions(sessions)
  }

  /** These are the sessions of the history, and no others: id -> time-out in ms. */
  setSessions(sessions: ReadonlyMap<bigint, number>): void {
    for (const session of [...this.sessions.sessions()]) {
      if (!sessions.has(session.id)) this.#gate.end(session.id)
    }
    for (const [id, timeoutMs] of sessions) this.#gate.commit(id, timeoutMs)
  }

  /** Sessions heard of since the last call: for the PING replies of a learner. */
  takeTouched(): { readonly sessionId: bigint; readonly timeoutMs: number }[] {
    // Their pings lie unread because of this server, not because they are gone.
    for (const session of this.#factory.stalledSessions()) this.#gate.touch(session)
    return this.sessions.takeTouched()
  }

  /** Lets connections go on that had to wait, and sends what was written. */
  endTurn(): void {
    if (this.role !== undefined) this.#pipeline.resumeThrottled(this.#time().nowMs)
    this.#factory.resumeWaiting()
    this.#flush()
  }

  /** Judges requests by the tree as it is at `lastZxid`. */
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
          if (excess.isRefused) this.metrics.onQuotaExceeded(topNameOf(excess.path))
        },
      },
    })
  }

  /** The role of a server that orders by itself, from the zxid after `lastZxid` on. */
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
      onMoved: ({ cnxn }) => {
        ;(cnxn as ServerCnxn | undefined)?.close('its session moved to another server')
      },
    })
  }

  /** The role of a learner, for one connection to a leader. */
  makeLearnerProposer(link: Omit<LearnerProposerOptions, 'deliveries'>): LearnerProposer {
    return new LearnerProposer({ ...link, deliveries: this })
  }

  status(): ServerStatus {
    const quorum = this.#options.quorum?.()
    const nowMs = this.#options.runtime.clock.now()
    const figures = {
      serverState: this.role?.name ?? 'looking',
      isServing: this.#takesClients,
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
      learners: this.role?.name === 'leader' ? this.#options.learners?.() : undefined,
    })
  }

  /** What the four-letter words and the AdminServer may look at. */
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
      audit: this.#options.audit,
      outstandingMax: this.#config.globalOutstandingMax,
      requestThrottle: this.#config.requestThrottle,
      now: () => this.#options.runtime.clock.now(),
      applied: {
        onSessionCreated: (id, timeoutMs) => this.#gate.onCreateSession(id, timeoutMs),
        onSessionClosed: id => this.#gate.end(id),
      },
      upgradeSession: cnxn => this.#gate.upgrade(cnxn as ServerCnxn),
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
      host: {
        clock,
        metrics: this.metrics,
        frameBytesMax: config.frameBytesMax,
        outputQueueBytesMax: config.outputQueueBytesMax,
        aclRules: this.#aclRules,
        onConnectRequest: (cnxn, payload) => this.#onConnectRequest(cnxn, payload),
        onSessionCreated: cnxn => this.#gate.onSessionCreated(cnxn),
        onRequest: (cnxn, payload) => this.#onRequest(cnxn, payload),
        onFourLetterWord: (word, argument) =>
          answerFourLetterWord(word, config.fourLetterWords, () => this.words(), argument),
        lastZxid: () => this.tree.lastProcessedZxid,
        mustWait: cnxn => this.#mustWait(cnxn),
        onHeld: cnxn => this.#held?.onActivity(cnxn),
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

  /** Owners of ephemerals that no session is known of, as in files of old servers. */
  #closeUnknownSessions(): void {
    let keptCount = 0
    for (const id of [...this.tree.ephemeralSessions()]) {
      if (this.sessions.get(id) !== undefined) continue
      if (looksLikeTtl(id)) keptCount += this.tree.ephemerals(id).length
      else this.#pipeline.closeSession(id, this.#time())
    }
    if (keptCount === 0) return
    const message = 'znodes with a time to live stay for ever: extendedTypesEnabled=true ends them'
    this.#options.runtime.logger.warn({ keptCount }, message)
  }

  /** One reading of the clocks serves all frames of a turn. */
  #time(): TurnTime {
    if (this.#turn !== undefined) return this.#turn
    const { clock } = this.#options.runtime
    return (this.#turn = { nowMs: clock.now(), wallTimeMs: clock.wallTime() })
  }

  #onConnectRequest(cnxn: ServerCnxn, payload: Buffer): void {
    if (this.#stopped) return
    if (!this.#takesClients) return cnxn.reject('this server does not serve clients at present')
    this.metrics.connectionTokenDeficit.add(this.#connectionThrottle.deficit)
    if (!this.#connectionThrottle.admits(this.#kindOf(payload), this.#time().nowMs)) {
      this.metrics.connectionRejectedCount++
      return cnxn.reject('too many clients connect at once: connection_throttle_tokens is used up')
    }
    this.metrics.connectionRequestCount++
    this.#gate.onConnectRequest(cnxn, payload)
  }

  /** Of the session that a connect request asks for. */
  #kindOf(payload: Buffer): SessionKind {
    const end = SESSION_ID_OFFSET + 8
    const isNew = payload.length < end || payload.readBigInt64BE(SESSION_ID_OFFSET) === 0n
    if (!isNew) return 'renewed'
    return this.#config.quorum?.localSessionsEnabled === true ? 'local' : 'global'
  }

  #onRequest(cnxn: ServerCnxn, payload: Buffer): void {
    if (this.#stopped || this.role === undefined) return
    if (payload.length < 8) return cnxn.reject('a frame too short for a request')
    this.metrics.packetsReceivedCount++
    this.metrics.bytesReceivedCount += payload.length
    const type = payload.readInt32BE(4)
    if (type === OpCode.auth) {
      if (!answerAuth(cnxn, payload, this.#config)) this.metrics.authFailedCount++
      return
    }
    if (type === OpCode.sasl) return this.#logins.onToken(cnxn, payload)
    if (!mayRequest(cnxn, payload, this.#config)) return
    const { session } = cnxn
    // What comes behind a closeSession, or from a session that expired, is dropped.
    if (cnxn.isEnding || session === undefined || !this.#gate.touch(session)) return
    if (type === OpCode.closeSession) cnxn.isEnding = true
    this.#pipeline.onRequest(cnxn, payload, this.#time())
    if (this.#pipeline.isThrottled(cnxn)) this.metrics.throttleWaitsCount++
  }

  #mustWait(cnxn: ServerCnxn): boolean {
    if (this.#logins.isEvaluating(cnxn) || this.#pipeline.isThrottled(cnxn)) return true
    const { queue } = cnxn
    if (queue === undefined || queue.length === 0) return false
    return this.#pipeline.isFull(queue, this.#options.unsyncedBytes())
  }

  /** Sends what the turn wrote, and lets the driver order what it submitted. */
  #flush(): void {
    this.#turn = undefined
    this.#factory.flush()
    this.#options.onTurnEnd()
  }

  #onClosed(cnxn: ServerCnxn): void {
    this.tree.removeWatcher(cnxn)
    this.#gate.onClosed(cnxn)
    this.#logins.onClosed(cnxn)
    this.#held?.onClosed(cnxn)
    const { session } = cnxn
    if (session === undefined) return
    if (session.owner === cnxn) session.owner = HERE
    if (session.cnxn === cnxn) session.cnxn = undefined
  }
}
