/** Flattens the metrics into name and value pairs for `mntr` and the AdminServer's `monitor`. */
import { METRICS, type MetricRow } from './metric-table.ts'
import type { ServerStatus } from './server-status.ts'
import type { Distribution } from './statistics.ts'

export type MonitorValue =
  | { readonly name: string; readonly value: string | number; readonly isDecimal: false }
  /** A value that is printed with a decimal point, because it is a `double` in ZooKeeper. */
  | { readonly name: string; readonly value: number; readonly isDecimal: true }

const whole = (name: string, value: string | number): MonitorValue => ({
  name,
  value,
  isDecimal: false,
})
const decimal = (name: string, value: number): MonitorValue => ({ name, value, isDecimal: true })

export function monitorValues(status: ServerStatus): readonly MonitorValue[] {
  status.metrics.endEvent()
  return METRICS.flatMap(row => flattenRow(row, status))
}

function flattenRow(row: MetricRow, status: ServerStatus): MonitorValue[] {
  const { name } = row
  switch (row.kind) {
    case 'summary':
    case 'quantiles': {
      const found = row.of(status)
      return found === undefined ? [] : summaryValues(name, found, row.kind === 'quantiles')
    }
    case 'summaries': {
      const all = [...(row.of(status)?.all ?? [])]
      const withQuantiles = name.endsWith('_latency')
      return all.flatMap(([key, one]) => summaryValues(`${key}_${name}`, one, withQuantiles))
    }
    case 'counters':
    case 'gauges':
      return [...(row.of(status) ?? [])].map(([key, value]) => whole(`${key}_${name}`, value))
    case 'decimal': {
      const found = row.of(status)
      return found === undefined ? [] : [decimal(name, found)]
    }
    default: {
      const found = row.of(status)
      return found === undefined ? [] : [whole(name, found)]
    }
  }
}

const QUANTILES = { p50: 0.5, p95: 0.95, p99: 0.99, p999: 0.999 }

function summaryValues(name: string, all: Distribution, withQuantiles: boolean): MonitorValue[] {
  const quantiles = withQuantiles ? Object.entries(QUANTILES) : []
  return [
    decimal(`avg_${name}`, all.avg),
    whole(`min_${name}`, Math.floor(all.min)),
    whole(`max_${name}`, Math.floor(all.max)),
    whole(`cnt_${name}`, all.count),
    whole(`sum_${name}`, Math.floor(all.sum)),
    ...quantiles.map(([prefix, share]) =>
      whole(`${prefix}_${name}`, Math.round(all.count === 0 ? 0 : all.quantile(share))),
    ),
  ]
}
