/**
 * Connects the stages of request processing. A write goes from its session's queue to the role,
 * which orders it, and is applied when it is committed. A read bypasses the role. This class does
 * no I/O: it gets frames and the time, writes replies into connections, and submits writes to the
 * role. Without a role, its driver only delivers txns.
 *
 * A connection waits, at most until its own requests in progress are answered, if:
 * - the server has `globalOutstandingLimit` requests in progress,
 * - more than 64 MiB of txns wait for the disk, or
 * - 128 reads of that connection wait behind a write.
 *
 * A request can also wait before it begins: see `hasTooManyBytes` and `obstacleToRead`.
 *
 * A txn may be at most twice `jute.maxbuffer`, because followers refuse larger ones. So a
 * closeSession txn lists only as many ephemeral znodes as fit, although all are deleted. The limits
 * of a single connection are in `clients/connections/server-cnxn.ts`.
 */
import { ErrorCode, JuteError, OpCode, type AnyType } from '@baton/jute'
import { assert } from '@baton/runtime'
import type { RequestThrottleValues } from '../../config/server-settings.ts'
import type { Session } from '../tree/session-tracker.ts'
import type { DataTree } from '../tree/data-tree.ts'
import { CommitProcessor } from './commit-processor.ts'
import { FinalRequestProcessor } from './final-request-processor.ts'
import type { FinalOptions } from './final-request-processor.ts'
import { isCostlyRead } from './large-reads.ts'
import { operationOf, type Operation } from './operations.ts'
import { RequestThrottler } from './request-throttler.ts'
import { makesEphemeral } from './prep-operations.ts'
import { bodyReader, NO_PAYLOAD, Request } from './request.ts'
import type { ClientCnxn, SessionQueue } from './request.ts'
import type { ServingRole } from './serving-role.ts'

export interface PipelineOptions extends FinalOptions {
  /**
   * When this many requests are in progress, the server takes no more from each session that is
   * still waiting for a reply.
   */
  readonly outstandingMax: number
  /** Returns the size of the logged txns that are not yet on this server's disk. */
  readonly unsyncedBytes: () => number
  /** Returns the zxid of the last txn that is on this server's disk. */
  readonly syncedZxid: () => number
  readonly requestThrottle: RequestThrottleValues
  /**
   * Upgrades a local session to a global one, because it is about to create an ephemeral znode.
   * Submits createSession before it returns. Returns false if upgrades are not allowed.
   */
  readonly upgradeSession: (cnxn: SessionCnxn) => boolean
}

/** The time at which the current iteration of the event loop read its input. */
export interface TurnTime {
  /** The time on the monotonic clock. */
  readonly nowMs: number
  readonly wallTimeMs: number
}

/**
 * A request frame that a client has sent, or that the server has built for a request of its own.
 */
interface Frame {
  readonly xid: number
  readonly type: number
  readonly payload: Uint8Array
  /** The queue of the client's session. */
  readonly queue: SessionQueue
  readonly time: TurnTime
}

/** A connection with the request queue of its session. */
export interface SessionCnxn extends ClientCnxn {
  session: Session | undefined
  readonly queue: SessionQueue | undefined
  /** Whether the session is a local session, which only this server knows. */
  readonly isLocal: boolean
  /** Is called when the session has moved to another server. */
  onMoved(sessionTimeoutMs: number): void
}

/** A connection waits when this many of its reads wait behind a write. */
const QUEUED_READS_MAX = 128
/**
 * When more than this many bytes of txns are not yet synced to disk, the server takes no more from
 * connections with requests in progress. This limits its memory use.
 */
const UNSYNCED_BYTES_MAX = 64 * 1024 * 1024
/**
 * Writes wait while the requests in progress and the unsynced txns exceed this size. Pings
 * between the servers must not wait long behind the requests. The txns count because the other
 * servers can commit them, while this one falls behind and loses its role after `syncLimit`.
 */
const OUTSTANDING_BYTES_MAX = 8 * 1024 * 1024

/** Returns true for as long as a request may not begin. */
export type Obstacle = () => boolean

export class RequestPipeline {
  /** The server's role, such as leader or follower, which orders writes. Undefined in elections. */
  role: ServingRole | undefined
  readonly #final: FinalRequestProcessor
  /** The stage that holds the queue of each session. */
  readonly commit: CommitProcessor
  readonly #upgradeSession: PipelineOptions['upgradeSession']
  readonly #outstandingMax: number
  readonly #unsyncedBytes: () => number
  /** The request throttler, or undefined if throttling is off. */
  readonly #throttler: RequestThrottler<SessionCnxn> | undefined

