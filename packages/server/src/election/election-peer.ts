/**
 * The connection to one other server on the election port.
 *
 * Two servers share one connection, which the server with the larger id opens. The server with the
 * smaller id may connect too, but only to ask for a call back. This is a dial-back request: it
 * sends its id and closes the connection.
 *
 * Only the newest message matters, because each vote replaces the previous one. So at most one
 * message is queued, and a new connection starts with the newest message even if it was sent
 * before.
 *
 * A lost connection is redialed at once, which also shows whether the peer's port refuses
 * connections. Further attempts use exponential backoff, and are made only while a message is
 * queued.
 *
 * A connection carries nothing between elections, so a firewall may have forgotten it, and after a
 * network outage TCP retransmits only at long intervals. A connection is therefore replaced if the
 * peer does not answer a vote (`awaitAnswer`). That does no harm if the peer had nothing to say,
 * because both servers begin the new connection with their newest message.
 *
 * Two servers with the same id keep replacing each other's connections. After a few replacements,
 * the later one is refused. The server that loses its connection is told the address of its rival,
 * so that the conflict appears in the logs of both.
 */
import { FrameDecoder, JuteError } from '@baton/jute'
import { formatAddress, NetworkError } from '@baton/runtime'
import type { Address, Cancel, Clock, Connection, Network } from '@baton/runtime'
import type { Notification } from '../core/election/vote.ts'
import {
  decodeNotification,
  decodeRival,
  ELECTION_FRAME_BYTES_MAX,
  encodeRival,
  RIVAL_FRAME_BYTES_MAX,
} from './election-message.ts'

export interface PeerHost {
  readonly clock: Clock
  readonly network: Network
  readonly connectTimeoutMs: number
  /** The header to send on a connection that we open, or undefined if `network` sends it. */
  readonly header: Uint8Array | undefined
  onMessage(sid: number, message: Notification, remote: Address): void
  onConnected(sid: number): void
  onDown(sid: number, fault?: string): void
  /**
   * The peer is connected to another server with our id. `rival` is its address, or '' if unknown.
   */
  onRival(sid: number, rival: string, remote: Address): void
  /** Logs a warning, at most once a minute for each `kind` and remote host. */
  warn(remote: Address, kind: string, fault: string): void
}

export interface PeerOptions {
  readonly host: PeerHost
  readonly sid: number
  readonly address: Address
  /**
   * True if this server has a larger id than the peer. The two servers keep only the connection
   * that the server with the larger id opens.
   */
  readonly weDial: boolean
}

const RETRY_MS_MIN = 10
const RETRY_MS_MAX = 1_000
/**
 * The server with the smaller id connects only to ask its peer to connect back. It
 * waits this long before it asks again, and doubles the time with each request.
 */
const DIAL_BACK_WAIT_MS_MIN = 10
const DIAL_BACK_WAIT_MS_MAX = 5_000
/**
 * If a peer keeps asking this server to connect for this long although a connection exists, that
 * connection is considered dead.
 */
const DOUBT_MS = 500
/** A connection is replaced if the peer has not answered a vote after this long. */
const ANSWER_WAIT_MS = 500
/**
 * A silent connection is kept until it has this age, so that a slow network still carries votes.
 * The age doubles with each replacement, until this server has a new vote to send.
 */
const REPLACE_AGE_MS_MIN = 3_000
const REPLACE_AGE_MS_MAX = 60_000
/**
 * If a peer's connection is replaced more often than this within `RATE_WINDOW_MS`, this server
 * concludes that two servers use the peer's id.
 */
const REPLACED_MAX = 3
/**
 * If a connected peer asks this server to connect back more often than this within
 * `RATE_WINDOW_MS`, this server concludes that two servers use the same id. For comparison, an
 * unanswered Java server asks 8 times in 30 s (after 0.2, 0.4, 0.8 s and so on), and a Baton server
 * asks more often at first.
 */
const DIAL_BACKS_MAX = 4
const DIAL_BACKS_APART_MS = 500
const RATE_WINDOW_MS = 30_000

