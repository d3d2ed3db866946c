/**
 * Turns a write request into a txn (ZooKeeper 3.9 `PrepRequestProcessor`).
 *
 * The write is checked against the tree plus all txns that are proposed but not yet applied. The
 * txn contains only results, such as the new version and the final path. Applying it needs no
 * checks, and applying it twice is harmless. A refused write still gets a zxid and is logged as an
 * error txn, so that every server reports the same result.
 *
 * The checks of each operation are in `prep-operations.ts`.
 */
import { ErrorCode, OpCode } from '@baton/jute'
import type { ACL } from '@baton/jute'
import { assert } from '@baton/runtime'
import { permits } from '../tree/acl.ts'
import type { DataTree } from '../tree/data-tree.ts'
import type { SessionTracker } from '../tree/session-tracker.ts'
import type { Txn } from '../tree/txn.ts'
import { OutstandingChanges } from './outstanding-changes.ts'
import { operationOf } from './operations.ts'
import type { Outcome, PrepContext, PrepRules, PrepState } from './prep-operations.ts'
import { QuotaCheck, type QuotaRules } from './quota-check.ts'
import type { Request } from './request.ts'

export interface PrepOptions extends PrepRules {
  readonly tree: DataTree
  readonly sessions: Pick<SessionTracker, 'check' | 'get'>
  /** The last zxid in the log; the next txn takes the one after it. */
  readonly lastZxid: number
  readonly quotaRules: QuotaRules
}

export class PrepRequestProcessor implements PrepState {
  readonly changes: OutstandingChanges
  readonly quotas: QuotaCheck
  readonly rules: PrepRules
  readonly #sessions: PrepOptions['sessions']
  #lastZxid: number

  constructor(options: PrepOptions) {
    this.changes = new OutstandingChanges(options.tree)
    this.rules = options
    this.quotas = new QuotaCheck(options.tree, options.quotaRules)
    this.#sessions = options.sessions
    this.#lastZxid = options.lastZxid
  }

  /** The zxid of the most recently prepared txn. */
  get lastZxid(): number {
    return this.#lastZxid
  }

  /** Assigns the next zxid to the request, and sets its `header` and `txn`. */
  prepare(request: Request): void {
    assert(request.txn === undefined, 'a request must be prepared only once')
    const zxid = ++this.#lastZxid
    const outcome = this.#outcome(request, zxid)
    const txn: Txn = typeof outcome === 'number' ? errorTxn(outcome) : outcome
    request.txn = txn
    request.header = {
      clientId: request.sessionId,
      cxid: request.xid,
      zxid,
      time: request.wallTimeMs,
      type: txn.type,
    }
  }

  /** Drops the outstanding changes up to `zxid`, because the tree now contains them. */
  applied(zxid: number): void {
    this.changes.applied(zxid)
    this.quotas.applied(zxid)
  }

  rollback(zxid: number): void {
    this.changes.rollback(zxid)
    this.quotas.rollback(zxid)
  }

  #outcome(request: Request, zxid: number): Outcome {
    const { owner, type, record } = request
    const operation = operationOf(type)
    if (owner !== undefined && operation?.kind !== 'session') {
      const refused = this.#sessions.check(request.sessionId, owner)
      // As in ZooKeeper, the connection that a session has left may still close it.
      const isClosing = refused === ErrorCode.sessionMoved && type === OpCode.closeSession
      if (refused !== ErrorCode.ok && !isClosing) return refused
    }
    // A learner should forward only writes, but ZooKeeper before 3.9.3 also forwards a `check` that
    // is not part of a multi.
    if (operation?.kind !== 'write' && operation?.kind !== 'session') return ErrorCode.unimplemented
    // A learner has forwarded a request whose body cannot be decoded. Produce an error txn, because
    // the learner's client still needs a reply.
    if (record === undefined && operation.body !== undefined) return ErrorCode.marshallingError
    const context: PrepContext = {
      zxid,
      sessionId: request.sessionId,
      ids: request.ids,
      aclRoom: { bytes: this.rules.frameBytesMax / 2 },
      fromClient: owner !== undefined,
    }
    return operation.prepare(this, record, context, operation)
  }

  prepareOne(type: number, record: unknown, context: PrepContext): Outcome {
    const operation = operationOf(type)
    assert(operation !== undefined && 'prepare' in operation, `operation ${type} must be a write`)
    return operation.prepare(this, record, context, operation)
  }

  markClosing(sessionId: bigint): void {
    const session = this.#sessions.get(sessionId)
    if (session !== undefined) session.closing = true
  }

  isGlobal(sessionId: bigint): boolean {
    return this.#sessions.get(sessionId) !== undefined
  }

  allows(acl: readonly ACL[], rights: number, context: PrepContext): boolean {
    const { skipAcl, aclSchemes } = this.rules.aclRules
    return skipAcl || !context.fromClient || permits(acl, rights, context.ids, aclSchemes)
  }
}

function errorTxn(err: number): Txn {
  return { type: OpCode.error, body: { err } }
}
