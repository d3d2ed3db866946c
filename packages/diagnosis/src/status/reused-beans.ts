import type { ReuseRule } from '@baton/hadoop'

/**
 * How long the console reuses the attributes of a NameNode. Its state and health come by RPC in every
 * poll, and after a change of those, all attributes are read again.
 */
const REUSE_MS: Readonly<Record<string, number>> = {
  JournalTransactionInfo: 5_000,
  Safemode: 10_000,
  FsLockQueueLength: 15_000,
  LiveNodes: 15_000,
  DeadNodes: 15_000,
  NumStaleDataNodes: 15_000,
  NumLiveDataNodes: 30_000,
  BlocksTotal: 30_000,
  PendingDataNodeMessageCount: 30_000,
  NameJournalStatus: 60_000,
  Version: 60_000,
  LastCheckpointTime: 60_000,
  TransactionsSinceLastCheckpoint: 60_000,
}

/** A queue at the lock has to be followed, to see whether it moves. */
export const reuseInConsole: ReuseRule = (attribute, value) =>
  attribute === 'FsLockQueueLength' && value !== 0 ? 0 : (REUSE_MS[attribute] ?? 0)
