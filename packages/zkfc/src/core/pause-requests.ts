/**
 * A pause of automatic failover: a period in which no controller changes which NameNode is active.
 * Times are wall-clock ms since 1970.
 */
export interface Pause {
  /** The paused NameNode. Absent if the whole nameservice is paused. */
  readonly namenodeId?: string
  readonly reason: string
  /** Present if a controller has begun the pause, to keep the protection of safe mode. */
  readonly cause?: 'safeMode'
  /**
   * Present if the paused NameNode has reported blocks from the future. Otherwise a pause with a
   * `cause` has begun at the stop of a controller.
   */
  readonly hasFutureBlocks?: true
  /** An operator's pause of the same NameNode, which goes on when the `cause` is over. */
  readonly covered?: Pick<Pause, 'namenodeId' | 'reason' | 'owner' | 'sinceMs' | 'untilMs'>
  /** The user who requested the pause. */
  readonly owner: string
  readonly sinceMs: number
  readonly untilMs: number
}

/** A pause as controllers store it and exchange it. */
export interface PauseRecord extends Pause {
  /**
   * The time at which the pause of automatic failover was last changed or ended. If two records
   * describe the same pause, the record with the later `changedMs` is used.
   */
  readonly changedMs: number
  /** Set when the pause is over and a controller has since confirmed which NameNode is active. */
  readonly isSettled?: true
}

/** `untilMs` is at most `PAUSE_MS_MAX` from now, so that a forgotten pause expires. */
export type PauseRequest = Omit<Pause, 'owner' | 'sinceMs' | 'covered'>

export const PAUSE_MS_MAX = 7 * 24 * 3_600_000

export interface ResumeRequest {
  /** The NameNode whose pause should end. If absent, all pauses end. */
  readonly namenodeId?: string
  /** True if the operator also gives up the edits for which the controller is waiting. */
  readonly givesUpEdits?: true
}
