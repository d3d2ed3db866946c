/*
 * Decides from samples of its process whether a silent NameNode is hung or busy. It is `hung` if
 * one of these holds in all samples for the whole limit:
 *
 * - `stopped`: the process is stopped, by SIGSTOP or a debugger.
 * - `disk`: a thread that writes edits or serves a request stays in the same disk wait, and the
 *   disk of the name directory completes nothing.
 * - `deadlock`: thread dumps show a deadlock and a request that waits for it.
 *
 * Somebody else *holds* a NameNode that is stopped, or whose file system is frozen, and will usually
 * let it continue after a dump or a snapshot. The verdict then says since when it has been held.
 *
 * Otherwise the last few seconds decide. The NameNode is `busy` if it uses the CPU, reads from a
 * disk or writes edits, and `idle` if it does none of these. The verdict is `unknown` if samples
 * are missing, because the process cannot be inspected or the controller was stalled.
 *
 * Only `hung` allows killing the process. Garbage collection uses a lot of CPU time, so it counts
 * as busy. The background work of a JVM whose threads all wait stays below `BUSY_SHARE`, but
 * only on average. So the use of the CPU or a disk must also show over the whole silence.
 */
import type { Sample } from '@baton/hadoop'

export interface NameNodeSample extends Sample {
  /** The time at which the sample was taken, on the controller's monotonic clock. */
  readonly atMs: number
  /** True if another NameNode is ready to take over. Absent if that was not checked. */
  readonly hasSuccessor?: boolean
}

export type HangVerdict =
  | {
      readonly kind: 'hung'
      readonly how: 'stopped' | 'disk' | 'deadlock'
      readonly heldSinceMs?: number
    }
  | { readonly kind: 'busy' | 'idle' | 'unknown' }

export interface Silence {
  readonly nowMs: number
  /** The time at which the oldest unanswered request was sent. */
  readonly sinceMs: number
  readonly limitMs: number
}

/**
 * The longest allowed gap between two samples of the NameNode's process. The process may have
 * worked during a longer gap, so such samples cannot prove a hang.
 */
export const GAP_MAX_MS = 3000
/** The period over which the NameNode's CPU use, disk reads and edits are measured. */
const WORK_SPAN_MS = 5000
/** A NameNode that uses at least this fraction of one CPU counts as busy. */
const BUSY_SHARE = 0.05
const BUSY_READ_BYTES_PER_MS = 1000

/** With this fraction of one CPU, a NameNode collects garbage or carries out a long operation. */
const COMPUTING_SHARE = 0.5

/**
 * Decides whether a NameNode that does not answer is hung or busy. `samples` are all samples of its
 * process since the unanswered request, the oldest first.
 */
export function judgeSilence(samples: readonly NameNodeSample[], silence: Silence): HangVerdict {
  const seen = seenThroughout(samples, silence)
  const hang = seen && findHang(samples, seen, silence.sinceMs)
  if (hang !== undefined) return hang
  const last = samples.at(-1)
  if (last === undefined || silence.nowMs - last.atMs > GAP_MAX_MS) return { kind: 'unknown' }
  const [first] = recent(samples)
  if (first === undefined || first === last) return { kind: 'unknown' }
  const writesEdits = (last.txid ?? 0) > (first.txid ?? Infinity)
  const keepsWorking = works(first, last) && works(samples[0] ?? first, last)
  return { kind: writesEdits || keepsWorking ? 'busy' : 'idle' }
}

/** `seen` are those of the `samples` that cover the limit. */
function findHang(
  samples: readonly NameNodeSample[],
  seen: readonly NameNodeSample[],
  sinceMs: number,
): HangVerdict | undefined {
  const held = (how: 'stopped' | 'disk', isFree: (sample: NameNodeSample) => boolean) =>
    ({ kind: 'hung', how, heldSinceMs: samples.findLast(isFree)?.atMs ?? sinceMs }) as const
  if (seen.every(({ isStopped }) => isStopped)) return held('stopped', one => !one.isStopped)
  const disk = hasEndlessWait(seen.map(({ diskWaits }) => diskWaits)) && judgeDisks(seen)
  if (disk === 'dead') return { kind: 'hung', how: 'disk' }
  if (disk === 'frozen') return held('disk', ({ diskWaits }) => diskWaits.length === 0)
  return isDeadlocked(samples) && isStuck(samples) ? { kind: 'hung', how: 'deadlock' } : undefined
}