export class ElectionPeer {
  readonly sid: number
  /** The address for the next connection attempt. */
  address: Address
  readonly #options: PeerOptions
  readonly #host: PeerHost
  #link: Connection | undefined
  #decoder = new FrameDecoder(ELECTION_FRAME_BYTES_MAX)
  #dialing: AbortController | undefined
  #dialedAddress: Address | undefined
  #retry: Cancel | undefined
  #retryMs = 0
  #dialBackWaitMs = DIAL_BACK_WAIT_MS_MIN
  /**
   * True if this server must connect to the peer even though it has no message to send, in order to
   * find out whether the peer is running.
   */
  #mustProbe = false
  /** The newest message. `#hasUnsent` says whether it still has to be sent. */
  #newest: Uint8Array | undefined
  #hasUnsent = false
  #full = false
  #dialBackRequestedAt: number | undefined
  readonly #replacements = new Rate(REPLACED_MAX)
  readonly #dialBackRequests = new Rate(DIAL_BACKS_MAX, DIAL_BACKS_APART_MS)
  #stopped = false
  #endDialBackRequest: Cancel = () => {}
  #failure: NetworkError | undefined
  #linkedAt = 0
  #replaceAgeMs = REPLACE_AGE_MS_MIN
  #answerWait: Cancel | undefined
  /** True if the peer has sent a message on the present connection, in the present election. */
  hasAnswered = false

  constructor(options: PeerOptions) {
    this.#options = options
    this.#host = options.host
    this.sid = options.sid
    this.address = options.address
  }

  get isConnected(): boolean {
    return this.#link !== undefined
  }

  /** The error of the last failed connection attempt, or undefined after a success. */
  get failure(): NetworkError | undefined {
    return this.#failure
  }

