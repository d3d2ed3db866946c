/**
 * Restores the journal of a JournalNode whose disk was lost (HDFS-16690). The JournalNode refuses
 * writers until it has copied the epochs and edits from other JournalNodes, which must form a
 * majority without it. That majority overlaps every quorum in which this JournalNode took part, so
 * the copy includes everything that such a quorum acknowledged.
 *
 * A writer may still hold an answer that this JournalNode gave before the loss. Copying therefore
 * starts only after the writer's timeouts have passed and such an answer can no longer count toward
 * a majority (`answers-before-loss.ts`).
 *
 * For each segment, a finalized copy is preferred, then the copy of the newest writer, then the
 * longest copy. Nothing is restored if two finalized copies end at different txids.
 */
import { INVALID_TXID } from '@baton/hadoop'
import type { RemoteEditLog } from '@baton/hadoop'
import { assert, fail, formatAddress, maxOf, succeed } from '@baton/runtime'
import type { Clock, Logger, Result } from '@baton/runtime'
import { segmentUrl } from '../../core/edit-log/segment-url.ts'
import { FetchError } from '../../edit-log/http-get.ts'
import { majorityOf } from '../../core/writer/quorum-call.ts'
import type { JournalDriver } from '../journal-driver.ts'
import { areAnswersOver, lastTxidOf } from './answers-before-loss.ts'
import { askPeer } from './journal-peers.ts'
import type { PeerJournal, PeerTools, SilentPeer } from './journal-peers.ts'
import type { JournalPeers } from './quorum-members.ts'
import { stageSegment } from './segment-transfer.ts'

export interface RestoreTools extends PeerTools {
  readonly logger: Logger
  readonly clock: Clock
  /** How long a writer may still count an answer that was given before the disk was lost. */
  readonly majorityWaitMsMax: number
}

/** A segment to download, and the peer to download it from. */
export interface WantedSegment {
  readonly from: PeerJournal
  /** Other peers that have the same finalized segment. */
  readonly orFrom: readonly PeerJournal[]
  readonly firstTxid: number
  /**
   * The segment's last txid. An in-progress segment may still grow, so its download must reach at
   * least this txid.
   */
  readonly lastTxid: number
  readonly isInProgress: boolean
}

/**
 * The result of one attempt to restore a journal. `fresh` means that none of the other JournalNodes
 * is formatted either, so the journal is new and there is nothing to restore.
 */
export type Restoration =
  | { readonly kind: 'restored' }
  | { readonly kind: 'fresh' }
  | { readonly kind: 'waiting'; readonly why: string; readonly dueMs?: number }

/**
 * The highest txid that the other JournalNodes had when a majority of them first answered, after
 * this journal was found unformatted. The restoration waits until the writer has started a segment
 * after that txid.
 */
export interface FirstSample {
  /** The time at which the journal was found unformatted. */
  readonly openedMs: number
  readonly lastTxid: number
}

/**
 * Makes one attempt to restore the journal from `others`, the remaining JournalNodes. The caller
 * keeps `memory` between attempts. Rejects if a download or a disk operation fails.
 */
