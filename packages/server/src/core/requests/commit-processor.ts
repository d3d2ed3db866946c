/**
 * Keeps the requests of each session in order (ZooKeeper 3.9 `CommitProcessor`). A read waits for
 * earlier uncommitted writes of its own session, but not for those of other sessions. A session
 * keeps its queue when it moves to a new connection, so its next read sees the writes that it sent
 * over the old connection.
 *
 * In an ensemble, most txns come from clients of other servers, and are applied without touching a
 * queue. On a leader, a txn of a local client comes back with its `Request`, which points to the
 * queue. On a learner, the txn is matched with the head of the queue by session id and cxid.
 *
 * Invariant between calls: a queue is empty, or its head is a submitted write or sync.
 */
import { OpCode, type TxnHeader } from '@baton/jute'
import { assert, Fifo } from '@baton/runtime'
import type { Txn } from '../tree/txn.ts'
import type { FinalRequestProcessor } from './final-request-processor.ts'
import { SessionQueue, type Request } from './request.ts'
import type { ServingRole } from './serving-role.ts'

export class CommitProcessor {
  readonly #final: FinalRequestProcessor
  readonly #queues = new Map<bigint, SessionQueue>()
  readonly #largeBytesMin: number
  readonly #syncedZxid: () => number
  /** The writes that the other servers have committed before this one had synced them. */
  readonly #unsynced = new Fifo<{ readonly zxid: number; readonly bytes: number }>()
  #unsyncedBytes = 0
  #outstandingCount = 0
  #outstandingBytes = 0
  #largeBytes = 0

  /**
   * Creates the commit stage. Requests of more than `largeBytesMin` bytes count toward
   * `largeBytes`.
   */
  constructor(final: FinalRequestProcessor, largeBytesMin: number, syncedZxid: () => number) {
    this.#syncedZxid = syncedZxid
    this.#final = final
    this.#largeBytesMin = largeBytesMin
  }

  /** The number of unanswered requests of all sessions. */
  get outstandingCount(): number {
    return this.#outstandingCount
  }

  /** The total size of the unanswered requests. */
  get outstandingBytes(): number {
    return this.#outstandingBytes
  }

  /** The total size of the unanswered large requests. */
  get largeBytes(): number {
    return this.#largeBytes
  }

  /** Returns the total size of the answered writes that are not yet on this server's disk. */
  answeredUnsyncedBytes(): number {
    for (;;) {
      const oldest = this.#unsynced.peek()
      if (oldest === undefined || oldest.zxid > this.#syncedZxid()) return this.#unsyncedBytes
      this.#unsyncedBytes -= oldest.bytes
      this.#unsynced.shift()
    }
  }

  /** Returns the queue of a session, and creates it if necessary. */
  queueOf(sessionId: bigint): SessionQueue {
    let queue = this.#queues.get(sessionId)
    if (queue === undefined) {
      queue = new SessionQueue(sessionId)
      this.#queues.set(sessionId, queue)
    }
    queue.isOver = false
    return queue
  }

  /** Queues a request that needs no txn, such as a read, behind a write of its session. */
  enqueue(queue: SessionQueue, request: Request): void {
    assert(queue.length > 0, 'a read that waits must be queued behind a write')
    queue.push(request)
    queue.readsCount++
    this.#count(request, 1)
  }

  /** Adds a write or sync to its session's queue, and submits it to `role` to be ordered. */
  submit(role: ServingRole, queue: SessionQueue, request: Request): void {
    queue.push(request)
    request.queue = queue
    this.#count(request, 1)
    role.submit(request)
  }

  /** Applies the next committed txn, and answers its request and the reads that waited for it. */
  deliver(header: TxnHeader, txn: Txn, request = this.#findRequest(header, txn)): void {
    const queue = request?.queue
    if (queue === undefined) this.#final.apply(header, txn, undefined)
    else {
      assert(
        queue.peek() === request,
        'the requests of a session must be delivered in the order in which they were submitted',
      )
      this.#dequeue(queue)
      this.#countIfUnsynced(header, request?.payload.length ?? 0)
      this.#final.apply(header, txn, request)
      this.#answerReads(queue)
    }
    if (header.type === OpCode.closeSession) this.forget(header.clientId)
  }

  #countIfUnsynced({ zxid }: TxnHeader, bytes: number): void {
    if (zxid <= this.#syncedZxid()) return
    this.#unsyncedBytes = this.answeredUnsyncedBytes() + bytes
    this.#unsynced.push({ zxid, bytes })
  }

  /** Finds the waiting request that produced a txn, if the txn arrives without its request. */
  #findRequest(header: TxnHeader, txn: Txn): Request | undefined {
    const head = this.#queues.get(header.clientId)?.peek()
    if (head === undefined || !matchesTxn(head, header)) return undefined
    head.header = header
    head.txn = txn
    return head
  }

