/**
 * One client connection (ZooKeeper 3.9 `NIOServerCnxn`). It recognizes four-letter words, splits
 * the input into frames, and buffers the output.
 *
 * A connection starts as `new`, until four bytes have arrived. A four-letter word is answered and
 * closes it. Otherwise the phases are `handshake` (the connect request is incomplete),
 * `connecting`, `established` and `closed`. A client may pipeline requests after its connect
 * request, so during `connecting` further frames wait in the decoder. The replies and watch events
 * of one turn of the event loop go into one buffer, which is sent in a single write at the end of
 * the turn.
 *
 * During an election, the connection is held: input and output are buffered, and nothing is
 * answered except four-letter words.
 *
 * Limits:
 * - All connections share a limited time in each turn, and take turns in it. Only a connect request
 *   and a single ping are handled at once, because they cost little more than reading them.
 *   A client that has sent a single request goes before those that have sent many.
 * - While a request waits, up to `AHEAD_BYTES_MAX` more are read. So the server sees whether the
 *   client still sends pings, or has disconnected.
 * - `jute.maxbuffer` limits the size of a frame.
 * - When the socket's buffer is full, no further frame is read until the client has caught up.
 * - The connection is reset if more than `outputQueueBytesMax` of watch events are unread. Replies
 *   do not count, because reads that waited for a write are all answered at once, however fast the
 *   client reads.
 * - `UnreadOutput` limits the unread output of all connections together.
 */
import { frame, JuteError, OpCode, Perms, ReplyHeader, Writer, Xid } from '@baton/jute'
import { WatcherEvent, type ACL, type Id } from '@baton/jute'
import type { Cancel, Clock, Connection, TimeShare } from '@baton/runtime'
import { ipId, permits, type AclRules } from '../../core/tree/acl.ts'
import type { Session } from '../../core/tree/session-tracker.ts'
import type { WatchEvent } from '../../core/tree/watch-manager.ts'
import { LARGE_BYTES } from '../../core/requests/large-reads.ts'
import { ReplyWriter } from '../../core/requests/reply-writer.ts'
import type { Obstacle } from '../../core/requests/request-pipeline.ts'
import type { ClientCnxn, SessionQueue } from '../../core/requests/request.ts'
import { detectForeignProtocol, detectFourLetterWord } from '../../core/clients/first-bytes.ts'
import type { FourLetterWord, WordAnswer } from '../../core/clients/first-bytes.ts'
import type { ServerMetrics } from '../../metrics/metrics.ts'
import { CnxnStatistics } from '../../metrics/statistics.ts'
import { CnxnInput } from './cnxn-input.ts'
import { WaitingLine } from './waiting-line.ts'

