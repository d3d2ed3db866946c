import { GAP_MAX_MS } from './hang-verdict.ts'
import type { NameNodeSample } from './hang-verdict.ts'

/**
 * Measures how long the NameNode's whole JVM stands still, as in a garbage collection: a health call
 * is pending, and nothing else is answered. During a long lock or an overload the web port answers.
 */
export interface Standstill {
  /** The length of the current standstill. */
  readonly currentMs: number
  /** The longest one during the pending call. The web port may answer before that call does. */
  readonly longestMs: number
  readonly sampledMs: number
}

/** The time between two answers of the JVM. `toMs` is Infinity until the second one is seen. */
export interface AnswerGap {
  readonly fromMs: number
  toMs: number
}

export const NO_STANDSTILL: Standstill = { currentMs: 0, longestMs: 0, sampledMs: -Infinity }

/** `askedMs` is when the pending health call was sent, or Infinity if there is none. */
export function updateStandstill(
  before: Standstill,
  {
    atMs,
    isWebSilent,
    answeredMs = -Infinity,
  }: Pick<NameNodeSample, 'atMs' | 'isWebSilent' | 'answeredMs'>,
  askedMs: number,
): Standstill {
  if (isWebSilent === undefined || askedMs === Infinity) return before
  // The JVM may have run during a long gap between two samples.
  const seenMs = Math.min(atMs - Math.max(before.sampledMs, askedMs), GAP_MAX_MS)
  // A JVM that is short of processor time misses the limit of every sample, but answers other requests.
  const currentMs = isWebSilent ? Math.min(before.currentMs + seenMs, atMs - answeredMs) : 0
  return { currentMs, longestMs: Math.max(before.longestMs, currentMs), sampledMs: atMs }
}
