/** Writes metrics in the Prometheus text format 0.0.4. */
export interface Metric {
  readonly name: string
  readonly help?: string
  readonly type: 'gauge' | 'counter' | 'summary'
  readonly samples: readonly Sample[]
}

export interface Sample {
  readonly labels?: Readonly<Record<string, string>>
  readonly value: number
  /**
   * Used only for a metric of the Prometheus type `summary`. It selects the suffix, `_sum` or
   * `_count`, that is appended to the metric's name for this sample.
   */
  readonly part?: 'sum' | 'count'
}

export const PROMETHEUS_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

/** Formats the metrics. Metrics without samples are omitted. */
export function prometheusText(metrics: readonly Metric[]): string {
  const lines = metrics.flatMap(({ name, help, type, samples }) => {
    if (samples.length === 0) return []
    const head = help === undefined ? [] : [`# HELP ${name} ${help}`]
    return [...head, `# TYPE ${name} ${type}`, ...samples.map(sample => sampleLine(name, sample))]
  })
  return lines.map(line => `${line}\n`).join('')
}

function sampleLine(name: string, { labels = {}, value, part }: Sample): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`)
  const suffix = part === undefined ? '' : `_${part}`
  return `${name}${suffix}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}`
}

/** Escapes a label value, which may come from a user or a peer. */
function escaped(text: string): string {
  return text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')
}
