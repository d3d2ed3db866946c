/** Divides an activation into the loading of the missing edits, and the rest. */
import { maxOf } from '@baton/runtime'
import type { ControllerReport } from '@baton/zkfc'

type Reports = readonly (ControllerReport | null | undefined)[]

/** A cautious figure for a NameNode whose speed has not been measured. */
export const ASSUMED_TXNS_PER_SECOND = 20_000

export function estimateLoadMs(txns: number, txnsPerSecond: number | undefined): number {
  return (1000 * txns) / (txnsPerSecond ?? ASSUMED_TXNS_PER_SECOND)
}

/**
 * Returns the longest of the NameNodes' last activations, or undefined if none was measured. A
 * NameNode counts its quotas while it becomes active, so the time grows with the namespace.
 */
export function lastActivationMs(reports: Reports): number | undefined {
  const measuredMs = reports
    .flatMap(report => (report?.lastFailover?.ok ? report.lastFailover.steps : []))
    .flatMap(({ name, durationMs }) => (name === 'activation' ? durationMs : []))
  return measuredMs.length === 0 ? undefined : maxOf(measuredMs)
}

/** Like `lastActivationMs`, but without the loading of edits, if a controller has measured that. */
export function bareActivationMs(reports: Reports): number | undefined {
  const bareMs = reports.flatMap(report => {
    const [wholeMs, loadMs] = [lastActivationMs([report]), report?.editLoading?.inActivationMs]
    return wholeMs === undefined || loadMs === undefined ? [] : Math.max(0, wholeMs - loadMs)
  })
  return bareMs.length === 0 ? lastActivationMs(reports) : maxOf(bareMs)
}
