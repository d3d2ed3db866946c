import type { StatusJson } from '@baton/diagnosis/status'
import type { Preflight } from '@baton/diagnosis/switchover'
import { CommandFailure } from '@baton/runtime/command-errors'

/** The error that aborts a drill before the drill has changed anything. */
export class Refusal extends CommandFailure {}

/** Throws `Refusal` unless the cluster would survive the drill unharmed. */
export function requireReadiness(status: StatusJson, plan: Preflight): void {
  const { state, isHealthy, id } = plan.to
  // After a fault, any standby may take over, not only the target of the plan.
  const [risk] = status.nameNodes.flatMap(({ safeModeRisk }) => safeModeRisk ?? [])
  if (risk !== undefined) {
    throw new Refusal(`a failover would end the protection of safe mode: ${risk.text}`)
  }
  // A drill needs a stricter check than a planned switchover, because it may kill or suspend the
  // active NameNode. If the standby then failed to take over, the cluster would have no working
  // NameNode. So the drill also requires that `baton status` predicts a successful failover.
  if (status.verdict.outcome !== 'ready' || !plan.isReady || plan.to.isReady === false) {
    throw new Refusal('a drill needs a cluster in which a failover would work')
  }
  if (state !== 'standby' || isHealthy !== true) {
    throw new Refusal(
      `${id} does not report that it is a healthy standby;`,
      "run this as the NameNodes' user",
    )
  }
}
