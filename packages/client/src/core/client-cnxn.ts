/**
 * The state machine of a session (ZooKeeper 3.9 `ClientCnxn`). It uses no timers or sockets.
 *
 * **One connection at a time.** A connection goes through `dialing`, `handshake`, `login` (only
 * with SASL) and `live`. The client is `pausing` between rounds of servers. Every attempt and every
 * drop increments a generation number, and inputs from older generations are ignored.
 *
 * **The session outlives its connections.** Each handshake sends the session id and password. Only
 * a server can declare the session expired, by answering with timeout 0 or with another id. While
 * no server is reachable, the state stays `disconnected` indefinitely (ZOOKEEPER-4508);
 * `lastHeardMs` shows for how long.
 *
 * **An ensemble can lose its data.** Its servers then close the connection of a client that has
 * seen a newer zxid, which looks the same as a server that is not serving yet. After being refused
 * for a whole session timeout, the client opens a temporary session to ask for the newest zxid
 * (`dataLossCheck`). A quorum had to commit that session, so an older zxid proves that the ensemble
 * has lost data, and the client's session with it.
 *
 * **Nothing is sent twice.** Unanswered requests fail with `connectionLoss` when the connection
 * drops. Unsent requests wait until they can be sent or until every server has failed once.
 */
import { ErrorCode, JuteError } from '@baton/jute'
import { assert, Effects, formatAddress, unreachable } from '@baton/runtime'
import type { Address, Core, Random } from '@baton/runtime'
import { Conversation } from './conversation.ts'
import type { ConversationOptions, Link, Outcome } from './conversation.ts'
import { connectFrame, readGrant } from './handshake.ts'
import { HostProvider } from './host-provider.ts'
import type { Effect, Input, SessionCredentials, SessionState } from './inputs-and-effects.ts'
import { ConfirmedDeadline, Liveness } from './liveness.ts'
import type { Reply } from './operation.ts'
import { ReplyFrames } from './reply-frames.ts'
import { ZooKeeperError } from './zookeeper-error.ts'

export interface ClientCnxnOptions extends ConversationOptions {
  readonly servers: readonly Address[]
  readonly random: Random
  readonly sessionTimeoutMs: number
  readonly connectTimeoutMs: number
  readonly pingIntervalMs?: number
  readonly closeTimeoutMs: number
  readonly responseBytesMax: number
  readonly session: SessionCredentials | undefined
  /** True if the client may connect to a read-only server, which is a server without a quorum. */
  readonly mayBeReadOnly: boolean
  /**
   * If true, the client opens a new session when its session expires, and sets all its watches
   * again in the new session.
   */
  readonly renewSession: boolean
  /** True if each connection starts with a SASL login. */
  readonly logsIn: boolean
  /** If true, a refused login costs only the connection, and the client tries again. */
  readonly retriesLogin?: boolean
}

type InputOf<K extends Input['kind']> = Extract<Input, { kind: K }>
type Phase =
  | 'idle'
  | 'pausing'
  | 'dialing'
  | 'handshake'
  | 'login'
  | 'dataLossCheck'
  | 'live'
  | 'ended'

/**
 * While the client is connected to a read-only server, it keeps looking for a server that accepts
 * writes. The interval between these probes starts at this value and grows up to `PROBE_MS_MAX`.
 */
const PROBE_MS_MIN = 100
const PROBE_MS_MAX = 60_000

/** If a connection lasted this long, the client reconnects without a pause when it drops. */
const STABLE_MS = 1_000

