import type { ZkResult } from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'
import type { Breadcrumb } from './breadcrumb.ts'
import type { Outcome, SessionUser } from '../session/session-user.ts'
import { isAbsent } from '../session/zk-results.ts'

/** The evidence that our NameNode needs no fencing, which allows deleting our breadcrumb. */
export type InactivityProof = 'standbyConfirmed' | 'processGone'

const RELEASE: Outcome = { kind: 'release' }

interface Parts {
  readonly context: StepContext
  readonly breadcrumb: Breadcrumb
}

/*
 * Has our breadcrumb deleted while the controller leaves the election and still holds the lock
 * (Java: tryDeleteOwnBreadCrumbNode). If that is not done by `deadline`, the breadcrumb stays, which
 * only costs the next active an unnecessary fence.
 */
export class BreadcrumbRemoval implements SessionUser {
  readonly deadline: number
  phase: 'quitRead' | 'quitWrite' = 'quitRead'
  readonly #parts: Parts
  readonly #proof: InactivityProof
  /** True if the delete has been sent and not yet answered. */
  #isAsked = false

  constructor(parts: Parts, proof: InactivityProof, untilMs: number) {
    this.#parts = parts
    this.#proof = proof
    this.deadline = untilMs
  }

  start(): undefined {
    this.phase = 'quitRead'
    this.#parts.breadcrumb.read()
  }

  onReplyLost(): undefined {
    this.start()
  }

  onDeadline(): Outcome {
    return this.giveUp()
  }

  onReply(result: ZkResult): Outcome | undefined {
    const { breadcrumb, context } = this.#parts
    this.#isAsked = false
    if (isAbsent(result)) return RELEASE
    if (!result.ok) return this.giveUp()
    if (this.phase === 'quitWrite') {
      context.event({ kind: 'breadcrumbDeleted', proof: this.#proof })
      return RELEASE
    }
    // After the lease has run out, `onRead` refuses a breadcrumb that is not our own write, because
    // a new write would hide a takeover. A deletion hides none, so `false` skips that check.
    breadcrumb.onRead(result, false)
    if (!breadcrumb.delete()) return this.giveUp()
    this.phase = 'quitWrite'
    this.#isAsked = true
    return undefined
  }

  /** Reports that the breadcrumb stays. */
  giveUp(cause?: string): Outcome {
    const details = {
      ...(this.#isAsked && { isUnanswered: true as const }),
      ...(cause && { cause }),
    }
    this.#parts.context.event({ kind: 'breadcrumbKept', ...details })
    return RELEASE
  }
}
