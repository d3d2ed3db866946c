/** Finds out why one list of members would have no quorum. */
import type { MemberStanding } from '../standing/standing.ts'
import type { Loss } from './loss.ts'
import { holds, tally, type Quorum, type Tally, type Voter } from './tally.ts'

/**
 * - `layout`: there would be no quorum even if all other members worked.
 * - `joining`, `cutOff`, `refusing`: the members with that flag of `MemberStanding` would be enough.
 * - `unsureServer`: a list names a server that cannot be relied on.
 * - `fault`: a member must be repaired.
 */
export type Cause = 'layout' | 'joining' | 'cutOff' | 'refusing' | 'unsureServer' | 'fault'

/**
 * The unknown fact that might save the quorum.
 *
 * - `node`: whether a member shares the node of Kubernetes.
 * - `members`: whether the members with `isUnsure` work.
 * - `controller`: it may fence without the JournalNodes, and may know servers that it has not told.
 */
export type Unknown = 'node' | 'members' | 'controller'

export interface Shortfall {
  readonly tally: Tally
  readonly cause: Cause
  /** Undefined if the quorum is certain to fail. */
  readonly unknown: Unknown | undefined
  /** The tally if no member shares the node of Kubernetes. */
  readonly onOwnNode: Tally
}

/** Returns undefined if the quorum survives the loss. */
export function findShortfall(quorum: Quorum, loss: Loss): Shortfall | undefined {
  const counted = tally(quorum, loss)
  if (holds(counted)) return undefined
  const onOwnNode = tally(quorum, { ...loss, isNodeUnknown: false })
  return { tally: counted, cause: findCause(counted), unknown: findUnknown(onOwnNode), onOwnNode }
}

function findCause(counted: Tally): Cause {
  const { part, out } = counted
  if (!holds(counted, out)) return 'layout'
  if (holds(counted, having('isJoining', out))) return 'joining'
  if (holds(counted, having('isCutOff', out))) return 'cutOff'
  if (holds(counted, having('isRefusing', out))) return 'refusing'
  return part === 'server' && having('isUnsure', out).length > 0 ? 'unsureServer' : 'fault'
}

function findUnknown(onOwnNode: Tally): Unknown | undefined {
  if (holds(onOwnNode)) return 'node'
  if (holds(onOwnNode, having('isUnsure', onOwnNode.out))) return 'members'
  return onOwnNode.list?.party === 'zkfc' ? 'controller' : undefined
}

function having(
  flag: keyof MemberStanding & `is${string}`,
  voters: readonly Voter[],
): readonly Voter[] {
  return voters.filter(voter => voter[flag])
}
