/**
 * One client's connection (ZooKeeper 3.9 `NIOServerCnxn`): cuts the stream into frames, tells the
 * first bytes apart (a four-letter word or a connect request), and gathers what is to be sent.
 *
 * Life: `new` (no four bytes yet) -> a word, which ends it, or `handshake` (the connect request is
 * not whole yet) -> `connecting` -> `established` -> `closed`. While `connecting`, frames that came
 * early wait in the decoder: a client may pipeline behind its connect request. Replies and watch
 * events of one turn are written into one buffer and leave in one write when the server flushes at
 * the end of the turn.
 *
 * While it is held (an election is on) nothing is answered: frames wait as bytes, a connect request
 * among them, and so does the output. Four-letter words are answered all the same.
 *
 * Bounds: one frame by `jute.maxbuffer`; the output by back-pressure (above the connection's mark
 * no further frame is read until the peer took what is queued) and, for watch events to a peer that
 * never reads, by `outputQueueBytesMax`, where the link is reset. Replies do not count there: those
 * of the reads that waited for a write come all at once, however well the peer reads. What waits
 * for all peers together is bounded by `UnreadOutput`.
 */
import { frame, FrameDecoder, JuteError, Perms, ReplyHeader, Writer, Xid } from '@baton/jute'
import { WatcherEvent, type ACL, type Id } from '@baton/jute'
import type { Clock, Connection } from '@baton/runtime'
import { ipId, permits, type AclRules } from '../core/tree/acl.ts'
import type { Session } from '../core/tree/session-tracker.ts'
import type { WatchEvent } from '../core/tree/watch-manager.ts'
import type { ClientCnxn, SessionQueue } from '../core/requests/request.ts'
import { foreignProtocolOf, fourLetterWordOf } from './first-bytes.ts'
import type { FourLetterWord, WordAnswer } from './first-bytes.ts'
import type { ServerMetrics } from './metrics.ts'
import { CnxnStatistics } from './statistics.ts'

/** What a connection asks of its server. */
export interface CnxnHost {
  readonly frameBytesMax: number
  readonly outputQueueBytesMax: number
  readonly aclRules: AclRules
  readonly clock: Pick<Clock, 'now' | 'afterTurn'>
  readonly metrics: ServerMetrics
  /** The first frame. */
  onConnectRequest(cnxn: ServerCnxn, payload: Buffer): void
  /** The createSession this connection asked for was applied. */
  onSessionCreated(cnxn: ServerCnxn): void
  /** A later frame. */
  onRequest(cnxn: ServerCnxn, payload: Buffer): void
  /** The text to answer a four-letter word with; `argument` is what `stmk` brings. */
  onFourLetterWord(word: FourLetterWord, argument: Buffer): WordAnswer
  /** The connection is closed because of what its client did, or may not do. */
  onRejected(cnxn: ServerCnxn, reason: string, fields?: object): void
  /** True while this connection's next frame must wait for requests in progress. */
  mustWait(cnxn: ServerCnxn): boolean
  /** Frames wait: `resume` is to be called when requests were answered. */
  onWaiting(cnxn: ServerCnxn): void
  /** There is output to flush when the turn ends. */
  onOutput(cnxn: ServerCnxn): void
  /** A held connection has something to do: bytes came, or output waits. */
  onHeld(cnxn: ServerCnxn): void
  /** A turn that a connection's bytes began has ended. */
  onTurnEnd(): void
  /** Output was handed to its link. */
  onSent(cnxn: ServerCnxn): void
  /** Of the tree. */
  lastZxid(): number
  onClosed(cnxn: ServerCnxn): void
}

type Phase = 'new' | 'handshake' | 'connecting' | 'established' | 'closed'

const EMPTY = Buffer.alloc(0)
const WORD_BYTES = 4
const TRACE_MASK_BYTES = 8
const OUTPUT_BYTES_MIN = 128
/** Output gathered in one turn beyond this is handed to the connection at once. */
const OUTPUT_GATHER_BYTES_MAX = 256 * 1024
/** Then the others go on: a client with hundreds of requests in flight would keep them waiting. */
const FRAMES_IN_A_ROW_MAX = 64
/** Length, xid, zxid, err. */
const ERR_OFFSET = 16
const REPLY_HEADER_BYTES = 20
const EVENT_STATE_CONNECTED = 3

