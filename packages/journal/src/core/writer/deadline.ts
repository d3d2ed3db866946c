/**
 * Timeouts that tolerate a pause of this process, such as SIGSTOP. After a pause the answers may be
 * waiting unread, so the timeout starts again (HDFS-10733).
 */
export interface Deadline {
  readonly timeoutMs: number
  dueMs: number
}

/**
 * If an expired deadline is noticed late by more than this fraction of its timeout, this process is
 * assumed to have been paused, and the timeout starts again (Java `QuorumCall`).
 */
const ABSENCE_SHARE = 0.3

export function deadlineIn(timeoutMs: number, now: number): Deadline {
  return { timeoutMs, dueMs: now + timeoutMs }
}

export function hasExpired(deadline: Deadline, now: number): boolean {
  const lateMs = now - deadline.dueMs
  if (lateMs < 0) return false
  if (lateMs <= deadline.timeoutMs * ABSENCE_SHARE) return true
  deadline.dueMs = now + deadline.timeoutMs
  return false
}
