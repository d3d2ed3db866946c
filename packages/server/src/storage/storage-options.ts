import type { Runtime } from '@baton/runtime'
import type { DataTreeOptions } from '../core/tree/data-tree.ts'
import type { FullDisk } from './full-disk.ts'
import type { SnapshotCompression } from './snapshot-compression.ts'

export type PersistenceRuntime = Pick<Runtime, 'disk' | 'random' | 'logger'>

export interface FileTxnSnapLogOptions extends DataTreeOptions {
  /** The directory that contains `version-2`. */
  readonly dataDir: string
  readonly dataLogDir: string
  /** A snapshot is due after 50 to 100 % of this many txns. The default is 100,000. */
  readonly snapCount?: number
  /**
   * A snapshot is also due after 50 to 100 % of this much log. The default is 4 GiB; 0 is never.
   */
  readonly snapSizeLimitBytes?: number
  readonly txnLogSizeLimitBytes?: number
  /** Makes writes wait if the disk is full. Without it, the log fails. */
  readonly fullDisk?: FullDisk
  /** The preallocation step of a log file. The default is 64 MiB, and 0 turns it off. */
  readonly preAllocBytes?: number
  /** Accepts a log that has no snapshot (`zookeeper.snapshot.trust.empty`). */
  readonly trustEmptySnapshot?: boolean
  /** The compression of new snapshots; the default is `none`. Readers detect the format. */
  readonly snapshotCompression?: SnapshotCompression
  /**
   * If true, an empty directory stays empty until the store's method `initialize` is called, so
   * that a later start still knows that the server has no history. Members of an ensemble set this.
   * Otherwise the first snapshot is written at once. An operator's file `initialize` beside
   * `version-2` overrides this once, and is deleted (ZooKeeper 3.9 `zookeeper.db.autocreate`).
   */
  readonly mayStayBlank?: boolean
  /**
   * If true, the last txns of the log are not applied until `Recovered.replay.catchUp` is called,
   * since a leader may replace them with a snapshot.
   */
  readonly mayStayBehind?: boolean
  /** Called for each replayed txn, encoded as in PROPOSAL. The bytes stay valid after the call. */
  readonly onReplayed?: (zxid: number, bytes: Buffer) => void
}