/** True if garbage collection or a long operation may explain why requests are stuck. */
export function isComputing(samples: readonly NameNodeSample[]): boolean {
  const [first, last] = [recent(samples)[0], samples.at(-1)]
  if (first === undefined || last === undefined) return false
  return last.cpuMs - first.cpuMs >= (last.atMs - first.atMs) * COMPUTING_SHARE
}

/**
 * True if, in the last few seconds, no edit was written and some RPC handler has not woken up. A
 * NameNode that works through a long queue is not stuck, however late it answers the controller.
 */
export function isStuck(samples: readonly NameNodeSample[]): boolean {
  const txids = new Set(recent(samples).flatMap(({ txid }) => txid ?? []))
  const waits = recent(samples).flatMap(({ handlerWaits }) => (handlerWaits ? [handlerWaits] : []))
  return txids.size <= 1 && waits.length > 2 && hasEndlessWait(waits)
}

function recent(samples: readonly NameNodeSample[]): readonly NameNodeSample[] {
  const lastMs = samples.at(-1)?.atMs ?? 0
  return samples.filter(({ atMs }) => atMs >= lastMs - WORK_SPAN_MS)
}

/**
 * Returns the samples of the NameNode's process from the last `limitMs`. Returns undefined if the
 * NameNode answered within that time, or if the samples have a gap.
 */
function seenThroughout(
  samples: readonly NameNodeSample[],
  { nowMs, sinceMs, limitMs }: Silence,
): readonly NameNodeSample[] | undefined {
  const fromMs = nowMs - limitMs
  const lastBefore = samples.findLastIndex(({ atMs }) => atMs <= fromMs)
  const seen = samples.slice(Math.max(0, lastBefore))
  const [first] = seen
  // Sampling begins a little after the unanswered request was sent, so allow that much delay before
  // the first sample.
  const isWhole = first !== undefined && first.atMs <= Math.max(fromMs, sinceMs + GAP_MAX_MS)
  if (sinceMs > fromMs || !isWhole) return undefined
  const times = [...seen.map(({ atMs }) => atMs), nowMs]
  return times.every((atMs, at) => atMs - (times[at - 1] ?? atMs) <= GAP_MAX_MS) ? seen : undefined
}

/** True if the same wait is in the list of every sample. */
function hasEndlessWait([first = [], ...more]: readonly (readonly string[])[]): boolean {
  const later = more.map(waits => new Set(waits))
  return first.some(wait => later.every(waits => waits.has(wait)))
}

/**
 * A dead disk has pending requests and completes none. A frozen file system holds the writes back
 * before they reach its disk, so no disk has anything to do. A slow disk completes some requests.
 */
function judgeDisks(samples: readonly NameNodeSample[]): 'dead' | 'frozen' | undefined {
  const disks = samples[0]?.disks ?? []
  const states = disks.map(({ name, finishedCount }) => {
    const seen = samples.map(sample => sample.disks.find(disk => disk.name === name))
    const isStill = seen.every(disk => disk?.finishedCount === finishedCount)
    return { isStill, hasWork: seen.every(disk => (disk?.waitingCount ?? 0) > 0) }
  })
  if (states.some(disk => disk.isStill && disk.hasWork)) return 'dead'
  return states.length > 0 && states.every(disk => disk.isStill) ? 'frozen' : undefined
}

/**
 * True if at least two thread dumps show the same deadlocked threads. One dump is not enough,
 * because some lock waits end with a timeout.
 */
function isDeadlocked(samples: readonly NameNodeSample[]): boolean {
  const dumps = samples.flatMap(({ deadlock }) =>
    deadlock === undefined ? [] : [deadlock.join('\n')],
  )
  const [first] = dumps
  return dumps.length > 1 && first !== '' && dumps.every(dump => dump === first)
}

function works(first: NameNodeSample, last: NameNodeSample): boolean {
  const spanMs = last.atMs - first.atMs
  return (
    last.cpuMs - first.cpuMs >= spanMs * BUSY_SHARE ||
    last.readBytes - first.readBytes >= spanMs * BUSY_READ_BYTES_PER_MS
  )
}
