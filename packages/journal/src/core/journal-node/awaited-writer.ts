/**
 * Decides whether a journal that no NameNode writes to is missing from a writer's quorum, or merely
 * has no writer. In the first case, stopping another JournalNode could end the active NameNode.
 *
 * An open segment proves nothing, because its writer may have died. Silence proves nothing either,
 * because an idle NameNode sends no calls. So the NameNodes are asked, and if they do not say, the
 * other JournalNodes. If nobody knows, the wait has a limit, so that it cannot block a start.
 */
import { majorityOf } from '@baton/runtime'
import type { JournalCall } from './inputs-and-effects.ts'
import type { JournalState } from './journal-state.ts'

/** `no` includes a process that is not running. */
export type YesNoUnknown = 'yes' | 'no' | 'unknown'

export interface WriterFacts {
  /** For each configured NameNode, whether it is active. */
  readonly activeNameNodes: readonly YesNoUnknown[]
  /** For each of the other JournalNodes, whether it has taken edits since its start. */
  readonly writtenPeers: readonly YesNoUnknown[]
  /** True if the newest segment of this journal is in progress. */
  readonly hasOpenSegment: boolean
  readonly isBlank: boolean
  /** The time since a writer last called, or a NameNode last said active. Infinity if never. */
  readonly calledAgoMs: number
  readonly openedAgoMs: number
}

/** A busy writer sends a heartbeat every second to a JournalNode that it skips. */
const JUST_CALLED_MS = 5_000
/**
 * A firewall's refusal looks like a stopped NameNode. So if the other JournalNodes have a writer,
 * "none is active" is believed only after the time in which a controller has the log rolled.
 */
const DOUBT_MS = 15_000
/** By default, a standby makes even an idle NameNode write at least every three minutes. */
export const SILENCE_MS_MAX = 240_000

/**
 * True if a call shows that the current writer goes on without this journal. A writer sends
 * heartbeats only to a JournalNode that it skips (Hadoop 3.4 `IPCLoggerChannel`).
 */
export function showsSkipping({ method, request }: JournalCall, state: JournalState): boolean {
  if (method !== 'heartbeat' && method !== 'journal') return false
  if (request.reqInfo.epoch < state.promisedEpoch) return false
  return method === 'heartbeat' || (request.numTxns > 0 && state.current === undefined)
}

/** Returns whether there is a writer that this journal has to wait for. */
export function hasWriter(facts: WriterFacts): YesNoUnknown {
  const { activeNameNodes, writtenPeers, calledAgoMs } = facts
  if (calledAgoMs < JUST_CALLED_MS || activeNameNodes.includes('yes')) return 'yes'
  const majority = majorityOf(writtenPeers.length + 1)
  // A journal that is not restored yet must not become ready during the gap of a failover.
  const isLost = facts.isBlank && writtenPeers.includes('yes')
  if (!isLost && activeNameNodes.length > 0 && !activeNameNodes.includes('unknown')) {
    const writtenCount = writtenPeers.filter(isWritten => isWritten === 'yes').length
    return writtenCount >= majority && facts.openedAgoMs < DOUBT_MS ? 'unknown' : 'no'
  }
  const possibleCount = writtenPeers.filter(isWritten => isWritten !== 'no').length
  if (writtenPeers.length > 0 && possibleCount < majority) return 'no'
  const hasTrace = facts.hasOpenSegment || writtenPeers.includes('yes') || calledAgoMs < Infinity
  return hasTrace && Math.min(calledAgoMs, facts.openedAgoMs) < SILENCE_MS_MAX ? 'unknown' : 'no'
}