export class ServerCnxn implements ClientCnxn {
  readonly remote: Connection['remote']
  /** The client connected by TLS. */
  isSecure = false
  /** When it was accepted. */
  readonly openedWallMs: number
  /** The client's identities; its address first. */
  ids: readonly Id[]
  session: Session | undefined
  /** The session it came back with, until that was confirmed. */
  revalidatingId: bigint | undefined
  queue: SessionQueue | undefined
  /** The client's closeSession was submitted: what comes behind it is dropped. */
  isEnding = false
  /** Whether the connect request had the byte of 3.4, so that the response has it too. */
  readOnlyByte = false
  statistics = new CnxnStatistics()
  /** What its peer had not taken yet when that was looked at last. */
  unreadBytes = 0
  readonly #connection: Connection
  readonly #host: CnxnHost
  readonly #decoder: FrameDecoder
  #phase: Phase = 'new'
  #firstBytes: Buffer = EMPTY
  /** Of a long answer to a four-letter word, while the peer takes the last one. */
  #pieces: Iterator<string> | undefined
  #output: Writer | undefined
  #outputSizeHint = OUTPUT_BYTES_MIN
  #replyAt = 0
  /** Of events since the output was last below its mark. */
  #eventBytes = 0
  #full = false
  #waiting = false
  #decoding = false
  #framesInARow = 0
  /** Its next frame waits for the next turn. */
  #givesWay = false
  #held = false

  constructor(connection: Connection, host: CnxnHost, openedWallMs: number) {
    this.#connection = connection
    this.#host = host
    this.remote = connection.remote
    this.openedWallMs = openedWallMs
    this.ids = [ipId(connection.remote.host)]
    this.#decoder = new FrameDecoder(host.frameBytesMax)
    connection.onDrain = () => this.#onDrain()
    connection.onClose = () => this.#onClose()
    connection.onData = bytes => this.#onData(bytes)
  }

  /** The session is known to this server alone. */
  get isLocal(): boolean {
    return this.session?.isLocal === true
  }

  get sessionId(): bigint {
    return this.session?.id ?? 0n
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
    else this.#decode(bytes)
    this.#host.onTurnEnd()
  }

