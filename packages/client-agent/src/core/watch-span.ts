/** The time for which the agent has watched the NameNodes of a nameservice without a gap. */
import { showsTwoActive, type ActivePeriod } from './reset-decision.ts'

/** After a longer time without a socket, or a stall, the roles may have changed unseen. */
const GAP_MS_MAX = 5_000

export interface WatchSpan {
  readonly sinceMs: number
  readonly untilMs: number
  /** The last time at which `showsTwoActive` held, also before a gap. */
  readonly twoActiveMs: number
}

export const NOT_WATCHED: WatchSpan = {
  sinceMs: -Infinity,
  untilMs: -Infinity,
  twoActiveMs: -Infinity,
}

/** Returns the span after another look at the NameNodes' answers. */
export function extendSpan(
  span: WatchSpan,
  nameNodes: readonly { readonly activePeriod: ActivePeriod | undefined }[],
  nowMs: number,
): WatchSpan {
  const sinceMs = nowMs - span.untilMs > GAP_MS_MAX ? nowMs : span.sinceMs
  const periods = nameNodes.flatMap(({ activePeriod }) => activePeriod ?? [])
  const twoActiveMs = showsTwoActive(periods, sinceMs) ? nowMs : span.twoActiveMs
  return { sinceMs, untilMs: nowMs, twoActiveMs }
}
