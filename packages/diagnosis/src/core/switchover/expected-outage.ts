/** Estimates the outage of a switchover from the measurements of earlier ones. */
import { durationText } from '@baton/runtime'
import { roleChanges, type ControllerEvent, type NameNodeIds } from '@baton/zkfc'

const LAST_MAX = 10
/** Activations of the same namespace differ by up to this time. */
const NOISE_MS = 1_000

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

/** An activation that was longer than every measured switchover shows that those are out of date. */
export function outageText(
  expected: ExpectedOutage | undefined,
  activationMs: number | undefined,
): string {
  if (
    activationMs !== undefined &&
    (expected === undefined || activationMs > expected.mostMs + NOISE_MS)
  ) {
    return `about ${durationText(activationMs)} without an active NameNode, as in the last activation, plus the step-down`
  }
  if (expected === undefined) {
    return 'an unknown time without an active NameNode; no activation has been measured here yet'
  }
  const { ms, leastMs, mostMs, count } = expected
  if (count === 1) return `${durationText(ms)} without an active NameNode, like last time`
  const range = `${durationText(leastMs)} to ${durationText(mostMs)}`
  return `about ${durationText(ms)} without an active NameNode (the last ${count}: ${range})`
}
