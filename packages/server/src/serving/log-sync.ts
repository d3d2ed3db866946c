/**
 * Syncs the txn log (ZooKeeper 3.9 `FileTxnLog.commit`). Each sync is recorded in the metrics, and
 * a sync that takes longer than `fsync.warningthresholdms` causes a warning.
 */
import type { ServerConfig } from '../config/config.ts'
import type { ServerMetrics } from '../metrics/metrics.ts'
import type { FileTxnSnapLog } from '../storage/file-txn-snap-log.ts'
import type { ServerRuntime } from '../config/server-options.ts'

/** Returns a function that syncs all appended txns, and rejects if the store's sync does. */
export function makeLogSync(
  { clock, logger }: Pick<ServerRuntime, 'clock' | 'logger'>,
  { fsync, fsyncWarningMs }: Pick<ServerConfig, 'fsync' | 'fsyncWarningMs'>,
  store: Pick<FileTxnSnapLog, 'sync'>,
  metrics: ServerMetrics,
): () => Promise<void> {
  if (!fsync) logger.warn({}, 'forceSync=no is ignored: a write is answered once it is on disk')
  return async () => {
    const begunMs = clock.now()
    await store.sync()
    const durationMs = clock.now() - begunMs
    metrics.onFsync(durationMs)
    if (durationMs < fsyncWarningMs) return
    const fields = { durationMs: Math.round(durationMs), thresholdMs: fsyncWarningMs }
    logger.warn(fields, 'the txn log took long to sync; check its disk')
  }
}
