/**
 * Downloads the copy of a segment that a recovery has chosen. The download replaces the local copy
 * only after the recovery decision has been saved on disk (HDFS-3955).
 */
import { AssertionFailure, DiskError, withFile } from '@baton/runtime'
import type { DiskFile } from '@baton/runtime'
import type { PersistedRecoveryPaxosData } from '@baton/hadoop'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import type { StorageOperation } from '../../core/journal-node/inputs-and-effects.ts'
import type { SegmentFetch } from '../../edit-log/http-get.ts'
import { encodePaxosFile, fetchedName, inProgressName, partName } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { lastCommonTxid } from './segment-comparison.ts'
import { clearTail } from './segment-files.ts'
import type { SegmentFiles } from './segment-files.ts'
import { SegmentScanner } from '../../edit-log/segment-scanner.ts'
import type { Scan } from '../../edit-log/segment-scanner.ts'

/** The download fails after this long without data (Hadoop's `dfs.image.transfer.timeout`). */
const SILENCE_MAX_MS = 60_000
/** The size limit of a download, about fifty times the size at which a NameNode rolls its log. */
const FETCH_BYTES_MAX = 16 * 1024 ** 3

/** Segments of two writers differ from their second op on, so a failover need not wait for more. */
const COMPARED_BYTES = 64 * 1024

export type FetchOrder = Extract<StorageOperation, { kind: 'fetchSegment' }>

export class SegmentRecovery {
  readonly #directory: JournalDirectory
  readonly #segments: SegmentFiles
  readonly #fetch: SegmentFetch
  #fetching: AbortController | undefined
  #fetched: { readonly name: string; readonly scan: Scan } | undefined

  constructor(directory: JournalDirectory, segments: SegmentFiles, fetch: SegmentFetch) {
    this.#directory = directory
    this.#segments = segments
    this.#fetch = fetch
  }

  abortFetch(why: string): void {
    this.#fetching?.abort(why)
  }

  /**
   * Downloads a segment into a file with the suffix `.part`. The suffix is removed only after the
   * file is complete and synced.
   */
  async fetch(order: FetchOrder): Promise<void> {
    const fetching = new AbortController()
    this.#fetching = fetching
    const { current } = this.#directory
    const part = this.#directory.path(partName(order.txid, order.epoch))
    const name = fetchedName(order.txid, order.epoch)
    try {
      const scan = await this.#fetchPart(order, part, fetching.signal)
      await this.#directory.rename(part, this.#directory.path(name))
      await this.#directory.syncNames(current)
      this.#fetched = { name, scan }
    } catch (error) {
      await this.#discard(part)
      throw error
    } finally {
      this.#fetching = undefined
    }
  }

  /** True if the download of `order` has other edits than the in-progress file that it will replace. */
  async hasOtherEdits({ txid, endTxid, epoch }: FetchOrder): Promise<boolean> {
    const directory = this.#directory
    const open = directory.path(inProgressName(txid))
    if (!(await directory.exists(open))) return false
    const paths = [directory.path(fetchedName(txid, epoch)), open] as const
    const range = { firstTxid: txid, lastTxid: endTxid }
    return (await lastCommonTxid(directory.disk, paths, range, COMPARED_BYTES)) === undefined
  }

  async #fetchPart(order: FetchOrder, part: string, signal: AbortSignal): Promise<Scan> {
    const scanner = new SegmentScanner(order.txid, order.endTxid)
    await this.#directory.removeIfThere(part)
    return withFile(this.#directory.disk, part, 'create', async file => {
      await this.#receive(order, file, scanner, signal)
      const scan = scanner.finish()
      if (scan.lastTxid !== order.endTxid) {
        const why = scan.why ?? 'ends there'
        const text = `goes from ${order.txid} to ${scan.lastTxid} only, then it ${why}`
        throw new JournalError(
          'io',
          `${order.url}: ${text}; the expected last txid is ${order.endTxid}`,
        )
      }
      if (scan.isTailClean) await file.sync()
      else await clearTail(file, scan)
      return { ...scan, isTailClean: true }
    })
  }

  async #receive(
    order: FetchOrder,
    file: DiskFile,
    scanner: SegmentScanner,
    signal: AbortSignal,
  ): Promise<void> {
    const limits = { timeoutMs: SILENCE_MAX_MS, bytesMax: FETCH_BYTES_MAX, signal }
    try {
      await this.#fetch(order.url, limits, async bytes => {
        scanner.push(bytes)
        await file.append(bytes)
      })
    } catch (error) {
      if (error instanceof DiskError || error instanceof AssertionFailure) throw error
      if (!(error instanceof Error)) throw error
      throw new JournalError('io', `Unable to fetch the segment: ${error.message}`)
    }
  }

  /** Removes a partial download. If that fails, the next download or restart removes the file. */
  async #discard(part: string): Promise<void> {
    try {
      await this.#directory.removeIfThere(part)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#directory.logger.warn(
        { error, path: part },
        'could not remove the temporary file of a segment download',
      )
    }
  }

  /** Replaces the segment with the download. It is safe to repeat this after a partial failure. */
  async install(txid: number, epoch: number): Promise<void> {
    const { current } = this.#directory
    const name = fetchedName(txid, epoch)
    this.#segments.forget(txid)
    if (await this.#directory.exists(this.#directory.path(name))) {
      await this.#directory.rename(
        this.#directory.path(name),
        this.#directory.path(inProgressName(txid)),
      )
      this.#segments.added({ kind: 'inProgress', firstTxid: txid })
    }
    await this.#directory.syncNames(current)
    if (this.#fetched?.name === name) this.#segments.remember(txid, this.#fetched.scan)
    this.#fetched = undefined
  }

  async saveAccepted(data: PersistedRecoveryPaxosData): Promise<void> {
    await this.#directory.replace(
      this.#paxosPath(data.segmentState.startTxId),
      encodePaxosFile(data),
    )
  }

  async deleteAccepted(txid: number): Promise<void> {
    if (!(await this.#directory.removeIfThere(this.#paxosPath(txid)))) return
    await this.#directory.syncNames(this.#directory.paxos)
  }

  #paxosPath(txid: number): string {
    return `${this.#directory.paxos}/${txid}`
  }
}
