/**
 * Who may have which session (ZooKeeper 3.9 `ZooKeeperServer.processConnectRequest`), and when a
 * session is over. Whether a session that a client comes back with still lives is asked of the
 * role: only a leader knows, or a standalone server.
 *
 * Expiry runs on a clock of its own: the monotonic clock, less the time in which this process did
 * not run (stopped, swapped out, one very long turn). Without that, a server that was held up for
 * longer than a session's time-out would expire every session on waking, before it had read the
 * pings that wait in its sockets. Its own pause is seen as a timer that fires late. For the same
 * reason a session is not over while its connection is not read, since requests wait for the disk.
 */
import { ConnectRequest, ConnectResponse, ErrorCode, frame } from '@baton/jute'
import { JuteError, Reader, Writer } from '@baton/jute'
import { sameBytes, type Cancel, type Clock, type Logger } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { ServerCnxn } from './server-cnxn.ts'
import type { RequestPipeline, TurnTime } from '../core/requests/request-pipeline.ts'
import { toHexString } from '../core/requests/request.ts'
import { isOrdering } from '../core/requests/serving-role.ts'
import {
  initialSessionId,
  negotiateTimeout,
  sessionPassword,
} from '../core/tree/session-tracker.ts'
import { SessionTracker, type Session } from '../core/tree/session-tracker.ts'
import { formatZxid } from '../core/tree/zxid.ts'

export interface GateOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly config: ServerConfig
  readonly sessions: SessionTracker
  /** The pipeline's role knows which sessions live. */
  readonly pipeline: RequestPipeline
  readonly time: () => TurnTime
  /** A session's end was submitted, or took place where it is local. */
  readonly onExpired: () => void
  /** This process did not run for so long. */
  readonly onPaused: (pausedMs: number) => void
  /** A client came back with a session. */
  readonly onReattach: () => void
  /** Sessions whose connections this server does not read at present. */
  readonly stalledSessions: () => Iterable<Session>
}

const PASSWORD_BYTES = 16
const CLIENT_IS_AHEAD =
  'it saw a later state than this server has. Where this server is behind the others, it finds one' +
  ' of them; where the service lost its data, it must begin a new session'
/** A timer this late means the process did not run. */
const PAUSE_MS_MIN = 100

export class SessionGate {
  readonly #options: GateOptions
  /** Sessions that no other server is to know of. */
  readonly #local: SessionTracker
  #nextId: bigint
  #pausedMs = 0
  #cancel: Cancel | undefined
  /** Connections that came back with a session and wait for the verdict. */
  readonly #revalidating = new Map<
    bigint,
    { readonly cnxn: ServerCnxn; readonly timeoutMs: number }
  >()

  constructor(options: GateOptions) {
    this.#options = options
    const { config, clock } = options
    this.#local = new SessionTracker(config.tickTimeMs, true)
    const serverId = config.quorum?.myId ?? config.serverId
    this.#nextId = initialSessionId(serverId, clock.wallTime())
  }

  /** The sessions' clock. */
  now(): number {
    return this.#options.clock.now() - this.#pausedMs
  }

