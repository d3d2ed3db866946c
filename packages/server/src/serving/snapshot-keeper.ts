/**
 * Takes a snapshot when one is due, and purges old files (ZooKeeper 3.9 `SyncRequestProcessor`,
 * `DatadirCleanupManager`). A failed snapshot does no harm, because the log still has every txn and
 * the next snapshot tries again.
 *
 * Only one task runs at a time. If the disk of `dataDir` hangs, each waiting task occupies a thread,
 * and the txn log in a separate `dataLogDir` would soon have none left.
 */
import { DiskError, oneByOne } from '@baton/runtime'
import type { Cancel } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { SnapshotInfo } from '../storage/snapshots/file-snap.ts'
import type { EpochFiles } from '../storage/quorum-state/epoch-file.ts'
import type { FileTxnSnapLog } from '../storage/file-txn-snap-log.ts'
import type { ServerRuntime } from '../config/server-options.ts'
import type { ZooKeeperServer } from './zookeeper-server.ts'

export interface SnapshotKeeperOptions {
  readonly runtime: ServerRuntime
  readonly config: ServerConfig
  readonly store: FileTxnSnapLog
  readonly serving: ZooKeeperServer
  /** Only a member of an ensemble has epoch files. */
  readonly epochs?: Pick<EpochFiles, 'rewriteMissing'> | undefined
}

type Chore = 'check' | 'purge'

const SNAP_RETAIN_MIN = 3
const CHECK_FILES_INTERVAL_MS = 60_000
const FILES_DELETED =
  'another program deleted a snapshot or txn log that a restart needs, so a new snapshot is ' +
  'written. Do not delete these files by age; set autopurge.purgeInterval instead'
const EPOCHS_DELETED =
  'another program deleted epoch files, so they were written again. Keep cleaners of old files, ' +
  'such as systemd-tmpfiles, away from dataDir, and check that its file myid is still there'

export class SnapshotKeeper {
  readonly #options: SnapshotKeeperOptions
  /** The snapshot that is being written. This promise never rejects. */
  #snapshot: Promise<void> | undefined
  /** The purge and the check of the files, while they run or wait for their turn. */
  readonly #chores = new Map<Chore, Promise<void>>()
  readonly #inTurn = oneByOne()
  #cancelPurge: Cancel = () => {}
  #cancelCheck: Cancel = () => {}
  #stopped = false

  constructor(options: SnapshotKeeperOptions) {
    this.#options = options
  }

  /**
   * Starts the timers for purging and for checking the data files. The first purge runs at once,
   * because a server that is restarted often might otherwise never purge.
   */
  start(): void {
    const { config, runtime } = this.#options
    this.#cancelCheck = runtime.clock.every(CHECK_FILES_INTERVAL_MS, () => this.#begin('check'))
    if (config.purgeIntervalMs <= 0) return
    const purge = (): void => this.#begin('purge')
    this.#cancelPurge = runtime.clock.every(config.purgeIntervalMs, purge)
    purge()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#cancelPurge()
    this.#cancelCheck()
    await this.#snapshot
    await Promise.all(this.#chores.values())
  }

  #begin(chore: Chore): void {
    if (this.#chores.has(chore)) return
    const { store, serving } = this.#options
    const run = async (): Promise<void> => {
      await this.#snapshot
      await (chore === 'purge' ? this.#purge() : this.#checkFiles())
    }
    const end = (): void => {
      this.#chores.delete(chore)
      // A snapshot that is due starts only at the end of a batch of requests. An idle server has no
      // such batches.
      if (store.snapshotDue && !this.#stopped) serving.endTurn()
    }
    this.#chores.set(chore, this.#inTurn(run).then(end))
  }

  /**
   * Starts a snapshot if one is due, unless the tree has txns that are not yet synced to the log.
   */
  onTurnEnd(): void {
    const { store, serving } = this.#options
    if (!store.snapshotDue || this.#snapshot !== undefined || this.#stopped) return
    if (this.#chores.size > 0 || serving.tree.lastProcessedZxid > store.syncedZxid) return
    void this.#write().catch((error: Error) => {
      const fields = { error: error.message }
      this.#options.runtime.logger.error(fields, 'a snapshot could not be written')
      serving.metrics.unrecoverableErrorCount++
    })
  }

  /** Takes a snapshot on request. Rejects if this server is not serving. */
  async take(): Promise<SnapshotInfo> {
    while (this.#snapshot !== undefined) await this.#snapshot
    const isServing = this.#options.serving.role !== undefined && !this.#stopped
    if (!isServing) throw new Error('this server is not serving clients')
    return this.#write()
  }

  #write(): Promise<SnapshotInfo> {
    const { store, serving, runtime } = this.#options
    const begunMs = runtime.clock.now()
    const written = store.takeSnapshot(serving.tree, serving.sessions.timeouts())
    const done = (): void => (this.#snapshot = undefined)
    this.#snapshot = written.then(() => {
      serving.metrics.snapshotTime.add(runtime.clock.now() - begunMs)
      done()
    }, done)
    return written
  }

  async #checkFiles(): Promise<void> {
    const { store, config, runtime } = this.#options
    // The epochs come first, because a new snapshot makes an emptied directory look complete.
    await this.#checkEpochs()
    try {
      if ((await store.checkFiles()) || this.#stopped) return
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return runtime.logger.error({ error: error.message }, 'the data files could not be listed')
    }
    runtime.logger.warn({ dataDir: config.dataDir }, FILES_DELETED)
  }

  async #checkEpochs(): Promise<void> {
    const { epochs, runtime } = this.#options
    try {
      const files = (await epochs?.rewriteMissing()) ?? []
      if (files.length > 0) runtime.logger.warn({ files }, EPOCHS_DELETED)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      runtime.logger.error({ error: error.message }, 'the epoch files could not be checked')
    }
  }

  async #purge(): Promise<void> {
    const { store, config, runtime } = this.#options
    const retainCount = Math.max(SNAP_RETAIN_MIN, config.snapRetainCount)
    try {
      const removed = await store.purge(retainCount)
      runtime.logger.info({ removed }, 'old snapshots and logs were removed')
    } catch (error) {
      runtime.logger.error({ error: (error as Error).message }, 'purging failed')
    }
  }
}