  send(bytes: Uint8Array): void {
    if (this.#stopped) return
    const isNews = this.#newest === undefined || Buffer.compare(bytes, this.#newest) !== 0
    if (isNews) this.#replaceAgeMs = REPLACE_AGE_MS_MIN
    this.#newest = bytes
    this.#hasUnsent = true
    if (this.#link !== undefined) this.#flush()
    else if (this.#retry === undefined) this.dial()
  }

  withdraw(): void {
    this.#newest = undefined
    this.#hasUnsent = false
  }

  #flush(): void {
    if (this.#link === undefined || this.#full || !this.#hasUnsent) return
    this.#hasUnsent = false
    // Send a copy, because the connection takes over the buffer and the message may be sent again.
    this.#full = !this.#link.send((this.#newest as Uint8Array).slice())
  }

  /**
   * Finds out whether the peer is running, by connecting to it even if no message is queued. The
   * probe ends when a connection exists or a connection attempt fails.
   */
  probe(): void {
    if (this.#link !== undefined) return
    this.#mustProbe = true
    this.dial()
  }

  /**
   * Connects to the peer at once, ignoring the backoff. Does nothing if a connection exists or an
   * attempt is in progress.
   */
  dial(address = this.address): void {
    if (this.#stopped || this.#link !== undefined || this.#dialing !== undefined) return
    this.#cancelRetry()
    const dialing = (this.#dialing = new AbortController())
    this.#dialedAddress = address
    const { network, connectTimeoutMs: timeoutMs } = this.#host
    network.connect(address, { timeoutMs, signal: dialing.signal }).then(
      connection => this.#onDialed(dialing, connection),
      (error: unknown) => this.#onDialFailed(dialing, error),
    )
  }

  /**
   * Makes one attempt to connect to the peer at an address other than the configured one. An
   * attempt at the configured address that is still in progress is aborted first. If no host has
   * the configured address, that attempt would usually hang until its timeout.
   */
  #dialElsewhere(address: Address): void {
    if (this.#dialedAddress === this.address) this.#abortDial()
    this.dial(address)
  }

  /** Replaces the connection, if there is one, unless the peer soon sends a message on it. */
  awaitAnswer(): void {
    const link = this.#link
    if (link === undefined || this.#answerWait !== undefined) return
    this.#answerWait = this.#host.clock.after(ANSWER_WAIT_MS, () => {
      this.#answerWait = undefined
      if (this.#host.clock.now() - this.#linkedAt < this.#replaceAgeMs) return this.awaitAnswer()
      this.#replaceAgeMs = Math.min(this.#replaceAgeMs * 2, REPLACE_AGE_MS_MAX)
      this.#hasUnsent = true
      this.#drop(link, 'the election connection has been silent')
    })
  }

  endAnswerWait(): void {
    this.#answerWait?.()
    this.#answerWait = undefined
  }

  #abortDial(): void {
    this.#dialing?.abort()
    this.#dialing = undefined
  }

  #onDialed(dialing: AbortController, connection: Connection): void {
    const wanted = dialing === this.#dialing && this.#link === undefined
    if (dialing === this.#dialing) this.#dialing = undefined
    this.#failure = undefined
    if (!wanted) return discard(connection, 'no longer wanted')
    const { header } = this.#host
    if (header !== undefined) connection.send(header.slice())
    if (this.#options.weDial) return this.adopt(connection)
    if (this.#dialBackWaitMs === DIAL_BACK_WAIT_MS_MIN)
      discard(connection, 'the server with the larger id opens the election connection')
    else this.#awaitRival(connection)
    // This server has only asked the peer to connect back. Ask again later if the peer does not do
    // so: the peer may have been exiting when it accepted this connection.
    this.#retryIn(this.#dialBackWaitMs)
    this.#dialBackWaitMs = Math.min(this.#dialBackWaitMs * 2, DIAL_BACK_WAIT_MS_MAX)
    this.#host.onDown(this.sid)
  }

  /**
   * Briefly keeps open a connection on which this server has asked the peer once more to connect
   * back. The peer may use the connection to report that another server has our id.
   */
  #awaitRival(dialBackRequest: Connection): void {
    this.#endDialBackRequest()
    const decoder = new FrameDecoder(RIVAL_FRAME_BYTES_MAX)
    const { clock, connectTimeoutMs } = this.#host
    const cancel = clock.after(connectTimeoutMs, () => this.#endDialBackRequest())
    this.#endDialBackRequest = () => {
      cancel()
      discard(dialBackRequest, 'the server with the larger id opens the election connection')
    }
    dialBackRequest.onClose = () => cancel()
    dialBackRequest.onData = bytes => {
      try {
        decoder.push(bytes, payload => this.#onRival(payload, dialBackRequest.remote))
      } catch (error) {
        if (!(error instanceof JuteError)) throw error
        this.#endDialBackRequest()
      }
    }
  }

  /**
   * Handles a frame in which the peer reports that another server uses this server's id. Returns
   * false if the payload is another kind of frame.
   */
  #onRival(payload: Uint8Array, remote: Address): boolean {
    const rival = decodeRival(payload)
    if (rival !== undefined) this.#host.onRival(this.sid, rival, remote)
    return rival !== undefined
  }

  #onDialFailed(dialing: AbortController, error: unknown): void {
    if (!(error instanceof NetworkError)) throw error
    if (dialing !== this.#dialing) return
    this.#dialing = undefined
    if (this.#link !== undefined) return
    this.#failure = error
    this.#mustProbe = false
    if (this.#hasUnsent) this.#retryIn(Math.max(this.#nextRetryMs(), RETRY_MS_MIN))
    this.#host.onDown(this.sid, error.code)
  }

  #nextRetryMs(): number {
    const delayMs = this.#retryMs
    this.#retryMs = Math.min(Math.max(delayMs * 2, RETRY_MS_MIN), RETRY_MS_MAX)
    return delayMs
  }

  #retryIn(delayMs: number): void {
    if (this.#stopped) return
    this.#cancelRetry()
    this.#retry = this.#host.clock.after(delayMs, () => {
      this.#retry = undefined
      if (this.#hasUnsent || this.#mustProbe) this.dial()
    })
  }

  #cancelRetry(): void {
    this.#retry?.()
    this.#retry = undefined
  }

  /** Accepts a connection from a peer with a larger id. It replaces the existing connection. */
  accept(connection: Connection): void {
    const before = this.#link
    const isRare = before === undefined || this.#replacements.isBelow(this.#host.clock.now())
    if (isRare) {
      // If the new connection comes from another host, two servers may have the same id, so tell
      // the old one. From the same host, it is most likely the same server reconnecting.
      const isElsewhere = before !== undefined && before.remote.host !== connection.remote.host
      if (isElsewhere) before.send(encodeRival(connection.remote))
      return this.adopt(connection)
    }
    this.#reportRival(connection, before)
    discard(connection, 'two servers have one id')
    // Test the old connection by sending on it. If the peer's machine no longer knows that
    // connection, for example after a reboot, it answers with a TCP reset.
    this.#resend()
  }

  #reportRival(second: Connection, first: Connection): void {
    const where = formatAddress(first.remote)
    const fault = `claims to be server ${this.sid}, and so does the server at ${where}`
    const remedy = 'stop the wrong server and correct its file myid'
    const text = `${fault}: two servers have one id; ${remedy}`
    this.#host.warn(second.remote, `id ${this.sid}`, text)
    second.send(encodeRival(first.remote))
  }

  /**
   * Handles a dial-back request: a peer with a smaller id has connected, to ask us to connect back.
   * `elsewhere` is the peer's address if that has changed.
   */
  onDialBackRequest(dialBackRequest: Connection, elsewhere?: Address): void {
    const link = this.#link
    const now = this.#host.clock.now()
    if (link !== undefined && !this.#dialBackRequests.isBelow(now))
      this.#reportRival(dialBackRequest, link)
    discard(dialBackRequest, 'the server with the larger id opens the election connection')
    if (link === undefined) return elsewhere ? this.#dialElsewhere(elsewhere) : this.dial()
    if (this.#dialBackRequestedAt === undefined || now - this.#dialBackRequestedAt < DOUBT_MS) {
      // The peer asks for a connection although one exists. Either the peer sent its request while
      // we were connecting, or its machine no longer knows the connection. Send the last message
      // again: in the second case, this causes a TCP reset that closes the dead connection.
      this.#dialBackRequestedAt ??= now
      return this.#resend()
    }
    if (this.#replacements.isBelow(now))
      this.#drop(link, 'the peer no longer has this election connection')
  }

  #resend(): void {
    this.#hasUnsent = this.#newest !== undefined
    this.#flush()
  }

  adopt(connection: Connection): void {
    const before = this.#link
    this.#link = connection
    this.#failure = undefined
    this.#linkedAt = this.#host.clock.now()
    this.hasAnswered = false
    this.endAnswerWait()
    this.#decoder = new FrameDecoder(ELECTION_FRAME_BYTES_MAX)
    this.#full = false
    this.#dialBackRequestedAt = undefined
    this.#mustProbe = false
    this.#cancelRetry()
    this.#endDialBackRequest()
    this.#abortDial()
    if (before !== undefined) discard(before, 'a newer election connection has replaced this one')
    connection.onData = bytes => this.receive(connection, bytes)
    connection.onDrain = () => this.#onDrain(connection)
    connection.onClose = () => this.#onClose(connection)
    this.#hasUnsent = this.#newest !== undefined
    // Call `onConnected` before flushing, because it may send a newer message that replaces the
    // queued one.
    this.#host.onConnected(this.sid)
    this.#flush()
  }

  receive(connection: Connection, bytes: Uint8Array): void {
    if (connection !== this.#link) return
    try {
      this.#decoder.push(bytes, payload => this.#onFrame(connection, payload))
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      const fault = `(server ${this.sid}) sent an invalid notification: ${error.message}`
      this.#host.warn(connection.remote, 'garbage', fault)
      this.#drop(connection, error.message)
    }
  }

  /**
   * Handles one frame from the peer. Returns false if the connection has ended meanwhile, so that
   * the caller drops its remaining bytes.
   */
  #onFrame(connection: Connection, payload: Uint8Array): boolean {
    if (this.#onRival(payload, connection.remote)) return true
    const message = decodeNotification(payload)
    this.hasAnswered = true
    this.endAnswerWait()
    this.#retryMs = 0
    this.#dialBackWaitMs = DIAL_BACK_WAIT_MS_MIN
    this.#dialBackRequestedAt = undefined
    this.#host.onMessage(this.sid, message, connection.remote)
    return connection === this.#link
  }

  #onDrain(connection: Connection): void {
    if (connection !== this.#link) return
    this.#full = false
    this.#flush()
  }

  #onClose(connection: Connection): void {
    if (connection === this.#link) this.#onLinkLost()
  }

  #drop(connection: Connection, reason: string): void {
    discard(connection, reason)
    if (connection === this.#link) this.#onLinkLost()
  }

  #onLinkLost(): void {
    this.#link = undefined
    this.hasAnswered = false
    this.endAnswerWait()
    this.#mustProbe = true
    const delayMs = this.#nextRetryMs()
    if (delayMs === 0) this.dial()
    else this.#retryIn(delayMs)
    this.#host.onDown(this.sid)
  }

  stop(): void {
    this.#stopped = true
    this.endAnswerWait()
    this.#cancelRetry()
    this.#endDialBackRequest()
    this.#abortDial()
    const link = this.#link
    this.#link = undefined
    if (link !== undefined) discard(link, 'this server stops')
  }
}

/**
 * A rate counter that counts up to `max` events in a sliding time window. Events that are less than
 * `apartMs` apart count as one event.
 */
class Rate {
  readonly #max: number
  readonly #apartMs: number
  #at: number[] = []

  constructor(max: number, apartMs = 0) {
    this.#max = max
    this.#apartMs = apartMs
  }

  isBelow(now: number): boolean {
    this.#at = this.#at.filter(at => now - at < RATE_WINDOW_MS)
    if (this.#at.length >= this.#max) return false
    if (now - (this.#at.at(-1) ?? -Infinity) >= this.#apartMs) this.#at.push(now)
    return true
  }
}

/** Closes a connection and ignores all of its later events. */
export function discard(connection: Connection, reason: string): void {
  connection.onData = () => {}
  connection.onDrain = () => {}
  connection.onClose = () => {}
  connection.close(reason)
}
