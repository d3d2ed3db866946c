/**
 * Tells a lock that will expire from one whose holder lives. Both look the same from a host that
 * does not reach the holder, until a session timeout has passed.
 */
import { ageText } from '@baton/runtime'
import { electionOf, reportOf, sessionTimeoutOf } from '../../facts/answers.ts'
import { adviseStatusOn, firewallOf } from './commands.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'

/** A server checks for expired sessions once a tick, which is at most half a session timeout. */
const TIMEOUTS_UNTIL_EXPIRY = 2

export interface OutlivedLock {
  /** The NameNode whose controller has watched the lock. */
  readonly witness: NameNodeFacts
  /** For how long the lock has stayed although the witness has not reached its holder. */
  readonly forMs: number
}

/**
 * Finds a controller that has seen the lock of `holder` outlive the session timeout. A new leader of
 * the ensemble renews all sessions, but it also ends all connections. So only the time counts for
 * which that controller has stayed connected.
 */
export function findOutlivedLock(
  facts: NameserviceFacts,
  holder: NameNodeFacts,
): OutlivedLock | undefined {
  const { nameNodes, atMs } = facts
  const lock = electionOf(facts)?.lock
  if (lock?.namenodeId !== holder.id || holder.controller?.answer.kind !== 'silent') return
  const watched = nameNodes.flatMap(witness => {
    const report = reportOf(witness.controller)
    const silence = report?.silentNameNodes.find(({ namenodeId }) => namenodeId === holder.id)
    if (report === undefined || silence === undefined) return []
    if (report.session.state !== 'connected') return []
    const sinceMs = Math.max(silence.sinceMs, report.sessionSinceMs)
    const forMs = Math.min(report.atMs - sinceMs, atMs - lock.sinceMs)
    return forMs > TIMEOUTS_UNTIL_EXPIRY * sessionTimeoutOf(witness, facts)
      ? [{ witness, forMs }]
      : []
  })
  return watched[0]
}

export function describeOutlivedLock({ id }: NameNodeFacts, { forMs }: OutlivedLock): string {
  return `the lock of ${id} has stayed through ${ageText(forMs)} of silence, so its controller has gone on reaching the coordination service`
}

/**
 * The witness knows only that the NameNode is silent. That NameNode may hang, so that its controller
 * will give the lock up, and its host may have been lost since. Both end in a takeover.
 */
export function adviseOnOutlivedLock(
  facts: NameserviceFacts,
  { id, host }: NameNodeFacts,
  { witness }: OutlivedLock,
): string {
  const there = adviseStatusOn(facts, host) ?? `check whether clients reach ${id}`
  return (
    `do not just wait: ${id} keeps its lock, and may be serving clients. First ${there}.` +
    ` If it serves, no takeover comes, so repair the path between ${witness.host} and ${host}: check ${firewallOf(facts, host)} and the routes.` +
    ` If it hangs, or its host has only just failed, it can still lose the lock, so check again in ${ageText(facts.healthTimeoutMs)}`
  )
}
