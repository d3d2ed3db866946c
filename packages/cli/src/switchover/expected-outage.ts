/** Estimates the outage of a switchover from the measurements of earlier ones. */
import { durationText } from '@baton/runtime'
import { roleChanges, type ControllerEvent, type NameNodeIds } from '@baton/zkfc'

const LAST_MAX = 10

export interface ExpectedOutage {
  /** The median of the measured outages. */
  readonly ms: number
  readonly leastMs: number
  readonly mostMs: number
  readonly count: number
}

/**
 * Summarizes how long no NameNode was active during the last ten switchovers. Returns undefined if
 * no switchover has been measured.
 */
export function expectedOutage(
  events: readonly ControllerEvent[],
  nodes: NameNodeIds,
  nameservice: string,
): ExpectedOutage | undefined {
  const known = roleChanges(events, nodes)
    .filter(change => change.nameserviceId === nameservice && change.from !== change.to)
    .filter(change => change.events.some(({ kind }) => kind === 'gracefulFailoverRequested'))
    .flatMap(({ withoutActive }) => withoutActive?.durationMs ?? [])
    .slice(-LAST_MAX)
    .sort((a, b) => a - b)
  const [leastMs] = known
  const mostMs = known.at(-1)
  const ms = known[Math.floor(known.length / 2)]
  if (leastMs === undefined || mostMs === undefined || ms === undefined) return undefined
  return { ms, leastMs, mostMs, count: known.length }
}

export function outageText(expected: ExpectedOutage | undefined): string {
  if (expected === undefined) {
    return 'usually less than a second without an active NameNode; no switchover has been measured here yet'
  }
  const { ms, leastMs, mostMs, count } = expected
  if (count === 1) return `${durationText(ms)} without an active NameNode, like last time`
  const range = `${durationText(leastMs)} to ${durationText(mostMs)}`
  return `about ${durationText(ms)} without an active NameNode (the last ${count}: ${range})`
}
