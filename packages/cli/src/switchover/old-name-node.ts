/** Finds out from the old active NameNode itself whether it has stepped down. */
import { REFUSED, type NameserviceStatus } from '@baton/diagnosis/status'
import type { MoveResult } from './move-role.ts'
import type { Tools } from './tools.ts'

/** A NameNode that has just stepped down may be too busy to answer at once. */
const POLLS_MAX = 4

export interface OldNameNode {
  readonly id: string
  /** When its process had started, according to its web port before the switchover. */
  readonly startedAtMs: number | undefined
}

/**
 * Returns the observation that speaks against a step-down, such as "it has been restarted", or
 * undefined if there is none. Hadoop's controllers do not report whom they have fenced.
 */
export async function findSignOfFencing(
  watch: Pick<Tools['watch'], 'poll' | 'askStartTime'>,
  { id, startedAtMs }: OldNameNode,
  { status: first, error }: MoveResult,
): Promise<string | undefined> {
  const find = ({ nameNodes }: NameserviceStatus) => nameNodes.find(node => node.id === id)
  let node = find(first)
  for (let count = 1; node?.state === null && count < POLLS_MAX; count++) {
    node = find(await watch.poll())
  }
  if (node?.state === null) {
    // The switchover may have failed because fencing has, so a NameNode that hangs may still be active.
    const mayBeActive = error !== undefined && node.silence !== REFUSED.why
    return mayBeActive ? undefined : `it does not report its state (${node.silence})`
  }
  const nowStartedAtMs = startedAtMs && (await watch.askStartTime(id))
  return nowStartedAtMs && nowStartedAtMs !== startedAtMs ? 'it has been restarted' : undefined
}
