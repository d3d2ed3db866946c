/**
 * Verifies a journal's directory without changing it, so the JournalNode may keep running.
 * Finalized segments must be complete. An in-progress segment may grow during the check.
 */
import { INVALID_TXID } from '@baton/hadoop'
import type { StorageInfo } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { atMost, silentLogger, unlessMissing } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import {
  COMMITTED_FILE,
  decodeCommitted,
  decodeEpoch,
  decodePaxosFile,
  parseEditsName,
  PROMISED_FILE,
  WRITER_FILE,
} from './jn-files.ts'
import { JournalDirectory } from './journal-directory.ts'
import { isSegment, nameOf } from './segment-files.ts'
import { CHUNK_BYTES, scanFile, SegmentScanner, type Scan } from '../../edit-log/segment-scanner.ts'
import { mapConcurrently } from '../../map-concurrently.ts'

/** Several small files are read at once, because one of them takes less time than waking a thread. */
const READER_COUNT = 16
const SMALL_FILE_BYTES = 64 * 1024

const PEER_SETTLES = 'A running JournalNode replaces both with the copy of another JournalNode.'
const WRONG_FILE =
  "the file that differs from the last active NameNode's own edits out of the directory, and keep it"

export interface VerifiedSegment {
  readonly name: string
  readonly firstTxid: number
  readonly lastTxid: number
  readonly isInProgress: boolean
  readonly sizeBytes: number
}

export interface VerifiedJournal {
  readonly directory: string
  /** The contents of the VERSION file, or undefined if the journal is not formatted. */
  readonly info: StorageInfo | undefined
  readonly promisedEpoch: number | undefined
  readonly writerEpoch: number | undefined
  readonly committedTxid: number | undefined
  readonly segments: readonly VerifiedSegment[]
  /** One message for each problem, naming the file and what is wrong with it. */
  readonly problems: readonly string[]
}

/** What one file of the directory adds to the result. */
interface FileResult {
  readonly segment?: VerifiedSegment
  readonly problem?: string
}

/** Verifies a journal and calls `onSegment` before each segment. Rejects with a `DiskError`. */
export async function verifyJournal(
  disk: Disk,
  directory: string,
  onSegment: (name: string) => void = () => {},
): Promise<VerifiedJournal> {
  const verifier = new Verifier(new JournalDirectory(disk, silentLogger, directory), onSegment)
  return verifier.run()
}

class Verifier {
  readonly #directory: JournalDirectory
  readonly #onSegment: (name: string) => void
  readonly #problems: string[] = []
  readonly #segments: VerifiedSegment[] = []
  readonly #inTurn = atMost(1)
  readonly #largeBuffer = new Uint8Array(CHUNK_BYTES)

  constructor(directory: JournalDirectory, onSegment: (name: string) => void) {
    this.#directory = directory
    this.#onSegment = onSegment
  }

  async run(): Promise<VerifiedJournal> {
    const { root } = this.#directory
    const info = await this.#readInfo()
    const promisedEpoch = await this.#readEpoch(PROMISED_FILE)
    const writerEpoch = await this.#readEpoch(WRITER_FILE)
    const isDamaged =
      promisedEpoch === undefined &&
      (await this.#directory.exists(this.#directory.path(PROMISED_FILE)))
    if (!isDamaged && writerEpoch !== undefined && writerEpoch > (promisedEpoch ?? 0)) {
      const text = `${PROMISED_FILE} is ${promisedEpoch ?? 'missing'}, ${WRITER_FILE} is`
      this.#problems.push(`${text} ${writerEpoch}: a writer was never promised its epoch`)
    }
    const bytes = await this.#directory.readSmall(this.#directory.path(COMMITTED_FILE))
    const committed = decodeCommitted(bytes)
    await this.#readSegments()
    this.#segments.sort((a, b) => a.firstTxid - b.firstTxid)
    this.#checkSequence()
    if (committed !== INVALID_TXID) this.#checkEnd(committed)
    await this.#readDecisions()
    return {
      directory: root,
      info,
      promisedEpoch,
      writerEpoch,
      committedTxid: committed === INVALID_TXID ? undefined : committed,
      segments: this.#segments,
      problems: this.#problems,
    }
  }

  async #readInfo(): Promise<StorageInfo | undefined> {
    try {
      const { current, beforeUpgrade } = this.#directory
      const info = await this.#directory.readVersion(current)
      return info ?? (await this.#directory.readVersion(beforeUpgrade))
    } catch (error) {
      if (!(error instanceof JournalError)) throw error
      this.#problems.push(error.message)
      return undefined
    }
  }

  async #readEpoch(name: string): Promise<number | undefined> {
    const bytes = await this.#directory.readSmall(this.#directory.path(name))
    if (bytes === undefined) return undefined
    const epoch = decodeEpoch(bytes)
    if (epoch === undefined) this.#problems.push(`${name} is damaged: it does not contain an epoch`)
    return epoch
  }

