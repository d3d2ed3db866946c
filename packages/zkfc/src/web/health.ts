import type { ControllerReport } from '../reports/report.ts'
import { safeModeMessage } from '../core/readiness/readiness.ts'
import type { Obstacle, ServingFacts } from '../core/readiness/readiness.ts'
import type { TakeoverVerdict } from '../core/readiness/takeover.ts'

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

/**
 * The controller is ready if its NameNode is healthy, and is active, is an observer or can take
 * over. A rolling update waits for that before it stops the active NameNode. So some obstacles do
 * not count, because the update would never end: a pause, fencing, which a NameNode that steps down
 * does not need, and a safe mode in which the active NameNode is too.
 */
export function readiness(
  { health, nameNode, role, session, transition, why }: ControllerReport,
  takeover: TakeoverVerdict | undefined,
  others: readonly ServingFacts[],
): HealthAnswer {
  if (transition?.to === 'active') return { ok: false, text: 'its NameNode is becoming active' }
  if (health.state !== 'healthy') return { ok: false, text: `its NameNode is ${health.state}` }
  if (nameNode.reported === 'observer') return { ok: true, text: 'observer' }
  if (session.state !== 'connected') {
    return { ok: false, text: 'it has no session with the coordination service' }
  }
  if (takeover === undefined) {
    return role === 'active' ? { ok: true, text: role } : { ok: false, text: why.reason }
  }
  const isReadOnly = others.some(one => one.status?.state === 'active' && safeModeMessage(one))
  const ignored: readonly Obstacle['kind'][] = isReadOnly
    ? ['lag', 'paused', 'fencing', 'safeMode', 'startupSafeMode']
    : ['lag', 'paused', 'fencing']
  const obstacle = takeover.obstacles.find(({ kind }) => !ignored.includes(kind))
  return { ok: obstacle === undefined, text: obstacle?.text ?? role }
}
