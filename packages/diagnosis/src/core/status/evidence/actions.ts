/** Reads the freezes, kills, takeovers by the lease and fencing runs from the reports of the controllers. */
import { ageText } from '@baton/runtime'
import { timeOfDay, type AutomaticAction, type FencingRun } from '@baton/zkfc'
import { reportOf } from '../../facts/answers.ts'
import type { NameNodeFacts } from '../../facts/facts.ts'

const SHOWN_FOR_MS = 24 * 3_600_000

/** Returns the actions of the last day, the oldest first. */
export function listRecentActions(nameNodes: readonly NameNodeFacts[]): readonly AutomaticAction[] {
  return nameNodes
    .flatMap(({ controller }) => {
      const { actions = [], atMs: nowMs = 0 } = reportOf(controller) ?? {}
      return actions.filter(({ atMs }) => nowMs - atMs <= SHOWN_FOR_MS)
    })
    .sort((a, b) => a.atMs - b.atMs)
}

export interface ReportedRun extends FencingRun {
  /** The id of the NameNode whose controller ran the method. */
  readonly by: string
  readonly ageMs: number
}

/** Returns the last real runs against the NameNode `id`, except those of removed methods. */
export function listFencingRuns(
  nameNodes: readonly NameNodeFacts[],
  id: string,
): readonly ReportedRun[] {
  return nameNodes.flatMap(({ id: by, controller }) => {
    const { fencingRuns = [], fencingProofs = [], atMs: nowMs = 0 } = reportOf(controller) ?? {}
    const isInUse = ({ method }: FencingRun): boolean =>
      fencingProofs.length === 0 || fencingProofs.some(proof => proof.method === method)
    return fencingRuns
      .filter(run => run.namenodeId === id && isInUse(run))
      .map(run => ({ ...run, by, ageMs: Math.max(0, nowMs - run.atMs) }))
  })
}

/**
 * Finds the last action of this kind by the NameNode's own controller, unless the NameNode has been
 * started again since. `when` is by the clock of that controller.
 */
export function findOwnAction(
  { controller }: NameNodeFacts,
  kind: 'freeze' | 'kill',
): { readonly when: string; readonly text: string } | undefined {
  const report = reportOf(controller)
  const action = report?.actions.findLast(one => one.kind === kind)
  if (report === undefined || action === undefined || action.restartedAtMs !== undefined) return
  const { atMs, text } = action
  return { when: `at ${timeOfDay(atMs)}, ${ageText(Math.max(0, report.atMs - atMs))} ago`, text }
}
