/**
 * Restores the journal of a JournalNode whose disk was lost (HDFS-16690). The JournalNode refuses
 * writers until it has copied the epochs and edits from other JournalNodes, which must form a
 * majority without it. That majority overlaps every quorum in which this JournalNode took part, so
 * the copy includes everything that such a quorum acknowledged.
 *
 * A writer may still hold an answer that this JournalNode gave before the loss. Copying therefore
 * starts only after the writer's timeouts have passed and such an answer can no longer count toward
 * a majority (`answers-before-loss.ts`).
 */
import { INVALID_TXID, sentAdvice } from '@baton/hadoop'
import type { StorageInfo } from '@baton/hadoop'
import { formatAddress, majorityOf, maxOf, messageOf } from '@baton/runtime'
import type { Clock, Logger } from '@baton/runtime'
import type { JournalDriver } from '../journal-driver.ts'
import { areAnswersOver, lastTxidOf } from './answers-before-loss.ts'
import { askPeer } from './journal-peers.ts'
import type { PeerJournal, PeerTools, SilentPeer } from './journal-peers.ts'
import type { JournalPeers } from './quorum-members.ts'
import { RestoreDownloads } from './restore-downloads.ts'
import { wantedSegments } from './wanted-segments.ts'
import type { WantedSegment } from './wanted-segments.ts'

export interface RestoreTools extends PeerTools {
  readonly logger: Logger
  readonly clock: Clock
  /** How long a writer may still count an answer that was given before the disk was lost. */
  readonly majorityWaitMsMax: number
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
interface FirstSample {
  /** The time at which the journal was found unformatted. */
  readonly openedMs: number
  readonly lastTxid: number
}

/** What `restore` keeps from one attempt to the next. */
export interface RestoreMemory {
  firstSample?: FirstSample
  downloads?: RestoreDownloads
  /** Why the downloads could not be installed. Such a failure restarts the waits. */
  obstacle?: string
}

/** The waits depend only on the newest segment that has an edit, and the very newest may be empty. */
const SAMPLED_SEGMENTS = 2

/**
 * Makes one attempt to restore the journal from `others`, the remaining JournalNodes. The caller
 * keeps `memory` between attempts. Rejects if a download or a disk operation fails.
 */
export async function restore(
  tools: RestoreTools,
  journal: JournalDriver,
  peers: JournalPeers,
  others: readonly JournalPeers['all'][number][],
  memory: RestoreMemory,
): Promise<Restoration> {
  const survey = async (newestCount?: number): Promise<Restoration | RestorePlan> => {
    const askedMs = tools.clock.now()
    const asking = others.map(address => askPeer(tools, address, peers, newestCount))
    const answers = await Promise.all(asking)
    return judge(tools, journal, { answers, askedMs, size: peers.all.length }, memory)
  }
  // The attempts are only seconds apart, so all segments are listed only when the waits are over.
  const sampled = await survey(SAMPLED_SEGMENTS)
  const plan = sampled.kind === 'ready' ? await survey() : sampled
  if (plan.kind === 'waiting' && memory.obstacle !== undefined) {
    const failure = `its last restoration failed, so fix this first: ${memory.obstacle}`
    return { ...plan, why: `${failure}. For the next attempt, ${plan.why}` }
  }
  if (plan.kind !== 'ready') return plan
  const { info, answering, wanted } = plan
  if (memory.downloads?.isFor(journal.storage, info) !== true) {
    await journal.storage.clearStaging()
    memory.downloads = new RestoreDownloads(journal, info)
  }
  await memory.downloads.fetchAll(tools, wanted)
  // An installation that fails may have moved some of the downloads.
  delete memory.downloads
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
    segments: wanted,
  }
  try {
    await journal.call({ method: 'restored', request: restored }, 'this JournalNode')
    delete memory.obstacle
  } catch (error) {
    memory.obstacle = messageOf(error)
    throw error
  }
  journal.restoration.ends()
  const from = answering.map(({ address }) => formatAddress(address))
  const { elapsedMs, fetchedBytes } = journal.restoration.view ?? {}
  const fields = { ...restored, from, segments: wanted.length, fetchedBytes, elapsedMs }
  tools.logger.info(fields, 'restored a lost journal')
  return { kind: 'restored' }
}

interface RestorePlan {
  readonly kind: 'ready'
  readonly info: StorageInfo
  readonly answering: readonly PeerJournal[]
  readonly wanted: readonly WantedSegment[]
}

interface PeerAnswers {
  readonly answers: readonly (PeerJournal | SilentPeer)[]
  readonly askedMs: number
  /** The number of all JournalNodes, including this one. */
  readonly size: number
}

/** Decides from the answers of the other JournalNodes whether the copying may begin. */
async function judge(
  tools: RestoreTools,
  { openedMs }: JournalDriver,
  { answers, askedMs, size }: PeerAnswers,
  memory: RestoreMemory,
): Promise<Restoration | RestorePlan> {
  const answering = answers.filter(answer => 'info' in answer)
  const silent = answers.filter(answer => 'why' in answer)
  const [first] = answering
  if (first === undefined && silent.every(({ isBlank }) => isBlank)) return { kind: 'fresh' }
  const neededCount = majorityOf(size)
  if (first === undefined || answering.length < neededCount) {
    return { kind: 'waiting', why: missing(neededCount, answering, silent) }
  }
  const choice = await wantedSegments(tools.clock, answering)
  if (!choice.ok) return { kind: 'waiting', why: choice.reason }
  if (memory.firstSample?.openedMs !== openedMs) {
    memory.firstSample = { openedMs, lastTxid: lastTxidOf(answering) }
  }
  const dueMs = openedMs + tools.majorityWaitMsMax
  if (askedMs <= dueMs) return { kind: 'waiting', why: tooEarly(tools), dueMs }
  const { lastTxid } = memory.firstSample
  if (!areAnswersOver(answering, neededCount, lastTxid)) {
    return { kind: 'waiting', why: noNewSegment(lastTxid) }
  }
  return { kind: 'ready', info: first.info, answering, wanted: choice.value }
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
    ` the disk was lost. ${sentAdvice('roll')}`
  )
}
