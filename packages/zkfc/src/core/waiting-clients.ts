import { CLIENTS_WAITING_MS_MAX } from './kill-decision.ts'
import type { FrozenFacts } from './kill-decision.ts'
import type { OthersState } from './lease-messages.ts'

/** What the checks of a frozen NameNode's sockets have shown so far. */
export interface WaitingClients {
  /** When the first of an unbroken series of checks found requests waiting. */
  readonly sinceMs: number
  /** Since when no check has shown that all other NameNodes are inactive. */
  readonly othersUnknownSinceMs: number
  readonly others: OthersState
  readonly checkedMs: number
}

interface Check {
  readonly areWaiting: boolean
  readonly others: OthersState
  readonly nowMs: number
  /** A longer time since the previous check means that the controller itself was stalled. */
  readonly gapMsMax: number
}

/** Adds a check to the series. Returns null if no request is waiting. */
export function addCheck(before: WaitingClients | null, check: Check): WaitingClients | null {
  const { areWaiting, others, nowMs, gapMsMax } = check
  if (!areWaiting) return null
  const series = before !== null && nowMs - before.checkedMs <= gapMsMax ? before : undefined
  return {
    sinceMs: series?.sinceMs ?? nowMs,
    othersUnknownSinceMs: others === 'inactive' ? nowMs : (series?.othersUnknownSinceMs ?? nowMs),
    others,
    checkedMs: nowMs,
  }
}

/** A standby that misses a few questions, for example in a garbage collection, is still a standby. */
export function summarize(series: WaitingClients): NonNullable<FrozenFacts['clients']> {
  const { sinceMs, othersUnknownSinceMs, others, checkedMs } = series
  const isLongUnknown = checkedMs - othersUnknownSinceMs >= CLIENTS_WAITING_MS_MAX
  return {
    waitingMs: checkedMs - sinceMs,
    mayAnotherBeActive: others === 'active' || isLongUnknown,
  }
}
