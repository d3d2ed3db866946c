/**
 * Creates, resumes, refuses and expires client sessions (ZooKeeper 3.9
 * `ZooKeeperServer.processConnectRequest`). Only a leader or a standalone server knows whether a
 * session is still alive. So when a client reconnects to a follower or an observer, that server
 * asks the leader.
 *
 * Time during which this process did not run does not count towards a session's timeout. The
 * process may have been stopped, swapped out, or busy with one long task, and it detects that when
 * a timer fires late. If that time counted, a server that stalled for longer than the session
 * timeout would expire all sessions before reading the pings that arrived in the meantime.
 *
 * A leader expires a session only when its learners have reported their clients up to the session's
 * deadline (`session-reports.ts`).
 *
 * The server keeps reading a client's pings while its request waits, so the wait does not extend the
 * session. But it stops reading once much input of that connection waits. It cannot tell then
 * whether the client is silent, so the session does not expire during that time.
 */
import { ConnectRequest, ConnectResponse, ErrorCode, frame } from '@baton/jute'
import { JuteError, Reader, Writer } from '@baton/jute'
import { sameBytes, type Cancel, type Clock, type Logger } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { ServerCnxn } from '../clients/connections/server-cnxn.ts'
import type { RequestPipeline, SessionCnxn, TurnTime } from '../core/requests/request-pipeline.ts'
import { toHexString } from '../core/requests/request.ts'
import { isOrdering } from '../core/requests/serving-role.ts'
import {
  expiryStepMs,
  initialSessionId,
  negotiateTimeout,
  sessionPassword,
} from '../core/tree/session-tracker.ts'
import { SessionTracker, type Session } from '../core/tree/session-tracker.ts'
import { epochOf, formatZxid, isEpochStart } from '../core/tree/zxid.ts'
import { ExpiryBatches } from './expiry-batches.ts'

export interface GateOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly config: ServerConfig
  readonly sessions: SessionTracker
  /** The request pipeline. This class asks `pipeline.role` whether a session is still alive. */
  readonly pipeline: RequestPipeline
  readonly time: () => TurnTime
  /**
   * Is called after a session has expired. If the session was global, its closeSession request has
   * already been submitted.
   */
  readonly onExpired: () => void
  /** Is called after this process was paused (stopped, swapped out or blocked) for `pausedMs`. */
  readonly onPaused: (pausedMs: number) => void
  /** Is called when a client tries to resume a session. */
  readonly onReattach: () => void
  /** Returns the sessions whose connections the server is currently not reading. */
  readonly stalledSessions: () => Iterable<Session>
}

const PASSWORD_BYTES = 16
const CLIENT_IS_AHEAD =
  'the client has seen a newer zxid than this server has. If this server lags behind, the client' +
  ' will try another one. If the service has lost its data, the client must start a new session'
/**
 * If a timer fires at least this many milliseconds late, the server assumes that its process was
 * paused, and does not count the delay toward session timeouts.
 */
const PAUSE_MS_MIN = 100

export class SessionGate {
  readonly #options: GateOptions
  /** The local sessions, which other servers do not know. */
  readonly #local: SessionTracker
  readonly #expiry: ExpiryBatches
  #nextId: bigint
  #pausedMs = 0
  #cancel: Cancel | undefined
  /**
   * The connections that want to resume a session, by session id. Each waits for the leader (or the
   * standalone server) to confirm that the session is alive.
   */
  readonly #revalidating = new Map<
    bigint,
    { readonly cnxn: ServerCnxn; readonly timeoutMs: number }
  >()

  constructor(options: GateOptions) {
    this.#options = options
    const { config, clock } = options
    this.#local = new SessionTracker(expiryStepMs(config.tickTimeMs), true)
    this.#expiry = new ExpiryBatches(clock, options.sessions, session => this.#onExpired(session))
    const serverId = config.quorum?.myId ?? config.serverId
    this.#nextId = initialSessionId(serverId, clock.wallTime())
  }

  /**
   * Returns the time by which sessions expire: the monotonic clock, minus the time during which
   * this process was paused.
   */
  now(): number {
    return this.#options.clock.now() - this.#pausedMs
  }

  /**
   * Starts expiring sessions, and gives each its full timeout from now on. Every server expires its
   * local sessions. Only a leader or a standalone server expires the global ones.
   */
  start(): void {
    const { pipeline, sessions } = this.#options
    const { role } = pipeline
    if (role !== undefined && isOrdering(role)) sessions.startExpiring(this.now())
    this.#local.startExpiring(this.now())
    this.#arm()
  }

