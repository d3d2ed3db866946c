/** Reads from a controller's report why its lease is off, although it is configured. */
import { LEASE_ADVICE, type LeaseFault } from '@baton/zkfc'
import { listProblems, reportOf } from '../../facts/answers.ts'
import type { NameNodeFacts } from '../../facts/facts.ts'
import { quoteProblem, type Reasoned } from './reasons.ts'

export interface FoundLeaseFault extends Required<Reasoned> {
  readonly kind: LeaseFault | 'failed'
  readonly why: string
  readonly quoted?: readonly string[]
  readonly remedy: string
}

export function isLeaseFault(kind: string): kind is LeaseFault {
  return Object.hasOwn(LEASE_ADVICE, kind)
}

/** The result leaves out a NameNode that cannot be frozen, which has a rule of its own. */
export function findLeaseFault({ host, controller }: NameNodeFacts): FoundLeaseFault | undefined {
  const { failure, freezeProblem } = reportOf(controller)?.lease ?? {}
  if (failure && freezeProblem === undefined) {
    const remedy = `on ${host}: ${failure.remedy}`
    const reason = { kind: 'leaseFailure', host, cause: failure.cause } as const
    return {
      kind: 'failed',
      why: `the controller offers no lease: ${failure.cause}`,
      remedy,
      reason,
    }
  }
  return listProblems(controller).flatMap(({ kind, text }) =>
    isLeaseFault(kind) ? { kind, ...quoteProblem({ kind, text }), remedy: LEASE_ADVICE[kind] } : [],
  )[0]
}
