/**
 * The stages put together: a session's queue -> the role, which orders -> deliver -> apply, and
 * past them the reads. This is a core: what it is given is a frame and the time, what it does is
 * written into connections and handed to the role. While it has no role its driver gives it nothing
 * but what is to be delivered.
 *
 * Bounds: writes in progress by `globalOutstandingLimit`, and 64 MiB of them may wait for the disk; a
 * connection with a request in progress is read no further meanwhile. 128 reads of one connection may
 * wait behind a write. A txn may have twice `jute.maxbuffer`, since no follower takes a larger one; the
 * end of a session names only as many ephemerals as fit, and all go. Those of a connection stand in
 * `clients/server-cnxn.ts`.
 */
import { ErrorCode, JuteError, OpCode, type AnyType } from '@baton/jute'
import { assert } from '@baton/runtime'
import type { RequestThrottleValues } from '../../config/server-settings.ts'
import type { DataTree } from '../tree/data-tree.ts'
import { CommitProcessor } from './commit-processor.ts'
import { FinalRequestProcessor } from './final-request-processor.ts'
import type { FinalOptions } from './final-request-processor.ts'
import { operationOf, type Operation } from './operations.ts'
import { RequestThrottler } from './request-throttler.ts'
import { makesEphemeral } from './prep-operations.ts'
import { bodyReader, NO_PAYLOAD, Request } from './request.ts'
import type { ClientCnxn, SessionQueue } from './request.ts'
import type { ServingRole } from './serving-role.ts'

export interface PipelineOptions extends FinalOptions {
  /** Requests in progress, over all sessions, above which one with some is to wait. */
  readonly outstandingMax: number
  readonly requestThrottle: RequestThrottleValues
  /**
   * A session that only this server knows is to become one of the ensemble, since it makes an
   * ephemeral: `createSession` is submitted before this returns. False where that is not allowed.
   */
  readonly upgradeSession: (cnxn: SessionCnxn) => boolean
}

/** The time at which a turn's bytes were read. */
export interface TurnTime {
  /** Monotonic. */
  readonly nowMs: number
  readonly wallTimeMs: number
}

/** What a client sent, or what stands for it. */
interface Frame {
  readonly xid: number
  readonly type: number
  readonly payload: Uint8Array
  /** The queue of the client's session. */
  readonly queue: SessionQueue
  readonly time: TurnTime
}

/** A connection with its session's place in the order. */
export interface SessionCnxn extends ClientCnxn {
  readonly queue: SessionQueue | undefined
  /** The session is known to this server alone. */
  readonly isLocal: boolean
}

/** A connection is read no further while this many of its reads wait behind one of its writes. */
const QUEUED_READS_MAX = 128
/** … or while this much waits for the disk: a slow one must not cost the memory. */
const UNSYNCED_BYTES_MAX = 64 * 1024 * 1024

export class RequestPipeline {
  /** The role that orders the writes; undefined while there is none. */
  role: ServingRole | undefined
  readonly #final: FinalRequestProcessor
  /** The sessions' queues. */
  readonly commit: CommitProcessor
  readonly #upgradeSession: PipelineOptions['upgradeSession']
  readonly #outstandingMax: number
  /** undefined: nothing is held back. */
  readonly #throttler: RequestThrottler<SessionCnxn> | undefined

