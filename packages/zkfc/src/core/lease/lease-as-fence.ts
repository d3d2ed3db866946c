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
 * that can count. `test/simulated/modelcheck/lease/fencing-model.ts` checks these rules.
 *
 * A host that accepts no connection from the successor may still reach the JournalNodes. Its
 * watchdog then freezes nothing, and greets them instead (`watchdog.ts`). After a recent greeting,
 * the lease does not count, and only a fencing method can fence the NameNode.
 *
 * A script may report success without fencing. Its success therefore counts here like a failure,
 * and the successor waits for the lease unless it sees that the NameNode is gone.
 */

/** How long a port must neither accept nor refuse a connection to count as silent. */
export const SILENCE_CHECK_MS = 240
/** How long the silence of a host, or an answer of its NameNode, counts without another check. */
export const EVIDENCE_VALID_MS = 500
/** How long a watchdog's greeting counts. Several may be lost or late in this time. */
export const GREETING_VALID_MS = 3000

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

interface LeaseFacts {
  readonly nowMs: number
  /** The last check. If the methods have ended and the host answers, it is from after their end. */
  readonly host: OldHost | undefined
  /** True if the NameNode never received the request to step down, and the epoch is the same. */
  readonly wasUnreachable: boolean
  /** True if the last fencing method has failed, or a script has succeeded. */
  readonly haveMethodsEnded: boolean
  readonly hasScriptSucceeded: boolean
  /** The time at which the lease expires. It is known once the epoch has been raised. */
  readonly expiryMs: number | undefined
  /** Whether a JournalNode has just heard the old host's watchdog. `unknown` needs a newer answer. */
  readonly greeting: 'heard' | 'none' | 'unknown'
}

type Objection = 'notKept' | 'reachableAgain' | 'gone' | 'onlyLinkCut'
type Verdict = 'wait' | 'raiseEpoch' | 'fenced' | Objection

export function isSilent({ nameNodePort, controllerPort }: OldHost): boolean {
  return nameNodePort === 'silent' && controllerPort === 'silent'
}

export function judgeLease(facts: LeaseFacts): Verdict {
  const { host, greeting, hasScriptSucceeded } = facts
  if (host === undefined) return 'wait'
  const verdict = judgeByHost(facts, host)
  if (host.nameNodePort === 'accepts' || host.controllerPort === 'accepts') return verdict
  const isDecisive = verdict === 'fenced' || (verdict === 'raiseEpoch' && !hasScriptSucceeded)
  if (isDecisive && greeting === 'heard') return 'onlyLinkCut'
  return verdict === 'fenced' && greeting === 'unknown' && !hasScriptSucceeded ? 'wait' : verdict
}

function judgeByHost(facts: LeaseFacts, host: OldHost): Verdict {
  const { nowMs, haveMethodsEnded, expiryMs } = facts
  if (isSilent(host)) {
    if (nowMs - host.atMs >= EVIDENCE_VALID_MS) return 'wait'
    if (expiryMs === undefined) return 'raiseEpoch'
    return nowMs < expiryMs ? 'wait' : 'fenced'
  }
  const objection = findObjection(facts, host)
  if (objection !== undefined) return objection
  const isKept = host.controller === 'hasFrozen' || host.controller === 'hasNotFrozen'
  if (expiryMs === undefined) return isKept || haveMethodsEnded ? 'raiseEpoch' : 'wait'
  // Until the lease has expired, a late answer may still make the controller continue its NameNode.
  if (host.atMs < expiryMs) return 'wait'
  const isStopped = host.controller === 'hasFrozen' || (isKept && host.nameNodePort === 'refuses')
  return isStopped || haveMethodsEnded ? 'fenced' : 'wait'
}

function findObjection(facts: LeaseFacts, host: OldHost): Objection | undefined {
  const { nameNodePort, controllerPort, controller } = host
  // The port of a stalled NameNode is silent once its queue of connections is full.
  const hasNoKeeper = controllerPort === 'refuses' || controller === 'hasNoLease'
  if (hasNoKeeper && nameNodePort !== 'refuses') return 'notKept'
  // A firewall that rejects connections would do so at the controller's port too.
  const isGone = nameNodePort === 'refuses' && controllerPort === 'accepts'
  if (facts.hasScriptSucceeded) return isGone ? 'gone' : undefined
  return facts.wasUnreachable && nameNodePort === 'accepts' ? 'reachableAgain' : undefined
}
