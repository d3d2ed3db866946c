/*
 * Finds the cause and the start of one change of the active NameNode. The old controller's own record
 * counts first (`outage-recorder.ts`). Without one, as after the loss of its host, both are inferred
 * from what the next controller saw.
 */
import { visibleText } from '@baton/runtime'
import type { ControllerEvent, EventKind, EventOf, OutageStart } from '../core/events.ts'
import { ANSWER_AGE_MS, because, earliestOf, isResignation } from './outage-recorder.ts'

/** Finds the first event of a kind. With `by`, only the controller of that NameNode counts. */
export function find<K extends EventKind>(
  events: readonly ControllerEvent[],
  kind: K,
  by?: string,
): EventOf<K> | undefined {
  const found = events.find(one => one.kind === kind && (by === undefined || one.namenodeId === by))
  return found as EventOf<K> | undefined
}

export function isFailedTry(event: ControllerEvent): boolean {
  return event.kind === 'retryScheduled'
}

/**
 * Leaves out what the controller of `from` has seen after a restart during the takeover. After a power
 * loss, for example, those events describe the next boot.
 */
function withoutLaterRun(events: readonly ControllerEvent[], from: string | undefined) {
  const takenAt = find(events, 'lockAcquired')?.at ?? Infinity
  const restart = events.find(
    ({ kind, namenodeId, at }) =>
      kind === 'controllerStarted' && namenodeId === from && at > takenAt,
  )
  return events.filter(
    ({ namenodeId, at }) => namenodeId !== from || at < (restart?.at ?? Infinity),
  )
}

/** Returns the records of the controller of `from`, without those that the takeover has caused. */
function listRecords(events: readonly ControllerEvent[], from: string | undefined) {
  const takenAt = find(events, 'lockAcquired')?.at ?? Infinity
  const askedAt = find(events, 'gracefulFenceStarted')?.at ?? Infinity
  return withoutLaterRun(events, from).flatMap(event => {
    const { at, kind, namenodeId, outage } = event
    if (namenodeId !== from || outage === undefined) return []
    // The error of a controller's first check says nothing about an earlier failure.
    if (kind === 'healthChanged' && event.from === 'initializing' && event.to === 'notResponding') {
      const why = `the controller of ${from} was away, and ${from} did not respond when it returned`
      return { at, ...outage, why }
    }
    const isLateStepDown = outage.why === undefined && (outage.start?.at ?? at) > takenAt
    return isLateStepDown || (kind === 'stateMismatch' && at > askedAt) ? [] : { at, ...outage }
  })
}

/** Describes the first cause of a change, and the request for a failover that may have followed it. */
export function describeCause(
  events: readonly ControllerEvent[],
  from: string | undefined,
  to: string | undefined,
): string {
  const first = earliestOf(listRecords(events, from).filter(({ why }) => why !== undefined))
  const request = findRequest(events, to)
  if (first?.why !== undefined) {
    // A controller whose NameNode has stood still makes the request itself.
    if (request === undefined || events.some(isResignation)) return first.why
    // A step-down silences a NameNode too, and that silence is dated from the answer before it.
    const marginMs = first.start?.precision === 'most' ? ANSWER_AGE_MS : 0
    if ((first.start?.at ?? first.at) + marginMs < request.at)
      return `${first.why}; then ${request.why}`
  }
  return (
    request?.why ?? (from === undefined ? 'no NameNode was active' : lockFree(events, from, to))
  )
}

function findRequest(
  events: readonly ControllerEvent[],
  to: string | undefined,
): { readonly at: number; readonly why: string } | undefined {
  const request = find(events, 'gracefulFailoverRequested')
  if (request !== undefined) {
    const { at, caller, namenodeId } = request
    const ended = find(events, 'gracefulFailoverEnded')
    // A failover request can time out while the old active is slow to step down. If the role moved
    // anyway, the request is not described as failed.
    const isMoved = to === namenodeId && !events.some(isFailedTry)
    const failed = ended?.ok === false && !isMoved ? `, which failed${because(ended.cause)}` : ''
    // The cause is a phrase of one line. The step of the request shows the reason as it was given.
    const line = request.reason?.replaceAll('\n', ' ')
    const reason = line === undefined ? '' : ` (${visibleText(line)})`
    return { at, why: `${caller} asked for a failover to ${namenodeId}${reason}${failed}` }
  }
  const cede = find(events, 'cedeRequested')
  if (cede) return { at: cede.at, why: `${cede.caller} asked ${cede.namenodeId} to step down` }
  const stop = find(events, 'controllerStopping')
  return stop && { at: stop.at, why: `the controller of ${stop.namenodeId} was stopped` }
}

/**
 * Describes why the active NameNode changed when its own controller recorded no cause. The text is
 * based on what the other controllers saw of the lock, the breadcrumb and the fencing.
 */
function lockFree(
  events: readonly ControllerEvent[],
  from: string,
  to: string | undefined,
): string {
  const crumb = find(events, 'breadcrumbRead')
  if (crumb === undefined) {
    const absence = `the controller of ${from} was away`
    if (to !== undefined && to !== from) return `another NameNode took over while ${absence}`
    // During a pause, a controller may get the lock and release it without activating its NameNode.
    const other = events.find(
      event => event.kind === 'lockAcquired' && event.namenodeId !== from,
    )?.namenodeId
    return other === undefined
      ? absence
      : `${absence}, and the controller of ${other} took the lock but did not make ${other} active`
  }
  if (crumb.own && crumb.namenodeId === from)
    return `the controller of ${from} was away, and ${from} had to become active again`
  const freed = `the controller of ${from} released the lock`
  if (crumb.names === undefined) return `${freed} after ${from} had exited or stepped down`
  const asked = find(events, 'gracefulFenceEnded')
  if (asked?.unreached === 'hostSilent') return `the host of ${from} was down or cut off`
  const answer = asked?.ok === true ? 'did' : `did not: ${asked?.cause}`
  const answered = asked === undefined ? '' : `; ${from} was asked to step down, and ${answer}`
  return `${freed}, died or was cut off${answered}`
}

/**
 * Finds the start of the outage. Without a record, it is the first request to step down, if the old
 * active NameNode obeyed that one. An answer to a later request may come from a restarted NameNode.
 * Otherwise the outage began some time before the next controller got the lock.
 */
export function findOutageStart(
  events: readonly ControllerEvent[],
  from: string | undefined,
): OutageStart | undefined {
  if (from === undefined) return undefined
  const recorded = earliestOf(listRecords(events, from).filter(({ start }) => start !== undefined))
  if (recorded !== undefined) return recorded.start
  const stepped = find(withoutLaterRun(events, from), 'standbyEnded', from)
  const said = stepped?.ok === true ? stepped : find(events, 'gracefulFenceEnded')
  if (said?.ok === true) {
    const askedAt = find(events, 'gracefulFenceStarted')?.at ?? said.at
    return { at: Math.min(said.at, askedAt), precision: 'exact' }
  }
  const free = find(events, 'lockAcquired')
  return free && { at: free.at, precision: 'least' }
}