  constructor(options: PipelineOptions) {
    this.#upgradeSession = options.upgradeSession
    this.#outstandingMax = options.outstandingMax
    this.#unsyncedBytes = options.unsyncedBytes
    this.#final = new FinalRequestProcessor(options)
    const { requestThrottle } = options
    const { requestsMax, largeBytesMin } = requestThrottle
    const hasLarge = largeBytesMin > 0
    this.commit = new CommitProcessor(
      this.#final,
      hasLarge ? largeBytesMin : Infinity,
      options.syncedZxid,
    )
    if (requestsMax > 0 || hasLarge) {
      this.#throttler = new RequestThrottler(requestThrottle, this.commit)
    }
  }

  /** Whether a session that has requests in progress must wait before it sends more. */
  isFull(queue: SessionQueue): boolean {
    if (queue.readsCount >= QUEUED_READS_MAX) return true
    if (this.#unsyncedBytes() > UNSYNCED_BYTES_MAX) return true
    return this.commit.outstandingCount >= this.#outstandingMax
  }

  /**
   * Returns what keeps a read from beginning, if anything. A costly read is not queued behind a
   * write, because the commit would have to answer all such reads at once.
   */
  obstacleToRead({ queue }: SessionCnxn, payload: Buffer): Obstacle | undefined {
    if (queue === undefined || queue.length === 0) return undefined
    return isCostlyRead(this.tree, payload) ? () => queue.length > 0 : undefined
  }

  /**
   * Returns true if no write may begin. The unsynced txns count only as far as this server's clients
   * can have caused them. The clients of other servers do not wait here, and could keep the limit
   * exceeded forever.
   */
  readonly hasTooManyBytes = (): boolean => {
    const { outstandingBytes } = this.commit
    const ownBytes = outstandingBytes + this.commit.answeredUnsyncedBytes()
    return outstandingBytes + Math.min(ownBytes, this.#unsyncedBytes()) > OUTSTANDING_BYTES_MAX
  }

  get tree(): DataTree {
    return this.#final.tree
  }

  /** Replaces the tree, after a SNAP or a reload from disk. */
  replaceTree(tree: DataTree): void {
    this.#final.tree = tree
  }

  /** Handles a client's request frame, which must be at least eight bytes long. */
  onRequest(cnxn: SessionCnxn, payload: Buffer, time: TurnTime): void {
    const xid = payload.readInt32BE(0)
    const type = payload.readInt32BE(4)
    const operation = operationOf(type)
    const { queue } = cnxn
    switch (operation?.kind) {
      case 'read':
        if (queue === undefined) return
        if (queue.length > 0) return this.#enqueue(cnxn, { xid, type, payload, queue, time })
        this.#final.answer(cnxn, xid, operation, payload)
        return cnxn.onAnswered(xid, type, 0)
      case 'write':
      case 'sync':
        if (queue === undefined) return
        return this.#throttle(cnxn, operation, { xid, type, payload, queue, time })
      default:
        return refuse(cnxn, xid)
    }
  }

  #throttle(cnxn: SessionCnxn, operation: Operation, frame: Frame): void {
    const throttler = this.#throttler
    // closeSession is never throttled, because it frees resources.
    if (throttler === undefined || operation.type === OpCode.closeSession) {
      return this.#submit(cnxn, operation, frame)
    }
    throttler.submit(cnxn, {
      bytes: frame.payload.length,
      sinceMs: frame.time.nowMs,
      begin: () => this.#submit(cnxn, operation, frame),
      refuse: () => this.#answerWithCode(cnxn, frame, ErrorCode.throttledOp),
    })
  }

  /**
   * Returns true if the throttler is delaying the connection's last request. The server takes no
   * further request from the connection during that time.
   */
  isThrottled(cnxn: SessionCnxn): boolean {
    return this.#throttler?.has(cnxn) === true
  }

  /** Starts as many of the requests that the throttler has delayed as its limits now allow. */
  resumeThrottled(nowMs: number): void {
    this.#throttler?.resume(nowMs)
  }

  /** Closes the connections with throttled requests when the server stops leading or following. */
  closeThrottled(): void {
    for (const cnxn of this.#throttler?.clear() ?? [])
      cnxn.close('the server lost its role while the request was throttled')
  }

  #enqueue(cnxn: ClientCnxn, frame: Frame, verdict?: number): void {
    this.commit.enqueue(frame.queue, createRequest(cnxn, frame, undefined, verdict))
  }

  #submit(cnxn: SessionCnxn, operation: Operation, frame: Frame): void {
    const { body } = operation
    const record = body === undefined ? undefined : readBody(body, frame.payload)
    const verdict = this.#verdictOn(cnxn, operation, record)
    if (verdict === undefined)
      this.#order(frame.queue, createRequest(cnxn, frame, record, undefined))
    else this.#answerWithCode(cnxn, frame, verdict)
  }

