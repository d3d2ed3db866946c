/*
 * Decides whether a pause that a controller has set for safe mode has lost its reason.
 *
 * The two kinds of pause bear opposite burdens of proof. Newer blocks are a known danger, so their
 * pause ends only on the word of an active NameNode. A stop in safe mode is routine, so its pause
 * lasts only while the same process is seen to run.
 */
import type { SafeModeCause, ServiceState } from '@baton/hadoop'
import type { Pause } from '../pause-requests.ts'

/** What one NameNode says about its safe mode. A field is undefined if its query has failed. */
export interface SafeModeFacts {
  readonly id: string
  readonly state?: ServiceState | undefined
  /** Undefined also if the NameNode is in a safe mode that may hide blocks from the future. */
  readonly cause?: SafeModeCause | undefined
  /** True if its RPC port accepts no connection. The port of a busy NameNode does. */
  readonly isGone?: boolean
}

/** Returns why `pause` is no longer needed. `named` are the NameNodes in the breadcrumb. */
export function findEndOfProtection(
  { namenodeId: id, hasFutureBlocks }: Pause,
  nameNodes: readonly SafeModeFacts[],
  named: readonly string[],
): string | undefined {
  const { state, cause, isGone } = nameNodes.find(one => one.id === id) ?? {}
  if (state === 'active') {
    // In its startup safe mode, a restarted NameNode may find the same blocks again.
    const isOver =
      cause === 'off' || (hasFutureBlocks && (cause === 'permanent' || cause === 'other'))
    return isOver ? `${id} protects no blocks any more` : undefined
  }
  if (!hasFutureBlocks && (isGone || state !== undefined)) return `${id} is not active any more`
  // A NameNode that the breadcrumb does not name may be left over from before the protection.
  const successor = nameNodes.find(one => one.state === 'active' && named.includes(one.id))
  return successor && `${successor.id} is active instead of ${id}`
}
