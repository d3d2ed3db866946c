/** Formats the result of a drill as text. */
import { moveText, time, type TourResult } from '../demo/demo-report.ts'

const WIDTH = 30
const NOT_REPORTED = "not known: only Baton's own controllers tell"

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
        ms === undefined ? (hasEvents ? otherwise : NOT_REPORTED) : time(ms)
      const lines: readonly (readonly [string, string])[] = [
        ['drill', row.event],
        ['active role', moveText(row)],
        ['outage', `${time(row.writeOutageMs)} without an acknowledged write`],
        ['  until it was seen', phase(row.detectionMs, 'at once: it was asked for')],
        ['  to make the old one safe', phase(row.fencingMs, 'at once: nothing was left to fence')],
        ['  to make the new one active', phase(row.activationMs, '')],
        ['false failovers', String(row.falseFailoverCount)],
        ['lost writes', `${lostCount} of ${acknowledgedCount}`],
        ['two active at once', twoActiveCount === 0 ? 'never' : `in ${twoActiveCount} looks`],
        ['verdict', broken.length === 0 ? 'every promise held' : `BROKEN: ${broken.join('; ')}`],
      ]
      return lines.map(([name, value]) => `${name.padEnd(WIDTH)}${value}`)
    })
    .join('\n')
}
