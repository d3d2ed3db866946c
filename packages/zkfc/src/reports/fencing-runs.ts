import type { ControllerEvent } from '../core/events.ts'
import { fencesNothing, LEASE_METHOD } from '../core/fencing/method-names.ts'

/** How a fencing method has ended in a failover. */
export interface FencingRun {
  /** The NameNode against which the method ran. */
  readonly namenodeId: string
  readonly method: string
  /** The method's position in the list, which tells methods of the same name apart. */
  readonly number: number
  readonly atMs: number
  readonly ok: boolean
  readonly cause: string
}

/** Returns the run that an event reports. A canceled run says nothing about its method. */
export function fencingRunIn(event: ControllerEvent): FencingRun | undefined {
  if (event.kind !== 'fencingAttempt') return undefined
  const { target, number, at: atMs } = event
  const { method, ok, cause, isCanceled } = event.attempt
  if (isCanceled || method === LEASE_METHOD || fencesNothing(method)) return undefined
  return { namenodeId: target.namenodeId, method, number, atMs, ok, cause }
}

/** Keeps the last run of each method against each NameNode. `runs` are ordered by time. */
export function keepLastRuns(runs: readonly FencingRun[]): readonly FencingRun[] {
  return [...new Map(runs.map(run => [`${run.namenodeId} ${run.number}`, run])).values()]
}
