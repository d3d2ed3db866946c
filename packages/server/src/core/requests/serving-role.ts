/**
 * The interface of the role that currently orders this server's writes. A standalone server orders
 * them itself and needs only its own log. A leader needs a quorum. A learner forwards them to its
 * leader. A read-only server refuses them.
 *
 * Each submitted write comes back through `Deliveries` once, in zxid order, and only after it is
 * committed. If the role ends first, the write may never come back.
 */
import type { TxnHeader } from '@baton/jute'
import { assert } from '@baton/runtime'
import type { Txn } from '../tree/txn.ts'
import type { Request } from './request.ts'

/**
 * Describes a leader that logs a txn (a "claim") before it lets a session move to a new connection
 * (see `Proposer`).
 */
export interface KeptClaims {
  /** The leader's epoch. */
  readonly epoch: number
  /**
   * The epoch of the leader's history at the time of its election. No leader has served clients in
   * any epoch between `historyEpoch` and `epoch`. If one had, a quorum would have adopted that
   * newer epoch, and a member of that quorum would have won the election instead.
   */
  readonly historyEpoch: number
}

export interface ServingRole {
  readonly name: 'standalone' | 'leader' | 'follower' | 'observer' | 'read-only'
  /**
   * Set if the leader logs a txn whenever a session moves to a new connection. Undefined for a Java
   * leader, which does not.
   */
  readonly claims?: KeptClaims | undefined
  /**
   * Set for a leader. Returns the number of milliseconds for which a learner may have heard from a
   * client without having reported it yet.
   */
  readonly reportLagMs?: (() => number) | undefined
  /** Submits a write, or a sync. A sync is ordered like a write but produces no txn. */
  submit(request: Request): void
  /**
   * Asks the leader whether a session is alive, and makes this server its owner. The answer arrives
   * through `onRevalidated`, after the results of the session's earlier requests.
   *
   * Set `keeps` for a connection that stayed open during an election and wants to keep its session.
   * The leader refuses that if the session has since moved to another connection, because the
   * client has then abandoned the old one.
   */
  revalidate(sessionId: bigint, timeoutMs: number, keeps?: boolean): void
}

/** Whether the role creates txns and expires sessions, as a leader or a standalone server does. */
export function isOrdering({ name }: ServingRole): boolean {
  return name === 'standalone' || name === 'leader'
}

/** The role of a server without a quorum. It accepts no writes, and all its sessions are local. */
export const READ_ONLY_ROLE: ServingRole = {
  name: 'read-only',
  submit: request =>
    assert(false, `operation ${request.type} must be refused before it is submitted`),
  revalidate: () =>
    assert(false, 'a read-only server must refuse global sessions without revalidating them'),
}

/** The callbacks through which a role returns its results. */
export interface Deliveries {
  /**
   * Delivers the next committed txn in zxid order. `request` is the submitted or forwarded request,
   * if the role has it. Otherwise the waiting request is looked up by session id and cxid.
   */
  deliver(header: TxnHeader, txn: Txn, request?: Request): void
  /** Answers a sync. Returns false if an earlier write of its session has not been delivered. */
  deliverSync(request: Request): boolean
  /**
   * Delivers the answer to `ServingRole.revalidate`, which says whether a session that a client
   * wants to resume is still valid.
   */
  onRevalidated(sessionId: bigint, valid: boolean, keeps?: boolean): void
}
