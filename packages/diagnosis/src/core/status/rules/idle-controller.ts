/** Advice for a controller that runs, but does not make its standby active, or would not. */
import { ageText } from '@baton/runtime'
import { listProblems, reportOf } from '../../facts/answers.ts'
import { hasDiskFault } from '../../standing/server.ts'
import { commandForLog, commandOn } from '../advice/commands.ts'
import type { NameNodeFacts } from '../../facts/facts.ts'
import { isChangingServer } from '../../standing/readiness.ts'
import type { View } from '../takeover/view.ts'

export function adviseOnElection(view: View, node: NameNodeFacts): string {
  const { id, host, controller } = node
  const isKeptOut = controller?.takeover?.obstacles.some(({ kind }) => kind === 'election')
  if (!isKeptOut || view.coordinationServers.some(hasDiskFault)) return adviseSecondLook(view, node)
  if (isChangingServer(node, view))
    return `wait: the coordination server of its controller is silent, so the controller moves to another one, within ${ageText(view.sessionTimeoutMs)}. Check again then`
  const restart = commandOn(view, 'restart', 'zkfc', host)
  if (listProblems(controller).some(({ kind }) => kind === 'needsRestart')) {
    return `if the new settings of ${id} are right, ${restart}`
  }
  // A controller that may not read the lock is not told of its release, even after a repair.
  const { role, session } = reportOf(controller) ?? {}
  return role === 'standby' && session?.state === 'connected'
    ? `if this lasts, remove the obstacle of ${id}. Then, ${restart}`
    : adviseSecondLook(view, node)
}

export function adviseSecondLook(view: View, { host }: NameNodeFacts): string {
  return `check again in a few seconds. If nothing has changed: ${commandForLog(view, 'zkfc', [host])}`
}
