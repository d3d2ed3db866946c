import { isMajority } from '@baton/runtime'

/*
 * Decides whether a frozen NameNode may continue without the risk of losing a change.
 *
 * A NameNode applies a change in memory before it writes the edit. If a client repeats its call in
 * between, the NameNode confirms the change at once, and loses it if the write then fails. Without
 * a freeze this hardly happens, because the NameNode exits after its write timeout, long before a
 * client repeats a call. A freeze stops that timer, and repeated calls gather in the sockets.
 *
 * | the frozen NameNode has                   | it continues only if                              |
 * | unsynced edits                            | the JournalNodes take writes, none of its bytes   |
 * |                                           | are stuck, and its write timeout has not passed.  |
 * |                                           | A write that arrives later is not enough, because |
 * |                                           | further edits may wait in memory behind it.       |
 * | calls that clients may have given up,     | the JournalNodes take writes. It may run such a   |
 * | after a freeze beyond its write timeout   | call and its repetition at the same moment.       |
 *
 * Otherwise no confirmed change can be lost: a repetition is confirmed early only if the first
 * attempt has reached the NameNode, and is unsynced or will run after the freeze. Its client has
 * then left bytes or a close in a socket. The controllers' queries change nothing, and do not count.
 *
 * `kill-decision.ts` decides when a NameNode that may not continue is given up.
 */

/** What the kernel's tables show of a frozen NameNode. The counts are counts of JournalNodes. */
export interface FrozenSockets {
  /** The NameNode is connecting, its bytes are not acknowledged, or an answer is unread. */
  readonly busyCount: number
  /** The NameNode is connecting, its bytes are not acknowledged, or the JournalNode has closed. */
  readonly stuckCount: number
  /** The connection is open, and the JournalNode's host has acknowledged all bytes. */
  readonly deliveredCount: number
  /** True if the connections show that a client may have given up a call (`tcp-table.ts`). */
  readonly hasAbandonedCalls: boolean
}

export interface WritableJournals {
  readonly answeredCount: number
  /** How many of the answering JournalNodes accept writes. A restarted one needs a new segment. */
  readonly writableCount: number
}

/** One check of a frozen NameNode. The JournalNodes are asked only if the sockets give a reason. */
export type FreezeCheck = FrozenSockets & WritableJournals & { readonly hasSuccessor?: boolean }

/**
 * True if the sockets show a write in flight. A minority of busy connections shows nothing, because
 * a NameNode keeps trying to reach a JournalNode that is down.
 */
export function showsWrite({ busyCount }: FrozenSockets, journalNodeCount: number): boolean {
  return !isMajority(journalNodeCount - busyCount, journalNodeCount)
}

/** True if the answers to the NameNode's last write have arrived, and are only unread. */
export function showsAnsweredWrite(sockets: FrozenSockets, journalNodeCount: number): boolean {
  return isMajority(sockets.busyCount - sockets.stuckCount, journalNodeCount)
}

export interface FreezeFacts {
  readonly hasUnsyncedEdits: boolean
  /** The last check since the freeze, or null. */
  readonly check: FreezeCheck | null
  /** The time since the outage began. */
  readonly outageMs: number
  /** The longest time that a write can have waited for the JournalNodes. */
  readonly writeWaitMs: number
  /** The time for which the frozen NameNode has kept its role while another one could take over. */
  readonly heldBackMs: number
  readonly writeTimeoutMs: number
  readonly journalNodeCount: number
}

/** True if the NameNode would have exited by itself, had it not been frozen. */
export function hasWriteTimedOut(facts: FreezeFacts): boolean {
  return facts.hasUnsyncedEdits && facts.writeWaitMs >= facts.writeTimeoutMs
}

/** True if the second row applies, and the JournalNodes do not take writes. */
export function mayLoseRepeatedCall(facts: FreezeFacts, check: FreezeCheck): boolean {
  if (facts.hasUnsyncedEdits || !check.hasAbandonedCalls) return false
  const isWritable = isMajority(check.writableCount, facts.journalNodeCount)
  return facts.outageMs >= facts.writeTimeoutMs && !isWritable
}

/** True if the NameNode can continue now without the risk of losing a change. */
export function isSafeToContinue(facts: FreezeFacts): boolean {
  const { check } = facts
  if (check === null) return false
  if (!facts.hasUnsyncedEdits) return !mayLoseRepeatedCall(facts, check)
  const isWritable = isMajority(check.writableCount, facts.journalNodeCount)
  const isDelivered =
    check.stuckCount === 0 || isMajority(check.deliveredCount, facts.journalNodeCount)
  return isWritable && isDelivered && !hasWriteTimedOut(facts)
}
