/**
 * A timeout that tolerates a pause of this process, such as a stop by SIGSTOP. The answers may have
 * arrived during the pause and still be unread. If the process finds that it was paused, the
 * timeout therefore starts again instead of expiring (HDFS-10733).
 */
export interface Deadline {
  readonly timeoutMs: number
  dueMs: number
}

/**
 * The threshold for detecting a pause of this process, as a fraction of the timeout. If a deadline
 * is checked more than this long after it was due, the process is assumed to have been paused, and
 * the timeout starts again (Java `QuorumCall`).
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
