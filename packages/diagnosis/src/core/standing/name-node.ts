/** Decides whether a NameNode serves, or could take over, and whether its controller takes part. */
import { describeStall } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { causeOf, reportOf, stateOf, valueOf, whyNot } from '../facts/answers.ts'
import type { NameNodeFacts } from '../facts/facts.ts'

/** True if the NameNode has a state, but does not tell it to this caller by RPC. */
export function hidesState({ status }: NameNodeFacts): boolean {
  return status.kind === 'withheld' && causeOf(status) !== 'withoutHa'
}

/** Returns the message with which the caller was denied the state at all ports. */
export function findStateDenial(node: NameNodeFacts): string | undefined {
  return stateOf(node) === undefined && hidesState(node) ? whyNot(node.status) : undefined
}

/** Says why a NameNode could not take over now. `isReady` is false for a standby with an obstacle. */
export function describeNameNodeFault(node: NameNodeFacts, isReady: boolean): string | undefined {
  const denial = findStateDenial(node)
  if (denial) return `does not tell this caller its state (${denial})`
  const state = stateOf(node)
  if (state === undefined) return `does not report its state (${whyNot(node.status)})`
  if (valueOf(node.safeMode))
    return 'is in safe mode, until the DataNodes have reported their blocks'
  const isUnready = state === 'initializing' || (state === 'standby' && !isReady)
  return isUnready ? `is not ready to take over; ${batonCmd('status')} says why` : undefined
}

/** Says why a NameNode would not serve clients if it is active. */
export function findWhyNotServing({
  service,
  health,
  safeMode,
}: NameNodeFacts): string | undefined {
  if (service?.stall) return `has ${describeStall(service.stall)}`
  if (health.kind === 'silent') return `has not answered its health check (${health.why})`
  if (valueOf(health)) return 'has not passed its health check'
  return safeMode.kind === 'answered' ? undefined : 'does not say whether it is in safe mode'
}

/** Says why the controller of a NameNode is not in the election. Undefined if automatic failover is off. */
export function findControllerFault({ controller }: NameNodeFacts): string | undefined {
  if (controller === undefined) return undefined
  if (controller.answer.kind !== 'answered') return 'does not answer'
  const report = reportOf(controller)
  return !report || report.session.state === 'connected'
    ? undefined
    : 'has no session with ZooKeeper'
}
