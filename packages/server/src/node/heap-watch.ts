/**
 * Tells the operator about the limit of the heap, which holds the watches, sessions and connections.
 * Node aborts at that limit. It is fixed when Node starts, so the JVM's `-Xmx` cannot set it.
 */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import type { Cancel, Clock, Logger } from '@baton/runtime'

export interface HeapWatchOptions {
  readonly clock: Pick<Clock, 'now' | 'every'>
  readonly logger: Logger
  /** The flag that limited the heap of ZooKeeper's JVM, if there is one. */
  readonly heapFlag: string | undefined
  readonly watchCount: () => number
}

const MIB = 1024 * 1024
/** V8 collects garbage long before this share, unless most of the heap is really in use. */
const NEARLY_FULL_SHARE = 0.8
/** The limit includes the young generation, which holds nothing for long. This is its usual size. */
const YOUNG_BYTES = 48 * MIB
const CHECK_INTERVAL_MS = 1_000
const LOG_INTERVAL_MS = 60_000

/** Reports a JVM flag for the heap at once, and a nearly full heap until it is canceled. */
export function watchHeap(
  { clock, logger, heapFlag, watchCount }: HeapWatchOptions,
  readHeap = getHeapStatistics,
): Cancel {
  const limitBytes = readHeap().heap_size_limit
  const limitMb = Math.round(limitBytes / MIB)
  if (heapFlag !== undefined) reportHeapFlag(logger, heapFlag, limitMb)
  let loggedMs = -Infinity
  return clock.every(CHECK_INTERVAL_MS, () => {
    const usedBytes = readHeap().used_heap_size
    if (usedBytes < NEARLY_FULL_SHARE * Math.max(limitBytes - YOUNG_BYTES, limitBytes / 2)) return
    if (clock.now() - loggedMs < LOG_INTERVAL_MS) return
    loggedMs = clock.now()
    logger.warn(
      { usedMb: Math.round(usedBytes / MIB), limitMb, watchCount: watchCount() },
      `the heap is nearly full, and the server exits when it is full. ${adviceFor(2 * limitMb)}`,
    )
  })
}

function reportHeapFlag(logger: Logger, flag: string, limitMb: number): void {
  const wantedMb = megabytesOf(flag)
  const fact = `the JVM flag ${flag} does not apply; Node limits the heap to ${limitMb} MB`
  if (wantedMb > limitMb) logger.warn({ limitMb }, `${fact}. ${adviceFor(wantedMb)}`)
  else logger.info({ limitMb }, `${fact}, which --max-old-space-size in NODE_OPTIONS changes`)
}

function adviceFor(megabytes: number): string {
  return `To raise the limit, add --max-old-space-size=${megabytes} to NODE_OPTIONS and restart the server`
}

/** Returns the heap size that a JVM flag asks for, or NaN if the flag is malformed. */
function megabytesOf(flag: string): number {
  const [, number, unit = ''] = /([\d.]+)([kmgt]?)$/.exec(flag.toLowerCase()) ?? []
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity)
  const unitBytes = flag.includes('Percentage')
    ? memoryBytes / 100
    : 1024 ** ['', 'k', 'm', 'g', 't'].indexOf(unit)
  return Math.ceil((Number(number) * unitBytes) / MIB)
}
