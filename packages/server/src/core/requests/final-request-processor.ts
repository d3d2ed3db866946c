/**
 * Applies committed txns to the tree and writes the replies (ZooKeeper 3.9
 * `FinalRequestProcessor`).
 *
 * The tree queues a txn's watch events before the reply is written, so a client sees the events
 * first. A read is parsed directly from its frame, and its reply is written directly into the
 * connection's output. Every reply carries the zxid of the last txn applied on this server.
 */
import { ErrorCode, JuteError, OpCode, Xid } from '@baton/jute'
import type { TxnHeader } from '@baton/jute'
import { assert } from '@baton/runtime'
import type { AclRules } from '../tree/acl.ts'
import type { DataTree, TxnResult } from '../tree/data-tree.ts'
import type { Txn } from '../tree/txn.ts'
import type { Auditor } from './audit.ts'
import { operationOf, type AnsweredOperation } from './operations.ts'
import type { ReadLimits } from './read-operations.ts'
import { bodyReader, type ClientCnxn, type Request } from './request.ts'
import { writeResult } from './results.ts'

/** Callbacks for applied session txns. They are called for the sessions of all servers. */
export interface Applied {
  onSessionCreated(sessionId: bigint, timeoutMs: number): void
  /**
   * Is called when a closeSession txn is applied. It must close the session's connection, if any.
   */
  onSessionClosed(sessionId: bigint): void
}

export interface FinalOptions {
  readonly tree: DataTree
  readonly applied: Applied
  readonly aclRules: AclRules
  readonly readLimits: ReadLimits
  /** The audit log, or undefined if auditing is off. */
  readonly audit?: Auditor | undefined
  /** Is called after each successful read, with the request and the size of the reply's body. */
  readonly onRead?: (type: number, payload: Uint8Array, bodyBytes: number) => void
  /** The monotonic clock, which is used only to measure latencies. */
  readonly now: () => number
}

export class FinalRequestProcessor {
  tree: DataTree
  readonly aclRules: AclRules
  readonly readLimits: ReadLimits
  readonly #applied: Applied
  readonly #audit: Auditor | undefined
  readonly #onRead: FinalOptions['onRead']
  readonly #now: () => number

  constructor(options: FinalOptions) {
    this.tree = options.tree
    this.aclRules = options.aclRules
    this.readLimits = options.readLimits
    this.#applied = options.applied
    this.#audit = options.audit
    this.#onRead = options.onRead
    this.#now = options.now
  }

  /** Answers a read that no longer has to wait, or a sync whose earlier writes are applied. */
  answer(cnxn: ClientCnxn, xid: number, operation: AnsweredOperation, payload: Uint8Array): void {
    const reader = bodyReader(payload)
    const { type, rights, catchUp } = operation
    // After a reconnect, `setWatches` reports the watch events that the client has missed. Queue
    // those events first, because they must precede the reply.
    const catchUpCode =
      catchUp === undefined ? ErrorCode.ok : guarded(() => catchUp(this, cnxn, reader))
    // The reply to a ping always has the special ping xid, whatever the request had.
    const replyXid = type === OpCode.ping ? Xid.ping : xid
    const writer = cnxn.beginReply(replyXid, this.tree.lastProcessedZxid)
    const bodyAt = writer.length
    const code =
      catchUpCode === ErrorCode.ok
        ? guarded(() => operation.answer(this, cnxn, reader, writer, rights))
        : catchUpCode
    if (code === ErrorCode.ok) this.#onRead?.(type, payload, writer.length - bodyAt)
    cnxn.endReply(code)
  }

  /** Answers a request with a result code alone, without a txn and without reading the tree. */
  answerWithCode(cnxn: ClientCnxn, xid: number, type: number, verdict: number): void {
    cnxn.beginReply(xid, this.tree.lastProcessedZxid)
    cnxn.endReply(verdict)
    if (type === OpCode.closeSession) this.#closeSession(cnxn.sessionId, cnxn)
  }

  /**
   * Answers a request that waited for a write of its session. Skips the request if its connection
   * has closed, because a watch set for a closed connection would never be removed.
   */
  answerQueued(request: Request): void {
    const { cnxn, xid, type, verdict } = request
    if (cnxn === undefined || cnxn.isClosed) return
    if (verdict === undefined) {
      const operation = operationOf(type)
      assert(
        operation !== undefined && 'answer' in operation,
        `operation ${type} must define an answer`,
      )
      this.answer(cnxn, xid, operation, request.payload)
    } else this.answerWithCode(cnxn, xid, type, verdict)
    this.#onAnswered(cnxn, request)
  }

  /** Applies the next txn in zxid order. `request` is set if it was submitted on this server. */
  apply(header: TxnHeader, txn: Txn, request: Request | undefined): void {
    // Check only that the zxid grows. Missing txns are detected by the txn log and by Zab, which
    // know where each epoch begins.
    assert(
      header.zxid > this.tree.lastProcessedZxid,
      'txns must be applied in zxid order, and only once',
    )
    if (txn.type === OpCode.closeSession) {
      this.#audit?.onSessionClosing(header.clientId, txn.body?.paths2Delete ?? [], this.tree)
    }
    const result = this.tree.processTxn(header, txn)
    if (request !== undefined) this.#audit?.onApplied(request, txn, result)
    const cnxn = request?.cnxn
    if (txn.type === OpCode.createSession) {
      this.#applied.onSessionCreated(header.clientId, txn.body.timeOut)
      cnxn?.finishSessionInit()
    } else if (cnxn !== undefined && request !== undefined) {
      this.#reply(cnxn, request, result)
    }
    if (cnxn !== undefined && request !== undefined) this.#onAnswered(cnxn, request)
    if (txn.type !== OpCode.closeSession) return
    this.#closeSession(header.clientId, cnxn)
  }

  #closeSession(sessionId: bigint, cnxn: ClientCnxn | undefined): void {
    cnxn?.close('the client closed its session')
    this.#applied.onSessionClosed(sessionId)
  }

  #onAnswered(cnxn: ClientCnxn, request: Request): void {
    cnxn.onAnswered(request.xid, request.type, this.#now() - request.receivedMs)
  }

  #reply(cnxn: ClientCnxn, request: Request, result: TxnResult): void {
    const error = outerError(request, result)
    if (error === ErrorCode.sessionMoved) {
      // The session has moved, so close this connection without a reply. After a reply, the client
      // might keep using the connection (ZOOKEEPER-710).
      return cnxn.close('the session moved to another connection')
    }
    const writer = cnxn.beginReply(request.xid, this.tree.lastProcessedZxid)
    if (error === ErrorCode.ok) writeResult(writer, request.type, result)
    cnxn.endReply(error)
  }
}

/**
 * Returns the error code for the reply header. For a failed multi this is 0, because the errors are
 * reported in the results of its operations.
 */
function outerError(request: Request, result: TxnResult): number {
  const { txn } = request
  if (txn?.type === OpCode.error) return txn.body.err
  return txn?.type === OpCode.multi ? ErrorCode.ok : result.error
}

function guarded(run: () => number): number {
  try {
    return run()
  } catch (error) {
    if (error instanceof JuteError) return ErrorCode.marshallingError
    throw error
  }
}
