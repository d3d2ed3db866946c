/*
 * Decides whether a successor may count the lease of the old controller as a fence. Only a running
 * controller keeps a lease, so the decision depends on what the successor sees of the old host.
 *
 * | the old host                                  | the epoch is raised | the expired lease counts |
 * | is silent                                     | at once             | at once                  |
 * | has a controller that answers                 | at once             | see below                |
 * | answers, but not its controller               | if all methods fail | if all methods fail      |
 * | has a NameNode and nothing to keep the lease  | never               | never                    |
 * | is reachable again, and the epoch is the same | never               | never                    |
 *
 * If the controller answers, the lease counts once its NameNode is frozen or gone, and otherwise if
 * all methods fail. A new epoch costs the old NameNode a restart, so it is raised only for a lease
 * that can count. `test/modelcheck/lease/old-host-model.ts` checks these rules.
 *
 * A script may report success without fencing. Its success therefore counts here like a failure,
 * and the successor waits for the lease unless it sees that the NameNode is gone.
 */

/** How long a port must neither accept nor refuse a connection to count as silent. */
export const SILENCE_CHECK_MS = 240
/** How long a host that was found silent counts as silent without another check. */
export const SILENCE_VALID_MS = 500
const POLL_MS = 500

/** `unknown` means that the attempt to connect has failed here, for example at the DNS lookup. */
export type PortState = 'accepts' | 'refuses' | 'silent' | 'unknown'

export interface OldHost {
  /** The time after the ports were checked, and before the controller was asked. */
  readonly atMs: number
  readonly nameNodePort: PortState
  readonly controllerPort: PortState
  /** The controller's answer, if it gave one. Hadoop's controller has no lease. */
  readonly controller?: 'hasFrozen' | 'hasNotFrozen' | 'hasNoLease' | undefined
}

export interface LeaseFenceFacts {
  readonly nowMs: number
  readonly host: OldHost
  /** True if the request to step down failed to connect, so that the NameNode never received it. */
  readonly wasUnreachable: boolean
  /** The time at which the last fencing method failed or a script succeeded, or Infinity. */
  readonly methodsEndedMs: number
  readonly hasScriptSucceeded: boolean
  /** The time at which the lease expires. It is known once the epoch has been raised. */
  readonly expiryMs: number | undefined
}

export type LeaseFenceStep =
  | { readonly kind: 'raiseEpoch' }
  | { readonly kind: 'checkHost' | 'fenced'; readonly afterMs: number }
  | { readonly kind: 'refused'; readonly why: Objection }

type Objection = 'notKept' | 'reachableAgain' | 'gone'

export function isSilent({ nameNodePort, controllerPort }: OldHost): boolean {
  return nameNodePort === 'silent' && controllerPort === 'silent'
}

export function decideLeaseFence(facts: LeaseFenceFacts): LeaseFenceStep {
  const { nowMs, host, methodsEndedMs, expiryMs } = facts
  if (isSilent(host)) return decideForSilentHost(facts)
  const haveMethodsEnded = host.atMs >= methodsEndedMs
  const poll = { kind: 'checkHost', afterMs: nowMs < methodsEndedMs ? POLL_MS : 0 } as const
  const why = findObjection(facts)
  if (why !== undefined) return haveMethodsEnded ? { kind: 'refused', why } : poll
  const isKept = host.controller === 'hasFrozen' || host.controller === 'hasNotFrozen'
  if (expiryMs === undefined) return isKept || haveMethodsEnded ? { kind: 'raiseEpoch' } : poll
  // Until the lease has expired, a late answer may still make the controller continue its NameNode.
  if (host.atMs < expiryMs) return { kind: 'checkHost', afterMs: Math.max(0, expiryMs - nowMs) }
  const isStopped = host.controller === 'hasFrozen' || (isKept && host.nameNodePort === 'refuses')
  return isStopped || haveMethodsEnded ? { kind: 'fenced', afterMs: 0 } : poll
}

function decideForSilentHost({ nowMs, host, expiryMs }: LeaseFenceFacts): LeaseFenceStep {
  const dueMs = Math.max(nowMs, expiryMs ?? nowMs)
  if (dueMs - host.atMs >= SILENCE_VALID_MS) {
    return { kind: 'checkHost', afterMs: Math.max(0, dueMs - nowMs - SILENCE_CHECK_MS) }
  }
  if (expiryMs === undefined) return { kind: 'raiseEpoch' }
  return { kind: 'fenced', afterMs: dueMs - nowMs }
}

function findObjection(facts: LeaseFenceFacts): Objection | undefined {
  const { nameNodePort, controllerPort, controller } = facts.host
  // The port of a stalled NameNode is silent once its queue of connections is full.
  const hasNoKeeper = controllerPort === 'refuses' || controller === 'hasNoLease'
  if (hasNoKeeper && nameNodePort !== 'refuses') return 'notKept'
  // A firewall that rejects connections would do so at the controller's port too.
  const isGone = nameNodePort === 'refuses' && controllerPort === 'accepts'
  if (facts.hasScriptSucceeded) return isGone ? 'gone' : undefined
  const isBack = facts.wasUnreachable && nameNodePort === 'accepts'
  return isBack && facts.expiryMs === undefined ? 'reachableAgain' : undefined
}
