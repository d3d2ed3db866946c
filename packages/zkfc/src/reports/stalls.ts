import { ageText } from '@baton/runtime'
import { timeOfDay, type ControllerEvent, type StallRecord } from '../core/events.ts'
import { Timeline } from './timeline.ts'

/** One stall in the history. */
export interface PastStall extends Pick<StallRecord, 'cause' | 'why' | 'advice' | 'durationMs'> {
  readonly nameserviceId: string
  readonly namenodeId: string
  /** The start, in ms since 1970. */
  readonly atMs: number
  /** `unseen`: the controller stopped during the stall. Unless it is `seen`, the stall was longer. */
  readonly end: 'seen' | 'unseen' | 'open'
  /** A sentence with the NameNode, the length and the cause. */
  readonly text: string
}

/** The length of a stall is that at its last sample, which can be this long before a failover. */
const END_MS_MAX = 5_000

export function stallIn(event: ControllerEvent): StallRecord | undefined {
  return event.kind === 'decision' ? event.stall : undefined
}

/** Joins the events of each stall into one entry. Both lists have the oldest first. */
export function listStalls(events: readonly ControllerEvent[]): readonly PastStall[] {
  const stalls: PastStall[] = []
  const newest = new Map<string, number>()
  for (const event of events) {
    const { kind, nameserviceId, namenodeId } = event
    const record = stallIn(event)
    if (record === undefined && kind !== 'controllerStarted') continue
    const key = `${nameserviceId} ${namenodeId}`
    const at = newest.get(key) ?? stalls.length
    const last = stalls[at]
    if (last?.end === 'open') stalls[at] = { ...last, end: 'unseen' }
    if (record === undefined) continue
    const { sinceMs: atMs, cause, why, advice, symptom, durationMs, phase } = record
    const end = phase === 'ended' ? 'seen' : 'open'
    const length = `${end === 'seen' ? '' : 'at least '}${ageText(durationMs)}`
    const text = `${namenodeId} ${symptom} for ${length}: ${why}`
    const index = last?.atMs === atMs ? at : stalls.length
    stalls[index] = { nameserviceId, namenodeId, atMs, durationMs, end, cause, why, advice, text }
    newest.set(key, index)
  }
  return stalls
}

interface Explained {
  readonly at: number
  readonly from?: string
  readonly why: string
}

/**
 * Adds to the reason for each change of roles why the old active NameNode stalled, if it did. The
 * changes and the stalls are those of one nameservice.
 */
export function withStalls<T extends Explained>(
  changes: readonly T[],
  stalls: readonly PastStall[],
): readonly T[] {
  const timeline = new Timeline<PastStall>()
  for (const stall of stalls) timeline.add(stall.namenodeId, stall.atMs, stall)
  return changes.map(change => withStall(change, timeline.findLast(change.from, change.at)))
}

function withStall<T extends Explained>(change: T, stall: PastStall | undefined): T {
  const { from, at } = change
  if (stall === undefined) return change
  const isOver = stall.end !== 'open' && at > stall.atMs + stall.durationMs + END_MS_MAX
  const stalled = `${from} had stalled since ${timeOfDay(stall.atMs)}: ${stall.why}`
  return isOver ? change : { ...change, why: `${change.why}; ${stalled}` }
}
