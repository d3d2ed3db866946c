/**
 * The log between the proposer and the tree. Txns are appended, synced in groups, and delivered in
 * order once they are committed. Each group has the txns that arrived during the previous
 * `fdatasync` (ZooKeeper 3.9 `SyncRequestProcessor`). On a standalone server, a txn is committed
 * when it is durable.
 *
 * The tail is the txns that are logged but not yet delivered. It outlives a role, because the next
 * leader decides whether it is committed or truncated. Recent txns are also kept in memory for
 * learners that lag behind.
 */
import type { TxnHeader } from '@baton/jute'
import { assert, Fifo } from '@baton/runtime'
import type { FileTxnSnapLog } from './file-txn-snap-log.ts'
import type { Txn } from '../core/tree/txn.ts'
import type { CommittedLog } from '../core/zab/committed-log.ts'
import type { LogEntry, Request } from '../core/requests/request.ts'

export interface ReplicatedLogOptions {
  readonly store: FileTxnSnapLog
  readonly recent: CommittedLog
  /** Syncs everything that was appended before the call. */
  readonly sync: () => Promise<void>
  /** Is called when all txns up to `zxid` are durable on this server. */
  readonly onSynced: (zxid: number) => void
  readonly onFailed: (error: Error) => void
}

export class ReplicatedLog {
  readonly store: FileTxnSnapLog
  /** The most recent txns, whether delivered or not, oldest first. */
  readonly recent: CommittedLog
  readonly #options: ReplicatedLogOptions
  readonly #tail = new Fifo<LogEntry>()
  /**
   * True while the loop that syncs the log is running. The loop clears the flag in the same step in
   * which it finds no more txns, so `kick` always restarts it for a later txn.
   */
  #isRunning = false
  #lastRun: Promise<void> = Promise.resolve()
  #failed = false

  constructor(options: ReplicatedLogOptions) {
    this.#options = options
    this.store = options.store
    this.recent = options.recent
  }

  get lastLoggedZxid(): number {
    return this.store.appendedZxid
  }

  /** Appends a txn that this server prepared. It is durable once `onSynced` reports its zxid. */
  append(request: Request): void {
    const { header, txn } = request
    assert(header !== undefined && txn !== undefined, 'a prepared write must have a txn')
    this.store.append(header, txn)
    this.store.keepLastTxn(this.recent)
    this.#tail.push({ header, txn, request })
  }

  /** The newest txn, encoded as in PROPOSAL. */
  get lastTxn(): Buffer {
    return this.store.lastTxn
  }

  /** Appends a txn that arrived in a PROPOSAL. */
  appendEncoded(header: TxnHeader, txn: Txn, bytes: Uint8Array): void {
    this.store.appendEncoded(header.zxid, bytes)
    this.store.keepLastTxn(this.recent)
    this.#tail.push({ header, txn, request: undefined })
  }

  /**
   * Removes and returns the oldest txn that is logged but not yet applied. The caller has learned
   * that this txn is committed.
   */
  deliver(zxid: number): LogEntry {
    const entry = this.#tail.shift()
    assert(entry?.header.zxid === zxid, 'txns must be delivered in the order of the log')
    return entry
  }

  /** Removes and yields the undelivered txns up to `zxid`, in order. */
  *deliverUpTo(zxid: number): Generator<LogEntry> {
    for (;;) {
      const next = this.#tail.peek()?.header.zxid
      if (next === undefined || next > zxid) return
      yield this.deliver(next)
    }
  }

  /** Starts a sync if there are unsynced txns and no sync is running. */
  kick(): void {
    if (this.#isRunning || this.#failed) return
    if (this.store.appendedZxid === this.store.syncedZxid) return
    this.#isRunning = true
    this.#lastRun = this.#run()
  }

  /** Resolves once everything appended is durable, or the log has failed. */
  async settle(): Promise<void> {
    this.kick()
    while (this.#isRunning) await this.#lastRun
  }

  async #run(): Promise<void> {
    const { sync, onSynced, onFailed } = this.#options
    while (!this.#failed && this.store.appendedZxid > this.store.syncedZxid) {
      try {
        await sync()
      } catch (error) {
        this.#failed = true
        onFailed(error as Error)
        break
      }
      onSynced(this.store.syncedZxid)
    }
    this.#isRunning = false
  }

  /**
   * Durably drops all txns after `zxid`. If the files do not reach back that far, it changes
   * nothing and rejects with `TruncationError`.
   */
  async truncate(zxid: number): Promise<void> {
    await this.settle()
    await this.store.truncate(zxid)
    while (this.#tail.popIf(({ header }) => header.zxid > zxid) !== undefined);
    this.recent.truncate(zxid)
  }

  /** Forgets the txns in memory, after the tree was reloaded or replaced by a snapshot. */
  clear(): void {
    this.#tail.takeAll()
    this.recent.clear()
  }
}
