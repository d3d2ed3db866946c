/** Formats the result of a drill as text. */
import type { TourResult } from '@baton/drill'
import { durationText } from '@baton/runtime'
import { moveText } from '../shared/reports/demo-report.ts'

const WIDTH = 30
const NOT_REPORTED = "unknown: the controller has not reported it, and Hadoop's never does"

export function formatDrillResult({
  rows,
  acknowledgedCount,
  lostCount,
  twoActiveCount,
  broken,
}: TourResult): string {
  return rows
    .flatMap(row => {
      const hasEvents = row.activationMs !== undefined
      const phase = (ms: number | undefined, otherwise: string): string =>
        ms === undefined ? (hasEvents ? otherwise : NOT_REPORTED) : durationText(ms)
      const lines: readonly (readonly [string, string])[] = [
        ['drill', row.event],
        ['active role', moveText(row)],
        ['outage', `${durationText(row.writeOutageMs)} without an acknowledged write`],
        ['  to detect the failure', phase(row.detectionMs, 'none: the failover was requested')],
        ['  to fence the old NameNode', phase(row.fencingMs, 'none: no fencing was needed')],
        ['  to activate the new one', phase(row.activationMs, '')],
        ['false failovers', String(row.falseFailoverCount)],
        ['lost writes', `${lostCount} of ${acknowledgedCount}`],
        ['two active at once', twoActiveCount === 0 ? 'never' : `in ${twoActiveCount} polls`],
        ['verdict', broken.length === 0 ? 'all guarantees held' : `BROKEN: ${broken.join('; ')}`],
      ]
      return lines.map(([name, value]) => `${name.padEnd(WIDTH)}${value}`)
    })
    .join('\n')
}