export class ClientCnxn implements Core<Input, Effect> {
  readonly #options: ClientCnxnOptions
  readonly conversation: Conversation
  /** True after `close` if a server has confirmed that the session has ended. */
  closeAcknowledged = false
  readonly #hosts: HostProvider
  readonly #liveness: Liveness
  readonly #connectDeadline = new ConfirmedDeadline()
  #phase: Phase = 'idle'
  #state: SessionState = 'connecting'
  /** A text for people that explains why the session is in its current state. */
  stateReason = ''
  #session: SessionCredentials | undefined
  #negotiatedTimeoutMs = 0
  #generation = 0
  #server = ''
  #frames: ReplyFrames
  /**
   * True if the current or next connection is only used to check whether the ensemble lost data.
   */
  #checksForDataLoss = false
  /**
   * The time since which servers have kept closing connections without answering the handshake. If
   * this lasts for a session timeout, the client checks whether the ensemble has lost data.
   */
  #refusedSince: number | undefined
  /** The time of the first refused login since the client last had a stable connection. */
  #loginRefusedSince: number | undefined
  /** Set if the last token on this connection had a Kerberos ticket. */
  #sentTicket: InputOf<'saslToken'>['ticket']
  /** True if the session was abandoned because the ensemble lost data that the client had seen. */
  hasLostData = false
  /**
   * The time at which the current phase of the connection times out. Opening the TCP connection and
   * the session handshake share one deadline.
   */
  #phaseEndsAt = 0
  #handshakeAt = 0
  #liveAt = 0
  /**
   * The time at which a client on a read-only server next looks for a server that accepts writes.
   * `#probeMs` is the current interval between these probes.
   */
  #probeAt = Number.POSITIVE_INFINITY
  #probeMs = PROBE_MS_MIN
  /** True if a read-only server created the session, so that no other server knows it. */
  #isSessionFake = false
  /** True if the client should move to another server once no requests are outstanding. */
  #isLeaving = false
  #address: Address | undefined
  #closeReplies: Reply<undefined>[] = []
  #closeDueAt = Number.POSITIVE_INFINITY
  #now = 0
  readonly #effects = new Effects<Effect>()
  readonly #handlers: { readonly [K in Input['kind']]: (input: InputOf<K>) => void } = {
    start: () => this.#onStart(),
    tick: () => this.#onTick(),
    connected: input => this.#onConnected(input.generation),
    data: input => this.#onData(input.generation, input.bytes),
    closed: input => this.#onClosed(input.generation, input.reason),
    saslToken: input => this.#onSaslToken(input),
    saslFailed: input => this.#onSaslFailed(input),
    submit: input => this.#onSubmit(input),
    giveUp: input => this.conversation.giveUp(input.reply, input.why, this.#link()),
    unwatch: input => this.#onUnwatch(input),
    pruneWatches: input => this.#onPruneWatches(input),
    ping: input => this.#onPing(input.reply),
    addAuth: input => this.#onAddAuth(input),
    servers: input => this.#onServers(input.servers),
    probed: input => this.#onProbed(input),
    close: input => this.#onClose(input.reply),
    detach: () => this.#onDetach(),
  }

  constructor(options: ClientCnxnOptions) {
    this.#options = options
    this.#liveness = new Liveness(options.pingIntervalMs)
    this.#frames = new ReplyFrames(options.responseBytesMax)
    this.#session = options.session
    this.conversation = new Conversation(options)
    this.#hosts = new HostProvider(options.servers, options.random)
  }

  get state(): SessionState {
    return this.#state
  }

  get session(): SessionCredentials | undefined {
    return this.#session
  }

  /** True if the session has ended or is closing, so that no call can succeed. */
  get isOver(): boolean {
    return this.#phase === 'ended' || this.#closeReplies.length > 0
  }

  /** The session timeout that the server granted, or 0 before the first handshake. */
  get negotiatedTimeoutMs(): number {
    return this.#negotiatedTimeoutMs
  }

  /** The time at which data was last received for this session, or -Infinity if never. */
  get lastHeardMs(): number {
    return this.#liveness.lastHeardMs
  }

  /** True if connected to a server without a quorum, which serves only reads that may be stale. */
  get isReadOnly(): boolean {
    return this.#phase === 'live' && this.conversation.isReadOnly
  }

  /** The connected server as host:port, or '' if the client is not connected. */
  get server(): string {
    return this.#phase === 'live' ? this.#server : ''
  }

  step(input: Input, now: number): readonly Effect[] {
    this.#now = now
    const effects = this.#effects.begin()
    const handle = this.#handlers[input.kind] as (input: Input) => void
    handle(input)
    return effects
  }

