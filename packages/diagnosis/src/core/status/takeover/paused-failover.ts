import type { View } from './view.ts'

/**
 * True if no failover can come before a pause ends. The pause of one standby has that effect only if
 * no other NameNode is left that could take over, now or after a repair.
 */
export function isFailoverPaused(view: View): boolean {
  const { pauses, active, others, candidates, electionState, lastActive } = view
  if (pauses.length === 0) return false
  const old = active[0]?.id ?? electionState?.breadcrumb ?? lastActive?.namenodeId
  const isPaused = (id: string): boolean => pauses.some(({ namenodeId = id }) => namenodeId === id)
  if (old !== undefined && isPaused(old)) return true
  if (candidates.length > 0) return false
  return old === undefined || others.every(({ id }) => id === old || isPaused(id))
}
