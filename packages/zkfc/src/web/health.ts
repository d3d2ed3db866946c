import type { ControllerReport } from '../core/controller/report.ts'

/** The answer to a probe from a load balancer or Kubernetes: 200 or 503, with a short reason. */
export interface HealthAnswer {
  readonly ok: boolean
  readonly text: string
}

/**
 * True if the local NameNode is active. The NameNode reports its state only once a second, so its
 * report is out of date just after an activation. During that time it counts as active if the
 * controller holds the election lock and is connected to ZooKeeper.
 */
export function isActive({ health, nameNode, role, session }: ControllerReport): boolean {
  if (health.state !== 'healthy' && health.state !== 'unhealthy') return false
  if (nameNode.reported === 'active') return nameNode.expected === 'active' || role === 'waiting'
  return nameNode.expected === 'active' && role === 'active' && session.state === 'connected'
}

/** The controller is ready if its NameNode is healthy and it takes part in the election. */
export function readiness({ health, role, session, why }: ControllerReport): HealthAnswer {
  if (health.state !== 'healthy') return { ok: false, text: `its NameNode is ${health.state}` }
  if (session.state !== 'connected') {
    return { ok: false, text: 'it has no session with the coordination service' }
  }
  const isIn = role === 'active' || role === 'standby'
  return isIn ? { ok: true, text: role } : { ok: false, text: why.reason }
}
