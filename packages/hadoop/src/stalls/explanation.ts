/** Follows a stall from sample to sample. All functions here are pure, and none may move a role. */
import { minOf } from '@baton/runtime'
import { COLLECTING_SHARE, findHeapWarning, findStall, STALL_CAUSES, type Stall } from './causes.ts'
import { GAP_MS_MAX, measureCollections, STALL_MS, type Evidence, type Wait } from './evidence.ts'

export interface Explanation {
  /** `seenAtMs` is the time of the last evidence for its cause. */
  readonly stall?: (Stall & { readonly sinceMs: number; readonly seenAtMs: number }) | undefined
  /** Set from a suspension during a stall until the samples show whether that stall goes on. */
  readonly interruptedMs?: number
}

/** Whether a NameNode serves its clients. */
export interface ServiceReport {
  readonly stall: Stall | null
  /** Says that the heap stays nearly full, or that the JVM mostly collects garbage. */
  readonly heapWarning: string | null
}

/** A wait that has lasted this long was seen in two samples. */
export const LATE_MS = 3_000
/** A cause is kept for this long after its last evidence. */
const CAUSE_KEPT_MS = 20_000

export function explain(before: Explanation, evidence: Evidence, nowMs: number): Explanation {
  const { stall: known, interruptedMs = -Infinity } = before
  const found = findStall(evidence, nowMs, known?.sinceMs)
  if (found === undefined) {
    // A wait that the first samples after a suspension find needs time to count as a stall again.
    // A NameNode that is merely slow stays suspicious, and must not keep the stall open.
    const resumedByMs = interruptedMs + GAP_MS_MAX
    const graceMs = isSuspicious(evidence, { nowMs, byMs: resumedByMs }) ? STALL_MS + LATE_MS : 0
    return nowMs < resumedByMs + graceMs ? before : {}
  }
  // The evidence fades before a stall is over, so only a deeper cause replaces a recent one.
  const isShallower = known && STALL_CAUSES.indexOf(found.cause) > STALL_CAUSES.indexOf(known.cause)
  // Any busy JVM on a crowded host lacks processor time, so a later dump may correct that cause.
  const isOutdated = known?.cause === 'processor' && (evidence.dumpedAtMs ?? 0) > known.seenAtMs
  if (isShallower && !isOutdated && nowMs - known.seenAtMs < CAUSE_KEPT_MS) return { stall: known }
  return {
    stall: { ...found, sinceMs: known?.sinceMs ?? nowMs - found.durationMs, seenAtMs: nowMs },
  }
}

export function reportService(
  known: Explanation,
  evidence: Evidence,
  nowMs: number,
): ServiceReport {
  const heapWarning = findHeapWarning(evidence, nowMs) ?? null
  if (!known.stall || known.interruptedMs !== undefined) return { stall: null, heapWarning }
  const { sinceMs, cause, symptom, why, advice } = known.stall
  const durationMs = Math.round(nowMs - sinceMs)
  return { stall: { cause, durationMs, symptom, why, advice }, heapWarning }
}

/** True if something that began by `byMs` may still turn out to be a stall. */
export function isSuspicious(
  evidence: Evidence,
  { nowMs, byMs }: { readonly nowMs: number; readonly byMs: number },
): boolean {
  const { call, lock, sync, fairQueue, isWebSlow = false } = evidence
  const hasWait = [call, lock, sync, fairQueue].some(wait => wait && wait.sinceMs <= byMs)
  return hasWait || isWebSlow || isCollecting(evidence, nowMs, COLLECTING_SHARE)
}

/** True if collections have halted the JVM for `share` of the time between the last two readings. */
export function isCollecting(evidence: Evidence, nowMs: number, share: number): boolean {
  return (measureCollections(evidence, { nowMs, spanMs: 1 })?.share ?? 0) >= share
}

/** Returns when the oldest wait began, or Infinity. Under load, a wait that was seen once means nothing. */
export function findLastingWait(evidence: Evidence): number {
  const { call, handlers, lock, sync, disk, fairQueue } = evidence
  const waits = [
    call,
    handlers,
    fairQueue?.isStall && fairQueue,
    ...[lock, sync, disk].filter(isSeenTwice),
  ]
  return minOf(waits.map(wait => (wait ? wait.sinceMs : Infinity)))
}

/** Says what the last readings show. The two edits of a roll of the edit log are no work. */
export function findPace({ namespace = [], lock, sync }: Evidence): 'waiting' | 'working' | 'idle' {
  if (lock || sync) return 'waiting'
  return (namespace.at(-1)?.txid ?? 0) - (namespace[0]?.txid ?? 0) > 2 ? 'working' : 'idle'
}

export function isSeenTwice(wait: Wait | undefined): boolean {
  return wait !== undefined && wait.seenAtMs > wait.sinceMs
}
