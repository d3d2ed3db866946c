/**
 * The two epochs of a server in an ensemble (ZooKeeper 3.9 `QuorumPeer.loadDataBase`), decimal text
 * beside its snapshots:
 *
 *   acceptedEpoch   the largest epoch it promised to a leader: it follows none of a smaller one
 *   currentEpoch    the epoch whose leader's history it took over whole
 *
 * Each is written aside, synced, renamed, and the directory synced. Four such saves stand one
 * behind the other in every election, so what a save will most likely say is written and synced
 * aside ahead of it: the next promise once an epoch was taken over, the next current epoch with its
 * promise. Then a rename and one sync are left. What lies aside says nothing to anybody, and is
 * removed by the next start.
 *
 * A missing file is taken for the epoch of the last zxid, as ZooKeeper does for data older than the
 * files.
 *
 * A learner logs the history of its leader before it may write `currentEpoch`. A crash in between
 * leaves a log that has txns of a newer epoch than that file. ZooKeeper then refuses to start,
 * since a lost `currentEpoch` looks just like it. Here a third file tells them apart:
 * `currentEpoch.next` is written with each promise and removed with the next `currentEpoch`. While
 * it is there, a log that ends in an epoch up to the one it names is what an interrupted take-over
 * leaves. Its order is the leader's, so whoever has a txn of an epoch has the whole history that
 * epoch began with, and that epoch is the current one. `currentEpoch.tmp`, which ZooKeeper too
 * leaves behind when it is stopped before the rename, says that the history of the epoch in it was
 * taken over whole.
 *
 * A server is blank while it has no history of its own: neither snapshot nor log, or a promise and
 * no `currentEpoch`, which is what a server leaves that lost its disk, began to be synchronized and
 * was stopped before it had everything. Its log is a part of what it may have acknowledged once, so
 * it must not speak for it. It is blank no more once it took over an epoch, or was founded: then
 * `currentEpoch` is there, perhaps with 0.
 */
import { assert, messageOf, readFile, replaceFile, silentLogger, withFile } from '@baton/runtime'
import type { Disk, Logger } from '@baton/runtime'
import { EPOCH_MAX, epochOf, formatZxid } from '../core/tree/zxid.ts'
import { ASIDE_PREFIX, VERSION_DIRECTORY } from './data-files.ts'
import { DamageError } from './persistence-error.ts'

const ACCEPTED = 'acceptedEpoch'
const CURRENT = 'currentEpoch'
const NEXT = 'currentEpoch.next'
const UNFINISHED = 'currentEpoch.tmp'
const TEXT_BYTES_MAX = 64
const NUMBER = /^[0-9]{1,16}$/

export interface EpochFilesRules {
  /**
   * Neither snapshot nor log was there: an epoch taken over is gone with them, a promise is not.
   */
  readonly blank?: boolean
  readonly logger?: Logger
}

/** The next content of a file. */
interface Prepared {
  readonly epoch: number
  /** Whether it lies aside, durably. Never rejects. */
  readonly done: Promise<boolean>
}

type LoadOptions = Required<EpochFilesRules> & { readonly lastZxid: number }

export class EpochFiles {
  readonly #disk: Disk
  readonly #directory: string
  #accepted = 0
  #current = 0
  #blank = false
  #nextIsThere = false
  #saving = false
  readonly #prepared = new Map<string, Prepared>()

  private constructor(disk: Disk, directory: string) {
    this.#disk = disk
    this.#directory = directory
  }

  /**
   * Reads and checks both, in `dataDir/version-2`, which exists. `lastZxid` is the end of the
   * history on disk. Rejects with `DamageError` where they contradict it or each other.
   */
  static async open(
    disk: Disk,
    dataDir: string,
    lastZxid: number,
    { blank = false, logger = silentLogger }: EpochFilesRules = {},
  ): Promise<EpochFiles> {
    const files = new EpochFiles(disk, `${dataDir}/${VERSION_DIRECTORY}`)
    await files.#load({ lastZxid, blank, logger })
    return files
  }

  get accepted(): number {
    return this.#accepted
  }
  get current(): number {
    return this.#current
  }
  /** It may have lost what it once acknowledged: see above. */
  get blank(): boolean {
    return this.#blank
  }

