/*
 * Decides whether a pause that a controller has set for safe mode has lost its reason. A wrong end
 * can cost blocks, so each rule needs answers. A silent NameNode or web port ends nothing.
 */
import type { SafeModeCause, ServiceState } from '@baton/hadoop'
import type { Pause } from '../pause-requests.ts'

/** What one NameNode says about its safe mode. A field is undefined if its query has failed. */
export interface SafeModeFacts {
  readonly id: string
  readonly state?: ServiceState | undefined
  /** Undefined also if the NameNode is in a safe mode that may hide blocks from the future. */
  readonly cause?: SafeModeCause | undefined
  readonly liveCount?: number | undefined
  readonly pendingReportCount?: number | undefined
}

/** Returns why `pause` is no longer needed. `named` are the NameNodes in the breadcrumb. */
export function findEndOfProtection(
  pause: Pause,
  nameNodes: readonly SafeModeFacts[],
  named: readonly string[],
): string | undefined {
  const active = nameNodes.filter(({ state }) => state === 'active')
  const paused = active.find(({ id }) => id === pause.namenodeId)
  if (paused !== undefined)
    return protectsNothing(pause, paused) ? `${paused.id} protects no blocks any more` : undefined
  // A NameNode that the breadcrumb does not name may be left over from before the protection.
  const successor = active.find(({ id }) => named.includes(id))
  return successor && `${successor.id} is active instead of ${pause.namenodeId}`
}

function protectsNothing({ hasFutureBlocks }: Pause, { cause, liveCount }: SafeModeFacts): boolean {
  // The pause of a stop also covers a NameNode that no DataNode reaches (`mayProtectBlocks`).
  if (!hasFutureBlocks) return cause === 'off' && liveCount !== undefined && liveCount > 0
  // In its startup safe mode, a restarted NameNode may find the same blocks again.
  return cause !== undefined && cause !== 'blocksFromFuture' && cause !== 'startup'
}

/**
 * True if no NameNode is active, and none would delete a block if it became active, as after a
 * restart from the right image. Each has had enough block reports to leave safe mode, and knows
 * every reported block. The answer must hold for `PENDING_COUNT_AGE_MS_MAX`.
 */
export function knowAllBlocks(nameNodes: readonly SafeModeFacts[]): boolean {
  return nameNodes.every(
    ({ state, cause, pendingReportCount }) =>
      (state === 'standby' || state === 'observer') && cause === 'off' && pendingReportCount === 0,
  )
}
