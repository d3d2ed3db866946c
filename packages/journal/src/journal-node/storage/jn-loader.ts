/**
 * Loads a journal's directory, which a crash may have left in the middle of an operation. The
 * loader completes accepted recoveries and removes partial downloads. It also syncs the data that
 * it loads, because the JournalNode will report that data to writers as durable.
 */
import { assert, DiskError, withFile } from '@baton/runtime'
import type { PersistedRecoveryPaxosData, StorageInfo } from '@baton/hadoop'
import { INVALID_TXID } from '@baton/hadoop'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import type { Segment, StoredJournal } from '../../core/journal-node/inputs-and-effects.ts'
import { byFirstTxid, findSegment } from '../../core/journal-node/segment-list.ts'
import {
  COMMITTED_FILE,
  CORRUPT,
  decodeCommitted,
  decodePaxosFile,
  encodeEpoch,
  fetchedName,
  inProgressName,
  PROMISED_FILE,
  TRASH,
  WRITER_FILE,
} from './jn-files.ts'
import type { EditsFile } from './jn-files.ts'
import { DoubtMarker, rewriteInProgress } from './doubt-marker.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { restoreLeftovers } from './left-over-segments.ts'
import { withOverwritten } from './overwritten-record.ts'
import { isSegment, nameOf, onePerTxid, toSegment } from './segment-files.ts'
import { scanFile } from '../../edit-log/segment-scanner.ts'
import type { SegmentFile, SegmentFiles } from './segment-files.ts'

export const NOT_FORMATTED: StoredJournal = {
  info: undefined,
  promisedEpoch: 0,
  writerEpoch: 0,
  committedTxid: INVALID_TXID,
  segments: [],
  accepted: [],
}

/** The recovery decision for the segment at `txid`. `data` is undefined if its file is damaged. */
interface Decision {
  readonly txid: number
  readonly data: PersistedRecoveryPaxosData | undefined
}

export class JournalLoader {
  readonly #directory: JournalDirectory
  readonly #segments: SegmentFiles
  readonly #isRollback: boolean
  readonly #doubt: DoubtMarker

  /** `isRollback` is true if the journal is opened for a rollback (`StartupOption.ROLLBACK`). */
  constructor(directory: JournalDirectory, segments: SegmentFiles, isRollback: boolean) {
    this.#directory = directory
    this.#segments = segments
    this.#isRollback = isRollback
    this.#doubt = new DoubtMarker(directory)
  }