  /** The empty history is this server's own: it begins an ensemble with others that are blank. */
  async found(): Promise<void> {
    assert(this.#current === 0, 'only a server without an epoch is founded')
    await this.#save(() => this.#write(CURRENT, 0))
    this.#blank = false
  }

  /** Durable once it resolves. One save at a time; an epoch never falls. */
  async saveAccepted(epoch: number): Promise<void> {
    assert(epoch >= this.#accepted, 'a promise is not taken back')
    await this.#save(async () => {
      const isNext = epoch > this.#current
      this.#nextIsThere ||= isNext
      // Side by side: a start that finds the promise alone writes the other again.
      const putting = (isNext ? [ACCEPTED, NEXT] : [ACCEPTED]).map(name => this.#put(name, epoch))
      if (isNext) this.#prepare(CURRENT, epoch)
      // Both have ended before a failure is told: the save may be made again.
      await Promise.allSettled(putting)
      await Promise.all(putting)
      await this.#disk.syncDirectory(this.#directory)
      this.#accepted = epoch
    })
  }

  /** Durable once it resolves; everything that the epoch began with must be durable before. */
  async saveCurrent(epoch: number): Promise<void> {
    assert(epoch >= this.#current, 'the current epoch never falls')
    assert(epoch <= this.#accepted, 'an epoch is accepted before it is taken over')
    await this.#save(async () => {
      await this.#put(CURRENT, epoch)
      await this.#disk.syncDirectory(this.#directory)
      this.#current = epoch
      this.#blank = false
      this.#prepare(ACCEPTED, epoch + 1)
      this.#prepare(NEXT, epoch + 1)
      if (!this.#nextIsThere) return
      // Whether this survives does not matter: it only says once more what `currentEpoch` does.
      this.#nextIsThere = false
      await this.#disk.remove(this.#path(NEXT))
    })
  }

  /** Resolves once nothing is written ahead any more; to be called when no more is saved. */
  async settle(): Promise<void> {
    await Promise.all([...this.#prepared.values()].map(({ done }) => done))
  }

  async #save(run: () => Promise<void>): Promise<void> {
    assert(!this.#saving, 'one epoch is saved at a time')
    this.#saving = true
    try {
      await run()
    } finally {
      this.#saving = false
    }
  }

  async #load(options: LoadOptions): Promise<void> {
    const { lastZxid, blank } = options
    const ofLog = epochOf(lastZxid)
    const next = await this.#read(NEXT)
    const current = await this.#read(CURRENT)
    const accepted = await this.#read(ACCEPTED)
    this.#blank = blank || (current === undefined && accepted !== undefined)
    this.#current = this.#blank ? 0 : (current ?? ofLog)
    if (ofLog > this.#current && !this.#blank) await this.#catchUp(ofLog, next, options)
    else if (current === undefined && !this.#blank) await this.#write(CURRENT, ofLog)
    this.#accepted = accepted ?? ofLog
    if (accepted === undefined && !this.#blank) await this.#write(ACCEPTED, ofLog)
    if (this.#accepted < this.#current) {
      throw new DamageError(
        this.#path(ACCEPTED),
        `the accepted epoch, ${this.#accepted}, is smaller than the current epoch, ` +
          `${this.#current}: a promise was lost`,
      )
    }
    const isNext = this.#accepted > this.#current
    if (isNext && next !== this.#accepted) await this.#write(NEXT, this.#accepted)
    this.#nextIsThere = isNext || next !== undefined
  }

  /** The log ends in a newer epoch than `currentEpoch` says. */
  async #catchUp(
    ofLog: number,
    next: number | undefined,
    { logger, lastZxid }: LoadOptions,
  ): Promise<void> {
    const before = this.#current
    const unfinished = await this.#readUnfinished()
    const proven = unfinished !== undefined && unfinished >= ofLog
    if (!proven && (next === undefined || next < ofLog)) {
      throw new DamageError(
        this.#path(CURRENT),
        `the current epoch, ${before}, is older than the last zxid, ${formatZxid(lastZxid)}, ` +
          `of epoch ${ofLog}`,
      )
    }
    const epoch = proven ? unfinished : ofLog
    logger.info({ before, epoch }, 'the current epoch was caught up with the log')
    await this.#write(CURRENT, epoch)
    this.#current = epoch
  }

  /** What a stopped write left may be a part of a number only, and a part is smaller. */
  async #readUnfinished(): Promise<number | undefined> {
    try {
      return await this.#read(UNFINISHED)
    } catch (error) {
      if (error instanceof DamageError) return undefined
      throw error
    }
  }

  async #read(name: string): Promise<number | undefined> {
    const path = this.#path(name)
    try {
      const bytes = await readFile(this.#disk, path, TEXT_BYTES_MAX)
      return bytes === undefined ? undefined : epochOfText(Buffer.from(bytes).toString())
    } catch (error) {
      throw new DamageError(path, `not an epoch: ${messageOf(error)}`, { cause: error })
    }
  }

  /** What fails here fails again, and is told, when a save does it. */
  #prepare(name: string, epoch: number): void {
    if (epoch > EPOCH_MAX) return
    const before = this.#prepared.get(name)?.done
    const write = async (): Promise<boolean> => {
      await before
      await this.#writeAside(name, epoch)
      return true
    }
    this.#prepared.set(name, { epoch, done: write().catch(() => false) })
  }

  /** In place, and durable once the directory is synced. */
  async #put(name: string, epoch: number): Promise<void> {
    const prepared = this.#prepared.get(name)
    const isThere = await prepared?.done
    this.#prepared.delete(name)
    if (isThere !== true || prepared?.epoch !== epoch) await this.#writeAside(name, epoch)
    await this.#disk.rename(this.#asidePath(name), this.#path(name))
  }

  async #writeAside(name: string, epoch: number): Promise<void> {
    await withFile(this.#disk, this.#asidePath(name), 'write', async file => {
      await file.truncate(0)
      await file.write(0, textOf(epoch))
      await file.sync()
    })
  }

  #asidePath(name: string): string {
    return this.#path(`${ASIDE_PREFIX}${name}`)
  }

  #write(name: string, epoch: number): Promise<void> {
    return replaceFile(this.#disk, this.#path(name), textOf(epoch))
  }

  #path(name: string): string {
    return `${this.#directory}/${name}`
  }
}

function textOf(epoch: number): Uint8Array {
  assert(Number.isInteger(epoch) && epoch >= 0 && epoch <= EPOCH_MAX, 'an epoch is below 2^21')
  return Buffer.from(String(epoch))
}

/** One line, as ZooKeeper reads it. */
function epochOfText(text: string): number {
  const line = text.split(/\r?\n/, 1)[0] ?? ''
  const epoch = Number(line)
  if (!NUMBER.test(line) || epoch > EPOCH_MAX) {
    throw new RangeError(
      `a whole number up to ${EPOCH_MAX} is expected, not ${JSON.stringify(line)}`,
    )
  }
  return epoch
}
