/** The newest image that the active NameNode has. JournalNodes keep all edits since then. */
export interface Checkpoint {
  readonly ageMs: number
  /** The number of transactions since the checkpoint. */
  readonly txnCount: number
  /** The value of `dfs.namenode.checkpoint.period`. */
  readonly periodMs: number
}

/** As in Hadoop's `dfs.namenode.missing.checkpoint.periods.before.shutdown`. */
const MISSED_PERIODS_MAX = 3
/** The end of one segment and the start of the next are no reason for a checkpoint. */
const EMPTY_TXN_COUNT = 2

export function isCheckpointOverdue({ ageMs, txnCount, periodMs }: Checkpoint): boolean {
  return ageMs > MISSED_PERIODS_MAX * periodMs && txnCount > EMPTY_TXN_COUNT
}