/** The settings and callbacks that a connection needs from its server. */
export interface CnxnHost {
  readonly frameBytesMax: number
  readonly outputQueueBytesMax: number
  readonly aclRules: AclRules
  readonly clock: Pick<Clock, 'now' | 'afterTurn' | 'every'>
  /** The time for the requests of all connections. It calls `onTurnEnd` after jobs that waited. */
  readonly requestTime: TimeShare
  readonly metrics: ServerMetrics
  /** Handles the first frame, which is the connect request. */
  onConnectRequest(cnxn: ServerCnxn, payload: Buffer): void
  /** Is called when the createSession txn of this connection has been applied. */
  onSessionCreated(cnxn: ServerCnxn): void
  /**
   * Handles each frame after the connect request. If `isOld` is true, the frame must not renew the
   * session, because `onHeard` has done so before the frame waited.
   */
  onRequest(cnxn: ServerCnxn, payload: Buffer, isOld: boolean): void
  /** Renews the session for input that has to wait. */
  onHeard(cnxn: ServerCnxn): void
  /** True if the word is in `4lw.commands.whitelist`. */
  allowsWord(word: FourLetterWord): boolean
  /** Returns the answer to a four-letter word. `argument` is the trace mask that follows `stmk`. */
  onFourLetterWord(word: FourLetterWord, argument: Buffer): WordAnswer
  /** Is called when the server closes the connection for a reason that should be logged. */
  onRejected(cnxn: ServerCnxn, reason: string, fields?: object): void
  /**
   * Returns true if this connection must not process its next request until some of the requests in
   * progress have finished.
   */
  mustWait(cnxn: ServerCnxn): boolean
  /** Returns what keeps this particular request from beginning, if anything. */
  obstacleTo(cnxn: ServerCnxn, payload: Buffer): Obstacle | WaitingLine | undefined
  /**
   * Is called when the connection begins to wait, and again whenever it has processed some requests
   * or its client has caught up. The server must call `resume` on it after it has sent replies.
   */
  onWaiting(cnxn: ServerCnxn): void
  /** Is called when the connection has output to flush at the end of this event loop iteration. */
  onOutput(cnxn: ServerCnxn): void
  /** Is called when a connection that is paused for an election has new input or output. */
  onHeld(cnxn: ServerCnxn): void
  /** Is called after the connection has processed a batch of input. */
  onTurnEnd(): void
  /** Is called after output has been passed to the socket. With TLS, the socket has a copy instead. */
  onSent(cnxn: ServerCnxn, output: ReplyWriter | undefined): void
  /** Returns the zxid of the last txn applied to the tree. */
  lastZxid(): number
  /** Returns the time at which the current batch of input began. It is cheaper than the clock. */
  turnMs(): number
  onClosed(cnxn: ServerCnxn): void
}

type Phase = 'new' | 'handshake' | 'connecting' | 'established' | 'closed'

const EMPTY = Buffer.alloc(0)
const WORD_BYTES = 4
const TRACE_MASK_BYTES = 8
const OUTPUT_BYTES_MIN = 128
const LENGTH_BYTES = 4
const PING_BYTES = 12
const AHEAD_BYTES_MAX = 256 * 1024
/**
 * The maximum number of frames that a connection processes in a row. It then lets other connections
 * run, so that one busy client cannot starve the others. Large output also ends the row.
 */
const FRAMES_IN_A_ROW_MAX = 64
/** The offset of `err` in a reply, after the length, the xid and the zxid. */
const ERR_OFFSET = 16
const REPLY_HEADER_BYTES = 20
const EVENT_STATE_CONNECTED = 3

export class ServerCnxn implements ClientCnxn {
  readonly remote: Connection['remote']
  /** Whether the client connected with TLS. */
  isSecure = false
  /** The wall time at which the connection was accepted. */
  readonly openedWallMs: number
  /** The client's identities. The first one is its IP address. */
  ids: readonly Id[]
  session: Session | undefined
  /** The id of the session that the client wants to resume, until the leader confirms it. */
  revalidatingId: bigint | undefined
  queue: SessionQueue | undefined
  /** True if the client has sent closeSession. The server drops any later request of the client. */
  isEnding = false
  /**
   * Whether the connect request had the `readOnly` byte, which ZooKeeper 3.4 added. The connect
   * response contains that byte only if the request did.
   */
  readOnlyByte = false
  statistics = new CnxnStatistics()
  /** The number of bytes of replies and events that have been passed to the socket. */
  sentBytes = 0
  /** The time at which this connection last sent more than `LARGE_BYTES` at once. */
  largeOutputAtMs = Number.NEGATIVE_INFINITY
  /** True once the client has disconnected. Its last requests may still be processed. */
  isClientGone = false
  readonly #connection: Connection
  readonly #host: CnxnHost
  readonly #input: CnxnInput
  #phase: Phase = 'new'
  #firstBytes: Buffer = EMPTY
  /**
   * The unsent part of a long answer to a four-letter word. It is sent when the socket's send
   * buffer has space again.
   */
  #pieces: Iterator<string> | undefined
  #output: ReplyWriter | undefined
  #outputSizeHint = OUTPUT_BYTES_MIN
  /** The output's `offset` and `length` where the current reply begins. */
  #replyAt = 0
  #lengthBeforeReply = 0
  /**
   * The bytes of watch events that were queued since the socket's send buffer last had space. If
   * they exceed `outputQueueBytesMax`, the client is disconnected for not reading.
   */
  #eventBytes = 0
  #full = false
  #waiting = false
  /** True while the socket is not read. */
  #isPaused = false
  #decoding = false
  /** The number of frames that this connection may still process before it lets others run. */
  #framesLeft = 0
  /** True while this connection waits for its part of `requestTime`. */
  #awaitsTime = false
  /** What the first buffered request waits for. */
  #obstacle: Obstacle | undefined
  /** The line in which the first buffered request waits. Only `admit` can then begin it. */
  #line: WaitingLine | undefined
  /** The line that has just admitted this connection, and how much more it may begin in this row. */
  #admission: { readonly line: WaitingLine | undefined; bytesLeft: number } | undefined
  #held = false
  /** Is set once the session has moved to another server. */
  #cancelSilenceCheck: Cancel | undefined

