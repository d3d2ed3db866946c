import type { FailureKind } from '../events.ts'
import type { ZkResult } from '../inputs-and-effects.ts'
import type { FailedAttempt } from './retry-backoff.ts'

/**
 * A component that has exclusive use of the ZooKeeper session for a while. It knows neither the
 * `Election` that owns it nor the other users. It gets the facts that it needs as an argument, and
 * returns an outcome when the owner has to act. Undefined means that it goes on.
 */
export interface SessionUser {
  /** The name of the current phase, for the status report. */
  readonly phase: string
  /** The time at which `onDeadline` must be called. */
  readonly deadline?: number
  onDeadline?(): Outcome | undefined
  /** Handles the reply to the user's pending request. */
  onReply(result: ZkResult, facts: ElectionFacts): Outcome | undefined
  /** Called after a reconnect, or when a request that ZooKeeper did not accept can be repeated. */
  onReplyLost(): Outcome | undefined
}

/** What a user of the session needs to know about the other components of the election. */
export interface ElectionFacts {
  /** True if this controller has kept the lock for the active role of its NameNode. */
  readonly holdsRole: boolean
  /** False if an operator may have activated a NameNode that the breadcrumb does not name. */
  readonly isBreadcrumbUpToDate: boolean
  /** True if ZooKeeper may have lost the breadcrumb, so that its absence proves nothing. */
  readonly mayHaveLostBreadcrumb: boolean
  /** True if a doubtful breadcrumb was compared with the NameNodes just before this activation. */
  readonly hasAskedOthers: boolean
  /** True if another NameNode may have replaced ours without its knowledge. */
  readonly hasLeaseRunOut: boolean
}

export type ActivationStage = 'readingBreadcrumb' | 'fencing' | 'writingBreadcrumb' | 'activating'

/** How an attempt to make our NameNode active has ended. */
export interface AttemptResult {
  readonly isActive: boolean
  readonly text: string
  readonly failure?: FailureKind
}

/** What the election must do next. `attempt` is present if an activation has ended. */
export type Outcome =
  /** Nobody holds the lock. Create it, if this controller may. */
  | { readonly kind: 'vacant' }
  /** This session has won the lock. Use it. */
  | { readonly kind: 'won' }
  /** Another controller holds the lock. Send our NameNode to standby. */
  | { readonly kind: 'standby' }
  /** The stored session of a restarted controller still holds the lock. */
  | { readonly kind: 'resumed' }
  /** Keep the lock and watch it, because our NameNode has the active role. */
  | { readonly kind: 'keep'; readonly attempt?: AttemptResult }
  /** Close the session, which releases the lock. */
  | { readonly kind: 'release' }
  /** Try again after a backoff. Release the lock meanwhile, unless `keepsLock` is true. */
  | {
      readonly kind: 'retry'
      readonly failure: FailedAttempt
      readonly keepsLock: boolean
      readonly attempt?: AttemptResult
    }
  /** Pass the session and the lock to another user. */
  | { readonly kind: 'pass'; readonly to: 'activation' | 'pausedElection' }
  /** This session no longer holds the lock, or may have expired. Revoke the activation. */
  | { readonly kind: 'lost'; readonly attempt: AttemptResult }
  /** The activation that lost the lock is revoked. Find out who holds the lock now. */
  | { readonly kind: 'revoked' }
