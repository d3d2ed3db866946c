/**
 * Finds a standby that has stopped loading edits, where no controller of Baton follows its attempts.
 * One look cannot tell a failure from a long checkpoint, so the result names no cause.
 */
import { parseDurationMs, type RunningKey, type TailerSample } from '@baton/hadoop'
import { durationText } from '@baton/runtime'
import type { Difference } from './differences.ts'

const OVERDUE_MS_MIN = 20_000

export interface TailingPeriods {
  readonly rollMs: number
  /** The longest sleep between two attempts to load edits. */
  readonly sleepMs: number
}

/** Returns undefined if no edit is ever due, because a negative period turns the rolls off. */
export function readTailingPeriods(
  valueOf: (key: string) => string | undefined,
): TailingPeriods | undefined {
  const periodMs = (key: string, byDefault: string): number => {
    const [, digits, unit] =
      /^([+-]?\d{1,8})([num]?s|[mhd]|)$/i.exec(valueOf(key) ?? byDefault) ?? []
    return digits === undefined ? NaN : parseDurationMs(digits + (unit || 's'))
  }
  const rollMs = periodMs('dfs.ha.log-roll.period', '120')
  const sleepMs = Math.max(
    periodMs('dfs.ha.tail-edits.period', '60'),
    periodMs('dfs.ha.tail-edits.period.backoff-max', '0'),
  )
  return rollMs >= 0 && sleepMs >= 0 ? { rollMs, sleepMs } : undefined
}

/** A standby asks for a new segment after the roll period, and loads it within two more attempts. */
export function findOverdueEdits(
  { txid, finalizedTxid, cacheStamp: idleMs }: TailerSample,
  keys: ReadonlyMap<string, RunningKey>,
): Difference | undefined {
  const periods = readTailingPeriods(key => keys.get(key)?.value)
  if (periods === undefined) return undefined
  const dueMs = Math.max(OVERDUE_MS_MIN, periods.rollMs + 3 * periods.sleepMs)
  if (txid >= finalizedTxid || idleMs <= dueMs) return undefined
  const text = `it has loaded no edits for ${durationText(idleMs)}, although a finalized segment follows its txid ${txid}. A standby that cannot load them exits in a failover`
  return { kind: 'edits', text }
}