  async load(): Promise<StoredJournal> {
    const { disk, root, current, paxos } = this.#directory
    this.#segments.reset([])
    const info = await this.#readInfo()
    if (info === undefined) return this.#loadUnformatted()
    await disk.makeDirectory(paxos)
    for (const path of [root, current, paxos]) await this.#directory.syncNames(path)
    const committed = await this.#directory.readSmall(this.#directory.path(COMMITTED_FILE))
    const committedTxid = decodeCommitted(committed)
    let files = await this.#segments.listAll()
    if (await restoreLeftovers(this.#directory, files)) files = await this.#segments.listAll()
    const decisions = await this.#dropFinalized(await this.#readDecisions(), files)
    for (const decision of decisions)
      if (await this.#finish(decision)) files = await this.#segments.listAll()
    await this.#removeFetched(files)
    const { chosen, others } = onePerTxid(files.filter(isSegment))
    const read = await this.#readDurable(chosen)
    // An empty in-progress segment has been moved aside by now, which frees its txid.
    const { added, rivals } = this.#segments.adopt(others)
    const segments = read.concat(added).sort(byFirstTxid)
    const accepted: PersistedRecoveryPaxosData[] = []
    for (const decision of decisions) {
      for (const data of await this.#validateDecision(decision, segments)) accepted.push(data)
    }
    const newestTxid = segments.at(-1)?.firstTxid ?? Infinity
    const hasLaterFile = files.some(({ firstTxid }) => firstTxid > newestTxid)
    return withOverwritten(this.#directory, {
      info,
      ...(hasLaterFile && { hasLaterFile }),
      ...(await this.#readEpochs(segments.length > 0)),
      segments,
      ...(rivals.length > 0 ? { rivals } : {}),
      accepted,
      committedTxid,
    })
  }

  /** Returns 0 if no writer has started a segment since the format. */
  async readWriterEpoch(): Promise<number> {
    return (await this.#readEpoch(WRITER_FILE)) ?? 0
  }

  /**
   * Loads a journal that has no VERSION file. The file may have been removed just before a crash,
   * without a sync. The directories are synced now, so that a power loss cannot bring it back.
   */
  async #loadUnformatted(): Promise<StoredJournal> {
    const { root, current } = this.#directory
    for (const path of [root, current]) {
      if (await this.#directory.exists(path)) await this.#directory.syncNames(path)
    }
    return NOT_FORMATTED
  }

  /**
   * Reads the journal's VERSION file. Between `doPreUpgrade` and `doUpgrade`, `current` has no such
   * file, and the one in `previous.tmp` is read instead.
   */
  async #readInfo(): Promise<StorageInfo | undefined> {
    const { root, beforeUpgrade } = this.#directory
    const info = await this.#readCurrent(`${root}/previous`)
    return info ?? this.#directory.readVersion(beforeUpgrade)
  }

  /**
   * Reads `current/VERSION`. If that file is invalid and the journal is being opened for a
   * rollback, reads `previous/VERSION` instead.
   */
  async #readCurrent(previous: string): Promise<StorageInfo | undefined> {
    const { current, logger } = this.#directory
    try {
      return await this.#directory.readVersion(current)
    } catch (error) {
      if (!this.#isRollback || !(error instanceof JournalError)) throw error
      const old = await this.#directory.readVersion(previous)
      if (old === undefined) throw error
      logger.warn(
        { error: error.message },
        'the current VERSION file cannot be used, so the rollback uses the previous one',
      )
      return old
    }
  }

  /**
   * Reads the promised epoch and the writer epoch from their files. If the journal has segments, a
   * missing file for the promised epoch is an error. Reading it as 0 would let a fenced writer in.
   */
  async #readEpochs(
    hasSegments: boolean,
  ): Promise<{ readonly promisedEpoch: number; readonly writerEpoch: number }> {
    const promisedEpoch = await this.#readEpoch(PROMISED_FILE)
    const writerEpoch = await this.readWriterEpoch()
    if (promisedEpoch === undefined && (hasSegments || writerEpoch > 0)) {
      const what = `${this.#directory.path(PROMISED_FILE)} is missing though edits were written`
      throw this.#directory.inconsistent(`${what}, so the promised epoch is unknown`)
    }
    return { promisedEpoch: promisedEpoch ?? 0, writerEpoch }
  }

  /**
   * Reads an epoch file. If `current` lacks the file, it is copied from the directory `previous`.
   * Hadoop's upgrade copies the epoch files after it has written VERSION, so they are missing if
   * Hadoop crashed between these two steps.
   */
  async #readEpoch(name: string): Promise<number | undefined> {
    const path = this.#directory.path(name)
    const found = await this.#directory.readEpoch(path)
    if (found !== undefined) return found
    const previous = await this.#directory.readEpoch(`${this.#directory.root}/previous/${name}`)
    if (previous !== undefined) await this.#directory.replace(path, encodeEpoch(previous))
    return previous
  }

  async #readDecisions(): Promise<readonly Decision[]> {
    const { paxos } = this.#directory
    const decisions: Decision[] = []
    for (const name of await this.#directory.names(paxos)) {
      if (!/^\d{1,16}$/.test(name)) continue
      const txid = Number(name)
      const bytes = await this.#directory.readSmall(`${paxos}/${name}`)
      assert(bytes !== undefined, 'a file in the directory listing must exist')
      const data = decodePaxosFile(bytes)
      decisions.push({ txid, data: data?.segmentState.startTxId === txid ? data : undefined })
    }
    return decisions
  }

  /** Removes the decisions that a finalized segment has made obsolete, and returns the others. */
  async #dropFinalized(
    decisions: readonly Decision[],
    files: readonly EditsFile[],
  ): Promise<readonly Decision[]> {
    const open = new Set(decisions.map(({ txid }) => txid))
    const { chosen } = onePerTxid(files.filter(isSegment).filter(one => open.has(one.firstTxid)))
    const done = chosen.filter(
      ({ kind, firstTxid }) => kind === 'finalized' && open.delete(firstTxid),
    )
    for (const { firstTxid } of done) await this.#removeDecision(firstTxid)
    return decisions.filter(({ txid }) => open.has(txid))
  }

  /** Installs the downloaded segment of an accepted recovery. Returns false if there is none. */
  async #finish({ txid, data }: Decision): Promise<boolean> {
    if (data === undefined) return false
    const name = fetchedName(txid, data.acceptedInEpoch)
    const { endTxId } = data.segmentState
    const path = this.#directory.path(name)
    if (!(await this.#directory.exists(path))) return false
    if (!(await this.#endsWith(name, txid, endTxId))) return false
    this.#directory.logger.info({ path }, 'rolling forward a half-done recovery')
    await this.#directory.rename(path, this.#directory.path(inProgressName(txid)))
    await this.#directory.syncNames(this.#directory.current)
    return true
  }

  async #removeDecision(txid: number): Promise<void> {
    const { paxos } = this.#directory
    await this.#directory.remove(`${paxos}/${txid}`)
    await this.#directory.syncNames(paxos)
  }

  #endsWith(name: string, firstTxid: number, endTxid: number): Promise<boolean> {
    return withFile(this.#directory.disk, this.#directory.path(name), 'read', async file => {
      const { lastTxid } = await scanFile(file, firstTxid)
      await file.sync()
      return lastTxid === endTxid
    })
  }

