/**
 * Downloads the segments of a lost journal, each from the first peer that has a good copy. Finalized
 * segments that are here are kept for the next attempt.
 */
import type { StorageInfo } from '@baton/hadoop'
import { assert, formatAddress, inSlices } from '@baton/runtime'
import type { Clock, Logger } from '@baton/runtime'
import { segmentUrl } from '../../core/edit-log/segment-url.ts'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import { FetchError } from '../../edit-log/http-get.ts'
import type { JournalDriver } from '../journal-driver.ts'
import type { JNStorage } from '../storage/jn-storage.ts'
import type { PeerJournal, PeerTools } from './journal-peers.ts'
import { stageSegment } from './segment-transfer.ts'
import type { WantedSegment } from './wanted-segments.ts'

interface DownloadTools extends PeerTools {
  readonly logger: Logger
  readonly clock: Clock
}

export class RestoreDownloads {
  readonly #journal: JournalDriver
  readonly #storage: JNStorage
  readonly #info: StorageInfo
  /** The last txid of each finalized segment that is in `edits.sync`, by its first txid. */
  readonly #kept = new Map<number, number>()

  constructor(journal: JournalDriver, info: StorageInfo) {
    this.#journal = journal
    this.#storage = journal.storage
    this.#info = info
  }

  /** False after a disk error has reopened the storage, or after a format or upgrade of the peers. */
  isFor(storage: JNStorage, { namespceID, clusterID, cTime }: StorageInfo): boolean {
    const info = this.#info
    const isSame = namespceID === info.namespceID && clusterID === info.clusterID
    return storage === this.#storage && isSame && cTime === info.cTime
  }

  /** Rejects with a `JournalError` at the first segment of which no peer delivers a good copy. */
  async fetchAll(tools: DownloadTools, wanted: readonly WantedSegment[]): Promise<void> {
    const { restoration } = this.#journal
    restoration.fetches(wanted)
    const missing: WantedSegment[] = []
    await inSlices(tools.clock, wanted, segment => {
      const isKept = !segment.isInProgress && this.#kept.get(segment.firstTxid) === segment.lastTxid
      if (isKept) restoration.segmentEnds(segment)
      else missing.push(segment)
    })
    const failing = new Set<PeerJournal>()
    for (const segment of missing) {
      await this.#fetch(tools, segment, failing)
      if (!segment.isInProgress) this.#kept.set(segment.firstTxid, segment.lastTxid)
      restoration.segmentEnds(segment)
    }
  }

  /**
   * Downloads one segment. The peers in `failing` failed at their last download and are tried last,
   * so that a peer that hangs does not cost its timeout for every segment.
   */
  async #fetch(
    tools: DownloadTools,
    segment: WantedSegment,
    failing: Set<PeerJournal>,
  ): Promise<void> {
    const { firstTxid, lastTxid, sources } = segment
    const reasons: string[] = []
    let isDamagedOnAll = true
    for (const peer of sources.toSorted((a, b) => +failing.has(a) - +failing.has(b))) {
      const why = await this.#fetchFrom(tools, segment, peer).catch((error: unknown) => {
        if (!(error instanceof FetchError) || tools.signal.aborted) throw error
        isDamagedOnAll = false
        return error.message
      })
      if (why === undefined) {
        failing.delete(peer)
        const fields = { firstTxid, lastTxid, from: formatAddress(peer.address), failed: reasons }
        if (reasons.length > 0) tools.logger.warn(fields, FROM_ANOTHER)
        return
      }
      failing.add(peer)
      reasons.push(`${formatAddress(peer.address)}: ${why}`)
    }
    const what = `no other JournalNode delivered a good copy of segment ${firstTxid}-${lastTxid}`
    const next = isDamagedOnAll && !segment.isInProgress ? adviseOnDamage(lastTxid) : ''
    throw new JournalError('io', `${what} (${reasons.join('; ')}). ${TRIES_AGAIN}${next}`)
  }

  #fetchFrom(
    tools: DownloadTools,
    segment: WantedSegment,
    { address, info, web }: PeerJournal,
  ): Promise<string | undefined> {
    const { id: journalId, restoration } = this.#journal
    const owner = { journalId, namespace: { storageInfo: info } }
    const url = segmentUrl(address.host, web, owner, segment.firstTxid)
    assert(url !== undefined, 'a JournalNode that reported its metrics must have an HTTP address')
    restoration.segmentBegins(segment, formatAddress(address))
    return stageSegment(tools, this.#storage, url, segment, {
      segmentHas: bytes => restoration.segmentHas(bytes),
      received: bytes => {
        restoration.received(bytes)
        if (!restoration.isReportDue()) return
        const { segment: current, segments, txns, elapsedMs } = restoration.view ?? {}
        const fields = { segment: current, segments, txns, elapsedMs }
        tools.logger.info(fields, 'restoring a lost journal: fetching a segment')
      },
    })
  }
}

const FROM_ANOTHER = 'restoring a lost journal: took a segment from another JournalNode'
const TRIES_AGAIN = 'This JournalNode keeps its other downloads and tries again'

function adviseOnDamage(lastTxid: number): string {
  return (
    '. Put a good copy on one of them. If every NameNode has an fsimage of txid' +
    ` ${lastTxid} or later, you may instead move that segment out of their directories`
  )
}
