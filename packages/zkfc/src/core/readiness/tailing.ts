/*
 * Decides whether a standby cannot load edits. A lag does not show that: a healthy standby lacks the
 * open segment, sleeps between its attempts, and loads nothing while it writes a checkpoint. So only
 * its own attempts count. It is stuck if neither its txid nor its number of files changes, although
 *
 * - several attempts have ended while it lacked a finalized segment, or
 * - one attempt takes much longer than the missing edits explain.
 *
 * A cached sample can show an attempt long after its end. Each bean has a cache of its own, but all
 * have the same period. So once one of them was renewed twice, all were renewed at least once.
 */
import type { TailerSample } from '@baton/hadoop'

/** One attempt may have begun before the roll, and the cached metrics may show another one late. */
const FAILED_COUNT_MIN = 3
const PATIENCE_MS = 30_000
/** A quarter of the cautious speed that `baton status` assumes. Not every edit changes the file count. */
const LOADED_TXNS_PER_MS_MIN = 5

/** What the samples have shown since the standby last made progress. */
export interface Tailing {
  readonly sample: TailerSample
  /** Since when the standby has lacked a finalized segment, or Infinity. */
  readonly lacksSinceMs: number
  /** How many samples since then have shown the end of an attempt. */
  readonly failedCount: number
  /** When the running attempt is overdue, or Infinity. */
  readonly overdueMs: number
  /** How often the cached metrics were renewed since then. */
  readonly renewalCount: number
  readonly isStuck: boolean
}

const FRESH = {
  lacksSinceMs: Infinity,
  failedCount: 0,
  overdueMs: Infinity,
  renewalCount: 0,
  isStuck: false,
}

export function updateTailing(
  previous: Tailing | undefined,
  sample: TailerSample,
  now: number,
): Tailing {
  const before = previous && !hasAdvanced(previous.sample, sample) ? previous : { ...FRESH, sample }
  const hasEnded = sample.attemptCount > before.sample.attemptCount
  const wasLacking = before.lacksSinceMs < Infinity
  const lacksSinceMs = !wasLacking && sample.txid < sample.finalizedTxid ? now : before.lacksSinceMs
  const failedCount = before.failedCount + Number(wasLacking && hasEnded)
  const overdueMs = Math.min(hasEnded ? Infinity : before.overdueMs, now + allowedMs(sample))
  const isRenewed = sample.cacheStamp !== before.sample.cacheStamp
  const renewalCount = now >= overdueMs ? before.renewalCount + Number(isRenewed) : 0
  const keepsFailing = failedCount >= FAILED_COUNT_MIN && now - lacksSinceMs >= PATIENCE_MS
  const isStuck = keepsFailing || renewalCount >= 2 || (before.isStuck && wasLacking)
  return { sample, lacksSinceMs, failedCount, overdueMs, renewalCount, isStuck }
}

/** A restart of the NameNode, which resets its metrics, also ends all suspicion. */
function hasAdvanced(
  before: TailerSample,
  { txid, fileCount, attemptCount }: TailerSample,
): boolean {
  return (
    txid !== before.txid || fileCount !== before.fileCount || attemptCount < before.attemptCount
  )
}

function allowedMs({ isAttempting, txid, writtenTxid }: TailerSample): number {
  if (!isAttempting || writtenTxid <= txid) return Infinity
  return PATIENCE_MS + (writtenTxid - txid) / LOADED_TXNS_PER_MS_MIN
}
