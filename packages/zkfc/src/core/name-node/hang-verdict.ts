/*
 * Decides from samples of its process whether a silent NameNode is hung or busy. It is `hung` if
 * one of these holds in all samples for the whole limit:
 *
 * - `stopped`: the process is stopped, by SIGSTOP or a debugger.
 * - `disk`: a thread that writes edits or serves a request stays in the same disk wait, and the
 *   disk of the name directory completes nothing.
 * - `deadlock`: thread dumps show a deadlock and a request that waits for it.
 *
 * Otherwise the last few seconds decide. The NameNode is `busy` if it uses the CPU, reads from a
 * disk or writes edits, and `idle` if it does none of these. The verdict is `unknown` if samples
 * are missing, because the process cannot be inspected or the controller was stalled.
 *
 * Only `hung` allows killing the process. Garbage collection uses a lot of CPU time, so it counts
 * as busy. The background work of a JVM whose threads all wait stays below `BUSY_SHARE`.
 */
export interface NameNodeSample {
  /** The time at which the sample was taken, on the controller's monotonic clock. */
  readonly atMs: number
  readonly isStopped: boolean
  /** The CPU time of all threads since the process started. */
  readonly cpuMs: number
  /** The bytes read from disk since the process started, including swapped-out memory. */
  readonly readBytes: number
  /**
   * One entry for each thread that is blocked on a disk while it writes edits or serves a request.
   * An entry is a name that identifies this one wait.
   */
  readonly diskWaits: readonly string[]
  /** The entries of `diskWaits` that block only a single request, not the edit log. */
  readonly requestDiskWaits?: readonly string[]
  /** The disks that hold the NameNode's storage directories. */
  readonly disks: readonly DiskSample[]
  /** The deadlocked threads that block requests. Absent if there is no thread dump. */
  readonly deadlock?: readonly string[]
  /** The txid of the newest edit. Absent if the web port did not report it. */
  readonly txid?: number
  /** True if another NameNode is ready to take over. Absent if that was not checked. */
  readonly hasSuccessor?: boolean
}

export interface DiskSample {
  readonly name: string
  /** The number of reads, writes and flushes that the disk has completed since the host booted. */
  readonly finishedCount: number
  readonly waitingCount: number
}

export type HangVerdict =
  | { readonly kind: 'hung'; readonly how: 'stopped' | 'disk' | 'deadlock' }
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

type Proof = (samples: readonly NameNodeSample[]) => boolean

const PROOFS: readonly (readonly ['stopped' | 'disk' | 'deadlock', Proof])[] = [
  ['stopped', samples => samples.every(({ isStopped }) => isStopped)],
  ['disk', samples => hasEndlessWait(samples) && hasDeadDisk(samples)],
  ['deadlock', isDeadlocked],
]

/**
 * Decides whether a NameNode that does not answer is hung or busy. `samples` are all samples of its
 * process since the unanswered request, the oldest first.
 */
export function judgeSilence(samples: readonly NameNodeSample[], silence: Silence): HangVerdict {
  const seen = seenThroughout(samples, silence)
  const how = seen && PROOFS.find(([, holds]) => holds(seen))?.[0]
  if (how !== undefined) return { kind: 'hung', how }
  const last = samples.at(-1)
  if (last === undefined || silence.nowMs - last.atMs > GAP_MAX_MS) return { kind: 'unknown' }
  const first = samples.find(({ atMs }) => atMs >= last.atMs - WORK_SPAN_MS)
  if (first === undefined || first === last) return { kind: 'unknown' }
  return { kind: works(first, last) ? 'busy' : 'idle' }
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

function hasEndlessWait(samples: readonly NameNodeSample[]): boolean {
  const [first, ...more] = samples
  return (first?.diskWaits ?? []).some(wait =>
    more.every(sample => sample.diskWaits.includes(wait)),
  )
}

/**
 * True if the samples show a dead disk. Either one disk has pending requests and completes none, or
 * no disk completes any request, which happens when the file system is frozen. A disk that is only
 * slow still completes some requests.
 */
function hasDeadDisk(samples: readonly NameNodeSample[]): boolean {
  const disks = samples[0]?.disks ?? []
  const states = disks.map(({ name, finishedCount }) => {
    const seen = samples.map(sample => sample.disks.find(disk => disk.name === name))
    const isStill = seen.every(disk => disk?.finishedCount === finishedCount)
    return { isStill, hasWork: seen.every(disk => (disk?.waitingCount ?? 0) > 0) }
  })
  if (states.length === 0) return false
  return states.some(disk => disk.isStill && disk.hasWork) || states.every(disk => disk.isStill)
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
    last.readBytes - first.readBytes >= spanMs * BUSY_READ_BYTES_PER_MS ||
    (last.txid ?? 0) > (first.txid ?? Infinity)
  )
}