  constructor(connection: Connection, host: CnxnHost, openedWallMs: number) {
    this.#connection = connection
    this.#host = host
    this.remote = connection.remote
    this.openedWallMs = openedWallMs
    this.ids = [ipId(connection.remote.host)]
    this.#input = new CnxnInput(host.frameBytesMax, this.#onFrame)
    connection.onDrain = () => this.#onDrain()
    connection.onClose = () => this.#onClose()
    connection.onData = bytes => this.#onData(bytes)
  }

  /** Whether the session is a local session, which only this server knows. */
  get isLocal(): boolean {
    return this.session?.isLocal === true
  }

  get sessionId(): bigint {
    return this.session?.id ?? 0n
  }

  /** True if the session has moved to another server. This connection may then not write. */
  get hasMoved(): boolean {
    return this.#cancelSilenceCheck !== undefined
  }

  /**
   * Records that the session has moved to another server. As in ZooKeeper, the connection stays
   * open, because its client would otherwise reconnect at once and take the session back. Usually
   * the client has abandoned it, so it is closed after a session timeout without a request.
   *
   * A connection with a request in flight is closed at once. A learner matches txns with requests
   * by their cxids, so the request could otherwise get the result of a write of the new handle.
   */
  onMoved(sessionTimeoutMs: number): void {
    if (this.isClientGone || (this.queue?.length ?? 0) > 0)
      return this.close('its session moved to another server')
    let count = this.statistics.receivedCount
    this.#cancelSilenceCheck ??= this.#host.clock.every(sessionTimeoutMs, () => {
      if (count === this.statistics.receivedCount) this.close('its session moved to another server')
      count = this.statistics.receivedCount
    })
  }

  get phase(): Phase {
    return this.#phase
  }

  get isClosed(): boolean {
    return this.#phase === 'closed'
  }

  get queuedBytes(): number {
    return this.#connection.queuedBytes
  }

  #onData(bytes: Uint8Array): void {
    if (this.#phase === 'closed') return
    if (this.#phase === 'new') this.#onFirstBytes(bytes)
    else this.#onFrameBytes(bytes)
    this.#host.onTurnEnd()
  }

  #onFrameBytes(bytes: Uint8Array): void {
    const isSingle = this.#input.pendingBytes === 0 && isOneFrame(bytes)
    const isSinglePing = isSingle && isPing(bytes, PING_BYTES)
    const wasWaiting = this.#waiting
    this.#input.keep(bytes)
    if (this.#held) {
      this.#wait()
      this.#host.onHeld(this)
    } else if (this.#phase === 'handshake') {
      this.#decode(1)
    } else if (isSinglePing && this.#mayContinue()) {
      this.#decode(1)
      this.flush(true)
    } else {
      this.resume(isSingle)
    }
    if (wasWaiting || this.#waiting) this.#host.onHeard(this)
  }

  /**
   * Decides whether the first four bytes are a four-letter word or the length of a frame. The two
   * cannot be confused, because four letters would be a length far above the limit.
   */
  #onFirstBytes(bytes: Uint8Array): void {
    const all = this.#firstBytes.length === 0 ? bytes : Buffer.concat([this.#firstBytes, bytes])
    if (all.length < WORD_BYTES) {
      this.#firstBytes = Buffer.from(all)
      return
    }
    this.#firstBytes = EMPTY
    const word = detectFourLetterWord(all)
    const lacksArgument = word === 'stmk' && all.length < WORD_BYTES + TRACE_MASK_BYTES
    if (lacksArgument && this.#host.allowsWord(word)) {
      this.#firstBytes = Buffer.from(all)
      return
    }
    if (word === undefined) {
      const protocol = detectForeignProtocol(all)
      if (protocol !== undefined) {
        return this.reject(
          `${protocol} was sent to the client port: it serves ZooKeeper clients only. Let a monitor only connect, or send ruok`,
        )
      }
      this.#phase = 'handshake'
      return this.#onFrameBytes(all)
    }
    this.statistics.receivedCount++
    const argument = Buffer.from(all.subarray(WORD_BYTES))
    const text = word === '' ? '' : this.#host.onFourLetterWord(word, argument)
    if (typeof text !== 'string') return this.#answerInPieces(text)
    this.#connection.send(Buffer.from(text, 'utf8'))
    this.close('a four-letter word was answered')
  }

  /**
   * Sends a long answer to a four-letter word, one piece per event loop iteration. Pauses while
   * the socket's buffer is full.
   */
  #answerInPieces(pieces: Iterator<string>): void {
    if (this.#phase === 'closed') return
    const { value, done } = pieces.next()
    if (done === true) return this.close('a four-letter word was answered')
    const isTaken = value === '' || this.#connection.send(Buffer.from(value, 'utf8'))
    if (isTaken) this.#host.clock.afterTurn(() => this.#answerInPieces(pieces))
    else this.#pieces = pieces
  }

  /** Processes buffered frames, and then reads on, waits, or gets in line for the rest. */
  #decode(framesMax: number): void {
    const { receivedCount } = this.statistics
    this.#decoding = true
    this.#framesLeft = framesMax
    try {
      this.#input.decode()
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      const { frameBytesMax } = this.#host
      const reason = `the client sent an invalid frame, or one larger than jute.maxbuffer=${frameBytesMax}. For larger requests, raise that limit on every server and client`
      this.reject(reason, { error: error.message })
    }
    this.#decoding = false
    this.#admission = undefined
    if (this.#phase === 'handshake') this.#readOn()
    else if (this.#framesLeft <= 0) this.resume()
    else if (this.#waiting && this.#mayContinue()) this.#readOn()
    if (this.isWaiting && this.statistics.receivedCount > receivedCount) this.#host.onWaiting(this)
  }

  /** True if this connection's input and output are paused until a leader election has ended. */
  get isHeld(): boolean {
    return this.#held
  }

  /** Whether the connection has buffered input or output, or may have input that was not read. */
  get hasPending(): boolean {
    return this.#output !== undefined || this.#input.pendingBytes > 0 || this.#waiting
  }

  get pendingBytes(): number {
    return this.#input.pendingBytes + (this.#output?.length ?? 0)
  }

  /** Counts the requests that are buffered and not yet decoded. */
  countPendingRequests(): number {
    return this.#input.countFrames()
  }

  /** Stops processing frames and sending output until `release` is called. */
  hold(): void {
    this.#held = true
    this.#leaveLine()
    if (this.isClientGone) this.#end()
  }

  /**
   * Ends the pause that `hold` started: sends the buffered output and processes the buffered
   * requests.
   */
  release(): void {
    if (!this.#held || this.#phase === 'closed') return
    this.#held = false
    this.flush()
    if (this.#phase === 'established') this.resume()
    else if (this.#phase === 'handshake') this.#decode(1)
  }

  /** Processes one frame. Returns false if the next frame has to wait. */
  readonly #onFrame = (payload: Buffer): boolean => {
    if (this.#phase === 'handshake') {
      this.#phase = 'connecting'
      this.#host.onConnectRequest(this, payload)
    } else if (!this.#begin(payload)) {
      this.#input.putBack()
      this.#wait()
      return false
    }
    this.statistics.receivedCount++
    if (--this.#framesLeft > 0 && this.#isRowOver) this.#framesLeft = 0
    return this.#framesLeft > 0 && this.#mayContinue()
  }

  /** An admitted row needs no time limit while a write is in progress, as costly reads then wait. */
  get #isRowOver(): boolean {
    if (this.#admission === undefined) return this.#host.requestTime.isSpent
    return this.#admission.bytesLeft <= 0 || (this.queue?.length ?? 0) === 0
  }

  /**
   * Begins a request, or returns false if it has to wait. A request renews the session when it
   * becomes the first of its connection, because some clients send no pings while they get replies.
   */
  #begin(payload: Buffer): boolean {
    const host = this.#host
    const isAdmitted = this.#line !== undefined
    const isOldPing = this.#waiting && isPing(payload, PING_BYTES - LENGTH_BYTES)
    const isOld = isAdmitted || this.#obstacle !== undefined || isOldPing || this.isClientGone
    const obstacle = isAdmitted ? undefined : host.obstacleTo(this, payload)
    this.#line = undefined
    this.#obstacle = undefined
    const admission = this.#admission
    if (admission !== undefined) admission.bytesLeft -= payload.length
    if (obstacle === undefined || (obstacle === admission?.line && admission.bytesLeft >= 0)) {
      host.onRequest(this, payload, isOld)
      return true
    }
    if (obstacle instanceof WaitingLine) this.#line = obstacle
    else this.#obstacle = obstacle
    this.#line?.join(this)
    if (!isOld) host.onHeard(this)
    return false
  }

  /**
   * Begins the request that has waited in a line, which no other limit may hold up now. The small
   * writes behind it begin too, or each of them would wait for a large write of every other client.
   */
  admit(): void {
    this.#admission = { line: this.#line, bytesLeft: LARGE_BYTES }
    this.#decode(Infinity)
  }

  #leaveLine(): void {
    this.#line?.leave(this)
    this.#line = undefined
  }

  #mayContinue(): boolean {
    if (this.#phase === 'closed') return false
    const isFree = this.#takesRequests && !this.#awaitsTime && this.#line === undefined
    if (isFree && this.#obstacle?.() !== true && !this.#host.mustWait(this)) return true
    this.#wait()
    return false
  }

  get #takesRequests(): boolean {
    return this.#phase === 'established' && !this.#held && !this.#full
  }

  #wait(): void {
    this.#setPaused(!this.#takesRequests || this.#input.aheadBytes >= AHEAD_BYTES_MAX)
    if (this.#waiting) return
    this.#waiting = true
    this.#host.onWaiting(this)
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return
    this.#isPaused = isPaused
    if (isPaused) this.#connection.pause()
    else this.#connection.resume()
  }

  /**
   * Continues to process the buffered requests of a paused connection. Does nothing if the
   * connection still has to wait.
   */
  resume(isSingleRequest = false): void {
    if (this.#phase === 'handshake' || this.#held || this.#decoding || !this.#mayContinue()) return
    if (this.#input.pendingBytes === 0) return this.#readOn()
    this.#awaitsTime = true
    if (isSingleRequest) this.#host.requestTime.runShort(this.#takeTurn)
    else this.#host.requestTime.run(this.#takeTurn)
    if (this.#awaitsTime) this.#wait()
  }

  readonly #takeTurn = (): void => {
    this.#awaitsTime = false
    if (this.#mayContinue()) this.#decode(FRAMES_IN_A_ROW_MAX)
  }

  #readOn(): void {
    if (!this.#waiting) return
    this.#waiting = false
    this.#setPaused(false)
    if (this.isClientGone) this.#end()
  }

  /**
   * True if the server has stopped processing this connection's input, for example because too many
   * requests are in progress or because the client reads its replies slowly.
   */
  get isWaiting(): boolean {
    return this.#waiting && this.#phase !== 'closed'
  }

  /**
   * True if the server has stopped reading from this connection for a reason of its own, such as
   * too many requests in progress. False if the reason is that the client reads its replies slowly.
   */
  get isStalled(): boolean {
    return this.isWaiting && this.#isPaused && !this.#full && !this.isClientGone
  }

  /** True if the socket's buffer is full. The connection continues by itself when there is room. */
  get isFull(): boolean {
    return this.#full
  }

  #onDrain(): void {
    const pieces = this.#pieces
    this.#pieces = undefined
    if (pieces !== undefined) return this.#answerInPieces(pieces)
    this.#full = false
    this.#eventBytes = 0
    this.#host.onWaiting(this)
    this.resume()
    this.#host.onTurnEnd()
  }

  /** Sends the connect response, and processes the requests that the client has pipelined. */
  establish(response: Uint8Array): void {
    if (this.#phase !== 'connecting') return
    this.#phase = 'established'
    this.#writer().raw(response)
    this.statistics.sentCount++
    this.resume()
  }

  onAnswered(xid: number, type: number, latencyMs: number): void {
    const { statistics } = this
    // Record the xid only for ordinary requests. Pings, `auth` and `setWatches` use fixed negative
    // xids.
    if (xid >= 0) statistics.lastCxid = xid
    statistics.lastType = type
    statistics.lastZxid = this.#host.lastZxid()
    statistics.lastAnsweredMs = this.#host.turnMs()
    statistics.lastLatencyMs = latencyMs
    statistics.latencies.add(latencyMs)
    this.#host.metrics.onAnswered(type, latencyMs)
  }

  /** Sends a connect response that refuses the session, and closes the connection. */
  refuse(response: Uint8Array, reason: string): void {
    if (this.#phase === 'closed') return
    this.#writer().raw(response)
    this.reject(reason)
  }

  finishSessionInit(): void {
    this.#host.onSessionCreated(this)
  }

  #writer(): ReplyWriter {
    if (this.#output !== undefined) return this.#output
    this.#host.onOutput(this)
    return (this.#output = new ReplyWriter(this.#outputSizeHint))
  }

  beginReply(xid: number, zxid: number): Writer {
    const writer = this.#writer()
    this.#replyAt = writer.offset
    this.#lengthBeforeReply = writer.length
    writer.int(0)
    writer.int(xid)
    writer.long(zxid)
    writer.int(0)
    return writer
  }

  /** Completes the reply that `beginReply` started. An error reply has no body by default. */
  endReply(error: number, hasBody = error === 0): void {
    const writer = this.#output
    if (writer === undefined) return
    const at = this.#replyAt
    if (error !== 0) {
      if (!hasBody) writer.discardAfter(at + REPLY_HEADER_BYTES)
      writer.buffer.writeInt32BE(error, at + ERR_OFFSET)
      this.#host.metrics.onError(error)
    }
    const bytes = writer.length - this.#lengthBeforeReply - LENGTH_BYTES
    writer.buffer.writeInt32BE(bytes, at)
    this.statistics.sentCount++
    this.#host.metrics.onResponse(bytes)
    this.#flushIfLarge(writer)
  }

  /** Sends large output at once, so that its time and its memory count toward the limits. */
  #flushIfLarge({ length }: Writer): void {
    if (length <= LARGE_BYTES || this.#held) return
    this.largeOutputAtMs = this.#host.clock.now()
    this.#framesLeft = 0
    this.flush(true)
  }

  /** Queues a watch event, unless the client lacks permission to read the znode. */
  process(event: WatchEvent): void {
    if (this.#phase === 'closed') return
    const { acl } = event
    if (acl !== undefined && !this.#maySee(acl)) return
    event.encoded ??= encodeEvent(event)
    const writer = this.#writer()
    writer.raw(event.encoded)
    this.statistics.sentCount++
    this.#eventBytes += event.encoded.byteLength
    this.#host.metrics.onEvent(event, event.encoded.byteLength - 4)
    this.#flushIfLarge(writer)
  }

  #maySee(acl: readonly ACL[]): boolean {
    const { skipAcl, aclSchemes } = this.#host.aclRules
    return skipAcl || permits(acl, Perms.read, this.ids, aclSchemes)
  }

  /** Passes the buffered output to the socket, which writes it at once if `isUrgent` is true. */
  flush(isUrgent = false): void {
    const output = this.#output
    if (output === undefined) return
    if (this.#held && this.#phase !== 'closed') return this.#holdOutput(output.length)
    this.#output = undefined
    if (this.#phase === 'closed' || this.isClientGone) return
    const isLarge = output.offset > LARGE_BYTES
    this.#outputSizeHint = isLarge ? OUTPUT_BYTES_MIN : Math.max(OUTPUT_BYTES_MIN, output.offset)
    const isTaken = output.sendTo(this.#connection, isUrgent)
    this.sentBytes += output.length
    this.#host.onSent(this, this.#connection.isEncrypted === true ? undefined : output)
    if (isTaken) {
      this.#eventBytes = 0
      return
    }
    this.#full = true
    this.#wait()
    const { outputQueueBytesMax } = this.#host
    if (this.#eventBytes <= outputQueueBytesMax) return
    this.drop(
      `the client is not reading, and more than ${outputQueueBytesMax} bytes of watch events are queued`,
    )
  }

  /** Resets the connection of a client that does not read, and discards its output. */
  drop(reason: string): void {
    if (this.#phase === 'closed') return
    this.#host.onRejected(this, reason)
    this.#connection.destroy(reason)
    this.#end()
  }

  #holdOutput(bytes: number): void {
    if (bytes > this.#host.outputQueueBytesMax)
      this.reject('too much output was queued for the client during an election')
    else this.#host.onHeld(this)
  }

  /**
   * Sends the buffered replies and closes the connection. Unlike `close`, this method sends the
   * replies even if the connection is paused for an election.
   */
  closeAnswered(reason: string): void {
    this.#held = false
    this.close(reason)
  }

  reject(reason: string, fields?: object): void {
    if (this.#phase === 'closed') return
    this.#host.onRejected(this, reason, fields)
    this.close(reason)
  }

  /**
   * Sends the buffered output and closes the connection. If the connection is paused for an
   * election, the output is discarded instead.
   */
  close(reason: string): void {
    if (this.#phase === 'closed') return
    if (this.#held) this.#output = undefined
    this.flush()
    this.#connection.close(reason)
    this.#end()
  }

  #onClose(): void {
    if (this.#phase !== 'closed') this.#host.metrics.connectionDropCount++
    this.isClientGone = true
    this.#obstacle = undefined
    // A client may send its last requests and disconnect at once. They keep their place, and the
    // connection ends after them, or with its session.
    if (this.#takesRequests && this.#waiting && this.#input.pendingBytes > 0) this.resume()
    else this.#end()
    this.#host.onTurnEnd()
  }

  #end(): void {
    if (this.#phase === 'closed') return
    this.#phase = 'closed'
    this.#output = undefined
    this.#firstBytes = EMPTY
    this.#leaveLine()
    this.#cancelSilenceCheck?.()
    this.#host.onClosed(this)
  }
}

function isOneFrame(bytes: Uint8Array): boolean {
  // A larger frame takes several reads anyway.
  const isShort = bytes.length >= LENGTH_BYTES && bytes[0] === 0 && bytes[1] === 0
  return (
    isShort && (bytes[2] as number) * 256 + (bytes[3] as number) === bytes.length - LENGTH_BYTES
  )
}

/** A ping is a frame with a length, an xid and its type. Other bytes of that size cost as little. */
function isPing(bytes: Uint8Array, pingBytes: number): boolean {
  return bytes.length === pingBytes && bytes[pingBytes - 1] === OpCode.ping
}

/** Encodes the frame of a watch event. The result is cached and shared by all its watchers. */
function encodeEvent({ zxid, type, path }: WatchEvent): Uint8Array {
  const writer = new Writer(REPLY_HEADER_BYTES + 12 + path.length)
  ReplyHeader.write(writer, { xid: Xid.notification, zxid, err: 0 })
  WatcherEvent.write(writer, { type, state: EVENT_STATE_CONNECTED, path })
  return frame(writer.finish())
}