  /**
   * Every session that ends by this server's clock has its whole time-out from now on: local ones,
   * and all of them where this server orders.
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
  }

  /** Looks for expired sessions at each boundary of the tick, where the tracker's buckets end. */
  #arm(): void {
    const { clock, config } = this.#options
    const nowMs = this.now()
    const { tickTimeMs } = config
    const delayMs = (Math.floor(nowMs / tickTimeMs) + 1) * tickTimeMs - nowMs
    const dueMs = clock.now() + delayMs
    this.#cancel = clock.after(delayMs, () => {
      const lateMs = clock.now() - dueMs
      if (lateMs >= PAUSE_MS_MIN) this.#onPause(lateMs)
      let cancelled = false
      this.#cancel = () => (cancelled = true)
      // Pings that wait in the sockets are read before anybody is found silent.
      clock.afterTurn(() => {
        if (cancelled) return
        this.#expire()
        this.#arm()
      })
    })
  }

  #expire(): void {
    const { sessions, stalledSessions } = this.#options
    for (const session of stalledSessions()) this.touch(session)
    for (const tracker of [sessions, this.#local]) {
      for (const session of tracker.expire(this.now())) this.#onExpired(session)
    }
  }

  #onExpired({ id, timeoutMs, isLocal }: Session): void {
    const { logger, pipeline, time, onExpired } = this.#options
    logger.info({ session: toHexString(id), timeoutMs }, 'a session expired')
    if (isLocal) this.end(id)
    else pipeline.closeSession(id, time())
    onExpired()
  }

  /** The session was heard of. False where it is gone or closing. */
  touch(session: Session): boolean {
    const tracker = session.isLocal ? this.#local : this.#options.sessions
    return tracker.touch(session, this.now())
  }

  #onPause(lateMs: number): void {
    this.#pausedMs += lateMs
    const fields = { pausedMs: Math.round(lateMs) }
    this.#options.onPaused(lateMs)
    this.#options.logger.warn(fields, 'this process did not run for a while; sessions get the time')
  }

  /** The first frame of a connection. */
  onConnectRequest(cnxn: ServerCnxn, payload: Uint8Array): void {
    const reader = new Reader(payload)
    let request: ConnectRequest
    try {
      request = ConnectRequest.read(reader)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      return cnxn.reject('it sent no connect request', { error: error.message })
    }
    cnxn.readOnlyByte = reader.remaining > 0
    const readOnlyAllowed = cnxn.readOnlyByte && reader.boolean()
    if (this.#readsOnly && !readOnlyAllowed) {
      return cnxn.reject('this server only reads at present, and the client wants more')
    }
    const { lastProcessedZxid } = this.#options.pipeline.tree
    if (request.lastZxidSeen > lastProcessedZxid) {
      // Serving it would show it an older state than it saw (single system image).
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
    // In the history once its txn is applied.
    this.#attach(cnxn, sessions.track(id, timeoutMs, this.now()))
    pipeline.createSession(cnxn, timeoutMs, time())
  }

  /** The createSession was applied. */
  onSessionCreated(cnxn: ServerCnxn): void {
    const { session } = cnxn
    if (session === undefined || session.closing) return this.#refuse(cnxn)
    cnxn.establish(this.#response(session, cnxn))
  }

  /**
   * A wrong password is answered as an expired session is. The connection that has the session is
   * closed only after the password was found right: ZooKeeper closes it before, so that there
   * anyone who knows a session's id can disturb it.
   */
  #reattach(cnxn: ServerCnxn, request: ConnectRequest, timeoutMs: number): void {
    const { sessionId, passwd } = request
    this.#options.onReattach()
    const isRight = passwd !== null && sameBytes(passwd, sessionPassword(sessionId))
    if (!isRight) return this.#refuse(cnxn)
    this.#revalidating.get(sessionId)?.cnxn.close('the client came back on another connection')
    if (this.#local.get(sessionId) !== undefined) {
      return this.#confirm(cnxn, this.#local.track(sessionId, timeoutMs, this.now()))
    }
    if (this.#readsOnly) {
      // Nobody here can tell whether it lives.
      return cnxn.reject('this server only reads at present, and does not know all sessions')
    }
    this.#revalidating.set(sessionId, { cnxn, timeoutMs })
    cnxn.revalidatingId = sessionId
    this.#options.pipeline.role?.revalidate(sessionId, timeoutMs)
  }

  /** Asks a new role for the sessions that the old one gave no verdict on. */
  revalidateAgain(): void {
    for (const [sessionId, { timeoutMs }] of [...this.#revalidating]) {
      this.#options.pipeline.role?.revalidate(sessionId, timeoutMs)
    }
  }

  /** The verdict on a session that a client came back with. */
  onRevalidated(sessionId: bigint, valid: boolean): void {
    const asked = this.#revalidating.get(sessionId)
    if (asked === undefined) return
    this.#revalidating.delete(sessionId)
    const { cnxn, timeoutMs } = asked
    if (!valid) return this.#refuse(cnxn)
    // The session's createSession may still be on the way to this server.
    this.#confirm(cnxn, this.#options.sessions.track(sessionId, timeoutMs, this.now()))
  }

  #confirm(cnxn: ServerCnxn, session: Session): void {
    const old = session.cnxn as ServerCnxn | undefined
    this.#attach(cnxn, session)
    old?.close('the client came back on another connection')
    cnxn.establish(this.#response(session, cnxn))
  }

  /** undefined: the session is expired, or never was. */
  #response(session: Session | undefined, { readOnlyByte }: ServerCnxn): Uint8Array {
    const writer = new Writer()
    ConnectResponse.write(writer, {
      protocolVersion: 0,
      timeOut: session?.timeoutMs ?? 0,
      sessionId: session?.id ?? 0n,
      passwd: session === undefined ? new Uint8Array(PASSWORD_BYTES) : sessionPassword(session.id),
    })
    // The byte that 3.4 brought, for those who sent it.
    if (readOnlyByte) writer.boolean(this.#readsOnly)
    return frame(writer.finish())
  }

  /** A session is in the history. */
  commit(id: bigint, timeoutMs: number): void {
    this.#options.sessions.commit(id, timeoutMs, this.now())
  }

  /**
   * A createSession was applied. Of a session that was in the history it is a claim: its client
   * went to another connection, here or elsewhere, which is confirmed behind this.
   */
  onCreateSession(id: bigint, timeoutMs: number): void {
    const known = this.#options.sessions.get(id)
    const cnxn = known?.committed === true ? (known.cnxn as ServerCnxn | undefined) : undefined
    cnxn?.close('the client came back on another connection')
    this.commit(id, timeoutMs)
  }

  /** The session was to be made, and its createSession is no part of the history. */
  drop({ id, cnxn }: Session): void {
    ;(cnxn as ServerCnxn | undefined)?.close('its session did not come to be')
    this.#options.pipeline.commit.forget(id)
  }

  get #readsOnly(): boolean {
    return this.#options.pipeline.role?.name === 'read-only'
  }

  get localCount(): number {
    return this.#local.size
  }

  /** undefined: this server has none, and will have none in its present role. */
  get localSessions(): SessionTracker | undefined {
    const mayHave = this.#readsOnly || this.#options.config.quorum?.localSessionsEnabled === true
    return mayHave ? this.#local : undefined
  }

  /** Sessions that were made while this server only read end with that. */
  forgetLocal(): void {
    for (const { id } of [...this.#local.sessions()]) this.end(id)
  }

  /** The session is over: its connection to this server is closed. */
  end(id: bigint): void {
    for (const tracker of [this.#options.sessions, this.#local]) {
      const cnxn = tracker.get(id)?.cnxn as ServerCnxn | undefined
      cnxn?.close('its session was closed')
      tracker.remove(id)
    }
    this.#options.pipeline.commit.forget(id)
  }

  /** A session of the ensemble; for who prepares requests. */
  get(id: bigint): Session | undefined {
    return this.#options.sessions.get(id)
  }

  /**
   * Whether a request of the session may be prepared (ZooKeeper 3.9 `LeaderSessionTracker`): a
   * local session of another server is taken on trust, since only that one knows it.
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

  /** A local session makes an ephemeral, for which all must know it. False: it may not. */
  upgrade(cnxn: ServerCnxn): boolean {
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

  /** A connection is closed: nobody waits for the verdict on its session. */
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