  /** Four bytes decide: words are ASCII, which as a length would be far above any frame. */
  #onFirstBytes(bytes: Uint8Array): void {
    const all = this.#firstBytes.length === 0 ? bytes : Buffer.concat([this.#firstBytes, bytes])
    if (all.length < WORD_BYTES) {
      this.#firstBytes = Buffer.from(all)
      return
    }
    this.#firstBytes = EMPTY
    const word = fourLetterWordOf(all)
    if (word === 'stmk' && all.length < WORD_BYTES + TRACE_MASK_BYTES) {
      this.#firstBytes = Buffer.from(all)
      return
    }
    if (word === undefined) {
      const protocol = foreignProtocolOf(all)
      if (protocol !== undefined) {
        return this.reject(
          `${protocol} was sent to the client port: it serves ZooKeeper clients only`,
        )
      }
      this.#phase = 'handshake'
      return this.#decode(all)
    }
    this.statistics.receivedCount++
    const argument = Buffer.from(all.subarray(WORD_BYTES))
    const text = word === '' ? '' : this.#host.onFourLetterWord(word, argument)
    if (typeof text !== 'string') return this.#answerInPieces(text)
    this.#connection.send(Buffer.from(text, 'utf8'))
    this.close('a four-letter word was answered')
  }

  /** Sends one piece a turn, and the next once the peer has taken the last. */
  #answerInPieces(pieces: Iterator<string>): void {
    if (this.#phase === 'closed') return
    const { value, done } = pieces.next()
    if (done === true) return this.close('a four-letter word was answered')
    const isTaken = value === '' || this.#connection.send(Buffer.from(value, 'utf8'))
    if (isTaken) this.#host.clock.afterTurn(() => this.#answerInPieces(pieces))
    else this.#pieces = pieces
  }

  #decode(bytes: Uint8Array): void {
    if (this.#held) return this.#keepBytes(bytes)
    this.#decoding = true
    this.#framesInARow = 0
    try {
      this.#decoder.push(bytes, payload => this.#onFrame(payload))
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      const { frameBytesMax } = this.#host
      const reason = `it sent no frame, or one above jute.maxbuffer=${frameBytesMax}`
      this.reject(reason, { error: error.message })
    }
    this.#decoding = false
  }

  /** Whether its frames and its output wait for the end of an election. */
  get isHeld(): boolean {
    return this.#held
  }

  /** Frames or output wait for the end of an election. */
  get hasPending(): boolean {
    return this.#output !== undefined || this.#decoder.pendingBytes > 0
  }

  get pendingBytes(): number {
    return this.#decoder.pendingBytes + (this.#output?.offset ?? 0)
  }

  /** Requests that wait as bytes. */
  countPendingRequests(): number {
    return this.#decoder.countPending()
  }

  /** Answers nothing from here on, and takes up no frame. */
  hold(): void {
    this.#held = true
  }

  /** Goes on: sends what was kept, takes up the frames that came. */
  release(): void {
    if (!this.#held || this.#phase === 'closed') return
    this.#held = false
    this.flush()
    if (this.#phase === 'established') this.resume()
    else if (this.#phase === 'handshake') this.#readOn()
  }

  #keepBytes(bytes: Uint8Array): void {
    this.#decoder.keep(bytes)
    this.#wait()
    this.#host.onHeld(this)
  }

  /** Returns false where the next frame has to wait. */
  #onFrame(payload: Buffer): boolean {
    this.statistics.receivedCount++
    if (this.#phase === 'handshake') {
      this.#phase = 'connecting'
      this.#host.onConnectRequest(this, payload)
    } else {
      this.#host.onRequest(this, payload)
    }
    if (++this.#framesInARow === FRAMES_IN_A_ROW_MAX) this.#giveWay()
    return this.#mayGoOn()
  }

  #giveWay(): void {
    this.#givesWay = true
    this.#host.clock.afterTurn(() => {
      this.#givesWay = false
      this.resume()
      this.#host.onTurnEnd()
    })
  }

  #mayGoOn(): boolean {
    if (this.#phase === 'closed') return false
    const isFree = this.#phase === 'established' && !this.#held && !this.#full && !this.#givesWay
    if (isFree && !this.#host.mustWait(this)) return true
    this.#wait()
    return false
  }

  #wait(): void {
    if (this.#waiting) return
    this.#waiting = true
    this.#connection.pause()
    this.#host.onWaiting(this)
  }

  /** Takes up the frames that had to wait, if nothing is in their way any more. */
  resume(): void {
    if (this.#phase !== 'established' || this.#held || this.#decoding || !this.#mayGoOn()) return
    this.#readOn()
  }

  #readOn(): void {
    if (this.#waiting) {
      this.#waiting = false
      this.#connection.resume()
    }
    if (this.#decoder.pendingBytes > 0) this.#decode(EMPTY)
  }

  /** Waits for requests in progress, or for its peer to read. */
  get isWaiting(): boolean {
    return this.#waiting && this.#phase !== 'closed'
  }

  /** Frames stay unread while requests are in progress, and not since the peer does not read. */
  get isStalled(): boolean {
    return this.isWaiting && !this.#full
  }

  #onDrain(): void {
    const pieces = this.#pieces
    this.#pieces = undefined
    if (pieces !== undefined) return this.#answerInPieces(pieces)
    this.#full = false
    this.#eventBytes = 0
    this.resume()
    this.#host.onTurnEnd()
  }

  /** The session is there: answers the connect request and takes up what came behind it. */
  establish(response: Uint8Array): void {
    if (this.#phase !== 'connecting') return
    this.#phase = 'established'
    this.#writer().raw(response)
    this.statistics.sentCount++
    this.resume()
  }

  onAnswered(xid: number, type: number, latencyMs: number): void {
    const { statistics } = this
    // The xids below 0 are those of pings, logins and watches.
    if (xid >= 0) statistics.lastCxid = xid
    statistics.lastType = type
    statistics.lastZxid = this.#host.lastZxid()
    statistics.lastAnsweredMs = this.#host.clock.now()
    statistics.lastLatencyMs = latencyMs
    statistics.latencies.add(latencyMs)
    this.#host.metrics.onAnswered(type, latencyMs)
  }

  /** Answers the connect request with a refusal and closes. */
  refuse(response: Uint8Array, reason: string): void {
    if (this.#phase === 'closed') return
    this.#writer().raw(response)
    this.reject(reason)
  }

  finishSessionInit(): void {
    this.#host.onSessionCreated(this)
  }

  #writer(): Writer {
    if (this.#output !== undefined) return this.#output
    this.#host.onOutput(this)
    return (this.#output = new Writer(this.#outputSizeHint))
  }

  beginReply(xid: number, zxid: number): Writer {
    const writer = this.#writer()
    this.#replyAt = writer.offset
    writer.int(0)
    writer.int(xid)
    writer.long(zxid)
    writer.int(0)
    return writer
  }

  /** An error has no body, unless `hasBody` says so. */
  endReply(error: number, hasBody = error === 0): void {
    const writer = this.#output
    if (writer === undefined) return
    const at = this.#replyAt
    if (error !== 0) {
      if (!hasBody) writer.offset = at + REPLY_HEADER_BYTES
      writer.buffer.writeInt32BE(error, at + ERR_OFFSET)
      this.#host.metrics.onError(error)
    }
    const bytes = writer.offset - at - 4
    writer.buffer.writeInt32BE(bytes, at)
    this.statistics.sentCount++
    this.#host.metrics.onResponse(bytes)
    if (writer.offset > OUTPUT_GATHER_BYTES_MAX) this.flush()
  }

  /** A watch fired: queues its event, unless the connection may not read the znode it tells of. */
  process(event: WatchEvent): void {
    if (this.#phase === 'closed') return
    const { acl } = event
    if (acl !== undefined && !this.#maySee(acl)) return
    event.encoded ??= encodeEvent(event)
    this.#writer().raw(event.encoded)
    this.statistics.sentCount++
    this.#eventBytes += event.encoded.byteLength
    this.#host.metrics.onEvent(event, event.encoded.byteLength - 4)
  }

  #maySee(acl: readonly ACL[]): boolean {
    const { skipAcl, aclSchemes } = this.#host.aclRules
    return skipAcl || permits(acl, Perms.read, this.ids, aclSchemes)
  }

  /** Hands what was gathered to the connection. */
  flush(): void {
    const output = this.#output
    if (output === undefined) return
    if (this.#held && this.#phase !== 'closed') return this.#holdOutput(output.offset)
    this.#output = undefined
    if (this.#phase === 'closed') return
    this.#outputSizeHint = Math.min(
      OUTPUT_GATHER_BYTES_MAX,
      Math.max(OUTPUT_BYTES_MIN, output.offset),
    )
    const isTaken = this.#connection.send(output.finish())
    this.#host.onSent(this)
    if (isTaken) {
      this.#eventBytes = 0
      return
    }
    this.#full = true
    this.#wait()
    const { outputQueueBytesMax } = this.#host
    if (this.#eventBytes <= outputQueueBytesMax) return
    this.drop(
      `it does not read: more than ${outputQueueBytesMax} bytes of watch events wait for it`,
    )
  }

  /** Drops what is queued for a peer that does not take it. */
  drop(reason: string): void {
    if (this.#phase === 'closed') return
    this.#host.onRejected(this, reason)
    this.#connection.destroy(reason)
    this.#end()
  }

  #holdOutput(bytes: number): void {
    if (bytes > this.#host.outputQueueBytesMax) this.reject('more output than can be held waits')
    else this.#host.onHeld(this)
  }

  /** Sends what it was answered before it was held or while it was, then closes. */
  closeAnswered(reason: string): void {
    this.#held = false
    this.close(reason)
  }

  reject(reason: string, fields?: object): void {
    if (this.#phase === 'closed') return
    this.#host.onRejected(this, reason, fields)
    this.close(reason)
  }

  /** Sends what is queued, unless the connection is held, then closes. */
  close(reason: string): void {
    if (this.#phase === 'closed') return
    if (this.#held) this.#output = undefined
    this.flush()
    this.#connection.close(reason)
    this.#end()
  }

  #onClose(): void {
    // A client may send its last requests and go without waiting: those that only gave way still count.
    while (this.#givesWay && !this.#decoding) {
      this.#givesWay = false
      this.resume()
    }
    if (this.#phase !== 'closed') this.#host.metrics.connectionDropCount++
    this.#end()
    this.#host.onTurnEnd()
  }

  #end(): void {
    if (this.#phase === 'closed') return
    this.#phase = 'closed'
    this.#output = undefined
    this.#firstBytes = EMPTY
    this.#host.onClosed(this)
  }
}

/** A notification's frame; the same for every connection, so made once an event. */
function encodeEvent({ zxid, type, path }: WatchEvent): Uint8Array {
  const writer = new Writer(REPLY_HEADER_BYTES + 12 + path.length)
  ReplyHeader.write(writer, { xid: Xid.notification, zxid, err: 0 })
  WatcherEvent.write(writer, { type, state: EVENT_STATE_CONNECTED, path })
  return frame(writer.finish())
}
