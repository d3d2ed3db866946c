/** The server's HTTP endpoints for Prometheus metrics and health checks. */
import { prometheusText } from '@baton/runtime'
import type { Metric, Sample } from '@baton/runtime'
import { METRICS, type MetricRow } from './metric-table.ts'
import type { ServerStatus } from './server-status.ts'
import type { Distribution } from './statistics.ts'

export interface WebAnswer {
  readonly status: number
  readonly text: string
}

/** Answers a GET or HEAD request. `path` may include a query string. */
export function answerWeb(path: string, status: () => ServerStatus): WebAnswer {
  switch (path.replace(/[?#].*/, '')) {
    case '/metrics':
      return { status: 200, text: metricsText(status()) }
    case '/health/live':
      return { status: 200, text: 'live\n' }
    case '/health/ready': {
      const { isServing, serverState, isDiskHung } = status()
      if (isDiskHung) return { status: 503, text: 'the disk does not answer\n' }
      return { status: isServing ? 200 : 503, text: `${serverState}\n` }
    }
    default:
      return {
        status: 404,
        text: 'not found; the valid paths are /metrics, /health/live and /health/ready\n',
      }
  }
}

/** Formats all metrics under ZooKeeper's names. Text values are omitted, as in ZooKeeper. */
function metricsText(status: ServerStatus): string {
  status.metrics.endEvent()
  const metrics = METRICS.flatMap(row => toPrometheusMetric(row, status) ?? [])
  return prometheusText([
    ...metrics,
    stateMetric(status),
    diskMetric(status),
    ticketMetric(status),
    ...status.processMetrics,
  ])
}

const STATES = ['leader', 'follower', 'observer', 'standalone', 'read-only', 'none']

function stateMetric({ isServing, serverState }: ServerStatus): Metric {
  const state = isServing ? serverState : 'none'
  const samples = STATES.map(one => ({ labels: { state: one }, value: Number(one === state) }))
  return {
    name: 'baton_server_state',
    help: 'Role of the server: 1 for the current role, 0 for the others',
    type: 'gauge',
    samples,
  }
}

function ticketMetric({ areTicketsOverdue }: ServerStatus): Metric {
  return {
    name: 'baton_server_tickets_overdue',
    help: '1 if the Kerberos tickets have not been renewed in time, else 0',
    type: 'gauge',
    samples: [{ value: Number(areTicketsOverdue) }],
  }
}

function diskMetric({ isDiskHung }: ServerStatus): Metric {
  return {
    name: 'baton_server_disk_hung',
    help: '1 if the disk of dataDir or dataLogDir does not answer, else 0',
    type: 'gauge',
    samples: [{ value: Number(isDiskHung) }],
  }
}

function toPrometheusMetric(row: MetricRow, status: ServerStatus): Metric | undefined {
  const { name, help, kind } = row
  switch (kind) {
    case 'text':
      return undefined
    case 'summary':
    case 'quantiles': {
      const found = row.of(status)
      const samples = found === undefined ? [] : summarySamples(found, status.uptimeMs)
      return { name, help, type: 'summary', samples }
    }
    case 'summaries': {
      const all = [...(row.of(status)?.all ?? [])]
      const samples = all.flatMap(([key, one]) => summarySamples(one, status.uptimeMs, { key }))
      return { name, help, type: 'summary', samples }
    }
    case 'counters':
    case 'gauges': {
      const samples = [...(row.of(status) ?? [])].map(([key, value]) => ({
        labels: { key },
        value,
      }))
      return { name, help, type: kind === 'counters' ? 'counter' : 'gauge', samples }
    }
    default: {
      const value = row.of(status)
      const samples = value === undefined ? [] : [{ value }]
      return { name, help, type: kind === 'counter' ? 'counter' : 'gauge', samples }
    }
  }
}

const QUANTILES = [0.5, 0.9, 0.99]

function summarySamples(all: Distribution, nowMs: number, labels: Sample['labels'] = {}): Sample[] {
  const recent = all.recently(nowMs)
  return [
    ...QUANTILES.map(quantile => ({
      labels: { ...labels, quantile: String(quantile) },
      value: recent(quantile),
    })),
    { labels, part: 'count', value: all.count },
    { labels, part: 'sum', value: all.sum },
  ]
}
