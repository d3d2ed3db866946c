/**
 * The snapshots and the txn log of one server, as one store (ZooKeeper 3.9 `FileTxnSnapLog`).
 *
 * Recovery loads the newest valid snapshot and replays every logged txn after it. Replay is
 * idempotent, so a fuzzy snapshot does no harm. The recovered txns are synced before recovery
 * returns, because clients are about to see them. A torn tail of the log is cut off, and the next
 * append starts a new file.
 *
 * Recovery fails if continuing could lose acknowledged writes: there is a log but no snapshot
 * (unless `snapshot.trust.empty` is set), no snapshot can be loaded, the log is damaged in the
 * middle, or there is a gap between the snapshot and the log.
 *
 * Other programs may delete logs and snapshots at any moment (`zkCleanup.sh`, `find -mtime`). A
 * reader that misses a log removes it from the index, so the learner gets a snapshot instead. If
 * the remaining files are not enough for a restart, `checkFiles` makes a new snapshot due.
 */
import type { TxnHeader } from '@baton/jute'
import { assert } from '@baton/runtime'
import { DataTree } from '../core/tree/data-tree.ts'
import type { Txn } from '../core/tree/txn.ts'
import { formatZxid } from '../core/tree/zxid.ts'
import type { LogPosition } from '../core/zab/learner-sync.ts'
import { isRestoredOver } from './backup/backup.ts'
import {
  dataDirectories,
  findDataFiles,
  listDataFiles,
  missingPath,
  sizeOf,
} from './files/data-files.ts'
import type { DataDirectories } from './files/data-files.ts'
import { receiveAside, writeSnapshot } from './snapshots/file-snap.ts'
import type { ReceiveSnapshot, SnapshotInfo } from './snapshots/file-snap.ts'
import { FileTxnLog, type RecentLog } from './txn-log/file-txn-log.ts'
import { keepAside } from './files/keep-aside.ts'
import { LogIndex } from './txn-log/log-index.ts'
import type { LogCut } from './txn-log/log-index.ts'
import { DroppedFiles } from './recovery/dropped-files.ts'
import { findTruncationObstacle, rewrite } from './recovery/log-rewrite.ts'
import type { Intent } from './recovery/log-rewrite.ts'
import { TruncationError } from './files/persistence-error.ts'
import { removeSurplus } from './snapshots/purge.ts'
import { load, recover } from './recovery/recovery.ts'
import type { Loaded, RecoveredState } from './recovery/recovery.ts'
import type { SnapshotState } from './snapshots/snapshot-body-reader.ts'
import type { FileTxnSnapLogOptions, PersistenceRuntime } from './files/storage-options.ts'
import { locateInLog, readTxnRange } from './txn-log/txn-log-range.ts'
import type { TxnRange } from './txn-log/txn-log-range.ts'

export interface Recovered extends Omit<RecoveredState, 'index' | 'snapshotBytes'> {
  readonly store: FileTxnSnapLog
}

const SNAP_COUNT = 100_000
const SNAP_SIZE_LIMIT_BYTES = 4 * 1024 ** 3
const PRE_ALLOC_BYTES = 64 * 1024 * 1024
const RESOLVED = Promise.resolve()
const UNKNOWN_HISTORY =
  "the leader's snapshot is unrelated to this server's data, as happens after the leader " +
  'lost its disk'
const RESTORED_HISTORY = 'the leader has data that was restored from a backup'

export class FileTxnSnapLog {
  readonly #runtime: PersistenceRuntime
  readonly #directories: DataDirectories
  readonly #log: FileTxnLog
  readonly #options: FileTxnSnapLogOptions
  #index: LogIndex
  #blank: boolean
  #initializing: Promise<void> | undefined
  #newestSnapshotBytes: number
  #txnCount: number
  #logBytes = 0
  #dueAtCount = 0
  #dueAtBytes = 0
  #snapshotting: Promise<SnapshotInfo> | undefined
  #snapshotCount = 0
  #purging: Promise<readonly string[]> | undefined
  #rewriting = false
  /**
   * True if another program has deleted logs or snapshots that a restart would need to recover all
   * txns. The next snapshot makes those files unnecessary and resets the flag.
   */
  #lacksFiles = false

