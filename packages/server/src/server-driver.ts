/**
 * What every server has around its store, alone or in an ensemble: the client side, the log, the
 * snapshots, and one end, whether it is stopped or its disk fails. Nothing is decided here.
 */
import { formatAddress, type Address } from '@baton/runtime'
import type { ServerView } from './admin/admin-commands.ts'
import type { PeerView } from './admin/peer-view.ts'
import type { ServerStatus } from './clients/server-status.ts'
import { ZooKeeperServer, type ZooKeeperServerOptions } from './clients/zookeeper-server.ts'
import { formatZxid } from './core/tree/zxid.ts'
import type { CommittedLog } from './core/zab/committed-log.ts'
import type { OpenedOptions, RunningServer, ServerEnd } from './server.ts'
import type { SnapshotInfo } from './storage/file-snap.ts'
import type { Recovered } from './storage/file-txn-snap-log.ts'
import { makeLogSync } from './storage/log-sync.ts'
import { ReplicatedLog } from './storage/replicated-log.ts'
import { SnapshotKeeper } from './storage/snapshot-keeper.ts'

/** In what a standalone server and a member of an ensemble differ. */
interface ServerKind extends Pick<ZooKeeperServerOptions, 'quorum' | 'learners' | 'onTurnEnd'> {
  readonly recent: CommittedLog
  readonly peerView?: () => PeerView
  /** All txns up to `zxid` are durable here. */
  readonly onSynced: (zxid: number) => void
  /** Says in the log that the disk cannot be written. */
  readonly tellFailure: (error: Error) => void
  /** Closes all that is open; called once. `error`: undefined where the server was stopped. */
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
      quorum: kind.quorum,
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
    this.keeper = new SnapshotKeeper({ runtime, config, store, serving: this.serving })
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

  /** What the log is told at the start. */
  startFields(dataDir: string, { lastZxid, replayedCount }: Recovered): object {
    const address = formatAddress(this.clientAddress)
    return { address, dataDir, lastZxid: formatZxid(lastZxid), replayedCount }
  }

  /** The disk is lost to us: no write is answered any more. */
  fail(error: Error): void {
    this.#kind.tellFailure(error)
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
