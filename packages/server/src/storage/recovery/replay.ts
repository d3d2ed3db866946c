/**
 * Replays logged txns on top of a snapshot when a server starts.
 *
 * The last txns may stay undecoded until the tree is needed (`catchUp`). A learner that was away
 * for long receives a snapshot anyway, and applying its own txns first would noticeably delay it.
 * Even a deferred record has been verified and has a known type.
 *
 * Digests are compared during the replay, starting at the zxid of the snapshot's own digest. A
 * snapshot from a leader may be fuzzy beyond that zxid, so only the last comparison counts. As in
 * ZooKeeper, a mismatch is logged but does not stop the server.
 */
import { OpCode } from '@baton/jute'
import type { TxnDigest } from '@baton/jute'
import { withFile } from '@baton/runtime'
import type { Disk, DiskFile, Logger } from '@baton/runtime'
import { DIGEST_VERSION } from '../../core/tree/digest.ts'
import { formatZxid } from '../../core/tree/zxid.ts'
import { mayFollow } from '../files/data-files.ts'
import type { DataFile } from '../files/data-files.ts'
import { GROUP_SPAN_BYTES_MAX } from '../txn-log/file-txn-log.ts'
import type { LogExtent } from '../txn-log/log-index.ts'
import { DamageError } from '../files/persistence-error.ts'
import type { LoadedSnapshot } from '../snapshots/snapshot-reader.ts'
import type { FileTxnSnapLogOptions } from '../files/storage-options.ts'
import { timeOfTxn, typeOfTxn } from '../txn-log/txn-bytes.ts'
import { decodeRecord, readGrowingLog, readTxnLog } from '../txn-log/txn-log-reader.ts'
import type { LoggedTxn, LogEnd } from '../txn-log/txn-log-reader.ts'

/** An encoded txn and its position in the log. */
interface WaitingTxn {
  readonly bytes: Buffer
  readonly path: string
  readonly offset: number
}

export interface ReplayRules {
  readonly mayBeginAnywhere: boolean
  /** False if the log must be refused because there is no snapshot. */
  readonly trusted: boolean
  readonly mayWait: boolean
  /**
   * If set, the replay stops before the first txn for which this returns false. It also changes
   * nothing on disk, since a server may be using the files.
   */
  readonly takes?: ((zxid: number, timeMs: number) => boolean) | undefined
}

/**
 * The maximum total size of the txns that the replay has read but postponed. When they exceed it,
 * the replay applies them.
 */
const WAITING_BYTES_MAX = 32 * 1024 * 1024
/**
 * The txn types that can be postponed without being decoded. A multi must be decoded first, because
 * it may contain unknown operations.
 */
const PLAIN_TYPES: ReadonlySet<number> = new Set([
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
  OpCode.delete,
  OpCode.deleteContainer,
  OpCode.setData,
  OpCode.setACL,
  OpCode.createSession,
  OpCode.closeSession,
  OpCode.error,
])

export class Replay {
  /** The zxid of the last txn in the log, whether applied or deferred. */
  lastZxid: number
  replayedCount = 0
  /** The time of the last txn, or undefined if none was replayed. */
  lastTimeMs: number | undefined
  #hasEnded = false
  readonly #snapshot: LoadedSnapshot
  readonly #logger: Logger
  readonly #onReplayed: FileTxnSnapLogOptions['onReplayed']
  #waiting: WaitingTxn[] = []
  #waitingBytes = 0
  /**
   * The first txn in the current unbroken series of txns whose logged digest differs from the
   * tree's digest. A txn with a matching digest resets this to undefined.
   */
  #differs: { readonly zxid: number; readonly expected: bigint; readonly found: bigint } | undefined

  constructor(
    snapshot: LoadedSnapshot,
    logger: Logger,
    onReplayed: FileTxnSnapLogOptions['onReplayed'],
  ) {
    this.#snapshot = snapshot
    this.#logger = logger
    this.#onReplayed = onReplayed
    this.lastZxid = snapshot.tree.lastProcessedZxid
    if (snapshot.digest?.zxid === this.lastZxid) this.#compare(snapshot.digest.treeDigest)
  }

  /** True if the tree does not match a digest in the files. */
  get differs(): boolean {
    return this.#differs !== undefined
  }

  /** True if some logged txns are not yet applied to the tree and the sessions. */
  get isBehind(): boolean {
    return this.#waiting.length > 0
  }

  /** Applies the deferred txns. */
  catchUp(): void {
    this.#applyWaiting()
    this.#logDigestMismatch()
  }