  async #readSegments(): Promise<void> {
    const names = await this.#directory.names(this.#directory.current)
    const buffers = Array.from({ length: READER_COUNT }, () => new Uint8Array(SMALL_FILE_BYTES))
    const results = await mapConcurrently(names, buffers, (name, buffer) =>
      this.#readSegment(name, buffer),
    )
    for (const { segment, problem } of results) {
      if (segment !== undefined) this.#segments.push(segment)
      if (problem !== undefined) this.#problems.push(problem)
    }
  }

  async #readSegment(name: string, buffer: Uint8Array): Promise<FileResult> {
    const said = parseEditsName(name)
    if (!isSegment(said)) return {}
    if (name !== nameOf(said))
      return { problem: `${name} is not used: it must be named ${nameOf(said)}` }
    this.#onSegment(name)
    const { firstTxid } = said
    const isInProgress = said.kind === 'inProgress'
    const path = this.#directory.path(name)
    // Skip a missing file: the running JournalNode may have finalized or purged the segment since
    // the directory was listed.
    const file = await this.#directory.disk.open(path, 'read').catch(unlessMissing)
    if (file === undefined) return {}
    try {
      const { lastTxid, sizeBytes, why } = await this.#scan(file, firstTxid, buffer)
      const segment = { name, firstTxid, lastTxid, isInProgress, sizeBytes }
      if (said.kind === 'inProgress' || lastTxid === said.lastTxid) return { segment }
      const text = `${name} is valid only up to txid ${lastTxid}, but its name says ${said.lastTxid}`
      return { segment, problem: `${text}; then it ${why ?? 'ends'}` }
    } finally {
      await file.close()
    }
  }

  /** Large files are read one after the other, so that the JournalNode's disk need not seek. */
  async #scan(file: DiskFile, firstTxid: number, buffer: Uint8Array): Promise<Scan> {
    const bytes = await file.read(0, buffer.length, buffer)
    if (bytes.length === buffer.length) {
      return this.#inTurn(() => scanFile(file, firstTxid, undefined, this.#largeBuffer))
    }
    const scanner = new SegmentScanner(firstTxid)
    scanner.push(bytes)
    return scanner.finish()
  }

  /** Finds gaps and overlaps. Abandoned edits at the end of an in-progress segment are no overlap. */
  #checkSequence(): void {
    let before: VerifiedSegment | undefined
    for (const segment of this.#segments) {
      const { name, firstTxid } = segment
      const isBeside = before?.firstTxid === firstTxid
      if (before !== undefined && firstTxid > before.lastTxid + 1) {
        const gap = `${before.lastTxid + 1}-${firstTxid - 1}`
        this.#problems.push(
          `txids ${gap} are missing between ${before.name} and ${name}. A JournalNode can fetch missed segments from the others: run ${batonCmd('journal compare')}`,
        )
      } else if (isBeside || (before?.isInProgress === false && firstTxid <= before.lastTxid)) {
        const next = isBeside ? `${PEER_SETTLES} If this problem stays, move` : 'Move'
        this.#problems.push(
          `${before?.name} and ${name} both hold txid ${firstTxid}. ${next} ${WRONG_FILE}`,
        )
        if (segment.lastTxid <= (before?.lastTxid ?? 0)) continue
      }
      before = segment
    }
  }

  /**
   * Checks that the segments contain the edits up to the committed txid. That txid was read before
   * the segments, so concurrent writes cannot cause a false alarm.
   */
  #checkEnd(committedTxid: number): void {
    const lastTxid = this.#segments.reduce((last, one) => Math.max(last, one.lastTxid), 0)
    if (lastTxid >= committedTxid) return
    const missing = `txids ${lastTxid + 1}-${committedTxid} are committed but missing at the end`
    const advice = 'they are fetched after the next segment starts, if another JournalNode has them'
    this.#problems.push(`${missing}: ${advice}; check that with ${batonCmd('journal compare')}`)
  }

  async #readDecisions(): Promise<void> {
    const { paxos } = this.#directory
    for (const name of await this.#directory.names(paxos)) {
      if (!/^\d+$/.test(name)) continue
      const bytes = await this.#directory.readSmall(`${paxos}/${name}`)
      const data = bytes === undefined ? undefined : decodePaxosFile(bytes)
      if (bytes === undefined) continue
      if (data === undefined) this.#problems.push(`paxos/${name} is not a valid recovery decision`)
    }
  }
}
