/**
 * The log between who orders txns and the tree: they are appended, become durable in groups (one
 * `fdatasync` for all that gathered while the last one ran, as ZooKeeper 3.9 `SyncRequestProcessor`),
 * and are handed out in order once they are committed. For who stands alone that is when they are
 * durable.
 *
 * What is logged and not delivered yet is the tail. It outlives a role: the next leader decides
 * whether it is committed or cut off. Txns of late are kept as they were proposed, for learners
 * that lag behind.
 */
import type { TxnHeader } from '@baton/jute'
import { assert, Fifo } from '@baton/runtime'
import type { FileTxnSnapLog } from './file-txn-snap-log.ts'
import type { Txn } from '../core/tree/txn.ts'
import type { CommittedLog } from '../core/zab/committed-log.ts'
import type { Request } from '../core/requests/request.ts'

export interface LogEntry {
  readonly header: TxnHeader
  readonly txn: Txn
  /** That it came of, where this server ordered it. */
  readonly request: Request | undefined
}

export interface ReplicatedLogOptions {
  readonly store: FileTxnSnapLog
  readonly recent: CommittedLog
  /** Makes durable what was appended before the call. */
  readonly sync: () => Promise<void>
  /** Everything up to `zxid` is durable. */
  readonly onSynced: (zxid: number) => void
  readonly onFailed: (error: Error) => void
}

export class ReplicatedLog {
  readonly store: FileTxnSnapLog
  /** Txns of late, delivered or not, the newest last. */
  readonly recent: CommittedLog
  readonly #options: ReplicatedLogOptions
  readonly #tail = new Fifo<LogEntry>()
  /** False from the very moment a run looked for more and found nothing. */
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

  /** What was prepared here. Durable once `onSynced` says so. */
  append(request: Request): void {
    const { header, txn } = request
    assert(header !== undefined && txn !== undefined, 'a prepared write has a txn')
    this.store.append(header, txn)
    this.store.keepLastTxn(this.recent)
    this.#tail.push({ header, txn, request })
  }

  /** The newest txn as a PROPOSAL carries it. */
  get lastTxn(): Buffer {
    return this.store.lastTxn
  }

  /** The same of what a PROPOSAL brought. */
  appendEncoded(header: TxnHeader, txn: Txn, bytes: Uint8Array): void {
    this.store.appendEncoded(header.zxid, bytes)
    this.store.keepLastTxn(this.recent)
    this.#tail.push({ header, txn, request: undefined })
  }

  /** The next txn of the tail, which is committed now. */
  deliver(zxid: number): LogEntry {
    const entry = this.#tail.shift()
    assert(entry?.header.zxid === zxid, 'txns are delivered in the order of the log')
    return entry
  }

  /** The tail up to `zxid`, in order, as `deliver` would hand it out. */
  *deliverUpTo(zxid: number): Generator<LogEntry> {
    for (;;) {
      const next = this.#tail.peek()?.header.zxid
      if (next === undefined || next > zxid) return
      yield this.deliver(next)
    }
  }

  /** Starts a sync if something waits for one and none runs. */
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
   * Cuts off what was logged after `zxid`, durably. Rejects with `TruncationError`, and nothing is
   * changed, where the files do not reach back.
   */
  async truncate(zxid: number): Promise<void> {
    await this.settle()
    await this.store.truncate(zxid)
    while (this.#tail.popIf(({ header }) => header.zxid > zxid) !== undefined);
    this.recent.truncate(zxid)
  }

  /** Tree and log were replaced by a leader's snapshot. */
  clear(): void {
    this.#tail.takeAll()
    this.recent.clear()
  }
}