export async function restore(
  tools: RestoreTools,
  journal: JournalDriver,
  peers: JournalPeers,
  others: readonly JournalPeers['all'][number][],
  memory: { firstSample?: FirstSample },
): Promise<Restoration> {
  const dueMs = journal.openedMs + tools.majorityWaitMsMax
  const isEarly = tools.clock.now() <= dueMs
  const answers = await Promise.all(others.map(address => askPeer(tools, address, peers)))
  const answering = answers.filter(answer => 'info' in answer)
  const silent = answers.filter(answer => 'why' in answer)
  if (answering.length === 0 && silent.every(({ isBlank }) => isBlank)) return { kind: 'fresh' }
  const neededCount = majorityOf(peers.all.length)
  if (answering.length < neededCount)
    return { kind: 'waiting', why: missing(neededCount, answering, silent) }
  const choice = wantedSegments(answering)
  if (!choice.ok) return { kind: 'waiting', why: choice.reason }
  const wanted = choice.value
  const { openedMs } = journal
  if (memory.firstSample?.openedMs !== openedMs) {
    memory.firstSample = { openedMs, lastTxid: lastTxidOf(answering) }
  }
  if (isEarly) return { kind: 'waiting', why: tooEarly(tools), dueMs }
  const { lastTxid } = memory.firstSample
  if (!areAnswersOver(answering, neededCount, lastTxid)) {
    return { kind: 'waiting', why: noNewSegment(lastTxid) }
  }
  const [first] = answering
  if (first === undefined) return { kind: 'fresh' }
  const { info } = first
  await journal.storage.clearStaging()
  journal.restoration.fetches(wanted)
  for (const segment of wanted) await fetch(tools, journal, segment)
  journal.restoration.installs()
  const most = (number: (peer: PeerJournal) => number): number => maxOf(answering.map(number))
  const restored = {
    info,
    promisedEpoch: most(({ promisedEpoch }) => promisedEpoch),
    writerEpoch: most(({ writerEpoch }) => writerEpoch),
    committedTxid: Math.max(
      INVALID_TXID,
      most(({ committedTxid }) => committedTxid),
    ),
    segments: wanted.map(({ firstTxid, lastTxid, isInProgress }) => {
      return { firstTxid, lastTxid, isInProgress }
    }),
  }
  await journal.call({ method: 'restored', request: restored }, 'this JournalNode')
  journal.restoration.ends()
  const from = answering.map(({ address }) => formatAddress(address))
  const { elapsedMs, fetchedBytes } = journal.restoration.view ?? {}
  const fields = { ...restored, from, segments: wanted.length, fetchedBytes, elapsedMs }
  tools.logger.info(fields, 'restored a lost journal')
  return { kind: 'restored' }
}

function missing(
  neededCount: number,
  answering: readonly PeerJournal[],
  silent: readonly SilentPeer[],
): string {
  const known = answering.map(({ address }) => formatAddress(address)).join(', ') || 'none'
  const lacking = silent.map(({ why }) => why).join('; ') || 'there are no more'
  return (
    `it is blank and must be restored from ${neededCount} other JournalNodes: ${known} answered,` +
    ` missing: ${lacking}`
  )
}

function tooEarly({ majorityWaitMsMax }: RestoreTools): string {
  return (
    `it is blank and must be restored from the other JournalNodes ${majorityWaitMsMax / 1_000} s after it was` +
    ' found blank: until then a writer may still count answers given before the disk was lost'
  )
}

function noNewSegment(lastTxid: number): string {
  return (
    'it is blank and must be restored from the other JournalNodes once the active NameNode has begun a new' +
    ` segment after txid ${lastTxid}: until then it may still count answers given before` +
    ' the disk was lost. NameNodes roll the log every two minutes; "hdfs dfsadmin -rollEdits" does it now'
  )
}

/**
 * Chooses which copy of each segment to download from the other JournalNodes. Fails if their data
 * conflicts.
 */
export function wantedSegments(
  answering: readonly PeerJournal[],
): Result<readonly WantedSegment[]> {
  const [first] = answering
  const foreign = answering.find(
    ({ info }) =>
      info.namespceID !== first?.info.namespceID || info.clusterID !== first.info.clusterID,
  )
  if (foreign !== undefined)
    return fail(`${formatAddress(foreign.address)} belongs to another namespace`)
  const chosen = new Map<number, WantedSegment>()
  for (const from of answering) {
    for (const log of from.logs) {
      const wanted = toWantedSegment(from, log)
      const other = chosen.get(wanted.firstTxid)
      const conflict = other === undefined ? undefined : describeConflict(other, wanted)
      if (conflict !== undefined) return fail(conflict)
      chosen.set(wanted.firstTxid, other === undefined ? wanted : chooseBetterCopy(other, wanted))
    }
  }
  return succeed(withoutOverlaps([...chosen.values()].sort((a, b) => a.firstTxid - b.firstTxid)))
}