  stop(): void {
    this.#cancel?.()
    this.#options.sessions.stopExpiring()
    this.#expiry.stop()
  }

  /**
   * Schedules the next check for expired sessions, at the earliest deadline. It also runs once per
   * tick to notice pauses, and before any session that is created meanwhile can expire.
   */
  #arm(): void {
    const { clock, config, sessions } = this.#options
    const nowMs = this.now()
    const { tickTimeMs, minSessionTimeoutMs } = config
    const nextTickAt = (Math.floor(nowMs / tickTimeMs) + 1) * tickTimeMs
    const nextDueAt = Math.min(
      sessions.nextDueAt,
      this.#local.nextDueAt,
      nowMs + minSessionTimeoutMs,
    )
    // A deadline that has passed waits for a learner's report or a batch. Check it after one step.
    const delayMs = Math.min(
      nextTickAt - nowMs,
      nextDueAt > nowMs ? nextDueAt - nowMs : sessions.stepMs,
    )
    const dueMs = clock.now() + delayMs
    this.#cancel = clock.after(delayMs, () => {
      const lateMs = clock.now() - dueMs
      if (lateMs >= PAUSE_MS_MIN) this.#onPause(lateMs)
      let cancelled = false
      this.#cancel = () => (cancelled = true)
      // Let the event loop read the sockets first, so that no session with an unread ping expires.
      clock.afterTurn(() => {
        if (cancelled) return
        this.#expire()
        this.#arm()
      })
    })
  }

  #expire(): void {
    const { stalledSessions, pipeline } = this.#options
    for (const session of stalledSessions()) this.touch(session)
    const reportedUntil = this.now() - (pipeline.role?.reportLagMs?.() ?? 0)
    this.#expiry.expire(reportedUntil)
    for (const session of this.#local.expire(this.now())) this.#onExpired(session)
  }

  #onExpired({ id, timeoutMs, isLocal }: Session): void {
    const { logger, pipeline, time, onExpired } = this.#options
    logger.info({ session: toHexString(id), timeoutMs }, 'a session expired')
    if (isLocal) this.end(id)
    else pipeline.closeSession(id, time())
    onExpired()
  }

  /** Extends the timeout of a session. Returns false if the session is closed or closing. */
  touch(session: Session, heardAtMs = this.#options.clock.now()): boolean {
    const tracker = session.isLocal ? this.#local : this.#options.sessions
    return tracker.touch(session, heardAtMs - this.#pausedMs)
  }

  #onPause(lateMs: number): void {
    this.#pausedMs += lateMs
    const fields = { pausedMs: Math.round(lateMs) }
    this.#options.onPaused(lateMs)
    if (lateMs < this.#options.config.tickTimeMs / 2) return
    this.#options.logger.warn(
      fields,
      'this process was paused; the pause does not count toward session timeouts',
    )
  }

  /** Handles the first frame of a connection. */
  onConnectRequest(cnxn: ServerCnxn, payload: Uint8Array): void {
    const reader = new Reader(payload)
    let request: ConnectRequest
    try {
      request = ConnectRequest.read(reader)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      return cnxn.reject('the client sent a malformed connect request', { error: error.message })
    }
    cnxn.readOnlyByte = reader.remaining > 0
    const readOnlyAllowed = cnxn.readOnlyByte && reader.boolean()
    if (this.#readsOnly && !readOnlyAllowed) {
      return cnxn.reject('this server is in read-only mode, which the client does not allow')
    }
    const { lastProcessedZxid } = this.#options.pipeline.tree
    if (request.lastZxidSeen > lastProcessedZxid && !this.#hasEpochStart(request.lastZxidSeen)) {
      // Reject a client that has seen a newer zxid than this server has applied. The client must
      // never see an older state than before (ZooKeeper's "single system image" guarantee).
      return cnxn.reject(CLIENT_IS_AHEAD, {
        seenZxid: formatZxid(request.lastZxidSeen),
        lastZxid: formatZxid(lastProcessedZxid),
      })
    }
    const { minSessionTimeoutMs: min, maxSessionTimeoutMs: max } = this.#options.config
    const timeoutMs = negotiateTimeout(request.timeOut, min, max)
    if (request.sessionId === 0n) this.#create(cnxn, timeoutMs)
    else this.#reattach(cnxn, request, timeoutMs)
  }

  /**
   * Until its first txn, a Java leader answers with the start of its epoch, which is not a txn. If
   * it fails before that txn, no server ever applies this zxid, and its clients would be refused
   * until their sessions expire. A later leader has applied everything that they have seen.
   */
  #hasEpochStart(zxid: number): boolean {
    const { role } = this.#options.pipeline
    if (role?.name !== 'leader' || role.claims === undefined) return false
    return isEpochStart(zxid) && epochOf(zxid) <= role.claims.epoch
  }

  #create(cnxn: ServerCnxn, timeoutMs: number): void {
    const { sessions, config, pipeline, time } = this.#options
    while ((sessions.get(this.#nextId) ?? this.#local.get(this.#nextId)) !== undefined) {
      this.#nextId++
    }
    const id = this.#nextId++
    if (this.#readsOnly || config.quorum?.localSessionsEnabled === true) {
      this.#attach(cnxn, this.#local.track(id, timeoutMs, this.now()))
      return this.onSessionCreated(cnxn)
    }
    // Track the new session in memory now. It becomes durable only when its createSession txn is
    // committed and applied.
    this.#attach(cnxn, sessions.track(id, timeoutMs, this.now()))
    pipeline.createSession(cnxn, timeoutMs, time())
  }

  /** Completes the handshake after the createSession txn has been applied. */
  onSessionCreated(cnxn: ServerCnxn): void {
    const { session } = cnxn
    if (session === undefined || session.closing) return this.#refuse(cnxn)
    cnxn.establish(this.#response(session, cnxn))
  }

  /**
   * Resumes an existing session. A wrong password gets the same response as an expired session.
   *
   * The session's old connection is closed only after the password has been verified. ZooKeeper
   * closes it first, which lets anybody who knows a session id disconnect its client.
   */
  #reattach(cnxn: ServerCnxn, request: ConnectRequest, timeoutMs: number): void {
    const { sessionId, passwd } = request
    this.#options.onReattach()
    const isRight = passwd !== null && sameBytes(passwd, sessionPassword(sessionId))
    if (!isRight) return this.#refuse(cnxn)
    this.#revalidating
      .get(sessionId)
      ?.cnxn.close('the client has reconnected on another connection')
    if (this.#local.get(sessionId) !== undefined) {
      return this.#confirm(cnxn, this.#local.track(sessionId, timeoutMs, this.now()))
    }
    if (this.#readsOnly) {
      // Without a leader, this server cannot check whether the session is alive.
      return cnxn.reject('this server is in read-only mode and cannot resume a global session')
    }
    this.#revalidating.set(sessionId, { cnxn, timeoutMs })
    cnxn.revalidatingId = sessionId
    this.#options.pipeline.role?.revalidate(sessionId, timeoutMs)
  }

  /** Repeats the session revalidations that were still unanswered when the leader changed. */
  revalidateAgain(): void {
    for (const [sessionId, { timeoutMs }] of [...this.#revalidating]) {
      this.#options.pipeline.role?.revalidate(sessionId, timeoutMs)
    }
  }

  /** Handles the answer to whether the session that a client wants to resume is still alive. */
  onRevalidated(sessionId: bigint, valid: boolean): void {
    const asked = this.#revalidating.get(sessionId)
    if (asked === undefined) return
    this.#revalidating.delete(sessionId)
    const { cnxn, timeoutMs } = asked
    if (!valid) return this.#refuse(cnxn)
    // This server may not know the session yet, because its createSession txn may still be on the
    // way from the leader. `track` adds the session in that case.
    this.#confirm(cnxn, this.#options.sessions.track(sessionId, timeoutMs, this.now()))
  }

  #confirm(cnxn: ServerCnxn, session: Session): void {
    const old = session.cnxn
    this.#attach(cnxn, session)
    old?.close('the client has reconnected on another connection')
    cnxn.establish(this.#response(session, cnxn))
  }

  /** Encodes the connect response. Without a session, the response means "session expired". */
  #response(session: Session | undefined, { readOnlyByte }: ServerCnxn): Uint8Array {
    const writer = new Writer()
    ConnectResponse.write(writer, {
      protocolVersion: 0,
      timeOut: session?.timeoutMs ?? 0,
      sessionId: session?.id ?? 0n,
      passwd: session === undefined ? new Uint8Array(PASSWORD_BYTES) : sessionPassword(session.id),
    })
    // The response has the `readOnly` byte of ZooKeeper 3.4 only if the request had it.
    if (readOnlyByte) writer.boolean(this.#readsOnly)
    return frame(writer.finish())
  }

  /** Records that the createSession txn of a session has been committed. */
  commit(id: bigint, timeoutMs: number): void {
    this.#options.sessions.commit(id, timeoutMs, this.now())
  }

  /**
   * Handles an applied createSession txn. If the session already exists, the txn means that the
   * client has resumed the session on a new connection, to this or another server. The session's
   * old connection may then write no more.
   */
  onCreateSession(id: bigint, timeoutMs: number): void {
    const known = this.#options.sessions.get(id)
    const cnxn = known?.committed === true ? known.cnxn : undefined
    cnxn?.onMoved(timeoutMs)
    this.commit(id, timeoutMs)
  }

  /** Closes the connection of a session whose createSession txn was never committed. */
  drop({ id, cnxn }: Session): void {
    cnxn?.close('the creation of its session was not committed')
    this.#options.pipeline.commit.forget(id)
  }

  get #readsOnly(): boolean {
    return this.#options.pipeline.role?.name === 'read-only'
  }

  get localCount(): number {
    return this.#local.size
  }

  /** The local sessions, or undefined if the server cannot have any in its current role. */
  get localSessions(): SessionTracker | undefined {
    const mayHave = this.#readsOnly || this.#options.config.quorum?.localSessionsEnabled === true
    return mayHave ? this.#local : undefined
  }

  /** Ends all local sessions. This is called when the server leaves read-only mode. */
  forgetLocal(): void {
    for (const { id } of [...this.#local.sessions()]) this.end(id)
  }

  /** Removes a session and closes its connection to this server. */
  end(id: bigint): void {
    for (const tracker of [this.#options.sessions, this.#local]) {
      tracker.get(id)?.cnxn?.close('its session was closed')
      tracker.remove(id)
    }
    this.#options.pipeline.commit.forget(id)
    this.#expiry.onEnded(id)
  }

  /** Returns the global session with this id, for `PrepRequestProcessor`. */
  get(id: bigint): Session | undefined {
    return this.#options.sessions.get(id)
  }

  /**
   * Returns an error code unless the session may submit a request (ZooKeeper 3.9
   * `LeaderSessionTracker`). A local session of another server is always accepted, because only
   * that server can check it.
   */
  check(id: bigint, owner: object): number {
    const { sessions, config } = this.#options
    const { quorum } = config
    const onlyGlobal = quorum?.localSessionsEnabled !== true
    if (onlyGlobal || sessions.get(id) !== undefined) return sessions.check(id, owner)
    if (this.#local.get(id) !== undefined) return this.#local.check(id, owner)
    const isOurs = Number(BigInt.asUintN(8, id >> 56n)) === quorum.myId
    return isOurs ? ErrorCode.sessionExpired : ErrorCode.ok
  }

  /**
   * Upgrades a local session to a global one, so that it can own ephemeral znodes. Returns false if
   * the configuration does not allow upgrades.
   */
  upgrade(cnxn: SessionCnxn): boolean {
    const { session } = cnxn
    const { config, sessions, pipeline, time } = this.#options
    const isAllowed = config.quorum?.localSessionsUpgradingEnabled === true
    if (!isAllowed || session === undefined) return false
    const { id, timeoutMs } = session
    this.#local.remove(id)
    const upgraded = sessions.track(id, timeoutMs, this.now())
    upgraded.owner = cnxn
    upgraded.cnxn = cnxn
    cnxn.session = upgraded
    pipeline.upgradeSession(cnxn, timeoutMs, time())
    return true
  }

  /** Forgets a closed connection that was waiting for its session to be confirmed. */
  onClosed(cnxn: ServerCnxn): void {
    const { revalidatingId } = cnxn
    if (revalidatingId !== undefined && this.#revalidating.get(revalidatingId)?.cnxn === cnxn) {
      this.#revalidating.delete(revalidatingId)
    }
  }

  #attach(cnxn: ServerCnxn, session: Session): void {
    session.owner = cnxn
    session.cnxn = cnxn
    cnxn.session = session
    cnxn.queue = this.#options.pipeline.commit.queueOf(session.id)
  }

  #refuse(cnxn: ServerCnxn): void {
    cnxn.refuse(this.#response(undefined, cnxn), 'its session has ended, or its password is wrong')
  }
}
