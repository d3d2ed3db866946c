/** Decides whether a standby could take over now, if only the active NameNode failed. */
import { whyNotReady } from '../standing/readiness.ts'
import type { Reason } from './reasons.ts'
import type { NameNodeFacts, NameserviceFacts } from '../facts/facts.ts'
import type { Loss } from './loss.ts'
import { isStandby, stateOf, valueOf } from '../facts/answers.ts'
import { isNewWriterRefused } from './journal-majority.ts'
import { keepOwnJournalNodes } from './quorums.ts'
import { describeNameNodeFault, findControllerFault } from '../standing/name-node.ts'

export function takeoverLoss({ id }: NameNodeFacts): Loss {
  return { purpose: 'takeover', parts: [], successor: id }
}

/** Returns why a standby lacks a majority of its own JournalNodes, or may lack it. */
export function findHindrance(facts: NameserviceFacts, node: NameNodeFacts): Reason | undefined {
  // The loss of the configured JournalNodes has a finding of its own.
  if (!isStandby(node) || isNewWriterRefused(facts)) return undefined
  return keepOwnJournalNodes(facts, takeoverLoss(node))[0]
}

export function isCertain(hindrance: Reason | undefined): boolean {
  return hindrance?.type === 'noQuorum' && hindrance.unknown === undefined
}

/** False if the NameNode refuses to become active, or is a standby with an obstacle. Null if unknown. */
export function judgeReadiness(facts: NameserviceFacts, node: NameNodeFacts): boolean | null {
  const isUnfit =
    isStandby(node) &&
    (whyNotReady(node, facts) !== undefined || isCertain(findHindrance(facts, node)))
  return isUnfit ? false : (valueOf(node.status)?.readyToBecomeActive ?? null)
}

/** Says why a NameNode could not take over now. Undefined if it could, or is active. */
export function findNameNodeFault(
  facts: NameserviceFacts,
  node: NameNodeFacts,
): string | undefined {
  return describeNameNodeFault(node, judgeReadiness(facts, node) !== false)
}

export function canTakeOver(facts: NameserviceFacts, node: NameNodeFacts): boolean {
  const fault = findNameNodeFault(facts, node) ?? findControllerFault(node)
  return stateOf(node) === 'standby' && fault === undefined
}
