/*
 * Decides whether the controller asks its NameNode to roll the edit log. A NameNode takes a
 * JournalNode back only when a segment begins (Hadoop 3.4 `IPCLoggerChannel.startLogSegment`).
 *
 * A roll first writes an edit to the old segment, and a NameNode exits if no majority takes that
 * edit (`FSEditLog.endCurrentLogSegment`). So a majority must be healthy without the returning
 * JournalNode, and both sides must say so: an idle NameNode has not noticed a restart, and a
 * JournalNode does not know that the NameNode has given it up. Whatever is unknown counts as not
 * healthy. The standby's regular roll still follows then.
 */
import type { Channel } from '@baton/hadoop'
import { isMajority } from '@baton/runtime'
import { isUndisturbed } from '../readiness/standing.ts'
import type { Standing } from '../readiness/standing.ts'

/** What a JournalNode says about itself. */
export interface JournalNodeState {
  /** True if it has written nothing since its start. */
  readonly wasRestarted: boolean
  readonly promisedEpoch: number
  readonly writerEpoch: number
  readonly isDiskFull: boolean
}

/** The rolls that were requested for one JournalNode since it was last stable. */
export interface Rolls {
  readonly count: number
  readonly lastMs: number
}

export interface RollFacts {
  readonly report: Standing
  /** The NameNode's safe mode message, which is empty outside safe mode. */
  readonly safeMode: string | undefined
  /** The time at which the first of the queries was sent. */
  readonly askedMs: number
  readonly journalNodes: readonly {
    /** Undefined if the JournalNode did not answer in time, or cannot use its journal. */
    readonly state: JournalNodeState | undefined
    readonly channel: Channel | undefined
    readonly rolls: Rolls | undefined
  }[]
}

const FACTS_AGE_MS_MAX = 5_000
/** Hadoop's JournalNode may still call itself restarted for ten seconds after a roll. */
const FIRST_WAIT_MS = 12_000
const WAIT_MS_MAX = 600_000
/** A JournalNode is stable if it needs no roll for this long after its wait. */
const STABLE_MS = 120_000

/** Returns the indexes of the JournalNodes for which to roll now. If it is empty, do not roll. */
export function decideRoll(facts: RollFacts, nowMs: number): readonly number[] {
  const { report, journalNodes } = facts
  // During a pause, no standby would take over if the roll ended the NameNode.
  if (!isUndisturbed(report)) return []
  if (facts.safeMode !== '' || nowMs - facts.askedMs > FACTS_AGE_MS_MAX) return []
  const epoch = journalNodes.reduce((most, { state }) => Math.max(most, state?.writerEpoch ?? 0), 0)
  const usable = journalNodes.flatMap(({ state, ...node }, at) => {
    if (state === undefined || state.isDiskFull || state.promisedEpoch > epoch) return []
    return { ...node, at, isOut: state.wasRestarted }
  })
  const healthy = usable.filter(({ isOut, channel }) => !isOut && channel === 'inSync')
  if (!isMajority(healthy.length, journalNodes.length)) return []
  const returning = usable.filter(({ isOut, channel }) => isOut || channel === 'skipped')
  return returning.filter(({ rolls }) => nowMs >= nextRollMs(rolls)).map(({ at }) => at)
}

/** Counts a roll. Each one doubles the wait for the next, until the JournalNode is stable. */
export function countRoll(before: Rolls | undefined, nowMs: number): Rolls {
  const isRepeated = before !== undefined && nowMs < nextRollMs(before) + STABLE_MS
  return { count: isRepeated ? before.count + 1 : 1, lastMs: nowMs }
}

function nextRollMs(rolls: Rolls | undefined): number {
  if (rolls === undefined) return -Infinity
  return rolls.lastMs + Math.min(WAIT_MS_MAX, FIRST_WAIT_MS * 2 ** (rolls.count - 1))
}