  /** Returns the result code of a request that needs no txn, or undefined if it must be ordered. */
  #verdictOn(cnxn: SessionCnxn, { type, body }: Operation, record: unknown): number | undefined {
    if (cnxn.isLocal) {
      // No other server knows a local session, so closing it needs no txn.
      if (type === OpCode.closeSession) return ErrorCode.ok
      if (this.role?.name === 'read-only') return ErrorCode.notReadOnly
    }
    // As in ZooKeeper, a malformed multi gets a zxid, but a malformed single write does not.
    const isUnreadable = body !== undefined && record === undefined && type !== OpCode.multi
    if (isUnreadable) return ErrorCode.marshallingError
    if (!cnxn.isLocal || !makesEphemeral(type, record) || this.#upgradeSession(cnxn))
      return undefined
    return ErrorCode.ephemeralOnLocalSession
  }

  #order(queue: SessionQueue, request: Request): void {
    assert(this.role !== undefined, 'the server must have a role when a request is submitted')
    this.commit.submit(this.role, queue, request)
  }

  /** Answers a request without a txn. Like a read, it waits for earlier requests of its session. */
  #answerWithCode(cnxn: ClientCnxn, frame: Frame, verdict: number): void {
    if (frame.queue.length > 0) this.#enqueue(cnxn, frame, verdict)
    else this.#final.answerWithCode(cnxn, frame.xid, frame.type, verdict)
  }

  /**
   * Submits a createSession request for a new connection. When the txn is applied, the connection's
   * `finishSessionInit` is called, which sends the connect response.
   */
  createSession(cnxn: ClientCnxn, timeoutMs: number, time: TurnTime): void {
    const queue = this.commit.queueOf(cnxn.sessionId)
    const frame = { xid: 0, type: OpCode.createSession, payload: NO_PAYLOAD, queue, time }
    this.#order(queue, createRequest(cnxn, frame, { timeOut: timeoutMs }, undefined))
  }

  /**
   * Submits the createSession request that upgrades a local session to a global one. Only later
   * requests of the same session wait for its commit.
   */
  upgradeSession(cnxn: ClientCnxn, timeoutMs: number, time: TurnTime): void {
    const record = { timeOut: timeoutMs }
    this.#submitOwn(cnxn.sessionId, OpCode.createSession, record, time, cnxn)
  }

  /** Submits closeSession for a session that has expired or is unknown. */
  closeSession(sessionId: bigint, time: TurnTime): void {
    this.#submitOwn(sessionId, OpCode.closeSession, undefined, time)
  }

  /** Submits the deletion of a container or TTL znode for `ContainerManager`. */
  deleteContainer(path: string, time: TurnTime): void {
    this.#submitOwn(0n, OpCode.deleteContainer, { path }, time)
  }

  /**
   * Submits a request that the server makes itself, on behalf of the connection `owner` if given.
   */
  #submitOwn(
    sessionId: bigint,
    type: number,
    record: unknown,
    time: TurnTime,
    owner?: ClientCnxn,
  ): void {
    const request = new Request({
      cnxn: undefined,
      owner,
      ids: owner?.ids,
      sessionId,
      xid: 0,
      type,
      record,
      receivedMs: time.nowMs,
      wallTimeMs: time.wallTimeMs,
    })
    this.#order(this.commit.queueOf(sessionId), request)
  }
}

/**
 * Creates a `Request` from a frame. The fields are copied one by one, because this runs for every
 * write and an object spread would be too slow.
 */
function createRequest(
  cnxn: ClientCnxn,
  { xid, type, payload, time }: Frame,
  record: unknown,
  verdict: number | undefined,
): Request {
  return new Request({
    cnxn,
    owner: undefined,
    ids: undefined,
    sessionId: cnxn.sessionId,
    xid,
    type,
    record,
    payload,
    verdict,
    receivedMs: time.nowMs,
    wallTimeMs: time.wallTimeMs,
  })
}

/** Decodes the body of a request. Returns undefined if the body is malformed. */
function readBody(body: AnyType, payload: Uint8Array): unknown {
  try {
    return body.read(bodyReader(payload))
  } catch (error) {
    if (error instanceof JuteError) return undefined
    throw error
  }
}

/** Answers an unknown operation at once, ahead of queued requests, and closes the connection. */
function refuse(cnxn: ClientCnxn, xid: number): void {
  cnxn.beginReply(xid, -1)
  cnxn.endReply(ErrorCode.unimplemented)
  cnxn.reject('the client sent an unknown operation')
}
