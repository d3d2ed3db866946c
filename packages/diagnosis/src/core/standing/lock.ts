/** Decides whether the lock of the election counts as that of a controller. */
import { electionOf, reportOf } from '../facts/answers.ts'
import type { LockFacts, NameNodeFacts, NameserviceFacts } from '../facts/facts.ts'
import { findControllerFault } from './name-node.ts'

/** The owner of a znode that is not ephemeral. */
const NO_SESSION = '0x0'

/** Returns the lock if ZooKeeper shows that the controller of this NameNode holds it. */
export function findOwnLock(facts: NameserviceFacts, { id }: NameNodeFacts): LockFacts | undefined {
  const lock = electionOf(facts)?.lock
  return lock?.namenodeId === id && describeStrayLock(facts) === undefined ? lock : undefined
}

/** The caller may be unable to read the lock, so the report of the controller counts too. */
export function holdsLock(facts: NameserviceFacts, node: NameNodeFacts): boolean {
  if (node.controller === undefined) return false
  const claimsRole =
    reportOf(node.controller)?.role === 'active' && findControllerFault(node) === undefined
  return claimsRole || findOwnLock(facts, node) !== undefined
}

/**
 * A controller's earlier session keeps the lock until it expires, and a new leader renews all
 * sessions. So the lock counts as a stranger's only after two session timeouts in which the lock and
 * the session of its controller have stayed the same, and some controller has stayed connected.
 */
export function describeStrayLock(facts: NameserviceFacts): string | undefined {
  const { nameNodes, sessionTimeoutMs, atMs } = facts
  const electionState = electionOf(facts)
  if (electionState?.lock === undefined) return undefined
  const { namenodeId: id, session, sinceMs } = electionState.lock
  if (session === NO_SESSION) return `the lock names ${id}, but has no session, so it never expires`
  const expiryMs = 2 * sessionTimeoutMs
  const settledSessionOf = ({ controller }: NameNodeFacts) => {
    const report = reportOf(controller)
    const ageMs = (report?.atMs ?? 0) - (report?.sessionSinceMs ?? Infinity)
    return ageMs > expiryMs ? report?.session : undefined
  }
  const named = nameNodes.find(
    node => node.id === id && reportOf(node.controller)?.namenodeId === id,
  )
  const own = named && settledSessionOf(named)
  if (own === undefined || own.id === session || atMs - sinceMs <= expiryMs) return undefined
  if (!nameNodes.some(node => settledSessionOf(node)?.state === 'connected')) return undefined
  return `the session ${session} holds the lock in the name of ${id}, whose controller has ${own.id ?? 'no session'}`
}
