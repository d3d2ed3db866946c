/*
 * The guard of every voluntary change of roles: the automatic handover, `baton switchover`,
 * `baton drill`, the stop of a controller, and the advice of `baton status`. It does not say
 * whether a standby can take over, but whether data would be at risk if it did.
 *
 * After a start from an old image, the DataNodes have blocks that the namespace does not know. An
 * active NameNode notices them in the first block reports, and stays in safe mode. A standby only
 * queues these reports and leaves safe mode. Once it is active, it has the blocks deleted (Hadoop
 * 3.4.3 `BlockManager.processFirstBlockReport` and `processAllPendingDNMessages`).
 *
 * The queue alone proves nothing: every standby of a busy cluster has reports of blocks whose edits
 * it has not loaded yet. So the queue counts only while no client can be writing blocks. Nor does a
 * count of 0 prove anything, because Hadoop caches it, and drops the reports of a dead DataNode.
 */
import { classifySafeMode } from '@baton/hadoop'
import { safeModeMessage } from './readiness.ts'
import type { ServingFacts } from './readiness.ts'

export interface SafeModeRisk {
  /** With `unprovenQueue`, the change of roles is safe if `proveQueueEmpty` succeeds. */
  readonly kind: 'unknownBlocks' | 'permanent' | 'unprovenQueue'
  /** What the change of roles would do, and why. It names both NameNodes. */
  readonly text: string
}

/** True if the guard needs the facts of the standbys. Otherwise it allows every change of roles. */
export function mayProtectBlocks({
  safeMode = '',
  dataNodes,
}: Pick<ServingFacts, 'safeMode' | 'dataNodes'>): boolean {
  return safeMode !== '' || dataNodes?.liveCount === 0
}

/** Returns the protection that would end if the active role moved from `from` to `to`. */
export function findSafeModeRisk(from: ServingFacts, to: ServingFacts): SafeModeRisk | undefined {
  if (!mayProtectBlocks(from)) return undefined
  const cause = classifySafeMode(from.safeMode ?? '')
  if (cause === 'blocksFromFuture') {
    const text = `${to.id} would delete the blocks that are newer than the namespace, which the safe mode of ${from.id} protects`
    return { kind: 'unknownBlocks', text }
  }
  const ofStandby = classifySafeMode(safeModeMessage(to))
  const staysInSafeMode = ofStandby === 'permanent'
  if (cause === 'permanent' && !staysInSafeMode) {
    const text = `an administrator keeps ${from.id} in safe mode, but ${to.id} would accept writes and delete blocks`
    return { kind: 'permanent', text }
  }
  // A standby without DataNodes holds no reports, and in safe mode it protects as much as `from`.
  const isAlone = to.dataNodes?.liveCount === 0
  if (isAlone && ofStandby === 'startup') return undefined
  // `dfsadmin -safemode enter` on a busy cluster leaves reports in the queue. They are no sign of an
  // old image, because the active NameNode hears the DataNodes and has found no such blocks.
  if (staysInSafeMode && cause !== 'startup' && (isAlone || from.dataNodes?.liveCount !== 0))
    return undefined
  const count = to.pendingReportCount
  // Outside safe mode, `from` deletes newer blocks too as soon as the DataNodes reach it.
  if (cause === 'off' && !count) return undefined
  const reports = count ? `holds ${count} reports` : 'may hold reports'
  const text = `${to.id} ${reports} of blocks that its namespace does not know. If the NameNodes were started from an old image, ${to.id} would delete these blocks, while ${from.id} does not`
  return { kind: count === 0 && !isAlone ? 'unprovenQueue' : 'unknownBlocks', text }
}
