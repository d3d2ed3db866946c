import type { Checkpoint } from '@baton/hadoop'

/** As in Hadoop's `dfs.namenode.missing.checkpoint.periods.before.shutdown`. */
const MISSED_PERIODS_MAX = 3
/** The end of one segment and the start of the next are no reason for a checkpoint. */
const EMPTY_TXN_COUNT = 2

export function isCheckpointOverdue({ ageMs, txnCount, periodMs }: Checkpoint): boolean {
  return ageMs > MISSED_PERIODS_MAX * periodMs && txnCount > EMPTY_TXN_COUNT
}
