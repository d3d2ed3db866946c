/** Exports the verdict and findings of `baton status` as metrics, so that alerts agree with it. */
import { prometheusText } from '@baton/runtime'
import type { StatusJson, Outcome } from '@baton/diagnosis/status'

const OUTCOMES: Readonly<Record<Outcome, string>> = {
  ready: 'ready',
  notReady: 'not_ready',
  noneActive: 'none_active',
  twoActive: 'two_active',
  cannotTell: 'cannot_tell',
}

export function statusMetrics(statuses: readonly StatusJson[]): string {
  return prometheusText([
    {
      name: 'baton_status_outcome',
      help: 'The verdict of baton status. ready means that a NameNode is active and another can take over.',
      type: 'gauge',
      samples: statuses.flatMap(({ nameservice, verdict }) =>
        Object.entries(OUTCOMES).map(([name, outcome]) => ({
          labels: { nameservice, outcome },
          value: Number(name === verdict.outcome),
        })),
      ),
    },
    {
      name: 'baton_status_findings',
      help: 'The problems that baton status finds, by severity, kind and part.',
      type: 'gauge',
      samples: statuses.flatMap(({ nameservice, findings }) => {
        // Prometheus allows each set of labels only once. So findings with the same labels become
        // one sample, whose value is the number of those findings.
        const counted = new Map<string, { labels: Record<string, string>; value: number }>()
        for (const { severity, rule, about } of findings) {
          const key = `${rule} ${about}`
          const value = (counted.get(key)?.value ?? 0) + 1
          counted.set(key, { labels: { nameservice, severity, rule, about }, value })
        }
        return [...counted.values()]
      }),
    },
  ])
}