function toWantedSegment(from: PeerJournal, log: RemoteEditLog): WantedSegment {
  const { startTxId: firstTxid, endTxId: lastTxid, isInProgress = false } = log
  return { from, orFrom: [], firstTxid, lastTxid, isInProgress }
}

function describeConflict(one: WantedSegment, other: WantedSegment): string | undefined {
  if (one.isInProgress || other.isInProgress || one.lastTxid === other.lastTxid) return undefined
  const say = ({ from, firstTxid, lastTxid }: WantedSegment): string =>
    `${formatAddress(from.address)} has finalized ${firstTxid}-${lastTxid}`
  return `${say(one)}, ${say(other)}: the journal is not restored because these copies conflict`
}

function chooseBetterCopy(one: WantedSegment, other: WantedSegment): WantedSegment {
  if (!one.isInProgress && !other.isInProgress) {
    return { ...one, orFrom: [...one.orFrom, other.from] }
  }
  return isBetter(other, one) ? other : one
}

function isBetter(one: WantedSegment, other: WantedSegment): boolean {
  if (one.isInProgress !== other.isInProgress) return other.isInProgress
  if (one.from.writerEpoch !== other.from.writerEpoch) {
    return one.from.writerEpoch > other.from.writerEpoch
  }
  return one.lastTxid > other.lastTxid
}

/** Drops in-progress segments that are empty or are covered by finalized segments. */
function withoutOverlaps(segments: readonly WantedSegment[]): readonly WantedSegment[] {
  const lastFinalized = Math.max(
    0,
    maxOf(segments.filter(({ isInProgress }) => !isInProgress).map(({ lastTxid }) => lastTxid)),
  )
  return segments.filter(
    ({ isInProgress, firstTxid, lastTxid }) =>
      !isInProgress || (firstTxid > lastFinalized && lastTxid >= firstTxid),
  )
}

/**
 * Downloads a segment from the first peer that serves it. Several peers may have to be tried,
 * because Hadoop's JournalNode refuses to serve a segment of which it also has an in-progress copy.
 */
async function fetch(
  tools: RestoreTools,
  journal: JournalDriver,
  segment: WantedSegment,
): Promise<void> {
  let refusal: unknown
  for (const peer of [segment.from, ...segment.orFrom]) {
    try {
      return await fetchFrom(tools, journal, segment, peer)
    } catch (error) {
      if (!(error instanceof FetchError)) throw error
      refusal ??= error
    }
  }
  throw refusal
}

async function fetchFrom(
  tools: RestoreTools,
  journal: JournalDriver,
  { firstTxid, lastTxid, isInProgress }: WantedSegment,
  { address, info, web }: PeerJournal,
): Promise<void> {
  const owner = { journalId: journal.id, namespace: { storageInfo: info } }
  const url = segmentUrl(address.host, web, owner, firstTxid)
  assert(url !== undefined, 'a JournalNode that reported its metrics must have an HTTP address')
  const staged = { firstTxid, lastTxid: isInProgress ? undefined : lastTxid }
  const { restoration } = journal
  const log = (text: string): void => {
    const { segment, segments, txns, elapsedMs } = restoration.view ?? {}
    tools.logger.info({ segment, segments, txns, elapsedMs }, `restoring a lost journal: ${text}`)
  }
  restoration.segmentBegins({ firstTxid, lastTxid }, formatAddress(address))
  log('fetching a segment')
  await stageSegment(tools, journal.storage, url, staged, {
    segmentHas: bytes => restoration.segmentHas(bytes),
    received: bytes => {
      restoration.received(bytes)
      if (restoration.isReportDue()) log('still fetching')
    },
  })
  restoration.segmentEnds()
}
