/** Advice for a controller that runs, but does not make its standby active, or would not. */
import { ageText } from '@baton/runtime'
import { listProblems, reportOf } from '../../facts/answers.ts'
import { hasDiskFault } from '../../standing/server.ts'
import { commandForLog, commandOn } from '../advice/commands.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { isChangingServer } from '../../standing/readiness.ts'

export function adviseOnElection(facts: NameserviceFacts, node: NameNodeFacts): string {
  const { id, host, controller } = node
  const isKeptOut = controller?.takeover?.obstacles.some(({ kind }) => kind === 'election')
  if (!isKeptOut || facts.coordinationServers.some(hasDiskFault))
    return adviseSecondLook(facts, node)
  if (isChangingServer(node, facts))
    return `wait: the coordination server of its controller is silent, so the controller moves to another one, within ${ageText(facts.sessionTimeoutMs)}. Check again then`
  const restart = commandOn(facts, 'restart', 'zkfc', host)
  if (listProblems(controller).some(({ kind }) => kind === 'needsRestart')) {
    return `if the new settings of ${id} are right, ${restart}`
  }
  // A controller that may not read the lock is not told of its release, even after a repair.
  const { role, session } = reportOf(controller) ?? {}
  return role === 'standby' && session?.state === 'connected'
    ? `if this lasts, remove the obstacle of ${id}. Then, ${restart}`
    : adviseSecondLook(facts, node)
}

export function adviseSecondLook(facts: NameserviceFacts, { host }: NameNodeFacts): string {
  return `check again in a few seconds. If nothing has changed: ${commandForLog(facts, 'zkfc', [host])}`
}
