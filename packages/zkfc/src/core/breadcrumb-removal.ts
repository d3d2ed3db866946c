import { sameBytes } from '@baton/runtime'
import type { ZkResult } from './inputs-and-effects.ts'
import type { StepContext } from './step-context.ts'
import { isAbsent } from './zk-session.ts'
import type { SessionLender, SessionUser } from './zk-session.ts'

/** Why nobody needs to fence us, so that our breadcrumb may go. */
export type CrumbProof = 'standbyConfirmed' | 'processGone'

/*
 * On the way out of the election, with the lock still in hand: our breadcrumb is deleted, where there
 * is a proof that nobody needs to fence us (Java: tryDeleteOwnBreadCrumbNode). It must be our own
 * bytes, and is deleted at the version read. All that is bounded: at `untilMs` it stays, which costs
 * the next active a fence and nothing else.
 */
export class BreadcrumbRemoval implements SessionUser {
  phase: 'quitRead' | 'quitWrite' = 'quitRead'
  readonly ownsCrumb = true
  readonly deadline: number
  readonly #context: StepContext
  readonly #elector: SessionLender
  readonly #proof: CrumbProof
  /** The delete was sent, also where no answer comes. */
  #isAsked = false

  constructor(
    context: StepContext,
    elector: SessionLender,
    { proof, untilMs }: { readonly proof: CrumbProof; readonly untilMs: number },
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
    this.#tellKept()
    this.#elector.releaseLock()
  }

  onSessionGone(cause: string): void {
    this.#tellKept(cause)
  }

  #tellKept(cause?: string): void {
    const isUnanswered = this.#isAsked ? { isUnanswered: true as const } : {}
    const why = cause === undefined ? {} : { cause }
    this.#context.event({ kind: 'breadcrumbKept', ...isUnanswered, ...why })
  }
}