  async replayAll(
    disk: Disk,
    logs: readonly DataFile[],
    rules: ReplayRules,
  ): Promise<readonly LogExtent[]> {
    const { takes } = rules
    let mayJump = rules.mayBeginAnywhere
    const extents: LogExtent[] = []
    let tail: { readonly log: DataFile; readonly end: LogEnd } | undefined
    const empty: DataFile[] = []
    for (const log of logs) {
      let first = true
      const read = takes === undefined ? readTxnLog : readGrowingLog
      const end = await read(disk, log.path, this.lastZxid, (zxid, bytes, offset) => {
        if (!rules.trusted) throw withoutSnapshot(log)
        this.#hasEnded ||= takes?.(zxid, timeOfTxn(bytes)) === false
        if (this.#hasEnded) return
        this.lastTimeMs = timeOfTxn(bytes)
        if (first && !mayJump) this.#mustFollow(log, zxid, offset)
        first = false
        this.#take({ bytes, path: log.path, offset }, rules.mayWait)
        this.lastZxid = zxid
        this.replayedCount++
        this.#onReplayed?.(zxid, bytes)
      })
      if (end.lastZxid === undefined) {
        empty.push(log)
        continue
      }
      if (this.#hasEnded) break
      mayJump = false
      tail = { log, end }
      extents.push(extentOf(log, end, end.lastZxid))
    }
    if (takes === undefined) await this.#settleTail(disk, tail, empty)
    if (!this.isBehind) this.#logDigestMismatch()
    return extents
  }

  #take(txn: WaitingTxn, mayWait: boolean): void {
    const { bytes, path, offset } = txn
    const isPlain = PLAIN_TYPES.has(typeOfTxn(bytes))
    if (mayWait && isPlain) return this.#wait(txn)
    const logged = decodeRecord(bytes, path, offset)
    // A `reconfig` is never deferred, because the election needs the quorum configuration.
    if (mayWait && logged.txn.type !== OpCode.reconfig) return this.#wait(txn)
    this.#applyWaiting()
    this.#apply(logged)
  }

  #wait(txn: WaitingTxn): void {
    this.#waiting.push(txn)
    this.#waitingBytes += txn.bytes.length
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.#applyWaiting()
  }

  #applyWaiting(): void {
    for (const { bytes, path, offset } of this.#waiting) {
      this.#apply(decodeRecord(bytes, path, offset))
    }
    // Clear the queue of postponed txns only after all are applied, so that `isBehind` stays true
    // if applying one of them throws.
    this.#waiting = []
    this.#waitingBytes = 0
  }

  #apply({ header, txn, digest }: LoggedTxn): void {
    const { tree, sessions } = this.#snapshot
    if (txn.type === OpCode.createSession) sessions.set(header.clientId, txn.body.timeOut)
    if (txn.type === OpCode.closeSession) sessions.delete(header.clientId)
    tree.processTxn(header, txn)
    this.#checkDigest(header.zxid, digest)
  }

  /** Throws if txns are missing between the snapshot and a log, or between two logs. */
  #mustFollow(log: DataFile, zxid: number, offset: number): void {
    const { lastZxid } = this
    if (mayFollow(lastZxid, zxid)) return
    throw new DamageError(
      log.path,
      `begins with zxid ${formatZxid(zxid)}, but the previous snapshot or log ends with ` +
        `${formatZxid(lastZxid)}: txns in between are missing`,
      { offset },
    )
  }

  /**
   * Cuts off an incomplete write at the end of the last log file. Then syncs the file, because
   * clients will soon see its txns, which must therefore be durable.
   */
  async #settleTail(
    disk: Disk,
    tail: { readonly log: DataFile; readonly end: LogEnd } | undefined,
    empty: readonly DataFile[],
  ): Promise<void> {
    for (const { path } of empty) {
      this.#logger.warn({ path }, 'removed a txn log that has no complete record')
      await disk.remove(path)
    }
    if (tail === undefined) return
    const { log, end } = tail
    if (end.torn) {
      const { validEnd, fileBytes } = end
      this.#logger.warn(
        { path: log.path, validEnd, fileBytes },
        'removed an incomplete record from the end of the txn log',
      )
    }
    await withFile(disk, log.path, 'write', async file => {
      if (end.fileBytes > end.validEnd) await file.truncate(end.validEnd)
      await writeAgain(file, end)
      await file.sync()
    })
  }

  #checkDigest(zxid: number, logged: TxnDigest | undefined): void {
    const { digest } = this.#snapshot
    if (digest !== undefined && zxid < digest.zxid) return
    if (digest?.zxid === zxid) this.#compare(digest.treeDigest)
    if (logged?.version === DIGEST_VERSION) this.#compare(logged.treeDigest)
  }

  #compare(expected: bigint): void {
    const { tree } = this.#snapshot
    if (!tree.digestEnabled) return
    const found = tree.digest.toBigInt()
    if (found === expected) this.#differs = undefined
    else this.#differs ??= { zxid: tree.lastProcessedZxid, expected, found }
  }

  #logDigestMismatch(): void {
    this.#snapshot.tree.followDigest(false)
    if (this.#differs === undefined) return
    this.#logger.error(
      this.#differs,
      'the tree does not match the digest in the data files; compare it with another server',
    )
  }
}

/**
 * Writes the last batch of records in a log file again. The previous process may have exited
 * because the sync of that batch failed. In that case the kernel still has the pages in its cache,
 * but considers them written, so a sync alone would never save them.
 */
async function writeAgain(file: DiskFile, { lastRecordAt, validEnd }: LogEnd): Promise<void> {
  const from = Math.max(0, lastRecordAt - GROUP_SPAN_BYTES_MAX)
  await file.write(from, await file.read(from, validEnd - from))
}

function withoutSnapshot(log: DataFile): DamageError {
  return new DamageError(
    log.path,
    'there is a txn log, but no snapshot to begin from. If this data comes from ZooKeeper before ' +
      '3.5, set zookeeper.snapshot.trust.empty=true. Otherwise snapshots are missing',
  )
}

function extentOf(log: DataFile, { marks, validEnd }: LogEnd, lastZxid: number): LogExtent {
  return { path: log.path, firstZxid: log.zxid, lastZxid, bytes: validEnd, marks }
}
