/** The controller's HTTP routes. The coordination server uses the same paths. */
import { PROMETHEUS_TYPE, textAnswer } from '@baton/runtime'
import type { HttpAnswer } from '@baton/runtime'
import type { ServingFacts } from '../core/readiness/readiness.ts'
import type { TakeoverVerdict } from '../core/readiness/takeover.ts'
import { controllerMetrics } from './controller-metrics.ts'
import type { MetricSources } from './controller-metrics.ts'
import { isActive, readiness } from './health.ts'

const PATHS = '/metrics, /health/live, /health/ready and /health/active'

interface WebSources extends MetricSources {
  readonly judgeTakeover: () => Promise<TakeoverVerdict>
  readonly others: () => readonly ServingFacts[]
  readonly readOtherStates: () => Promise<MetricSources['otherStates']>
}

/** Answers a GET request. `target` is its path and query. */
export async function answerWeb(target: string, sources: WebSources): Promise<HttpAnswer> {
  const { report, judgeTakeover, others } = sources
  const judge = async () => (report.role === 'standby' ? judgeTakeover() : undefined)
  switch (target.replace(/[?#].*/, '')) {
    case '/metrics': {
      // The other controllers may be Hadoop's, which give no metrics about their NameNodes.
      const asked = isActive(report) ? undefined : sources.readOtherStates()
      const [takeover, otherStates] = await Promise.all([judge(), asked])
      const metrics = controllerMetrics({ ...sources, otherStates }, takeover)
      return textAnswer(200, metrics, PROMETHEUS_TYPE)
    }
    case '/health/live':
      return textAnswer(200, 'live\n')
    case '/health/ready': {
      const { ok, text } = readiness(report, await judge(), others())
      return textAnswer(ok ? 200 : 503, `${text}\n`)
    }
    case '/health/active':
      return isActive(report) ? textAnswer(200, 'active\n') : textAnswer(503, 'not active\n')
    default:
      return textAnswer(404, `not found; the paths are ${PATHS}\n`)
  }
}
