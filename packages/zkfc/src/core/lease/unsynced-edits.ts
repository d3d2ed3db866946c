/*
 * Decides whether a frozen NameNode may continue although it has edits that a majority of the
 * JournalNodes has not confirmed.
 *
 * A NameNode applies a change in memory before it writes the edit. If a client repeats its call in
 * between, the NameNode confirms the change at once, and loses it if the write then fails. Without
 * a freeze this hardly happens, because the NameNode exits after its write timeout, long before a
 * client repeats a call. A freeze stops that timer, and repeated calls gather in the sockets.
 *
 * So such a NameNode continues only if its write will succeed, and only within its write timeout.
 * A write that arrives later is not enough, because further edits may wait in memory behind it.
 */

/** Counts of the JournalNodes, by the state of the NameNode's TCP connections to them. */
export interface JournalConnections {
  /** The NameNode is connecting, its bytes are not acknowledged, or an answer is unread. */
  readonly busyCount: number
  /** The connection is open, and the JournalNode's host has acknowledged all bytes. */
  readonly deliveredCount: number
}

/**
 * True if the sockets show a write in flight. A minority of busy connections shows nothing, because
 * a NameNode keeps trying to reach a JournalNode that is down.
 */
export function showsWrite({ busyCount }: JournalConnections, journalNodeCount: number): boolean {
  return busyCount >= journalNodeCount / 2
}

export interface FreezeFacts {
  readonly hasUnsyncedEdits: boolean
  /** Null if the sockets have not been read since the freeze. */
  readonly connections: JournalConnections | null
  readonly journalNodeCount: number
  /** True if a majority of the JournalNodes has just answered the controller. */
  readonly reachesJournalNodes: boolean
  /** True if the NameNode has been frozen for longer than it waits for the JournalNodes. */
  readonly isWriteOverdue: boolean
}

/** True if the frozen NameNode cannot confirm a change and then lose it, once it runs again. */
export function isSafeToContinue(facts: FreezeFacts): boolean {
  const { connections } = facts
  if (connections === null) return false
  if (!facts.hasUnsyncedEdits) return true
  const isDelivered = connections.deliveredCount > facts.journalNodeCount / 2
  return isDelivered && facts.reachesJournalNodes && !facts.isWriteOverdue
}