  get wakeAt(): number {
    const due = this.#phaseWakeAt()
    if (this.#closeReplies.length === 0) return due
    return Math.min(due, this.#closeDueAt)
  }

  #phaseWakeAt(): number {
    switch (this.#phase) {
      case 'idle':
      case 'ended':
        return Number.POSITIVE_INFINITY
      case 'pausing':
        return this.#phaseEndsAt
      case 'dialing':
      case 'handshake':
      case 'login':
      case 'dataLossCheck':
        return this.#connectDeadline.wakeAt(this.#phaseEndsAt)
      case 'live':
        return Math.min(this.#probeAt, this.#liveness.wakeAt(this.conversation.oldestSentAt))
      default:
        return unreachable(this.#phase)
    }
  }

  // ---- The methods below connect to a server and handle the data that it sends.

  get #isLinked(): boolean {
    return !['idle', 'pausing', 'ended'].includes(this.#phase)
  }

  #onStart(): void {
    assert(this.#phase === 'idle', 'a session must be started only once')
    this.#dial()
  }

  #dial(): void {
    const server = (this.#checksForDataLoss ? this.#address : undefined) ?? this.#hosts.next()
    const timeoutMs = this.#options.connectTimeoutMs
    this.#generation++
    this.#phase = 'dialing'
    this.#phaseEndsAt = this.#now + timeoutMs
    this.#connectDeadline.clear()
    this.#server = formatAddress(server)
    this.#address = server
    this.#isLeaving = false
    this.#effects.emit({ kind: 'connect', generation: this.#generation, server, timeoutMs })
  }

  #onConnected(generation: number): void {
    if (generation !== this.#generation || this.#phase !== 'dialing') return
    this.#phase = 'handshake'
    this.#handshakeAt = this.#now
    this.#frames = new ReplyFrames(this.#options.responseBytesMax)
    const bytes = connectFrame({
      session: this.#isSessionFake || this.#checksForDataLoss ? undefined : this.#session,
      mayBeReadOnly: this.#options.mayBeReadOnly && !this.#checksForDataLoss,
      lastZxidSeen: this.#checksForDataLoss ? 0 : this.conversation.lastZxidSeen,
      sessionTimeoutMs: this.#options.sessionTimeoutMs,
    })
    this.#effects.emit({ kind: 'send', generation, bytes })
  }

  #onData(generation: number, bytes: Uint8Array): void {
    if (generation !== this.#generation) return
    if (this.#phase === 'live') this.#liveness.heard(this.#now)
    try {
      this.#frames.push(bytes, {
        onFrame: payload => {
          this.#onFrame(payload)
          return generation === this.#generation
        },
        onTooLong: (header, length) => {
          this.#onTooLong(header, length)
          return generation === this.#generation
        },
      })
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      return this.#drop(`the server sent data that is not a ZooKeeper reply: ${error.message}`)
    }
    this.#leaveIfQuiet()
  }

  #onFrame(payload: Buffer): void {
    if (this.#phase === 'handshake') return this.#onConnectResponse(payload)
    if (this.#phase === 'login') return this.#onChallenge(payload)
    if (this.#phase === 'dataLossCheck') return this.#onNewestZxid(payload)
    assert(
      this.#phase === 'live',
      'a frame must arrive during the handshake or on a live connection',
    )
    this.#onOutcome(this.conversation.onFrame(payload, this.#link()))
  }

  #onTooLong(header: Buffer, bytes: number): void {
    if (this.#phase !== 'live') throw new JuteError(`frame of ${bytes} bytes before the session`)
    this.#onOutcome(this.conversation.onTooLong(header, bytes, this.#link()))
  }

  #onOutcome(outcome: Outcome): void {
    switch (outcome?.kind) {
      case undefined:
        return
      case 'broken':
        return this.#drop(outcome.reason)
      case 'authFailed':
        return this.#onLoginRefused(outcome.reason)
      case 'sessionClosed':
        this.closeAcknowledged = true
        return this.#end('closed', ErrorCode.sessionExpired, 'the session was closed')
      default:
        return unreachable(outcome)
    }
  }

  #onConnectResponse(payload: Buffer): void {
    if (this.#checksForDataLoss) return this.#beginDataLossCheck(payload)
    const grant = readGrant(payload, this.#isSessionFake ? undefined : this.#session)
    switch (grant.kind) {
      case 'expired':
        return this.#onExpired(grant.reason)
      case 'broken':
        return this.#drop(grant.reason)
      case 'granted':
        this.#refusedSince = undefined
        this.#isSessionFake = grant.isReadOnly && (this.#isSessionFake || !this.#session)
        this.#session = grant.session
        this.conversation.isReadOnly = grant.isReadOnly
        this.#probeMs = PROBE_MS_MIN
        this.#probeAt = grant.isReadOnly ? this.#now + PROBE_MS_MIN : Number.POSITIVE_INFINITY
        this.#negotiatedTimeoutMs = grant.timeoutMs
        return this.#options.logsIn ? this.#logIn() : this.#afterLogin()
      default:
        return unreachable(grant)
    }
  }

  // ---- Detecting that the ensemble has lost data

  get #sessionTimeoutMs(): number {
    return this.#negotiatedTimeoutMs || this.#options.sessionTimeoutMs
  }

  #beginDataLossCheck(payload: Buffer): void {
    const grant = readGrant(payload, undefined)
    if (grant.kind !== 'granted') return this.#drop(grant.reason)
    return this.#options.logsIn ? this.#logIn() : this.#afterLogin()
  }

  #askNewestZxid(): void {
    this.#phase = 'dataLossCheck'
    this.#phaseEndsAt = this.#now + this.#sessionTimeoutMs
    this.#connectDeadline.clear()
    this.conversation.askNewestZxid(this.#link())
  }

  #onNewestZxid(payload: Buffer): void {
    const zxid = this.conversation.endDataLossCheck(payload, this.#link())
    if (typeof zxid !== 'number') return this.#onOutcome(zxid)
    this.#refusedSince = undefined
    if (zxid >= this.conversation.lastZxidSeen) {
      if (this.#address !== undefined) this.#hosts.prefer(this.#address)
      return this.#drop('the server has caught up with this client, so the session resumes there', {
        flush: true,
      })
    }
    const reason =
      `the coordination service has lost data: its newest zxid is ${hex(zxid)}, and this client has ` +
      `seen ${hex(this.conversation.lastZxidSeen)}. The session is lost too`
    this.#checksForDataLoss = false
    this.hasLostData = true
    this.conversation.lastZxidSeen = 0
    this.#onExpired(reason)
  }

  // ---- SASL login. Until it completes, a server may refuse all other requests, even pings.

  #logIn(): void {
    this.#phase = 'login'
    this.#phaseEndsAt = this.#now + (2 / 3) * this.#negotiatedTimeoutMs
    this.#connectDeadline.clear()
    this.#evaluate(undefined)
  }

