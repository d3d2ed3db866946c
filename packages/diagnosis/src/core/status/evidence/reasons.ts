/**
 * Why a rule has fired, as data. Findings are linked by their rules, subjects and reasons, so a new
 * wording changes no link. A rule gives a reason only if a link needs it.
 */
import type { ControllerProblem, FreezeProblem } from '@baton/zkfc'

export type Reason =
  /** The rule has only one reason, which is the same for every daemon. */
  | { readonly kind: 'ofRule' }
  | { readonly kind: 'controllerProblem'; readonly problem: ControllerProblem }
  | { readonly kind: 'leaseFailure'; readonly host: string; readonly cause: string }
  | { readonly kind: 'cannotFreeze'; readonly problem: FreezeProblem }
  | { readonly kind: 'refusedByJournalNodes' }
  /** A daemon has answered these questions with this error. */
  | { readonly kind: 'withheld'; readonly questions: readonly string[]; readonly error: string }
  | { readonly kind: 'fencingMistake'; readonly mistake: string }
  /** `by` is the controller that has tried the method. Without it, this command has. */
  | {
      readonly kind: 'failedRehearsal'
      readonly by?: string
      readonly method?: string
      readonly error: string
    }
  | { readonly kind: 'safeModeOfActive'; readonly id: string }
  | { readonly kind: 'safeModeByHand'; readonly message: string }
  | { readonly kind: 'safeModeExtension' }
  | { readonly kind: 'pendingBlockReports'; readonly count: number }

export interface Reasoned {
  readonly reason?: Reason
}

export function haveSameReason({ reason: one }: Reasoned, { reason: other }: Reasoned): boolean {
  return one !== undefined && JSON.stringify(one) === JSON.stringify(other)
}

/** Returns the fields of a finding that passes on a problem in the words of its controller. */
export function quoteProblem(problem: ControllerProblem) {
  const reason: Reason = { kind: 'controllerProblem', problem }
  return { why: problem.text, quoted: [problem.text], reason }
}