  /**
   * Drops the request queue of a closed session. If the queue still has requests, it is dropped
   * when the last one has been answered.
   */
  forget(sessionId: bigint): void {
    const queue = this.#queues.get(sessionId)
    if (queue === undefined) return
    queue.isOver = true
    this.#dropIfDone(queue)
  }

  #dropIfDone(queue: SessionQueue): void {
    if (queue.isOver && queue.length === 0) this.#queues.delete(queue.sessionId)
  }

  /**
   * Answers a `sync` request. The caller has applied every write that was proposed before it.
   * Returns false if an earlier request of the same session is still unanswered, which means that
   * the leader has sent its answers in the wrong order.
   */
  deliverSync(request: Request): boolean {
    const queue = this.#queues.get(request.sessionId)
    if (queue?.peek() !== request) return false
    this.#dequeue(queue)
    this.#final.answerQueued(request)
    this.#answerReads(queue)
    return true
  }

  /**
   * Empties the request queue of every session without replying. The caller must close the
   * connections that had queued requests.
   */
  forgetSubmitted(): void {
    for (const [sessionId, queue] of this.#queues) {
      queue.clear()
      if (sessionId === 0n) this.#queues.delete(sessionId)
      else this.#dropIfDone(queue)
    }
    this.#outstandingCount = 0
    this.#outstandingBytes = 0
    this.#largeBytes = 0
  }

  #count({ payload }: Request, sign: 1 | -1): void {
    this.#outstandingCount += sign
    this.#outstandingBytes += sign * payload.length
    if (payload.length > this.#largeBytesMin) this.#largeBytes += sign * payload.length
  }

  #dequeue(queue: SessionQueue): void {
    const request = queue.shift()
    if (request !== undefined) this.#count(request, -1)
    this.#dropIfDone(queue)
  }

  #answerReads(queue: SessionQueue): void {
    for (;;) {
      const next = queue.peek()
      if (next === undefined || next.queue !== undefined) return
      this.#dequeue(queue)
      queue.readsCount--
      this.#final.answerQueued(next)
    }
  }
}

/**
 * Returns true if the txn is the result of the request `head`. If this server ordered the request
 * as the leader, the request already has a zxid, and the zxids are compared.
 *
 * Otherwise the session id and the cxid must match, but that is not enough. A session that moved to
 * this server may still have writes in flight through its old server, and its client may have
 * restarted its cxids at 1. Those old writes have a zxid of at most `afterZxid`, so the txn's zxid
 * must be higher.
 */
function matchesTxn(head: Request, header: TxnHeader): boolean {
  if (head.header !== undefined) return head.header.zxid === header.zxid
  // A sync has no txn. One with its cxid comes from another handle of the session.
  if (head.type === OpCode.sync) return false
  if (head.xid !== header.cxid || header.zxid <= head.afterZxid) return false
  return header.type === OpCode.error || header.type === head.type
}
