import { enterPhase } from '@baton/runtime'
import type { PhaseTable } from '@baton/runtime'
import type { ZkResult } from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'
import type { Outcome, SessionUser } from './session-user.ts'
import { isAbsent } from './zk-results.ts'
import type { ZkSession } from './zk-session.ts'

/** The evidence that our NameNode needs no fencing, which allows deleting our breadcrumb. */
export type InactivityProof = 'standbyConfirmed' | 'processGone'

const RELEASE: Outcome = { kind: 'release' }

type Phase = 'quitRead' | 'quitWrite'

/** After a lost connection, the breadcrumb is read again. */
const PHASES: PhaseTable<Phase> = {
  quitRead: { next: ['quitWrite', 'quitRead'] },
  quitWrite: { next: ['quitRead'] },
}

/*
 * Deletes our breadcrumb while the controller leaves the election and still holds the lock (Java:
 * tryDeleteOwnBreadCrumbNode). The breadcrumb must contain our own data, and is deleted at the
 * version that was read. If that is not done by `untilMs`, the breadcrumb stays, which only costs
 * the next active an unnecessary fence.
 */
export class BreadcrumbRemoval implements SessionUser {
  readonly deadline: number
  private readonly state: { phase: Phase } = { phase: 'quitRead' }
  readonly #context: StepContext
  readonly #session: ZkSession
  readonly #proof: InactivityProof
  /** True if the delete has been sent and not yet answered. */
  #isAsked = false

  constructor(
    parts: { readonly context: StepContext; readonly session: ZkSession },
    { proof, untilMs }: { readonly proof: InactivityProof; readonly untilMs: number },
  ) {
    this.#context = parts.context
    this.#session = parts.session
    this.#proof = proof
    this.deadline = untilMs
  }

  get phase(): string {
    return this.state.phase
  }

  start(): void {
    enterPhase(PHASES, this.state, 'quitRead')
    this.#session.ask({ op: 'getData', path: 'crumb' })
  }

  onReplyLost(): undefined {
    this.start()
  }

  onDeadline(): Outcome {
    return this.#keepBreadcrumb()
  }

  onReply(result: ZkResult): Outcome | undefined {
    this.#isAsked = false
    if (isAbsent(result)) return RELEASE
    if (!result.ok) return this.#keepBreadcrumb()
    if (this.state.phase === 'quitWrite') {
      this.#context.event({ kind: 'breadcrumbDeleted', proof: this.#proof })
      return RELEASE
    }
    const { version } = result
    if (version === undefined || !this.#session.hasOwnData(result)) return this.#keepBreadcrumb()
    enterPhase(PHASES, this.state, 'quitWrite')
    this.#isAsked = true
    this.#session.ask({ op: 'delete', path: 'crumb', version })
    return undefined
  }

  onSessionGone(cause: string): void {
    this.#reportKept(cause)
  }

  #keepBreadcrumb(): Outcome {
    this.#reportKept()
    return RELEASE
  }

  #reportKept(cause?: string): void {
    const isUnanswered = this.#isAsked ? { isUnanswered: true as const } : {}
    const why = cause === undefined ? {} : { cause }
    this.#context.event({ kind: 'breadcrumbKept', ...isUnanswered, ...why })
  }
}
