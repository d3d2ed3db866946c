import type { Runtime } from '@baton/runtime'
import type { DataTreeOptions } from '../../core/tree/data-tree.ts'
import type { FullDisk } from './full-disk.ts'
import type { SnapshotCompression } from './snapshot-compression.ts'

export type PersistenceRuntime = Pick<Runtime, 'disk' | 'random' | 'logger'>

export interface FileTxnSnapLogOptions extends DataTreeOptions {
  /** The directory that contains `version-2`. */
  readonly dataDir: string
  readonly dataLogDir: string
  /**
   * The limit for the txns logged since the last snapshot. A new snapshot is due at a random point
   * between 50 and 100 % of it. The default is 100,000.
   */
  readonly snapCount?: number
  /**
   * The limit for the bytes logged since the last snapshot. A new snapshot is due at a random point
   * between 50 and 100 % of it. The default is 4 GiB, and 0 means no limit.
   */
  readonly snapSizeLimitBytes?: number
  readonly txnLogSizeLimitBytes?: number
  /** If set, writes wait while the disk is full. Otherwise a full disk makes the txn log fail. */
  readonly fullDisk?: FullDisk
  /** The preallocation step of a log file. The default is 64 MiB, and 0 turns it off. */
  readonly preAllocBytes?: number
  /**
   * If true, recovery accepts a txn log without any snapshot (`zookeeper.snapshot.trust.empty`).
   */
  readonly trustEmptySnapshot?: boolean
  /** The compression of new snapshots; the default is `none`. Readers detect the format. */
  readonly snapshotCompression?: SnapshotCompression
  /**
   * If true, an empty data directory stays empty until the store's method `initialize` is called. A
   * later start can then still tell that the server has no history. Members of an ensemble set this
   * option. If false, an empty first snapshot is written at once.
   *
   * If an operator has put a file named `initialize` beside `version-2`, the first snapshot is
   * written at once in any case, and that file is deleted (ZooKeeper 3.9
   * `zookeeper.db.autocreate`).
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
