/*
 * A NameNode does not answer: does it hang, or is it busy? Judged by what its host saw of it since.
 *
 * | seen at every look, for the whole limit                           | verdict        |
 * | stopped: by SIGSTOP, or a debugger                                | hung: stopped  |
 * | a thread that writes edits or serves a request is in one and the  | hung: disk     |
 * |   same wait for a disk, and the name disk completes nothing       |                |
 * | a thread dump shows threads that wait for each other for ever,    | hung: deadlock |
 * |   and a request that waits for them                               |                |
 *
 * | else, seen over the last seconds                                  | verdict        |
 * | it uses a processor, reads a disk, or writes edits                | busy           |
 * | none of these                                                     | idle           |
 * | too little: it cannot be looked at, or we stood still ourselves   | unknown        |
 *
 * Only `hung` is a proof, on which a process may be ended. Garbage is collected with much processor
 * time, so a NameNode that does nothing else is busy. What a virtual machine does for itself while
 * all its threads wait is less than `BUSY_SHARE`.
 */
export interface NameNodeLook {
  /** On the controller's monotonic clock. */
  readonly atMs: number
  readonly isStopped: boolean
  /** Processor time of all its threads since its start. */
  readonly cpuMs: number
  /** What disks have read for it since its start, memory that was swapped out as well. */
  readonly readBytes: number
  /** The waits for a disk of threads that write edits or serve requests. Each wait has its own name. */
  readonly diskWaits: readonly string[]
  /** Those of `diskWaits` that hold up a single request, and not the edit log. */
  readonly requestDiskWaits?: readonly string[]
  /** The disks below its storage directories. */
  readonly disks: readonly DiskLook[]
  /** Threads that wait for each other and hold up requests. Absent: no dump was taken, or came. */
  readonly deadlock?: readonly string[]
  /** Of its newest edit. Absent: its web port did not say. */
  readonly txid?: number
  /** Another NameNode says that it is ready to take over. Absent: none was asked. */
  readonly hasSuccessor?: boolean
}

export interface DiskLook {
  readonly name: string
  /** Reads, writes and flushes since the boot. */
  readonly finishedCount: number
  readonly waitingCount: number
}

export type HangVerdict =
  | { readonly kind: 'hung'; readonly how: 'stopped' | 'disk' | 'deadlock' }
  | { readonly kind: 'busy' | 'idle' | 'unknown' }

export interface Silence {
  readonly nowMs: number
  /** When it was asked the question that it did not answer yet. */
  readonly sinceMs: number
  readonly limitMs: number
}

/** Looks further apart than this leave out what happened in between. */
export const GAP_MAX_MS = 3000
/** Work is measured over this time. */
const WORK_SPAN_MS = 5000
/** Of one processor. */
const BUSY_SHARE = 0.05
const BUSY_READ_BYTES_PER_MS = 1000

type Proof = (looks: readonly NameNodeLook[]) => boolean

const PROOFS: readonly (readonly ['stopped' | 'disk' | 'deadlock', Proof])[] = [
  ['stopped', looks => looks.every(({ isStopped }) => isStopped)],
  ['disk', looks => hasEndlessWait(looks) && hasDeadDisk(looks)],
  ['deadlock', isDeadlocked],
]

/** `looks`: all since it was asked, the oldest first. */
export function judgeSilence(looks: readonly NameNodeLook[], silence: Silence): HangVerdict {
  const seen = seenThroughout(looks, silence)
  const how = seen && PROOFS.find(([, holds]) => holds(seen))?.[0]
  if (how !== undefined) return { kind: 'hung', how }
  const last = looks.at(-1)
  if (last === undefined || silence.nowMs - last.atMs > GAP_MAX_MS) return { kind: 'unknown' }
  const first = looks.find(({ atMs }) => atMs >= last.atMs - WORK_SPAN_MS)
  if (first === undefined || first === last) return { kind: 'unknown' }
  return { kind: works(first, last) ? 'busy' : 'idle' }
}

/** The looks of the whole limit; undefined: it is not over, or was not watched all the time. */
function seenThroughout(
  looks: readonly NameNodeLook[],
  { nowMs, sinceMs, limitMs }: Silence,
): readonly NameNodeLook[] | undefined {
  const fromMs = nowMs - limitMs
  const seen = looks.slice(
    Math.max(
      0,
      looks.findLastIndex(({ atMs }) => atMs <= fromMs),
    ),
  )
  const [first] = seen
  // The first look comes a little after the question.
  const isWhole = first !== undefined && first.atMs <= Math.max(fromMs, sinceMs + GAP_MAX_MS)
  if (sinceMs > fromMs || !isWhole) return undefined
  const times = [...seen.map(({ atMs }) => atMs), nowMs]
  return times.every((atMs, at) => atMs - (times[at - 1] ?? atMs) <= GAP_MAX_MS) ? seen : undefined
}

function hasEndlessWait(looks: readonly NameNodeLook[]): boolean {
  const [first, ...more] = looks
  return (first?.diskWaits ?? []).some(wait => more.every(look => look.diskWaits.includes(wait)))
}

/**
 * One with work that finishes none of it; or all of them finish nothing, as below a file system that
 * is frozen. A slow disk finishes something.
 */
function hasDeadDisk(looks: readonly NameNodeLook[]): boolean {
  const disks = looks[0]?.disks ?? []
  const states = disks.map(({ name, finishedCount }) => {
    const seen = looks.map(look => look.disks.find(disk => disk.name === name))
    const isStill = seen.every(disk => disk?.finishedCount === finishedCount)
    return { isStill, hasWork: seen.every(disk => (disk?.waitingCount ?? 0) > 0) }
  })
  if (states.length === 0) return false
  return states.some(disk => disk.isStill && disk.hasWork) || states.every(disk => disk.isStill)
}

/** Two dumps at least, all with the same threads: some locks are waited for with a time limit. */
function isDeadlocked(looks: readonly NameNodeLook[]): boolean {
  const dumps = looks.flatMap(({ deadlock }) =>
    deadlock === undefined ? [] : [deadlock.join('\n')],
  )
  const [first] = dumps
  return dumps.length > 1 && first !== '' && dumps.every(dump => dump === first)
}

function works(first: NameNodeLook, last: NameNodeLook): boolean {
  const spanMs = last.atMs - first.atMs
  return (
    last.cpuMs - first.cpuMs >= spanMs * BUSY_SHARE ||
    last.readBytes - first.readBytes >= spanMs * BUSY_READ_BYTES_PER_MS ||
    (last.txid ?? 0) > (first.txid ?? Infinity)
  )
}