  /** The constructor is private, because `open` must recover the files first. */
  private constructor(
    runtime: PersistenceRuntime,
    options: FileTxnSnapLogOptions,
    state: RecoveredState,
  ) {
    this.#runtime = runtime
    this.#options = options
    this.#directories = dataDirectories(options)
    this.#index = state.index
    this.#blank = state.snapshotPath === undefined
    this.#newestSnapshotBytes = state.snapshotBytes
    this.#log = new FileTxnLog(runtime.disk, this.#directories.logs, state.lastZxid, {
      preAllocBytes: options.preAllocBytes ?? PRE_ALLOC_BYTES,
      sizeLimitBytes: options.txnLogSizeLimitBytes,
      fullDisk: options.fullDisk,
      onFile: (path, firstZxid) => this.#index.begin(path, firstZxid),
      onWritten: written => this.#index.grow(written),
    })
    // Count the txns that were replayed at startup toward `snapCount`. Otherwise a server that
    // restarts often would never take a snapshot.
    this.#txnCount = state.replayedCount
    this.#sampleThresholds()
  }

  /** Creates the directories and recovers. Rejects with `PersistenceError` or `DiskError`. */
  static async open(
    runtime: PersistenceRuntime,
    options: FileTxnSnapLogOptions,
  ): Promise<Recovered> {
    const state = await recover(runtime, options)
    return { ...state, store: new FileTxnSnapLog(runtime, options, state) }
  }

  get appendedZxid(): number {
    return this.#log.appendedZxid
  }
  get syncedZxid(): number {
    return this.#log.syncedZxid
  }
  get unsyncedBytes(): number {
    return this.#log.unsyncedBytes
  }

  /**
   * Appends a txn in memory; `sync` writes it. Throws if a sync has failed or the store is closed.
   */
  append(header: TxnHeader, txn: Txn): void {
    assert(!this.#rewriting, 'a txn must not be appended while the history is replaced')
    this.#logBytes += this.#log.append(header, txn)
    this.#txnCount++
  }

  /** Like `append`, for an encoded txn from a PROPOSAL. The bytes are copied. */
  appendEncoded(zxid: number, bytes: Uint8Array): void {
    assert(!this.#rewriting, 'a txn must not be appended while the history is replaced')
    this.#logBytes += this.#log.appendEncoded(zxid, bytes)
    this.#txnCount++
  }

  /** The last appended txn, encoded as in PROPOSAL. The bytes are never overwritten. */
  get lastTxn(): Buffer {
    return this.#log.lastTxn
  }

  /** Adds the last appended txn to `recent`, without copying its bytes. */
  keepLastTxn(recent: RecentLog): void {
    this.#log.keepLastTxn(recent)
  }

  /** Resolves once everything appended before the call is durable. */
  sync(): Promise<void> {
    if (!this.#blank) return this.#log.sync()
    const write = (): Promise<void> => this.initialize()
    const initialized = this.#options.fullDisk?.retryWhileFull('data', write) ?? write()
    return initialized.then(() => this.#log.sync())
  }

  /** True if the store has no snapshot and no log yet (see `initialize`). */
  get blank(): boolean {
    return this.#blank
  }

  /**
   * Writes an empty first snapshot. The snapshot shows a later start that the history is really
   * empty, and that the disk was not lost. Call this method before the server completes an epoch
   * that has no txn. The first `sync` calls it automatically.
   */
  initialize(): Promise<void> {
    if (!this.#blank) return RESOLVED
    return (this.#initializing ??= this.#writeFirstSnapshot().finally(() => {
      this.#initializing = undefined
    }))
  }

  async #writeFirstSnapshot(): Promise<void> {
    const tree = new DataTree(this.#options)
    const { disk } = this.#runtime
    const { bytes } = await writeSnapshot(disk, this.#directories.snapshots, tree, new Map(), {
      compression: this.#options.snapshotCompression,
    })
    this.#newestSnapshotBytes = bytes
    this.#blank = false
  }

  /**
   * The zxid at which the txn log begins. The log has every txn after this zxid, and cannot be
   * truncated to a lower one.
   */
  get baseZxid(): number {
    return this.#index.baseZxid
  }

  get newestSnapshotBytes(): number {
    return this.#newestSnapshotBytes
  }

  /**
   * Returns an upper estimate of the bytes in the txn log after `zxid`. Returns undefined if the
   * log does not reach back to `zxid`.
   */
  logBytesSince(zxid: number): number | undefined {
    return this.#index.bytesSince(zxid)
  }

  /**
   * Finds the position of `zxid` in the txn log. Resolves to undefined if the log does not reach
   * back to `zxid`.
   */
  async locate(zxid: number): Promise<LogPosition | undefined> {
    if (zxid > this.syncedZxid) await this.sync()
    try {
      return await locateInLog(this.#runtime.disk, this.#index, zxid)
    } catch (error) {
      if (!this.#forgetMissingLog(error)) throw error
      return undefined
    }
  }

  /** If a deleted log caused `error`, removes that log from the index and returns true. */
  #forgetMissingLog(error: unknown): boolean {
    const path = missingPath(error)
    if (path !== undefined) this.#index.forget([path])
    return path !== undefined
  }

  /**
   * Checks whether another program has deleted files that a restart would need to recover all txns.
   * If so, this method makes a snapshot due and resolves to false. That can happen on a server with
   * few writes, where a cleanup by file age also deletes the newest snapshot and the open log.
   */
  async checkFiles(): Promise<boolean> {
    if (this.#blank || this.#rewriting || this.isSnapshotting) return true
    const index = this.#index
    const { paths } = index
    const snapshotCount = this.#snapshotCount
    const { snapshots, logs } = await findDataFiles(this.#runtime.disk, this.#directories)
    const isOutdated = index !== this.#index || snapshotCount !== this.#snapshotCount
    if (this.#rewriting || isOutdated) return true
    const present = new Set(logs.map(({ path }) => path))
    index.forget(paths.filter(path => !present.has(path)))
    this.#lacksFiles = (snapshots.at(-1)?.zxid ?? -1) < index.baseZxid
    return !this.#lacksFiles
  }

  /**
   * Passes the txns of a range to `onTxn` in order, encoded as in PROPOSAL, and awaits each call.
   * The bytes are never overwritten. Other work, including appends, can run after every 256 KiB.
   *
   * Rejects with `PersistenceError` if the log lacks a txn, and with `DiskError` if a log file was
   * deleted. A deleted file is removed from the index, so `locate` no longer finds its zxids.
   */
  async readTxns(
    range: TxnRange,
    onTxn: (zxid: number, bytes: Buffer) => void | Promise<void>,
  ): Promise<void> {
    if (range.toInclusive > this.syncedZxid) await this.sync()
    try {
      await readTxnRange(this.#runtime.disk, this.#index, range, onTxn)
    } catch (error) {
      this.#forgetMissingLog(error)
      throw error
    }
  }

  /**
   * True while a snapshot is being written. The snapshot then controls the updating of the tree's
   * digest, so no other code may call `DataTree.followDigest`.
   */
  get isSnapshotting(): boolean {
    return this.#snapshotting !== undefined
  }
  /** The number of snapshots that this process has started. */
  get snapshotCount(): number {
    return this.#snapshotCount
  }

  /** True if a snapshot should be taken now. Always false while one is being written. */
  get snapshotDue(): boolean {
    if (this.#snapshotting !== undefined || this.#rewriting) return false
    if (this.#lacksFiles || this.#txnCount > this.#dueAtCount) return true
    return this.#dueAtBytes > 0 && this.#logBytes > this.#dueAtBytes
  }

  /** Makes the next append start a new file. */
  roll(): void {
    this.#log.roll()
  }

  /**
   * Rolls the log and writes a fuzzy snapshot while the server keeps working. Rejects if the
   * snapshot is abandoned because the history is being rewritten.
   */
  async takeSnapshot(tree: DataTree, sessions: ReadonlyMap<bigint, number>): Promise<SnapshotInfo> {
    assert(this.#snapshotting === undefined, 'snapshots must be written one at a time')
    assert(!this.#rewriting, 'a snapshot must not be taken while the history is replaced')
    this.#snapshotCount++
    this.#snapshotting = this.#writeSnapshot(tree, sessions)
    try {
      return await this.#snapshotting
    } finally {
      this.#snapshotting = undefined
    }
  }

  async #writeSnapshot(
    tree: DataTree,
    sessions: ReadonlyMap<bigint, number>,
  ): Promise<SnapshotInfo> {
    this.#log.roll()
    this.#lacksFiles = false
    this.#txnCount = 0
    this.#logBytes = 0
    this.#sampleThresholds()
    const { disk } = this.#runtime
    const info = await writeSnapshot(disk, this.#directories.snapshots, tree, new Map(sessions), {
      compression: this.#options.snapshotCompression,
      goesOn: () => !this.#rewriting,
      // Sync the log first if the snapshot may contain unsynced txns. A follower can apply a txn
      // before its own log is synced.
      beforeInPlace: () => (tree.lastProcessedZxid > this.syncedZxid ? this.sync() : RESOLVED),
    })
    this.#newestSnapshotBytes = info.bytes
    return info
  }

  /**
   * Handles TRUNC: durably drops all txns after `zxid`. Earlier appends are written first, and
   * nothing may be appended until this resolves. If `zxid` is not in the history, it changes
   * nothing and rejects with `TruncationError`. If the tree has later txns, replace it with the
   * result of `reload`.
   */
  async truncate(zxid: number): Promise<void> {
    await this.#rewrite(async () => {
      const { disk } = this.#runtime
      const obstacle = await findTruncationObstacle(disk, this.#directories, zxid)
      if (obstacle !== undefined) {
        throw new TruncationError(
          this.#directories.logs,
          `the log cannot be truncated to zxid ${formatZxid(zxid)}, since ${obstacle}`,
        )
      }
      this.#index.cut(zxid, await this.#replaceHistory({ kind: 'truncate', zxid }))
      const { snapshots } = await listDataFiles(disk, this.#directories.snapshots)
      this.#newestSnapshotBytes = await sizeOf(disk, snapshots.at(-1)?.path)
    })
  }

  /**
   * Handles SNAP: durably replaces all snapshots and logs with the leader's snapshot at `zxid`,
   * which the callback `receive` reads. Nothing may be appended until the promise resolves. If the
   * transfer is incomplete, nothing changes and the result is undefined. The callback `keepsOld`
   * inspects the received state, and decides whether a copy of the old files is kept in a separate
   * directory.
   */
  installSnapshot(
    zxid: number,
    receive: ReceiveSnapshot,
    keepsOld: (state: SnapshotState) => Promise<boolean> = () => Promise.resolve(false),
  ): Promise<SnapshotState | undefined> {
    return this.#rewrite(async () => {
      const { snapshots } = this.#directories
      const received = await receiveAside(this.#runtime.disk, snapshots, zxid, receive)
      if (received === undefined) return undefined
      await this.#runtime.disk.syncDirectory(snapshots)
      const isRestored = !this.#blank && isRestoredOver(this.syncedZxid, zxid)
      if (await keepsOld(received.state)) await this.#keepAside(UNKNOWN_HISTORY)
      else if (isRestored) await this.#keepAside(RESTORED_HISTORY)
      await this.#replaceHistory({ kind: 'install', zxid })
      this.#index = new LogIndex(zxid, [])
      this.#newestSnapshotBytes = received.bytes
      this.#blank = false
      this.#txnCount = 0
      this.#logBytes = 0
      return received.state
    })
  }

  /** Loads the tree from disk again, after `truncate`. Nothing may be appended meanwhile. */
  reload(): Promise<Loaded> {
    return this.#rewrite(async () => {
      await this.#log.closeFile()
      const found = await findDataFiles(this.#runtime.disk, this.#directories)
      const rules = { ...this.#options, mayStayBehind: false, onReplayed: () => {} }
      const loaded = await load(this.#runtime, this.#directories, found, rules)
      assert(loaded.snapshotPath !== undefined, 'a snapshot must exist when the data is reloaded')
      this.#index = loaded.index
      return loaded
    })
  }

  /** Runs `run` with exclusive access to the files, after any snapshot or purge has ended. */
  async #rewrite<T>(run: () => Promise<T>): Promise<T> {
    assert(!this.#rewriting, 'truncations and snapshot installations must run one at a time')
    this.#rewriting = true
    try {
      await Promise.allSettled([this.#snapshotting, this.#purging])
      if (this.#blank && this.unsyncedBytes > 0) await this.initialize()
      return await this.#log.exclusively(run)
    } finally {
      this.#rewriting = false
    }
  }

  async #keepAside(why: string): Promise<void> {
    const { disk, logger } = this.#runtime
    const { dataDir, dataLogDir } = this.#options
    const kept = await keepAside(disk, { dataDir, dataLogDir, lastZxid: this.syncedZxid })
    logger.warn(
      { kept },
      `${why}. This server's previous files are kept in the directories listed in the field \`kept\`. ` +
        'Compare them with the current data, and remove them if nothing is missing',
    )
  }

  /**
   * Truncates or replaces the logs and snapshots. After a failure the store is unusable, and the
   * next start finishes the operation.
   */
  async #replaceHistory(intent: Intent): Promise<LogCut | undefined> {
    try {
      await this.#log.closeFile()
      const cut = await rewrite(this.#runtime.disk, this.#directories, intent, {
        fullDisk: this.#options.fullDisk,
        dropped: new DroppedFiles(this.#runtime, this.#directories),
      })
      this.#log.rebase(intent.zxid)
      return cut
    } catch (error) {
      throw this.#log.fail(error)
    }
  }

  /**
   * Keeps the newest `retainCount` complete snapshots and the logs that they need, and deletes the
   * rest (ZooKeeper 3.9 `PurgeTxnLog`). Resolves to the deleted paths. It does nothing while
   * another purge runs or the history is being replaced.
   */
  async purge(retainCount: number): Promise<readonly string[]> {
    assert(retainCount >= 1, 'at least one snapshot must be kept')
    if (this.#rewriting || this.#purging !== undefined) return []
    this.#purging = removeSurplus(this.#runtime.disk, this.#directories, retainCount, logs =>
      this.#index.forget(logs.map(({ path }) => path)),
    )
    try {
      return await this.#purging
    } finally {
      this.#purging = undefined
    }
  }

  /** Closes the log file. Txns that were not synced are dropped. */
  close(): Promise<void> {
    return this.#log.close()
  }

  /**
   * Picks the number of txns and the log size at which the next snapshot is due. Each is a random
   * value between half of its configured limit and the limit, so that the servers of an ensemble do
   * not all take a snapshot at once.
   */
  #sampleThresholds(): void {
    const { random } = this.#runtime
    const count = Math.max(2, this.#options.snapCount ?? SNAP_COUNT)
    const half = Math.floor(count / 2)
    this.#dueAtCount = half + random.int(half)
    const bytes = this.#options.snapSizeLimitBytes ?? SNAP_SIZE_LIMIT_BYTES
    // The size is sampled in KiB, because the number of bytes may be too large for `random.int`.
    const halfKib = Math.floor(bytes / 2048)
    this.#dueAtBytes = halfKib === 0 ? 0 : (halfKib + random.int(halfKib)) * 1024
  }
}
