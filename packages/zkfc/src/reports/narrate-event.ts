import { durationText } from '@baton/runtime'
import {
  describeSilence,
  describeWithoutId,
  type ControllerEvent,
  type HealthState,
} from '../core/events.ts'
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
 * The step leaves out a reason for which `isKnown` is true.
 */
export function narrateEvent(
  given: ControllerEvent,
  isKnown: (reason: string) => boolean = () => false,
): string {
  const { cause: reason, ...bare } = given
  const event: ControllerEvent = reason !== undefined && isKnown(reason) ? bare : given
  const cause = because(event.cause)
  switch (event.kind) {
    case 'silenceJudged':
      return describeSilence(event, undefined, isKnown)
    case 'healthChanged':
      return HEALTH_SENTENCES[event.to] + (event.to === 'healthy' ? '' : cause)
    case 'cedeRequested':
      return event.periodMs > 0
        ? `${event.caller} asks it to stay out of the election for ${durationText(event.periodMs)}`
        : `${event.caller} lets it join the election again`
    case 'fencingEnded':
      return event.ok ? `${event.target.namenodeId} is fenced` : describeWithoutId(event)
    case 'failoverEnded':
      return event.ok ? 'the failover is done' : `the failover failed${cause}`
    default:
      return describeWithoutId(event)
  }
}