  constructor(options: PipelineOptions) {
    this.#upgradeSession = options.upgradeSession
    this.#outstandingMax = options.outstandingMax
    this.#final = new FinalRequestProcessor(options)
    const { requestThrottle } = options
    const { requestsMax, largeBytesMin } = requestThrottle
    const hasLarge = largeBytesMin > 0
    this.commit = new CommitProcessor(this.#final, hasLarge ? largeBytesMin : Infinity)
    if (requestsMax > 0 || hasLarge) {
      this.#throttler = new RequestThrottler(requestThrottle, this.commit)
    }
  }

  /** Whether a session with requests in progress is to send no more for now. */
  isFull(queue: SessionQueue, unsyncedBytes: number): boolean {
    if (queue.readsCount >= QUEUED_READS_MAX || unsyncedBytes > UNSYNCED_BYTES_MAX) return true
    return this.commit.outstandingCount >= this.#outstandingMax
  }

  get tree(): DataTree {
    return this.#final.tree
  }

  /** All that was applied so far is `tree`. */
  replaceTree(tree: DataTree): void {
    this.#final.tree = tree
  }

  /** A client's frame, at least eight bytes long. */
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
    // The end of a session only makes room.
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

  /** The connection's last request was not begun yet: no further frame is read. */
  isThrottled(cnxn: SessionCnxn): boolean {
    return this.#throttler?.has(cnxn) === true
  }

  /** Requests were answered: others may begin. */
  resumeThrottled(nowMs: number): void {
    this.#throttler?.resume(nowMs)
  }

  /** Nobody orders any more. What was not begun will not be: its clients ask elsewhere. */
  closeThrottled(): void {
    for (const cnxn of this.#throttler?.clear() ?? []) cnxn.close('its request was not begun')
  }

  #enqueue(cnxn: ClientCnxn, frame: Frame, verdict?: number): void {
    this.commit.enqueue(frame.queue, requestOf(cnxn, frame, undefined, verdict))
  }

  #submit(cnxn: SessionCnxn, operation: Operation, frame: Frame): void {
    const { body } = operation
    const record = body === undefined ? undefined : readBody(body, frame.payload)
    const verdict = this.#verdictOn(cnxn, operation, record)
    if (verdict === undefined) this.#order(frame.queue, requestOf(cnxn, frame, record, undefined))
    else this.#answerWithCode(cnxn, frame, verdict)
  }

  /** The answer to what is not to be ordered at all. */
  #verdictOn(cnxn: SessionCnxn, { type, body }: Operation, record: unknown): number | undefined {
    if (cnxn.isLocal) {
      // Nobody else knows the session.
      if (type === OpCode.closeSession) return ErrorCode.ok
      if (this.role?.name === 'read-only') return ErrorCode.notReadOnly
    }
    // As ZooKeeper: an unreadable multi still takes a zxid, an unreadable single write does not.
    const isUnreadable = body !== undefined && record === undefined && type !== OpCode.multi
    if (isUnreadable) return ErrorCode.marshallingError
    if (!cnxn.isLocal || !makesEphemeral(type, record) || this.#upgradeSession(cnxn))
      return undefined
    return ErrorCode.ephemeralOnLocalSession
  }

  #order(queue: SessionQueue, request: Request): void {
    assert(this.role !== undefined, 'requests come only while somebody orders them')
    this.commit.submit(this.role, queue, request)
  }

  /** No txn comes of it: it is answered like a read, behind what its session asked before. */
  #answerWithCode(cnxn: ClientCnxn, frame: Frame, verdict: number): void {
    if (frame.queue.length > 0) this.#enqueue(cnxn, frame, verdict)
    else this.#final.answerWithCode(cnxn, frame.xid, frame.type, verdict)
  }

  /** The connection's session, tracked already, becomes durable; then `finishSessionInit`. */
  createSession(cnxn: ClientCnxn, timeoutMs: number, time: TurnTime): void {
    const queue = this.commit.queueOf(cnxn.sessionId)
    const frame = { xid: 0, type: OpCode.createSession, payload: NO_PAYLOAD, queue, time }
    this.#order(queue, requestOf(cnxn, frame, { timeOut: timeoutMs }, undefined))
  }

  /** A local session joins the history; nobody waits for it but its own later requests. */
  upgradeSession(cnxn: ClientCnxn, timeoutMs: number, time: TurnTime): void {
    const record = { timeOut: timeoutMs }
    this.#submitOwn(cnxn.sessionId, OpCode.createSession, record, time, cnxn)
  }

  /** The server closes a session by itself: it expired, or nobody knows it. */
  closeSession(sessionId: bigint, time: TurnTime): void {
    this.#submitOwn(sessionId, OpCode.closeSession, undefined, time)
  }

  /** The checker of containers found one that may go. */
  deleteContainer(path: string, time: TurnTime): void {
    this.#submitOwn(0n, OpCode.deleteContainer, { path }, time)
  }

  /** `owner`: the connection in whose name this server asks; undefined: in its own. */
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

/** Written out: this is made for every write, and an object that is put together costs as much. */
function requestOf(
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

/** undefined: the bytes are not what the operation needs. */
function readBody(body: AnyType, payload: Uint8Array): unknown {
  try {
    return body.read(bodyReader(payload))
  } catch (error) {
    if (error instanceof JuteError) return undefined
    throw error
  }
}

/** An operation nobody may send: answered outside of the order, then the connection goes. */
function refuse(cnxn: ClientCnxn, xid: number): void {
  cnxn.beginReply(xid, -1)
  cnxn.endReply(ErrorCode.unimplemented)
  cnxn.reject('it sent an operation that does not exist')
}
