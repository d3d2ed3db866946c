/**
 * Applies what was ordered and answers (ZooKeeper 3.9 `FinalRequestProcessor`).
 *
 * A delivered txn goes to the tree, which queues its watch events on the connections before it
 * returns; only then is the reply written, behind them. A read takes its request straight from the
 * frame and writes its reply straight into the connection's output. The zxid of every reply is that of the newest txn applied here.
 */
import { ErrorCode, JuteError, OpCode, Xid } from '@baton/jute'
import type { TxnHeader } from '@baton/jute'
import { assert } from '@baton/runtime'
import type { AclRules } from '../tree/acl.ts'
import type { DataTree, TxnResult } from '../tree/data-tree.ts'
import type { Txn } from '../tree/txn.ts'
import type { Auditor } from './audit.ts'
import { operationOf, type AnsweredOperation } from './operations.ts'
import { bodyReader, type ClientCnxn, type Request } from './request.ts'
import { writeResult } from './results.ts'

/** What becomes of sessions, of whichever server's clients they are. */
export interface Applied {
  onSessionCreated(sessionId: bigint, timeoutMs: number): void
  /** The session's connection, if any, is to be closed. */
  onSessionClosed(sessionId: bigint): void
}

export interface FinalOptions {
  readonly tree: DataTree
  readonly applied: Applied
  readonly aclRules: AclRules
  /** undefined: nobody keeps an audit log. */
  readonly audit?: Auditor | undefined
  /** Is called after each successful read, with the request and the size of the reply's body. */
  readonly onRead?: (type: number, payload: Uint8Array, bodyBytes: number) => void
  /** Monotonic; for latencies only. */
  readonly now: () => number
}

export class FinalRequestProcessor {
  tree: DataTree
  readonly aclRules: AclRules
  readonly #applied: Applied
  readonly #audit: Auditor | undefined
  readonly #onRead: FinalOptions['onRead']
  readonly #now: () => number

  constructor(options: FinalOptions) {
    this.tree = options.tree
    this.aclRules = options.aclRules
    this.#applied = options.applied
    this.#audit = options.audit
    this.#onRead = options.onRead
    this.#now = options.now
  }

  /** A read that nothing holds back, or a sync behind all writes proposed before it. */
  answer(cnxn: ClientCnxn, xid: number, operation: AnsweredOperation, payload: Uint8Array): void {
    const reader = bodyReader(payload)
    const { type, rights, catchUp } = operation
    // Missed watch events must be in the output before the reply is begun.
    const told = catchUp === undefined ? ErrorCode.ok : guarded(() => catchUp(this, cnxn, reader))
    // A ping's answer has the xid of pings, whatever the request's was.
    const replyXid = type === OpCode.ping ? Xid.ping : xid
    const writer = cnxn.beginReply(replyXid, this.tree.lastProcessedZxid)
    const bodyAt = writer.offset
    const code =
      told === ErrorCode.ok
        ? guarded(() => operation.answer(this, cnxn, reader, writer, rights))
        : told
    if (code === ErrorCode.ok) this.#onRead?.(type, payload, writer.offset - bodyAt)
    cnxn.endReply(code)
  }

  /** Answers a request that is decided without a txn or a look at the tree. */
  answerWithCode(cnxn: ClientCnxn, xid: number, type: number, verdict: number): void {
    cnxn.beginReply(xid, this.tree.lastProcessedZxid)
    cnxn.endReply(verdict)
    if (type === OpCode.closeSession) this.#closeSession(cnxn.sessionId, cnxn)
  }

  /**
   * Answers a request that waited for a write of its session. Its connection may have closed meanwhile,
   * and a watch left for it then would stay for ever.
   */
  answerQueued(request: Request): void {
    const { cnxn, xid, type, verdict } = request
    if (cnxn === undefined || cnxn.isClosed) return
    if (verdict === undefined) {
      const operation = operationOf(type)
      assert(operation !== undefined && 'answer' in operation, `operation ${type} has an answer`)
      this.answer(cnxn, xid, operation, request.payload)
    } else this.answerWithCode(cnxn, xid, type, verdict)
    this.#onAnswered(cnxn, request)
  }

  /** The next txn in zxid order; `request`, where a client of this server asked for it. */
  apply(header: TxnHeader, txn: Txn, request: Request | undefined): void {
    // Log and Zab, which know the epochs, see to it that no txn is missing.
    assert(header.zxid > this.tree.lastProcessedZxid, 'txns are applied in zxid order, once')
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
      // An answer would let the client go on over the wrong connection (ZOOKEEPER-710).
      return cnxn.close('the session moved to another connection')
    }
    const writer = cnxn.beginReply(request.xid, this.tree.lastProcessedZxid)
    if (error === ErrorCode.ok) writeResult(writer, request.type, result)
    cnxn.endReply(error)
  }
}

/** A multi whose parts failed is itself answered with 0. */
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
