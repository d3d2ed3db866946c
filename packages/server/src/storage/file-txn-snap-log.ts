/**
 * Snapshots and txn log of one server, as one store (ZooKeeper 3.9 `FileTxnSnapLog`).
 *
 * Recovery: the newest snapshot that loads, then every logged txn after it, applied again. Applying
 * is idempotent, so a fuzzy snapshot does no harm. What recovery read is made durable before it
 * returns, since the server is about to show it to clients. The torn tail of the log is cut off;
 * the next append begins a new file.
 *
 * What recovery refuses, since going on would forget acknowledged writes: a log without any
 * snapshot (unless told to trust it), no loadable snapshot among several, damage in the middle of
 * the log, and a log that does not begin where the snapshot ends.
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
import type { LogPlace } from '../core/zab/learner-sync.ts'
import { isRestoredOver } from './backup.ts'
import { dataDirectories, findDataFiles, listDataFiles, missingPath, sizeOf } from './data-files.ts'
import type { DataDirectories } from './data-files.ts'
import { receiveAside, writeSnapshot } from './file-snap.ts'
import type { ReceiveSnapshot, SnapshotInfo } from './file-snap.ts'
import { FileTxnLog, type RecentLog } from './file-txn-log.ts'
import { keepAside } from './keep-aside.ts'
import { LogIndex } from './log-index.ts'
import type { LogCut } from './log-index.ts'
import { obstacleToTruncation, rewrite } from './log-rewrite.ts'
import type { Intent } from './log-rewrite.ts'
import { TruncationError } from './persistence-error.ts'
import { removeSurplus } from './purge.ts'
import { load, recover } from './recovery.ts'
import type { Loaded, RecoveredState } from './recovery.ts'
import type { SnapshotState } from './snapshot-body-reader.ts'
import type { FileTxnSnapLogOptions, PersistenceRuntime } from './storage-options.ts'
import { locateInLog, readTxnRange } from './txn-log-range.ts'
import type { TxnRange } from './txn-log-range.ts'

export interface Recovered extends Omit<RecoveredState, 'index' | 'snapshotBytes'> {
  readonly store: FileTxnSnapLog
}

const SNAP_COUNT = 100_000
const SNAP_SIZE_LIMIT_BYTES = 4 * 1024 ** 3
const PRE_ALLOC_BYTES = 64 * 1024 * 1024
const RESOLVED = Promise.resolve()
const UNKNOWN_HISTORY =
  'the leader replaces data that it may never have had, as after it lost its disk and began anew'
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
  /** The files on disk are not enough to recover the tree. The next snapshot ends this. */
  #lacksFiles = false

  /** Use `open`. */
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
    // What had to be replayed counts, else a server that is often restarted would never snapshot.
    this.#txnCount = state.replayedCount
    this.#sampleThresholds()
  }

  /** Makes the directories, recovers. Rejects with `PersistenceError` or `DiskError`. */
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

  /** Into memory only. Throws once a sync has failed or the store is closed. */
  append(header: TxnHeader, txn: Txn): void {
    assert(!this.#rewriting, 'nothing is appended while the history is replaced')
    this.#logBytes += this.#log.append(header, txn)
    this.#txnCount++
  }

  /** The same for a txn that a PROPOSAL brought. The log takes a copy. */
  appendEncoded(zxid: number, bytes: Uint8Array): void {
    assert(!this.#rewriting, 'nothing is appended while the history is replaced')
    this.#logBytes += this.#log.appendEncoded(zxid, bytes)
    this.#txnCount++
  }

  /** The txn appended last, as PROPOSAL carries it: a view that stays as it is. */
  get lastTxn(): Buffer {
    return this.#log.lastTxn
  }

  /** Adds the txn appended last to `recent`; its bytes are the log's own. */
  keepLastTxn(recent: RecentLog): void {
    this.#log.keepLastTxn(recent)
  }

  /** Resolves once everything appended before the call is durable. */
  sync(): Promise<void> {
    if (!this.#blank) return this.#log.sync()
    const write = (): Promise<void> => this.initialize()
    const initialized = this.#options.fullDisk?.untilThereIsRoom('data', write) ?? write()
    return initialized.then(() => this.#log.sync())
  }

  /** Nothing was ever taken over: see `initialize`. */
  get blank(): boolean {
    return this.#blank
  }

  /**
   * Ends blankness, durably: the empty history is this server's own from now on. To be called
   * before it counts or takes over an epoch without a txn; the first sync of a txn does it too.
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

  /** The log follows it without a gap, and can be cut back to it. */
  get baseZxid(): number {
    return this.#index.baseZxid
  }

  get newestSnapshotBytes(): number {
    return this.#newestSnapshotBytes
  }

  /** Of log records after `zxid`, or a little more; undefined where the log begins later. */
  logBytesSince(zxid: number): number | undefined {
    return this.#index.bytesSince(zxid)
  }

  /** Where `zxid` stands in the logged history; undefined where the log begins later. */
  async locate(zxid: number): Promise<LogPlace | undefined> {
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
   * Looks for files that another program has deleted. Resolves to false, and makes a snapshot due,
   * if a restart would lose txns. This happens on a quiet server, where a cleanup by age also
   * deletes the newest snapshot and the open log.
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
   * Gives the txns of a range in order, as PROPOSAL carries them, each after the promise for the
   * one before; the views stay as they are. Others are served every 256 KiB. Appends go on
   * meanwhile. Rejects with `PersistenceError` where the log does not have them all, and with
   * `DiskError` if a file was deleted. After that, `locate` no longer offers the range.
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

  /** Whoever writes one has the digest of the tree for itself. */
  get isSnapshotting(): boolean {
    return this.#snapshotting !== undefined
  }
  /** Of this process, the one that is being written with them. */
  get snapshotCount(): number {
    return this.#snapshotCount
  }

  /** False while one is being written. */
  get snapshotDue(): boolean {
    if (this.#snapshotting !== undefined || this.#rewriting) return false
    if (this.#lacksFiles || this.#txnCount > this.#dueAtCount) return true
    return this.#dueAtBytes > 0 && this.#logBytes > this.#dueAtBytes
  }

  /** The next append begins a new file. */
  roll(): void {
    this.#log.roll()
  }

  /**
   * Rolls the log and writes a fuzzy snapshot beside everything else that goes on. Rejects where it
   * is given up, since the history is rewritten.
   */
  async takeSnapshot(tree: DataTree, sessions: ReadonlyMap<bigint, number>): Promise<SnapshotInfo> {
    assert(this.#snapshotting === undefined, 'one snapshot is written at a time')
    assert(!this.#rewriting, 'no snapshot is taken of a history that is being replaced')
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
      // Parts of it may know later txns, which a follower applies before its own log is synced.
      beforeInPlace: () => (tree.lastProcessedZxid > this.syncedZxid ? this.sync() : RESOLVED),
    })
    this.#newestSnapshotBytes = info.bytes
    return info
  }

  /**
   * TRUNC: gives up what was logged after `zxid`, durably; what was appended before the call is
   * written first, and nothing may be appended until it resolves. Rejects with `TruncationError`,
   * nothing changed, where `zxid` is not in this history. A tree that knows more is to be replaced
   * by what `reload` finds.
   */
  async truncate(zxid: number): Promise<void> {
    await this.#rewrite(async () => {
      const { disk } = this.#runtime
      const obstacle = await obstacleToTruncation(disk, this.#directories, zxid)
      if (obstacle !== undefined) {
        throw new TruncationError(
          this.#directories.logs,
          `the log cannot be cut back to zxid ${formatZxid(zxid)}, since ${obstacle}`,
        )
      }
      this.#index.cut(zxid, await this.#replaceHistory({ kind: 'truncate', zxid }))
      const { snapshots } = await listDataFiles(disk, this.#directories.snapshots)
      this.#newestSnapshotBytes = await sizeOf(disk, snapshots.at(-1)?.path)
    })
  }

  /**
   * SNAP: puts what `receive` is sent, which has every txn up to `zxid`, in the place of snapshots
   * and log, durably. Nothing may be appended until it resolves: to undefined, and nothing is
   * changed, where the end never came. `keepsOld` looks at it, and says whether the files that it takes
   * the place of stay in a directory of their own.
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

  /** The tree as the files have it, for after `truncate`. Nothing may be appended meanwhile. */
  reload(): Promise<Loaded> {
    return this.#rewrite(async () => {
      await this.#log.letGo()
      const found = await findDataFiles(this.#runtime.disk, this.#directories)
      const rules = { ...this.#options, mayStayBehind: false, onReplayed: () => {} }
      const loaded = await load(this.#runtime, this.#directories, found, rules)
      assert(loaded.snapshotPath !== undefined, 'a snapshot is there')
      this.#index = loaded.index
      return loaded
    })
  }

  /** Alone on the files: what else writes or removes some has ended, or gives up. */
  async #rewrite<T>(run: () => Promise<T>): Promise<T> {
    assert(!this.#rewriting, 'one rewriting runs at a time')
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
      `${why}. What this server had is kept in the directories of \`kept\`. Compare both; remove them ` +
        'if nothing is missing',
    )
  }

  /** Half done is as good as done at the next start, but not for this one. */
  async #replaceHistory(intent: Intent): Promise<LogCut | undefined> {
    try {
      await this.#log.letGo()
      const cut = await rewrite(
        this.#runtime.disk,
        this.#directories,
        intent,
        this.#options.fullDisk,
      )
      this.#log.rebase(intent.zxid)
      return cut
    } catch (error) {
      throw this.#log.fail(error)
    }
  }

  /**
   * Keeps the newest `retainCount` whole snapshots and the logs that the oldest of them needs
   * (ZooKeeper 3.9 `PurgeTxnLog`). Resolves to the paths it removed: none while another purge runs
   * or the history is replaced.
   */
  async purge(retainCount: number): Promise<readonly string[]> {
    assert(retainCount >= 1, 'at least one snapshot is kept')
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

  /** Lets the log file go; what was not synced is dropped. */
  close(): Promise<void> {
    return this.#log.close()
  }

  /**
   * Servers of an ensemble should not all snapshot at once: half the limit, and a random part of the rest.
   */
  #sampleThresholds(): void {
    const { random } = this.#runtime
    const count = Math.max(2, this.#options.snapCount ?? SNAP_COUNT)
    const half = Math.floor(count / 2)
    this.#dueAtCount = half + random.int(half)
    const bytes = this.#options.snapSizeLimitBytes ?? SNAP_SIZE_LIMIT_BYTES
    // Sampled in KiB: the bytes may be more than `random.int` takes.
    const halfKib = Math.floor(bytes / 2048)
    this.#dueAtBytes = halfKib === 0 ? 0 : (halfKib + random.int(halfKib)) * 1024
  }
}
