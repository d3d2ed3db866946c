/** Opens and closes a server's store together with the locks on its directories. */
import type { ServerConfig } from '../config/config.ts'
import { syncLimitMs } from '../config/quorum-config.ts'
import { dataDirectories } from './files/data-files.ts'
import { DiskWatch } from './files/disk-watch.ts'
import { lockDirectories, rewriteLockFiles } from './files/directory-lock.ts'
import { FileTxnSnapLog, type Recovered } from './file-txn-snap-log.ts'
import { FullDisk } from './files/full-disk.ts'
import { withRemedy } from './files/remedy.ts'
import type { FileTxnSnapLogOptions } from './files/storage-options.ts'
import { removeOldestCopy } from './recovery/dropped-files.ts'
import type { ServerOptions } from '../config/server-options.ts'

export interface ServerStore {
  readonly recovered: Recovered
  /**
   * The handler that retries writes while the disk is full. At shutdown, call its `giveUp` before
   * waiting for the log. Otherwise a full disk would block the shutdown.
   */
  readonly fullDisk: FullDisk
  readonly diskWatch: DiskWatch
  /** Closes the log and releases the locks. It logs errors and never rejects. */
  close(): Promise<void>
}

/**
 * Creates missing directories, takes the locks and recovers. If it rejects, nothing is left open.
 * `more` has the options that only a member of an ensemble needs.
 */
export async function openServerStore(
  options: ServerOptions,
  more: Pick<FileTxnSnapLogOptions, 'mayStayBlank' | 'mayStayBehind' | 'onReplayed'> = {},
): Promise<ServerStore> {
  const { runtime, config } = options
  const { disk, logger } = runtime
  for (const directory of new Set([config.dataDir, config.dataLogDir])) {
    await disk.makeDirectory(directory)
  }
  const lock = await lockDirectories(disk, options)
  // A failure to release the lock is only logged, because the lock also ends with the process.
  const release = (): Promise<void> =>
    lock.release().catch((error: Error) => {
      logger.error({ error: error.message }, 'the lock could not be released')
    })
  try {
    const diskWatch = makeDiskWatch(options)
    const watched = { ...runtime, disk: diskWatch.disk }
    const fullDisk = new FullDisk(runtime, () => removeOldestCopy(watched, dataDirectories(config)))
    const own = { ...storeOptions(config), fullDisk }
    const recovered = await FileTxnSnapLog.open(watched, { ...own, ...more })
    await diskWatch.start()
    // Let `close` refer only to the store and not to `recovered`. Otherwise the closure would keep
    // the recovered tree in memory after that tree has been replaced.
    const { store } = recovered
    const close = async (): Promise<void> => {
      await diskWatch.stop()
      await store.close().catch((error: Error) => {
        logger.error({ error: error.message }, 'the txn log could not be closed')
      })
      await release()
    }
    return { recovered, fullDisk, diskWatch, close }
  } catch (error) {
    await release()
    throw withRemedy(error, config)
  }
}

function makeDiskWatch(options: ServerOptions): DiskWatch {
  const { runtime, config } = options
  return new DiskWatch({
    ...runtime,
    limitMs: syncLimitMs(config.tickTimeMs, config.quorum),
    probe: disk => rewriteLockFiles(disk, options),
    directories: [...new Set([config.dataDir, config.dataLogDir])],
  })
}

function storeOptions(config: ServerConfig): FileTxnSnapLogOptions {
  return {
    dataDir: config.dataDir,
    dataLogDir: config.dataLogDir,
    snapCount: config.snapCount,
    preAllocBytes: config.preAllocBytes,
    trustEmptySnapshot: config.trustEmptySnapshot,
    snapshotCompression: config.snapshotCompression,
    extendedTypes: config.extendedTypesEnabled,
    digestEnabled: config.treeDigestEnabled,
    // Zero or less means no limit.
    snapSizeLimitBytes: Math.max(0, config.snapSizeBytesMax),
    ...(config.txnLogBytesMax > 0 ? { txnLogSizeLimitBytes: config.txnLogBytesMax } : {}),
  }
}
