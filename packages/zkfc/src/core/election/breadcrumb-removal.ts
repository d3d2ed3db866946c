import { sameBytes } from '@baton/runtime'
import type { ZkResult } from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'
import { isAbsent } from './zk-session.ts'
import type { SessionLender, SessionUser } from './zk-session.ts'

/** The evidence that our NameNode needs no fencing, which allows deleting our breadcrumb. */
export type InactivityProof = 'standbyConfirmed' | 'processGone'

/*
 * Deletes our breadcrumb while the controller leaves the election and still holds the lock (Java:
 * tryDeleteOwnBreadCrumbNode). The breadcrumb must contain our own data, and is deleted at the
 * version that was read. If that is not done by `untilMs`, the breadcrumb stays, which only costs
 * the next active an unnecessary fence.
 */
export class BreadcrumbRemoval implements SessionUser {
  phase: 'quitRead' | 'quitWrite' = 'quitRead'
  readonly ownsBreadcrumb = true
  readonly deadline: number
  readonly #context: StepContext
  readonly #elector: SessionLender
  readonly #proof: InactivityProof
  /** True if the delete has been sent and not yet answered. */
  #isAsked = false

  constructor(
    context: StepContext,
    elector: SessionLender,
    { proof, untilMs }: { readonly proof: InactivityProof; readonly untilMs: number },
  ) {
    this.#context = context
    this.#elector = elector
    this.#proof = proof
    this.deadline = untilMs
  }

  start(): void {
    this.phase = 'quitRead'
    this.#elector.session.ask({ op: 'getData', path: 'crumb' })
  }

  onAnswerLost(): void {
    this.start()
  }

  onTick(): void {
    this.#keep()
  }

  onReply(result: ZkResult): void {
    this.#isAsked = false
    if (isAbsent(result)) return this.#elector.releaseLock()
    if (!result.ok) return this.#keep()
    if (this.phase === 'quitWrite') {
      this.#context.event({ kind: 'breadcrumbDeleted', proof: this.#proof })
      return this.#elector.releaseLock()
    }
    const { data = new Uint8Array(0), version } = result
    if (version === undefined || !sameBytes(data, this.#elector.state.ownData)) return this.#keep()
    this.phase = 'quitWrite'
    this.#isAsked = true
    this.#elector.session.ask({ op: 'delete', path: 'crumb', version })
  }

  #keep(): void {
    this.#reportKept()
    this.#elector.releaseLock()
  }

  onSessionGone(cause: string): void {
    this.#reportKept(cause)
  }

  #reportKept(cause?: string): void {
    const isUnanswered = this.#isAsked ? { isUnanswered: true as const } : {}
    const why = cause === undefined ? {} : { cause }
    this.#context.event({ kind: 'breadcrumbKept', ...isUnanswered, ...why })
  }
}
