/** A request on its way through the stages (ZooKeeper 3.9 `Request`). */
import { Reader, type Id, type TxnHeader, type Writer } from '@baton/jute'
import { Fifo } from '@baton/runtime'
import type { Txn } from '../tree/txn.ts'
import type { Watcher } from '../tree/watch-manager.ts'

/** What the stages need of a client's connection. */
export interface ClientCnxn extends Watcher {
  readonly sessionId: bigint
  readonly ids: readonly Id[]
  /** Nothing reaches it any more, and nothing must be left for it. */
  readonly isClosed: boolean
  /** Starts a reply; its body is written to the writer returned, then `endReply` must follow. */
  beginReply(xid: number, zxid: number): Writer
  /** Ends the reply begun last. A code other than 0 drops the body. */
  endReply(error: number): void
  /** A request of it was answered, `latencyMs` after it came; for statistics. */
  onAnswered(xid: number, type: number, latencyMs: number): void
  /** The answer to a connect request, after its createSession was applied. */
  finishSessionInit(): void
  /** Sends what is queued, then closes. */
  close(reason: string): void
  /** Closes it for what the client did, with a warning. `fields` hold what differs each time. */
  reject(reason: string, fields?: object): void
}

export interface RequestOptions {
  readonly cnxn: ClientCnxn | undefined
  /** Default: `cnxn`. */
  readonly owner?: object | undefined
  /** Default: those of `cnxn`. */
  readonly ids?: readonly Id[] | undefined
  readonly sessionId: bigint
  readonly xid: number
  readonly type: number
  readonly record?: unknown
  /** The frame it came in; the body starts behind the eight bytes of its header. */
  readonly payload?: Uint8Array | undefined
  readonly verdict?: number | undefined
  readonly receivedMs: number
  readonly wallTimeMs: number
}

export class Request {
  /** A client of this very server; undefined for what a learner or the server itself asks. */
  readonly cnxn: ClientCnxn | undefined
  /** The connection or learner that must own the session; undefined for the server itself. */
  readonly owner: object | undefined
  /** The client's identities, as far as they were proven. */
  readonly ids: readonly Id[]
  readonly sessionId: bigint
  readonly xid: number
  readonly type: number
  /** The decoded body of a write; undefined where it was not to be decoded. */
  readonly record: unknown
  readonly payload: Uint8Array
  /** A code of `ErrorCode`: nothing is carried out, and this is the answer, in its session's order. */
  readonly verdict: number | undefined
  /** Monotonic. */
  readonly receivedMs: number
  readonly wallTimeMs: number
  /** Set by prepare. */
  header: TxnHeader | undefined
  txn: Txn | undefined
  /** The request's txn has a larger zxid: this one was logged when the request was forwarded. */
  afterZxid = 0
  /** Where it waits until it is delivered; undefined: nobody here waits for that. */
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

/** One session's requests in the order they came, the oldest first. */
export class SessionQueue extends Fifo<Request> {
  readonly sessionId: bigint
  /** Reads among them. */
  readsCount = 0
  /** The session has ended: the queue goes with the last request. */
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

/** Of a request that came in no frame. */
export const NO_PAYLOAD = new Uint8Array(0)
const NO_IDS: readonly Id[] = []
const REQUEST_HEADER_BYTES = 8

/** A reader behind the request header. */
export function bodyReader(payload: Uint8Array): Reader {
  return new Reader(payload, REQUEST_HEADER_BYTES)
}

/** What a frame has behind the request header. */
export function bodyOf(payload: Uint8Array): Uint8Array {
  return payload.subarray(REQUEST_HEADER_BYTES)
}

/** A session id or other number of 64 bits without a sign, as Java's `Long.toHexString`. */
export function toHexString(id: bigint): string {
  return `0x${BigInt.asUintN(64, id).toString(16)}`
}
