import type { Runtime } from '@baton/runtime'
import type { DataTreeOptions } from '../core/tree/data-tree.ts'
import type { FullDisk } from './full-disk.ts'
import type { SnapshotCompression } from './snapshot-compression.ts'

export type PersistenceRuntime = Pick<Runtime, 'disk' | 'random' | 'logger'>

export interface FileTxnSnapLogOptions extends DataTreeOptions {
  /** Without `version-2`. */
  readonly dataDir: string
  readonly dataLogDir: string
  /** A snapshot is due after half to all of so many txns. Default 100,000. */
  readonly snapCount?: number
  /** … or after half to all of so many bytes of log. Default 4 GiB; 0: never. */
  readonly snapSizeLimitBytes?: number
  readonly txnLogSizeLimitBytes?: number
  /** Has writes wait for room. Default: the log fails. */
  readonly fullDisk?: FullDisk
  /** Default 64 MiB; 0: none. */
  readonly preAllocBytes?: number
  /** `zookeeper.snapshot.trust.empty`: take a log that has no snapshot. */
  readonly trustEmptySnapshot?: boolean
  /** Of the snapshots that are written; what is read says by itself how it is. Default `none`. */
  readonly snapshotCompression?: SnapshotCompression
  /**
   * Default false: an empty directory gets its first snapshot at once. True, for a server of an
   * ensemble: it stays empty until `initialize`, so that a later start still knows that nothing was
   * ever taken over. A file `initialize` beside `version-2` says that it may be empty, and is
   * removed (ZooKeeper 3.9 `zookeeper.db.autocreate`).
   */
  readonly mayStayBlank?: boolean
  /**
   * Default false. True: the last txns of the log may wait until `Recovered.replay` is told to catch
   * up, since a leader may send a snapshot in the place of all.
   */
  readonly mayStayBehind?: boolean
  /** Told each replayed txn as well, as PROPOSAL carries it: a view that stays as it is. */
  readonly onReplayed?: (zxid: number, bytes: Buffer) => void
}
