/** Says which standbys can take over now, and whether a pause keeps them from it. */
import { canTakeHandover, type Pause } from '@baton/zkfc'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { electionOf, listActive, listPossibleStandbys, reportOf } from '../../facts/answers.ts'
import { findHindered, type Hindrance } from './takeover-quorums.ts'
import {
  findDueHandover,
  findOverdue,
  isChangingServer,
  takeoverBy,
  type DueHandover,
} from '../../standing/readiness.ts'
import { findForeignNameNodes, listHiddenDaemons } from '../evidence/identity.ts'

/** Returns the standbys that can take over now. Those that lag are last. */
export function listCandidates(facts: NameserviceFacts): readonly NameNodeFacts[] {
  const active = listActive(facts)
  const pauses = listPauses(facts)
  const hindered = findHindered(facts)
  const obstacleCount = (node: NameNodeFacts) =>
    (takeoverBy(node, facts)?.obstacles.length ?? 0) + (findOverdue(node) ? 1 : 0)
  const takesHandover = (node: NameNodeFacts): boolean => {
    const takeover = takeoverBy(node, facts)
    // During an outage, the question is whether a takeover will come, and not whether it could now.
    if (active.length === 0 && isChangingServer(node, facts)) return true
    return takeover !== undefined && canTakeHandover(takeover)
  }
  // A pause counts even if only another controller knows it, because that one keeps the role.
  const isHeldBack = (node: NameNodeFacts): boolean =>
    [node, ...active].some(({ id }) => isPaused(pauses, id))
  return facts.nameNodes
    .filter(node => takesHandover(node) && !isHeldBack(node) && !isUnfit(facts, node, hindered))
    .sort(
      (a, b) =>
        Number(hindered.has(a.id)) - Number(hindered.has(b.id)) ||
        obstacleCount(a) - obstacleCount(b),
    )
}

/** Like `findDueHandover`, but only to a standby that is fit for the role. */
export function findFitHandover(facts: NameserviceFacts): DueHandover | undefined {
  const due = findDueHandover(facts)
  return due && isUnfit(facts, due.to, findHindered(facts)) ? undefined : due
}

function isUnfit(
  facts: NameserviceFacts,
  node: NameNodeFacts,
  hindered: ReadonlyMap<string, Hindrance>,
): boolean {
  const misplaced = [...findForeignNameNodes(facts), ...listHiddenDaemons(facts)]
  return misplaced.some(one => one.node === node) || hindered.get(node.id)?.isCertain === true
}

/** Returns the current pauses of automatic failover, merged from the reports of all controllers. */
export function listPauses(facts: NameserviceFacts): readonly Pause[] {
  const reports = facts.nameNodes.flatMap(({ controller }) => reportOf(controller) ?? [])
  // If no controller gave a report, use the pauses of automatic failover that are stored in
  // ZooKeeper. A controller obeys them as soon as it starts.
  if (reports.length === 0) return electionOf(facts)?.pauses ?? []
  const all = reports.flatMap(({ pauses }) => pauses)
  // The controllers may be a moment apart, and newer blocks are what an operator must learn of.
  const inOrder = [...all, ...all.filter(({ hasFutureBlocks }) => hasFutureBlocks)]
  return [...new Map(inOrder.map(pause => [pause.namenodeId, pause])).values()]
}

function isPaused(pauses: readonly Pause[], id: string): boolean {
  return pauses.some(({ namenodeId = id }) => namenodeId === id)
}

/**
 * True if no failover can come before a pause ends. The pause of one standby has that effect only if
 * no other NameNode is left that could take over, now or after a repair.
 */
export function isFailoverPaused(facts: NameserviceFacts): boolean {
  const pauses = listPauses(facts)
  if (pauses.length === 0) return false
  const old =
    listActive(facts)[0]?.id ?? electionOf(facts)?.breadcrumb ?? facts.lastActive?.namenodeId
  if (old !== undefined && isPaused(pauses, old)) return true
  if (listCandidates(facts).length > 0) return false
  return (
    old === undefined ||
    listPossibleStandbys(facts).every(({ id }) => id === old || isPaused(pauses, id))
  )
}
