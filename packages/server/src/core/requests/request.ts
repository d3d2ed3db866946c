/** A request as it passes through the stages of the pipeline (ZooKeeper 3.9 `Request`). */
import { Reader, type Id, type TxnHeader, type Writer } from '@baton/jute'
import { Fifo } from '@baton/runtime'
import type { Txn } from '../tree/txn.ts'
import type { Watcher } from '../tree/watch-manager.ts'

/** The part of a client connection that the pipeline uses. */
export interface ClientCnxn extends Watcher {
  readonly ids: readonly Id[]
  /** Whether the connection is closed. No watch may be set for a closed connection. */
  readonly isClosed: boolean
  /** Starts a reply and returns the writer for its body. The caller must then call `endReply`. */
  beginReply(xid: number, zxid: number): Writer
  /** Completes the current reply. A code other than 0 discards the body. */
  endReply(error: number): void
  /** Records in the statistics that a request was answered after `latencyMs`. */
  onAnswered(xid: number, type: number, latencyMs: number): void
  /** Sends the connect response, after the createSession txn has been applied. */
  finishSessionInit(): void
  /** Closes the connection and logs a warning. `fields` has the details that vary between calls. */
  reject(reason: string, fields?: object): void
}

export interface RequestOptions {
  readonly cnxn: ClientCnxn | undefined
  /** The owner of the session. The default is `cnxn`. */
  readonly owner?: object | undefined
  /** The client's identities. The default is those of `cnxn`. */
  readonly ids?: readonly Id[] | undefined
  readonly sessionId: bigint
  readonly xid: number
  readonly type: number
  readonly record?: unknown
  /** The frame of the request. The body starts after the eight bytes of the header. */
  readonly payload?: Uint8Array | undefined
  readonly verdict?: number | undefined
  readonly receivedMs: number
  readonly wallTimeMs: number
}

export class Request {
  /** The client's connection, or undefined for a request of a learner or of the server itself. */
  readonly cnxn: ClientCnxn | undefined
  /**
   * The connection or learner that sent the request. The request is refused unless this is still
   * the owner of the session. Undefined for the server's own requests.
   */
  readonly owner: object | undefined
  /** The identities that the client has authenticated. */
  readonly ids: readonly Id[]
  readonly sessionId: bigint
  readonly xid: number
  readonly type: number
  /** The decoded body of a write, or undefined if there is none or it is malformed. */
  readonly record: unknown
  readonly payload: Uint8Array
  /**
   * If set, the request is not executed. It is answered with this `ErrorCode` after the earlier
   * requests of its session.
   */
  readonly verdict: number | undefined
  /** The time of arrival, on the monotonic clock. */
  readonly receivedMs: number
  readonly wallTimeMs: number
  /** The prepare stage sets `header` and `txn`. */
  header: TxnHeader | undefined
  txn: Txn | undefined
  /**
   * If this server is a learner, its last logged zxid at the time when it forwarded the request to
   * the leader. The request's txn is sure to get a higher zxid.
   */
  afterZxid = 0
  /** The session queue in which a submitted request waits, or undefined if it is in none. */
  queue: SessionQueue | undefined

  constructor(options: RequestOptions) {
    this.cnxn = options.cnxn
    this.owner = options.owner ?? options.cnxn
    this.ids = options.ids ?? options.cnxn?.ids ?? NO_IDS
    this.sessionId = options.sessionId
    this.xid = options.xid
    this.type = options.type
    this.record = options.record
    this.payload = options.payload ?? NO_PAYLOAD
    this.verdict = options.verdict
    this.receivedMs = options.receivedMs
    this.wallTimeMs = options.wallTimeMs
  }
}

/** The unanswered requests of one session, oldest first. */
export class SessionQueue extends Fifo<Request> {
  readonly sessionId: bigint
  /** The number of reads in the queue. */
  readsCount = 0
  /** Whether the session has ended. The queue is then dropped as soon as it is empty. */
  isOver = false

  constructor(sessionId: bigint) {
    super()
    this.sessionId = sessionId
  }

  clear(): void {
    this.readsCount = 0
    this.takeAll()
  }
}

/** The payload of a request that the server has made itself. */
export const NO_PAYLOAD = new Uint8Array(0)
const NO_IDS: readonly Id[] = []
const REQUEST_HEADER_BYTES = 8

/** Returns a reader that is positioned after the request header. */
export function bodyReader(payload: Uint8Array): Reader {
  return new Reader(payload, REQUEST_HEADER_BYTES)
}

/** Returns the bytes of a frame that follow the request header. */
export function bodyOf(payload: Uint8Array): Uint8Array {
  return payload.subarray(REQUEST_HEADER_BYTES)
}

/** Formats a 64-bit value as unsigned hexadecimal with `0x`, as ZooKeeper prints session ids. */
export function toHexString(id: bigint): string {
  return `0x${BigInt.asUintN(64, id).toString(16)}`
}

/** A txn in the log that is not yet applied to the tree. */
export interface LogEntry {
  readonly header: TxnHeader
  readonly txn: Txn
  /** The original request, if this server proposed the txn. */
  readonly request: Request | undefined
}
