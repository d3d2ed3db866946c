import { durationText } from '@baton/runtime'
import { timeOfDay, type ControllerEvent, type EventKind } from '../core/events.ts'
import { methodsThatActed } from '../core/fencing/fence-results.ts'
import { LEASE_METHOD } from '../core/fencing/method-names.ts'
import { find } from './change-cause.ts'
import { isServingAgain } from './role-changes.ts'
import type { RoleChange, WithoutActive } from './role-changes.ts'

/** Says which NameNode is active now, why, and for how long there was no active NameNode. */
export function describeChange(change: RoleChange): string {
  const { why, withoutActive } = change
  const outage = withoutActive && `No NameNode was active for ${withoutActiveText(withoutActive)}`
  const more = [describeEffort(change), outage ?? [], qualifyOutage(change)]
  // The cause may end with a sentence of Hadoop's, which has its own period.
  return [`${describeOutcome(change)}: ${why.replace(/\.$/, '')}`, more].flat(2).join('. ')
}

/** Returns the sentences of `describeChange` other than the outcome, its cause and the outage. */
export function listChangeDetails(change: RoleChange): readonly string[] {
  return [...describeEffort(change), ...qualifyOutage(change)]
}

function describeEffort(change: RoleChange): readonly string[] {
  const failures = change.failedCount === 0 ? [] : `Failed attempts: ${change.failedCount}`
  return [describeFencing(change) ?? [], failures].flat()
}

function qualifyOutage(change: RoleChange): readonly string[] {
  return [explainEstimate(change), describeClientWait(change) ?? []].flat()
}

/** Returns the sentences that say why the start of an outage is unknown, and how it is estimated. */
function explainEstimate({ from, events, withoutActive }: RoleChange): readonly string[] {
  if (withoutActive?.ifHostFailed === undefined) return []
  const { sessionTimeoutMs, disconnectedMs } = withoutActive.ifHostFailed
  const gap = `Also, the controller of ${events[0]?.namenodeId} could not reach the coordination service for ${durationText(disconnectedMs)}, and the estimate assumes that the host was down by then`
  return [
    `The outage began before the lock was free, but the controller of ${from} has not reported when`,
    `The lock outlives a failed host by the session timeout of ${durationText(sessionTimeoutMs)}`,
    ...(disconnectedMs === 0 ? [] : [gap]),
  ]
}

/** The default of `ipc.client.rpc-timeout.ms` since Hadoop 3.4. Earlier clients wait until TCP gives up. */
const CLIENT_WAIT_MS = 120_000

/** Says how long applications may wait after a takeover from a host that resets no connection. */
export function describeClientWait(change: RoleChange): string | undefined {
  const { from, to, endedAt, fencedBy, events } = change
  const asked = events.findLast(event => event.kind === 'gracefulFenceEnded')
  if (from === to || endedAt === undefined || fencedBy === undefined) return undefined
  const hasAnswered =
    fencedBy.startsWith('sshfence') ||
    asked?.unreached === 'portClosed' ||
    find(events, 'electionLeft', from)
  if (hasAnswered && asked?.unreached !== 'hostSilent') return undefined
  const until = timeOfDay(endedAt + CLIENT_WAIT_MS)
  return `Applications without the client agent do not notice a silent host, and may wait for ${from} for two more minutes (until ${until}), or for 16 minutes before Hadoop 3.4`
}

/** Names every method that has acted on the old active NameNode. Undefined if none has. */
export function describeFencing({ from = 'it', fencedBy, events }: RoleChange): string | undefined {
  const attempts = events.flatMap(event =>
    event.kind === 'fencingAttempt' && event.target.namenodeId === from ? event.attempt : [],
  )
  const succeeded = methodsThatActed(attempts.filter(({ ok }) => ok))
  const failed = methodsThatActed(attempts).filter(method => !succeeded.includes(method))
  const by = [
    ...(fencedBy === LEASE_METHOD ? ['the lease of its own controller'] : []),
    ...succeeded,
  ]
  const sentences = []
  if (by.length > 0) sentences.push(`${from} was fenced by ${by.join(' and by ')}`)
  else if (fencedBy !== undefined)
    sentences.push(`Nothing fenced ${from}: ${fencedBy} does nothing`)
  if (failed.length > 0) sentences.push(`${failed.join(' and ')} ran without reporting success`)
  return sentences.join('. ') || undefined
}

const AROUND_THE_LOCK: ReadonlySet<EventKind> = new Set([
  'lockAcquired',
  'lockLost',
  'sessionChanged',
  'electionZnodeMissing',
])

/** Says which NameNode is active after the change. */
export function describeOutcome({ from, to, events }: RoleChange): string {
  if (to === undefined) {
    if (from === undefined) return 'no NameNode became active'
    // Losing or taking the lock alone does not change a NameNode's state.
    const isUntouched = events.every(({ kind }) => AROUND_THE_LOCK.has(kind))
    return isUntouched ? `nobody took over from ${from}` : `${from} is not active any more`
  }
  if (from === undefined) return `${to} became active`
  if (from !== to) return `${to} took over from ${from}`
  const isAgain = events.some(isServingAgain)
  return `${to} is ${isAgain ? 'active again' : 'still active'}`
}

const PRECISION_WORDS = { exact: '', least: 'at least ', most: 'at most ' } as const

export function withoutActiveText(outage: WithoutActive): string {
  const { durationMs, leastMs, precision, ifHostFailed } = outage
  const longest = durationText(durationMs)
  if (ifHostFailed !== undefined) {
    return `at least ${longest} (about ${durationText(ifHostFailed.durationMs)} if the host failed)`
  }
  return precision === 'between'
    ? `between ${durationText(leastMs)} and ${longest}`
    : `${PRECISION_WORDS[precision]}${longest}`
}

const OUTPUT_LINES_MAX = 5

/** Returns the last lines that a fencing method wrote, or no lines for other kinds of event. */
export function fencingOutput(event: ControllerEvent): readonly string[] {
  const output = event.kind === 'fencingAttempt' ? event.attempt.output : ''
  const lines = output.split('\n').filter(line => line.trim() !== '')
  return lines.slice(-OUTPUT_LINES_MAX)
}
