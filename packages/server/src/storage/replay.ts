/**
 * Logged txns on their way to the tree of a snapshot, when a server starts.
 *
 * What the log ends with may wait, undecoded, until somebody needs the tree (`catchUp`): a learner
 * that was away for long is sent a snapshot in the place of all it has, and to apply its own last
 * txns first would be a good part of the time until it serves. Every record was checked by then, and
 * is of a type that this server knows.
 *
 * Digests are compared on the way, from the zxid on at which the snapshot's own has to fit. One
 * that came from a leader may be fuzzy beyond that, so what counts is the last. A difference is
 * told and not refused, as in ZooKeeper: the tree is what the log says.
 */
import { OpCode } from '@baton/jute'
import type { TxnDigest } from '@baton/jute'
import { withFile } from '@baton/runtime'
import type { Disk, DiskFile, Logger } from '@baton/runtime'
import { DIGEST_VERSION } from '../core/tree/digest.ts'
import { formatZxid } from '../core/tree/zxid.ts'
import { mayFollow } from './data-files.ts'
import type { DataFile } from './data-files.ts'
import { GROUP_SPAN_BYTES_MAX } from './file-txn-log.ts'
import type { LogExtent } from './log-index.ts'
import { DamageError } from './persistence-error.ts'
import type { LoadedSnapshot } from './snapshot-reader.ts'
import type { FileTxnSnapLogOptions } from './storage-options.ts'
import { timeOfTxn, typeOfTxn } from './txn-bytes.ts'
import { decodeRecord, readGrowingLog, readTxnLog } from './txn-log-reader.ts'
import type { LoggedTxn, LogEnd } from './txn-log-reader.ts'

/** A txn as the log has it. */
interface WaitingTxn {
  readonly bytes: Buffer
  readonly path: string
  readonly offset: number
}

export interface ReplayRules {
  readonly mayBeginAnywhere: boolean
  /** The log may be used. */
  readonly trusted: boolean
  readonly mayWait: boolean
  /**
   * Given: nothing on disk is changed, since a server may be at work there, and the replay ends
   * before the first txn for which this says no.
   */
  readonly takes?: ((zxid: number, timeMs: number) => boolean) | undefined
}

/** More is not kept in memory: the tree takes it then. */
const WAITING_BYTES_MAX = 32 * 1024 * 1024
/** Of these the header says what they are; a multi may have parts that this server does not know. */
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
  /** Of the last txn in the log, applied or waiting. */
  lastZxid: number
  replayedCount = 0
  /** Of the last txn; undefined where there was none. */
  lastTimeMs: number | undefined
  #hasEnded = false
  readonly #snapshot: LoadedSnapshot
  readonly #logger: Logger
  readonly #onReplayed: FileTxnSnapLogOptions['onReplayed']
  #waiting: WaitingTxn[] = []
  #waitingBytes = 0
  /** The txn from which on no digest fitted. */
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

  /** The tree is not the one that a digest in the files was taken of. */
  get differs(): boolean {
    return this.#differs !== undefined
  }

  /** Tree and sessions lack txns of the log. */
  get isBehind(): boolean {
    return this.#waiting.length > 0
  }

  /** Applies what waits. */
  catchUp(): void {
    this.#applyWaiting()
    this.#tellDifference()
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
    if (!this.isBehind) this.#tellDifference()
    return extents
  }

  #take(txn: WaitingTxn, mayWait: boolean): void {
    const { bytes, path, offset } = txn
    const isPlain = PLAIN_TYPES.has(typeOfTxn(bytes))
    if (mayWait && isPlain) return this.#wait(txn)
    const logged = decodeRecord(bytes, path, offset)
    // The list of servers is looked at before anybody needs the tree.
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
    // Behind the last one: where one fails, this is no whole tree.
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

  /** Between a snapshot and a log, and between two logs, nothing may be missing. */
  #mustFollow(log: DataFile, zxid: number, offset: number): void {
    const { lastZxid } = this
    if (mayFollow(lastZxid, zxid)) return
    throw new DamageError(
      log.path,
      `begins with zxid ${formatZxid(zxid)}, but what comes before it ends with ` +
        `${formatZxid(lastZxid)}: txns in between are missing`,
      { offset },
    )
  }

  /** Cuts off what was never acknowledged, and makes durable what is about to be shown. */
  async #settleTail(
    disk: Disk,
    tail: { readonly log: DataFile; readonly end: LogEnd } | undefined,
    empty: readonly DataFile[],
  ): Promise<void> {
    for (const { path } of empty) {
      this.#logger.warn({ path }, 'txn log without a whole record removed')
      await disk.remove(path)
    }
    if (tail === undefined) return
    const { log, end } = tail
    if (end.torn) {
      const { validEnd, fileBytes } = end
      this.#logger.warn({ path: log.path, validEnd, fileBytes }, 'torn tail of the txn log cut off')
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

  #tellDifference(): void {
    this.#snapshot.tree.followDigest(false)
    if (this.#differs === undefined) return
    this.#logger.error(
      this.#differs,
      'the tree is not the one the digest was taken of; compare it with another server',
    )
  }
}

/**
 * The last process may have ended because a sync failed. What that sync was for, the last group, is in
 * the system's memory then, but counts as written there: no later sync would put it onto the disk.
 */
async function writeAgain(file: DiskFile, { lastRecordAt, validEnd }: LogEnd): Promise<void> {
  const from = Math.max(0, lastRecordAt - GROUP_SPAN_BYTES_MAX)
  await file.write(from, await file.read(from, validEnd - from))
}

function withoutSnapshot(log: DataFile): DamageError {
  return new DamageError(
    log.path,
    'there is a txn log, but no snapshot to begin from. If this data comes from ZooKeeper before ' +
      '3.5, set zookeeper.snapshot.trust.empty=true; else snapshots are missing',
  )
}

function extentOf(log: DataFile, { marks, validEnd }: LogEnd, lastZxid: number): LogExtent {
  return { path: log.path, firstZxid: log.zxid, lastZxid, bytes: validEnd, marks }
}
