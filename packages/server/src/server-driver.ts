/**
 * The parts that standalone servers and members of an ensemble share: the client side, the txn log,
 * the snapshots, and a single shutdown path for both a stop and a disk failure.
 */
import { formatAddress, type Address } from '@baton/runtime'
import type { ServerView } from './admin/admin-commands.ts'
import type { PeerView } from './admin/peer-view.ts'
import type { ServerStatus } from './metrics/server-status.ts'
import {
  ZooKeeperServer,
  type OpenedOptions,
  type ZooKeeperServerOptions,
} from './serving/zookeeper-server.ts'
import { formatZxid } from './core/tree/zxid.ts'
import type { CommittedLog } from './core/zab/committed-log.ts'
import type { RunningServer, ServerEnd } from './server.ts'
import type { SnapshotInfo } from './storage/snapshots/file-snap.ts'
import type { Recovered } from './storage/file-txn-snap-log.ts'
import { makeLogSync } from './serving/log-sync.ts'
import { ReplicatedLog } from './storage/replicated-log.ts'
import { SnapshotKeeper, type SnapshotKeeperOptions } from './serving/snapshot-keeper.ts'

/** The behavior that differs between a standalone server and a member of an ensemble. */
interface ServerKind extends Pick<
  ZooKeeperServerOptions,
  | 'diskWatch'
  | 'quorum'
  | 'areTicketsOverdue'
  | 'isReceivingSnapshot'
  | 'hasOtherTree'
  | 'hostTimeoutMs'
  | 'learners'
  | 'onTurnEnd'
> {
  readonly recent: CommittedLog
  readonly epochs?: SnapshotKeeperOptions['epochs']
  readonly peerView?: () => PeerView
  /** Is called when all txns up to `zxid` are durable on this server. */
  readonly onSynced: (zxid: number) => void
  /** Logs that the disk cannot be written. */
  readonly logFailure: (error: Error) => void
  /** Closes everything. It is called once, with `error` undefined for a normal stop. */
  readonly shutDown: (error: Error | undefined) => Promise<void>
}

export class ServerDriver implements RunningServer {
  readonly whenEnded: Promise<ServerEnd>
  readonly serving: ZooKeeperServer
  readonly log: ReplicatedLog
  readonly keeper: SnapshotKeeper
  readonly #kind: ServerKind
  #ending: Promise<void> | undefined
  #ended: (end: ServerEnd) => void = () => {}

  constructor(options: OpenedOptions, { store, tree, sessions }: Recovered, kind: ServerKind) {
    const { runtime, config } = options
    this.#kind = kind
    this.whenEnded = new Promise(resolve => (this.#ended = resolve))
    this.serving = new ZooKeeperServer({
      ...options,
      tree,
      sessions,
      unsyncedBytes: () => store.unsyncedBytes,
      syncedZxid: () => store.syncedZxid,
      isBlank: () => store.blank,
      diskWatch: kind.diskWatch,
      quorum: kind.quorum,
      areTicketsOverdue: kind.areTicketsOverdue,
      isReceivingSnapshot: kind.isReceivingSnapshot,
      hasOtherTree: kind.hasOtherTree,
      hostTimeoutMs: kind.hostTimeoutMs,
      learners: kind.learners,
      onTurnEnd: kind.onTurnEnd,
    })
    const { metrics } = this.serving
    this.log = new ReplicatedLog({
      store,
      recent: kind.recent,
      sync: makeLogSync(runtime, config, store, metrics),
      onSynced: zxid => {
        metrics.onLogSynced(zxid)
        kind.onSynced(zxid)
      },
      onFailed: error => this.fail(error),
    })
    this.keeper = new SnapshotKeeper({
      runtime,
      config,
      store,
      serving: this.serving,
      epochs: kind.epochs,
    })
  }

  get clientAddress(): Address {
    return this.serving.clientAddress
  }

  get isEnding(): boolean {
    return this.#ending !== undefined
  }

  status(): ServerStatus {
    return this.serving.status()
  }

  view(): ServerView {
    return { ...this.serving.words(), peer: this.#kind.peerView?.() }
  }

  takeSnapshot(): Promise<SnapshotInfo> {
    return this.keeper.take()
  }

  /** Returns the fields for the log message that reports the start. */
  startFields(dataDir: string, { lastZxid, replayedCount }: Recovered): object {
    const address = formatAddress(this.clientAddress)
    return { address, dataDir, lastZxid: formatZxid(lastZxid), replayedCount }
  }

  /** Shuts the server down after a disk failure. No further write is acknowledged. */
  fail(error: Error): void {
    this.#kind.logFailure(error)
    this.serving.metrics.unrecoverableErrorCount++
    void this.#end(error)
  }

  stop(): Promise<void> {
    return this.#end(undefined)
  }

  #end(error: Error | undefined): Promise<void> {
    return (this.#ending ??= this.#kind.shutDown(error).then(() => this.#ended({ error })))
  }
}
