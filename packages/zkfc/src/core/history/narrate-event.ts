import { describeWithoutId, type ControllerEvent, type HealthState } from '../events.ts'
import { because } from './outage-recorder.ts'

const HEALTH_SENTENCES: Readonly<Record<HealthState, string>> = {
  initializing: 'the health of its NameNode is not known yet',
  healthy: 'its NameNode is healthy',
  unhealthy: 'its NameNode is unhealthy',
  notResponding: 'its NameNode does not respond',
  monitorFailed: 'cannot check the health of its NameNode',
}

/**
 * Describes an event as a step in the story of a failover. The log's line differs where it names the
 * controller's states and timers. In a story, the times come from `dividePhases`.
 */
export function narrateEvent(event: ControllerEvent): string {
  const cause = because(event.cause)
  if (event.kind === 'healthChanged') return HEALTH_SENTENCES[event.to] + cause
  if (event.kind === 'failoverEnded')
    return `the failover ${event.ok ? 'is done' : 'failed'}${cause}`
  return describeWithoutId(event)
}