  /** Removes downloads whose recovery was never accepted. */
  async #removeFetched(files: readonly EditsFile[]): Promise<void> {
    const fetched = files.filter(file => file.kind === 'fetched' || file.kind === 'part')
    for (const { name } of fetched) await this.#directory.remove(this.#directory.path(name))
    if (fetched.length > 0) await this.#directory.syncNames(this.#directory.current)
  }

  /**
   * Reads the segments. In-progress segments are synced, because the previous process may have
   * written edits to them that are not on disk yet.
   */
  async #readDurable(files: readonly SegmentFile[]): Promise<readonly Segment[]> {
    this.#segments.reset(files)
    const inProgress = files.filter(({ kind }) => kind === 'inProgress')
    if (inProgress.length === 0) return this.#readSegments(files)
    const isInDoubt = await this.#doubt.isThere()
    if (!isInDoubt) await this.#doubt.make()
    else for (const file of inProgress) await rewriteInProgress(this.#directory, file.firstTxid)
    const segments = await this.#readSegments(files).catch(async (error: unknown) => {
      if (!(error instanceof DiskError)) await this.#doubt.clear()
      throw error
    })
    await this.#doubt.clear()
    return segments
  }

  /**
   * Reads the segments, newest first. A damaged in-progress segment may be moved aside if a later
   * segment exists. A writer starts a segment only after a majority has finalized the previous one,
   * so other JournalNodes have the damaged segment's edits.
   */
  async #readSegments(files: readonly SegmentFile[]): Promise<readonly Segment[]> {
    const newest = files.findLast(file => file.kind === 'finalized')
    if (newest?.kind === 'finalized') await this.#segments.checkFinalized(newest)
    const segments: Segment[] = []
    for (const file of files.toReversed()) {
      try {
        const segment =
          file.kind === 'finalized' ? toSegment(file) : await this.#segments.describeFile(file)
        if (segment !== undefined) segments.push(segment)
      } catch (error) {
        if (!(error instanceof JournalError) || segments.length === 0) throw error
        this.#directory.logger.warn(
          { error: error.message },
          'continuing without a damaged old segment',
        )
        await this.#directory.moveAside(nameOf(file), CORRUPT)
        this.#segments.removed(file.firstTxid)
      }
    }
    return segments.reverse()
  }

  /**
   * Checks a stored recovery decision against the segments on disk. Returns the decision unless it
   * is obsolete: Hadoop leaves decisions behind when it purges or discards a segment. If the segment
   * has changed, the decision makes `prepareRecovery` refuse, as it did before the restart. So does
   * a damaged decision, which gets the end `INVALID_TXID`.
   */
  async #validateDecision(
    { txid, data }: Decision,
    segments: readonly Segment[],
  ): Promise<readonly PersistedRecoveryPaxosData[]> {
    const found = findSegment(segments, txid)
    const endTxid = data?.segmentState.endTxId
    if (data !== undefined && found?.lastTxid === endTxid) return [data]
    const isOver = (segments.at(-1)?.firstTxid ?? 0) > txid
    const discarded = this.#directory.path(inProgressName(txid) + TRASH)
    if (isOver || (await this.#directory.exists(discarded))) {
      this.#directory.logger.info(
        { txid, endTxid },
        'removing the recovery decision of an old segment',
      )
      await this.#removeDecision(txid)
      return []
    }
    const advice = 'Its recovery needs a majority of the other JournalNodes'
    const { logger, current, paxos } = this.#directory
    if (data === undefined) {
      logger.warn({ path: `${paxos}/${txid}` }, `Bad persisted data for segment ${txid}. ${advice}`)
      const segmentState = { startTxId: txid, endTxId: INVALID_TXID, isInProgress: true }
      return [{ segmentState, acceptedInEpoch: 0 }]
    }
    const wanted = `Segment ${txid} was accepted to end with txid ${endTxid}`
    const has = found === undefined ? 'is not here' : `ends with ${found.lastTxid}`
    logger.warn({ directory: current }, `${wanted} but ${has}. ${advice}`)
    return [data]
  }
}