  #evaluate(challenge: Uint8Array | undefined): void {
    this.#effects.emit({ kind: 'evaluate', generation: this.#generation, challenge })
  }

  #onSaslToken({ generation, token, ticket }: InputOf<'saslToken'>): void {
    if (generation !== this.#generation || this.#phase !== 'login') return
    this.#sentTicket = ticket
    if (token === undefined) return this.#afterLogin()
    this.#effects.emit({ kind: 'send', generation, bytes: this.conversation.saslFrame(token) })
  }

  #afterLogin(): void {
    if (this.#checksForDataLoss) this.#askNewestZxid()
    else this.#becomeLive()
  }

  #onSaslFailed({ generation, reason }: InputOf<'saslFailed'>): void {
    if (generation !== this.#generation || this.#phase !== 'login') return
    this.#onLoginRefused(`the login failed: ${reason}`)
  }

  /**
   * Each handshake renews the session, even if the login is then refused. So a client that retries
   * gives the session up after its timeout. Otherwise it would keep a lock that it cannot use.
   *
   * While a refused ticket is being replaced, the client goes on to the next server. It does not
   * wait for the KDC, because its tickets for the other servers may work.
   */
  #onLoginRefused(reason: string): void {
    if (this.#sentTicket !== undefined) this.#effects.emit({ kind: 'replaceTicket' })
    if (this.#sentTicket === 'replaceable') {
      this.#loginRefusedSince ??= this.#now
      const hasTime = this.#now - this.#loginRefusedSince < this.#sessionTimeoutMs
      if (hasTime) return this.#drop(reason, { keepsUnsent: true })
    }
    if (!this.#options.retriesLogin || this.#closeReplies.length > 0) {
      return this.#end('authFailed', ErrorCode.authFailed, reason)
    }
    this.#effects.emit({ kind: 'loginRefused', reason })
    this.#drop(reason)
    this.#loginRefusedSince ??= this.#now
    if (this.#now - this.#loginRefusedSince < this.#sessionTimeoutMs) return
    this.#loginRefusedSince = undefined
    this.#onExpired(`no login has succeeded for a session timeout; last error: ${reason}`)
  }

  #onChallenge(payload: Buffer): void {
    const challenge = this.conversation.readChallenge(payload)
    if (challenge instanceof Uint8Array) this.#evaluate(challenge)
    else this.#onOutcome(challenge)
  }

  #becomeLive(): void {
    const conversation = this.conversation
    this.#phase = 'live'
    this.hasLostData = false
    this.#liveAt = this.#now
    this.#state = 'connected'
    this.#liveness.begin(this.#negotiatedTimeoutMs, this.#now)
    // The time until the next ping is counted from the handshake, not from the end of the SASL
    // login, because SASL requests do not renew the session on the server.
    this.#liveness.sent(this.#handshakeAt)
    if (!conversation.isReadOnly && this.#handshakeAt > conversation.lastAcknowledgedSendMs) {
      conversation.lastAcknowledgedSendMs = this.#handshakeAt
    }
    conversation.open(this.#link())
    if (this.#closeReplies.length > 0) conversation.closeSession(this.#link())
    this.#changed('connected', `session granted by ${this.#server}`)
  }

  #onClosed(generation: number, reason: string): void {
    if (generation !== this.#generation || !this.#isLinked) return
    const seen = hex(this.conversation.lastZxidSeen)
    const why = `it is not serving, or it is behind what this client has seen (zxid ${seen})`
    const words = this.#isUnanswered ? `${reason} without an answer: ${why}` : reason
    this.#drop(words, { isClosedByServer: true })
  }

  /**
   * True if the client is waiting for the reply to its handshake and has seen a zxid before. A
   * server closes the connection of a client that has seen a newer zxid than the server has. A
   * close at this point may therefore mean that the server lacks data that the client saw.
   */
  get #isUnanswered(): boolean {
    return (
      this.#phase === 'handshake' && !this.#checksForDataLoss && this.conversation.lastZxidSeen > 0
    )
  }

  /** Abandons the connection and tries the next server. The session may still be alive. */
  #drop(
    reason: string,
    { isClosedByServer = false, flush = false, keepsUnsent = false } = {},
  ): void {
    const isRefused = isClosedByServer && this.#isUnanswered
    this.#disconnect(reason, flush)
    if (isRefused) this.#refusedSince ??= this.#now
    const refusedMs = this.#now - (this.#refusedSince ?? this.#now)
    this.#checksForDataLoss = isRefused && refusedMs >= this.#sessionTimeoutMs
    if (this.#state === 'connecting') this.stateReason = `${this.#server}: ${reason}`
    const wasLive = this.#phase === 'live'
    const wasGood = wasLive && this.#now - this.#liveAt >= STABLE_MS
    if (wasGood) {
      this.#hosts.succeeded()
      this.#loginRefusedSince = undefined
    }
    const pauseMs = wasGood ? undefined : this.#hosts.failed()
    this.conversation.failSent(ErrorCode.connectionLoss, this.#link(), isClosedByServer)
    if (pauseMs === undefined) {
      this.#dial()
    } else {
      this.#phase = 'pausing'
      this.#phaseEndsAt = this.#now + pauseMs
      if (keepsUnsent) return
      const detail = `no server could be reached, so the request was not sent; last error: ${reason}`
      this.conversation.failWaiting(ErrorCode.connectionLoss, this.#link(), detail)
      if (!wasLive) this.conversation.failSuspect(ErrorCode.connectionLoss, this.#link())
    }
    if (wasLive) {
      this.#state = 'disconnected'
      this.#changed('disconnected', reason)
    }
  }

  /**
   * Closes the connection. If `flush` is true, the queued data is sent first. Never set `flush` for
   * a broken connection.
   */
  #disconnect(reason: string, flush: boolean): void {
    this.#effects.emit({ kind: 'disconnect', generation: this.#generation, reason, flush })
    this.#sentTicket = undefined
    this.#generation++
  }

  // ---- The methods below detect that a connection attempt or a connection has timed out.

  #onTick(): void {
    if (this.#closeReplies.length > 0 && this.#now >= this.#closeDueAt) {
      return this.#end(
        'closed',
        ErrorCode.connectionLoss,
        'the request to close the session timed out',
      )
    }
    if (this.#phase === 'pausing' && this.#now >= this.#phaseEndsAt) return this.#dial()
    if (this.#phase === 'live') this.#checkLiveness()
    else if (this.#isLinked) this.#checkConnecting()
  }

  #checkConnecting(): void {
    if (!this.#connectDeadline.passed(this.#phaseEndsAt, this.#now)) return
    const ms = this.#options.connectTimeoutMs
    if (this.#phase === 'dialing') return this.#drop(`no connection within ${ms} ms`)
    if (this.#phase === 'login') return this.#drop('the SASL login timed out')
    this.#drop(`no answer to the session request within ${ms} ms`)
  }

  #checkLiveness(): void {
    const heard = this.#liveness.lastHeardMs
    if (this.#liveness.isSilent(this.conversation.oldestSentAt, this.#now)) {
      return this.#drop(`the server sent nothing for ${Math.round(this.#now - heard)} ms`)
    }
    if (this.#now >= this.#probeAt) this.#probe()
    if (this.#now < this.#liveness.pingDueAt) return
    this.#liveness.sent(this.#now)
    this.conversation.ping(undefined, this.#link(), true)
  }

  // ---- Moving to another server

  #probe(): void {
    const timeoutMs = this.#options.connectTimeoutMs
    this.#effects.emit({ kind: 'probe', server: this.#hosts.next(), timeoutMs })
    this.#probeMs = Math.min(PROBE_MS_MAX, 2 * this.#probeMs)
    this.#probeAt = this.#now + this.#probeMs
  }

  #onProbed({ server, isWritable }: InputOf<'probed'>): void {
    if (!isWritable || this.#phase !== 'live' || !this.conversation.isReadOnly) return
    this.#hosts.succeeded()
    this.#hosts.prefer(server)
    this.#leave(`${formatAddress(server)} has a quorum`)
  }

  #onServers(servers: readonly Address[]): void {
    if (this.#phase === 'ended') return
    const present = this.#isLinked ? this.#address : undefined
    this.#isLeaving = this.#hosts.update(servers, present)
    this.#leaveIfQuiet()
  }

  /** Switches to another server if a switch was requested and no reply is outstanding. */
  #leaveIfQuiet(): void {
    if (!this.#isLeaving || this.#closeReplies.length > 0) return
    if (this.#phase === 'live' && this.conversation.oldestSentAt !== undefined) return
    if (this.#isLinked) this.#leave('the list of servers has changed')
  }

  #leave(reason: string): void {
    this.#isLeaving = false
    this.#drop(reason)
  }

  // ---- Calls from the application

  #onSubmit(input: InputOf<'submit'>): void {
    const error = this.#closedError(input.operation.kind)
    if (error !== undefined) return this.#reply(input.reply, error)
    const live = this.#phase === 'live'
    if (live) this.#liveness.sent(this.#now)
    this.conversation.submit(input.operation, input.reply, this.#link(), live)
  }

  #onUnwatch({ path, watch }: InputOf<'unwatch'>): void {
    this.conversation.unwatch(path, watch, this.#link(), this.#phase === 'live')
  }

  #onPruneWatches({ path, reply }: InputOf<'pruneWatches'>): void {
    this.conversation.pruneWatches(
      path,
      reply,
      this.#link(),
      this.#phase === 'live' && !this.isOver,
    )
  }

  #onPing(reply: Reply<undefined>): void {
    const error = this.#closedError('ping')
    if (error !== undefined) return this.#reply(reply, error)
    const live = this.#phase === 'live'
    if (live) this.#liveness.sent(this.#now)
    this.conversation.ping(reply, this.#link(), live)
  }

  #onAddAuth(input: InputOf<'addAuth'>): void {
    const error = this.#closedError('addAuth')
    if (error !== undefined) return this.#reply(input.reply, error)
    const live = this.#phase === 'live'
    this.conversation.addAuth(input.auth, input.reply, this.#link(), live)
  }

  #closedError(operation: string): ZooKeeperError | undefined {
    if (this.#phase === 'ended') {
      const code = this.#state === 'authFailed' ? ErrorCode.authFailed : ErrorCode.sessionExpired
      const detail = `the client has ended (${this.#state}); create a new client`
      return new ZooKeeperError(code, { operation, detail })
    }
    if (this.#closeReplies.length === 0) return undefined
    const detail = 'the client is closing'
    return new ZooKeeperError(ErrorCode.sessionExpired, { operation, detail })
  }

  /**
   * Handles `close`. A disconnected client keeps reconnecting until the close timeout in order to
   * send `closeSession`, because the session may hold a lock that others are waiting for.
   */
  #onClose(reply: Reply<undefined>): void {
    if (this.#phase === 'ended') return this.#reply(reply, undefined)
    this.#closeReplies.push(reply)
    if (this.#closeReplies.length > 1) return
    this.#closeDueAt = this.#now + this.#options.closeTimeoutMs
    if (this.#phase === 'live') {
      this.#liveness.sent(this.#now)
      this.conversation.closeSession(this.#link())
    } else if (this.#session === undefined) {
      this.#end('closed', ErrorCode.connectionLoss, 'closed before a session was granted')
    } else if (this.#phase === 'pausing') {
      this.#dial()
    }
  }

  #onDetach(): void {
    if (this.#phase === 'ended') return
    const reason = 'detached; the session stays open on the server'
    this.#end('closed', ErrorCode.connectionLoss, reason, true)
  }

  #onExpired(reason: string): void {
    if (this.#closeReplies.length > 0) {
      this.closeAcknowledged = true
      return this.#end('closed', ErrorCode.sessionExpired, reason)
    }
    if (this.#options.renewSession) return this.#renew(reason)
    this.#end('expired', ErrorCode.sessionExpired, reason)
  }

  /** Starts a new session after an expiry. Calls that were made for the old session fail. */
  #renew(reason: string): void {
    if (this.#session === undefined) return this.#drop(reason)
    this.#disconnect(reason, true)
    this.#session = undefined
    this.#state = 'expired'
    this.conversation.lastAcknowledgedSendMs = Number.NEGATIVE_INFINITY
    this.conversation.failWaiting(ErrorCode.sessionExpired, this.#link())
    this.conversation.failSuspect(ErrorCode.sessionExpired, this.#link())
    this.#changed('expired', reason)
    this.#dial()
  }

  /** Enters a final state: stops reconnecting and fails all pending calls. */
  #end(
    state: 'expired' | 'authFailed' | 'closed',
    code: number,
    reason: string,
    isDetached = false,
  ): void {
    assert(this.#phase !== 'ended', 'a session must end only once')
    if (this.#isLinked) this.#disconnect(reason, true)
    this.#phase = 'ended'
    this.#state = state
    this.conversation.failSent(code, this.#link())
    this.conversation.failSuspect(code, this.#link())
    const isRefused = state === 'authFailed'
    this.conversation.failWaiting(code, this.#link(), isRefused ? reason : undefined)
    this.#changed(state, reason, isDetached)
    for (const reply of this.#closeReplies) this.#reply(reply, undefined)
    this.#closeReplies = []
  }

  #changed(state: SessionState, reason: string, isDetached = false): void {
    this.stateReason = reason
    this.#effects.emit({ kind: 'state', state, reason, ...(isDetached && { isDetached }) })
  }

  #reply(reply: Reply<undefined>, error: ZooKeeperError | undefined): void {
    this.#effects.emit({ kind: 'reply', reply: reply as Reply<unknown>, error, value: undefined })
  }

  #link(): Link {
    return {
      generation: this.#generation,
      server: this.#server,
      effects: this.#effects,
      now: this.#now,
    }
  }
}

function hex(zxid: number): string {
  return `0x${zxid.toString(16)}`
}
