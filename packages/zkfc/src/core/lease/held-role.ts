import type { ProcessIdentity } from '../inputs-and-effects.ts'
import type { ZkFailoverController } from '../controller/zk-failover-controller.ts'

/**
 * Says whether this controller and its NameNode hold the active role. The code that renews the
 * controller's lease acts on this value.
 */
export type HeldRole =
  /**
   * The controller holds the election lock, and the NameNode process `identity` is active or about
   * to become active.
   */
  | { readonly kind: 'held'; readonly identity: ProcessIdentity; readonly stage: RoleStage }
  /** The controller holds the lock, but has not yet identified its NameNode's process. */
  | { readonly kind: 'findingProcess' }
  /** The NameNode may be active, but the controller may not hold the lock. */
  | { readonly kind: 'lockLost' }
  /** The NameNode has reported that it is not active, and no call can still activate it. */
  | { readonly kind: 'released' }

export type RoleStage = 'writingBreadcrumb' | 'activating' | 'active'

/**
 * Works out whether our NameNode holds the active role, and so whether the controller needs a
 * lease. The role counts as held from just before the breadcrumb is written. Once the breadcrumb
 * exists, the next controller has to fence this NameNode, and may rely on the lease for that. So
 * the lease is written together with the breadcrumb.
 */
export function deriveHeldRole(controller: ZkFailoverController): HeldRole {
  const { election, nameNode, process } = controller
  const stage = activationStage(controller) ?? (election.isActive ? 'active' : undefined)
  // A stopping controller no longer polls its NameNode after it has handed over the role. So a
  // confirmed transitionToStandby also counts as evidence that the NameNode is not active.
  const isInactive = nameNode.reportsInactiveWithNoCallPending || nameNode.hasSteppedDown
  if (isInactive && (stage === undefined || stage === 'active')) return { kind: 'released' }
  if (stage === undefined) return { kind: 'lockLost' }
  const { identity } = process
  if (identity !== null) return { kind: 'held', identity, stage }
  return { kind: process.isSearching ? 'findingProcess' : 'lockLost' }
}

function activationStage({ election }: ZkFailoverController): RoleStage | undefined {
  const stage = election.activationStage
  return stage === 'writingBreadcrumb' || stage === 'activating' ? stage : undefined
}

/**
 * True if a missing breadcrumb must be written again: the NameNode is active, and the controller
 * holds the lock and is not about to write or delete the breadcrumb itself.
 */
export function needsBreadcrumb({ election, session, nameNode }: ZkFailoverController): boolean {
  const isSettled = election.isSettled && session.isConnected
  return isSettled && nameNode.isActive && !nameNode.hasSteppedDown
}
