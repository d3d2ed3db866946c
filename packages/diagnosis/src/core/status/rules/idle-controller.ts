/** Advice for a controller that runs, but does not make its standby active, or would not. */
import { listProblems } from '../answers.ts'
import { commandForLog, commandOn } from '../commands.ts'
import type { NameNodeFacts } from '../facts.ts'
import type { View } from '../view.ts'

export function adviseOnElection(view: View, node: NameNodeFacts): string {
  const { id, host, controller } = node
  const isKeptOut = controller?.takeover?.obstacles.some(({ kind }) => kind === 'election')
  const isOutdated = listProblems(controller).some(({ kind }) => kind === 'needsRestart')
  if (!isKeptOut || !isOutdated) return adviseSecondLook(view, node)
  return `if the new settings of ${id} are right, ${commandOn(view, 'restart', 'zkfc', host)}`
}

export function adviseSecondLook(view: View, { host }: NameNodeFacts): string {
  return `check again in a few seconds. If nothing has changed: ${commandForLog(view, 'zkfc', [host])}`
}
