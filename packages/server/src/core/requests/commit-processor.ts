/**
 * Keeps each session's order (ZooKeeper 3.9 `CommitProcessor`): a read behind an uncommitted write
 * of its own session waits for that write; reads of other sessions do not. Where a session moves to
 * a new connection its queue stays, so that the first read there sees the writes sent over the old.
 *
 * Most of what a server of an ensemble delivers was asked of other servers: it is applied and
 * concerns no queue. What was asked here comes back as the object that was submitted, which knows
 * its queue, where this server orders; else as a txn with session and cxid of the one at the head.
 *
 * Invariant between calls: a queue is empty, or a write or sync that was submitted is at its head.
 */
import { OpCode, type TxnHeader } from '@baton/jute'
import { assert } from '@baton/runtime'
import type { Txn } from '../tree/txn.ts'
import type { FinalRequestProcessor } from './final-request-processor.ts'
import { SessionQueue, type Request } from './request.ts'
import type { ServingRole } from './serving-role.ts'

export class CommitProcessor {
  readonly #final: FinalRequestProcessor
  readonly #queues = new Map<bigint, SessionQueue>()
  readonly #largeBytesMin: number
  #outstandingCount = 0
  #largeBytes = 0

  /** `largeBytesMin`: a request above it is large. */
  constructor(final: FinalRequestProcessor, largeBytesMin: number) {
    this.#final = final
    this.#largeBytesMin = largeBytesMin
  }

  /** Requests without an answer, over all sessions. */
  get outstandingCount(): number {
    return this.#outstandingCount
  }

  /** The bytes of the large requests among them. */
  get largeBytes(): number {
    return this.#largeBytes
  }

  /** The queue of a session, made where there is none. */
  queueOf(sessionId: bigint): SessionQueue {
    let queue = this.#queues.get(sessionId)
    if (queue === undefined) {
      queue = new SessionQueue(sessionId)
      this.#queues.set(sessionId, queue)
    }
    queue.isOver = false
    return queue
  }

  /** A request that has no txn waits for its answer behind a write of its session. */
  enqueue(queue: SessionQueue, request: Request): void {
    assert(queue.length > 0, 'a read waits only behind a write')
    queue.push(request)
    queue.readsCount++
    this.#count(request, 1)
  }

  /** A write or sync takes its place in the session's order, then goes to be ordered globally. */
  submit(role: ServingRole, queue: SessionQueue, request: Request): void {
    queue.push(request)
    request.queue = queue
    this.#count(request, 1)
    role.submit(request)
  }

  /** The next in zxid order can no longer be lost: applies it, answers, lets later reads go on. */
  deliver(header: TxnHeader, txn: Txn, request = this.#requestOf(header, txn)): void {
    const queue = request?.queue
    if (queue === undefined) this.#final.apply(header, txn, undefined)
    else {
      assert(queue.peek() === request, 'deliveries keep the order in which a session submitted')
      this.#dequeue(queue)
      this.#final.apply(header, txn, request)
      this.#answerReads(queue)
    }
    if (header.type === OpCode.closeSession) this.forget(header.clientId)
  }

  /** Where the log does not say it: what waits here and the txn came of. */
  #requestOf(header: TxnHeader, txn: Txn): Request | undefined {
    const head = this.#queues.get(header.clientId)?.peek()
    if (head === undefined || !isOf(head, header)) return undefined
    head.header = header
    head.txn = txn
    return head
  }

  /** The session is gone: its queue is forgotten once nothing waits in it. */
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
   * Every write proposed before this sync was delivered. False where one that its own session sent
   * before it was not: then whoever ordered them did not keep their order.
   */
  deliverSync(request: Request): boolean {
    const queue = this.#queues.get(request.sessionId)
    if (queue?.peek() !== request) return false
    this.#dequeue(queue)
    this.#final.answerQueued(request)
    this.#answerReads(queue)
    return true
  }

  /** Empties every queue without an answer: the connections that asked were closed. */
  forgetSubmitted(): void {
    for (const [sessionId, queue] of this.#queues) {
      queue.clear()
      if (sessionId === 0n) this.#queues.delete(sessionId)
      else this.#dropIfDone(queue)
    }
    this.#outstandingCount = 0
    this.#largeBytes = 0
  }

  #count({ payload }: Request, sign: 1 | -1): void {
    this.#outstandingCount += sign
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
 * Whether the txn came of this request. A session that moved here may have writes under way that it
 * sent elsewhere, and a client may count its cxids from one again. What was ordered there was so
 * before the session was confirmed here, hence was logged here when this request was forwarded.
 * What this server itself ordered, when it led, has its zxid already.
 */
function isOf(head: Request, header: TxnHeader): boolean {
  if (head.header !== undefined) return head.header.zxid === header.zxid
  if (head.xid !== header.cxid || header.zxid <= head.afterZxid) return false
  return header.type === OpCode.error || header.type === head.type
}
