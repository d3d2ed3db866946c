/** Estimates the outage of a switchover from the measurements of earlier ones, and the missing edits. */
import { NOTABLE_LOAD_TXNS } from '@baton/hadoop'
import { durationText } from '@baton/runtime'
import { roleChanges, type ControllerEvent, type NameNodeIds } from '@baton/zkfc'
import {
  ASSUMED_TXNS_PER_SECOND,
  bareActivationMs,
  estimateLoadMs,
} from '../status/takeover/edit-loading.ts'
import type { NameNodeStatus } from '../status/verdict/status.ts'

const LAST_MAX = 10
/** Activations of the same namespace differ by up to this time. */
const NOISE_MS = 1_000
/** The step-down, the election and the recovery of the journal take about this time. */
const HANDOVER_MS = 400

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
    .flatMap(({ withoutActive }) => withoutActive ?? [])
    // The upper bound can include all the time in which Hadoop's controller ran on the other host.
    .map(({ precision, leastMs, durationMs }) => (precision === 'between' ? leastMs : durationMs))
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

export interface BusyOutage {
  /** The whole outage. It lacks the rest of the activation unless `isActivationMeasured`. */
  readonly ms: number
  readonly missingTxns: number
  readonly loadMs: number
  readonly isSpeedMeasured: boolean
  readonly isActivationMeasured: boolean
}

/**
 * Adds up the outage of a busy cluster, whose earlier switchovers say little, because each had another
 * number of edits to load. Returns undefined if edits play no part, now or in the last activations.
 */
export function estimateBusyOutage(
  nameNodes: readonly NameNodeStatus[],
  { behindTxns, loadedTxnsPerSecond }: NameNodeStatus,
): BusyOutage | undefined {
  const reports = nameNodes.map(({ controller }) => controller?.report)
  const missingTxns = behindTxns ?? 0
  const wasBusy = behindTxns !== null && reports.some(one => one?.editLoading?.inActivationMs)
  if (missingTxns < NOTABLE_LOAD_TXNS && !wasBusy) return undefined
  const loadMs = Math.round(estimateLoadMs(missingTxns, loadedTxnsPerSecond))
  const activationMs = bareActivationMs(reports)
  return {
    ms: Math.round(HANDOVER_MS + loadMs + (activationMs ?? 0)),
    missingTxns,
    loadMs,
    isSpeedMeasured: loadedTxnsPerSecond !== undefined,
    isActivationMeasured: activationMs !== undefined,
  }
}

export function busyOutageText(outage: BusyOutage): string {
  const { ms, missingTxns, loadMs, isSpeedMeasured, isActivationMeasured } = outage
  const speed = isSpeedMeasured ? '' : ` at an assumed ${ASSUMED_TXNS_PER_SECOND} a second`
  const unknown = isActivationMeasured ? '' : ', plus an unknown time to become active'
  return `about ${durationText(ms)} without an active NameNode (including ${durationText(loadMs)} to load ${missingTxns} edits${speed})${unknown}`
}
