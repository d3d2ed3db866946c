/**
 * Compares the segment lists of JournalNodes: finds the ranges of edits to compare, and the
 * segments that are missing. This module does no I/O.
 */
import { batonCmd, hdfsCmd, hdfsCmdAt } from '@baton/hadoop/cluster-commands'
import { cmd, formatAddress, majorityOf, maxOf, minOf } from '@baton/runtime'
import type { PeerJournal, SilentPeer } from '../journal-node/sync/journal-peers.ts'

/** A problem with a JournalNode or one of its segments, and advice for the operator. */
export interface Problem {
  readonly journalNode: string
  /** Absent if the problem concerns the whole JournalNode. */
  readonly segment?: string
  readonly problem: string
  readonly advice: string
}

/** A range of edits that must be identical on all JournalNodes that hold it. */
export interface Range {
  readonly firstTxid: number
  readonly lastTxid: number
  /**
   * True if the segment is still in progress. The range then ends at the last committed txid that
   * all JournalNodes in `holders` have.
   */
  readonly isInProgress: boolean
  readonly holders: readonly PeerJournal[]
}

/** The result of downloading and hashing one range of edits from one JournalNode. */
export interface HashedRange {
  readonly journalNode: string
  /**
   * The hash of all edit log ops in the range of txids. The padding at the end of a segment file is
   * not hashed. The field is absent if nothing could be read.
   */
  readonly digest?: string
  readonly problem?: string
}

export interface Compared extends Omit<Range, 'holders'> {
  readonly parts: readonly HashedRange[]
}

export interface Overview {
  readonly ranges: readonly Range[]
  readonly problems: readonly Problem[]
  /** The highest txid that any JournalNode knows to be committed. */
  readonly committedTxid: number
}

/** The JournalNodes to compare. */
export interface Quorum {
  readonly answered: readonly PeerJournal[]
  /** The number of all JournalNodes, including those that did not answer. */
  readonly size: number
  /** Every JournalNode should have the edits up to this txid. Default: the committed txid. */
  readonly dueTxid?: number
}

type Log = PeerJournal['logs'][number]
interface Held {
  readonly peer: PeerJournal
  readonly log: Log
}

const IS_SILENT = 'start this JournalNode or check its log, then compare again'
const IS_BLANK =
  'a Baton JournalNode restores itself from the others in its dfs.namenode.shared.edits.dir ' +
  `(see its log). A Hadoop 3.4 JournalNode does not: replace it with ${cmd`baton journalnode`}`
const ALL_ARE_BLANK =
  'all are blank, as in a new journal. If they held edits before, check that their disks are mounted. ' +
  `Otherwise ${batonCmd('status')} names the next step`
const NONE_HAS_EDITS =
  'first start the JournalNodes that are down: all others are blank, so only they can have the edits'
const LACKS_FINALIZED =
  'wait two minutes and compare again: the JournalNode fetches missed segments every ' +
  'dfs.journalnode.sync.interval (120 s); if the problem remains, check its log'
const LACKS_BEGUN = `the JournalNode rejoins with the next segment; ${hdfsCmd('dfsadmin', '-rollEdits')} starts one`
const NOT_READ = 'its edits may be intact: compare again; if the problem remains, check its log'
const IS_OUTVOTED =
  'stop this JournalNode, move the file of this segment out of its directory, and start it again: ' +
  'it then fetches the segment from the others'
const IS_OUTVOTED_IN_PROGRESS = `finalize this segment with ${hdfsCmd('dfsadmin', '-rollEdits')}, then compare again`
const ON_NONE =
  'start any JournalNode that is down, since it may have the edits, or copy the finalized file ' +
  'from a NameNode or a backup into the directory current of each JournalNode. Otherwise do not stop any ' +
  'NameNode, because a running one has applied them. Save them in its image: run ' +
  `${hdfsCmdAt('ITS-HOST:PORT', 'dfsadmin')} with -safemode enter, then with -saveNamespace, then with -safemode leave. ` +
  `Then rebuild the other with ${cmd`hdfs namenode -bootstrapStandby`}`
const NO_MAJORITY =
  'keep all copies: no majority of all JournalNodes agrees, so the correct copy is unknown; ' +
  'start the JournalNodes that are down, then compare again'

export function compareSegmentLists({ answered: answers, size, dueTxid }: Quorum): Overview {
  const answered = answers.map(withLogsByStart)
  const committedTxid = maxOf(answered.map(peer => peer.committedTxid))
  const survey = { answered, size, dueTxid: dueTxid ?? committedTxid, committedTxid }
  const starts = new Set(answered.flatMap(({ logs }) => logs.map(({ startTxId }) => startTxId)))
  const all = [...starts].sort((a, b) => a - b).map(start => segmentAt(survey, start))
  return {
    ranges: all.flatMap(({ ranges }) => ranges),
    problems: [...all.flatMap(({ problems }) => problems), ...findMissingEverywhere(survey)],
    committedTxid,
  }
}

/**
 * Finds edits that none of the answering JournalNodes has. These are gaps between segments, and
 * committed edits after the end of the last segment.
 */
function findMissingEverywhere({ answered, dueTxid }: AnsweredQuorum): readonly Problem[] {
  const logs = answered.flatMap(peer => peer.logs).sort((a, b) => a.startTxId - b.startTxId)
  const problems: Problem[] = []
  const add = (firstTxid: number, lastTxid: number): void => {
    // A JournalNode that was down while old segments were purged still has those segments. The gap
    // between them and the newer segments is harmless. To avoid reporting such a gap, require that
    // a majority of the answering JournalNodes has segments from before the gap.
    const before = answered.filter(({ logs }) => (logs[0]?.startTxId ?? Infinity) < firstTxid)
    if (before.length < majorityOf(answered.length)) return
    const segment = `${firstTxid}-${lastTxid}`
    const problem = 'is on none of these JournalNodes: these edits are missing'
    problems.push({ journalNode: 'all that answered', segment, problem, advice: ON_NONE })
  }
  let endTxid: number | undefined
  for (const { startTxId, endTxId } of logs) {
    if (endTxid !== undefined && startTxId > endTxid + 1) add(endTxid + 1, startTxId - 1)
    endTxid = Math.max(endTxid ?? 0, endTxId)
  }
  if (endTxid !== undefined && endTxid < dueTxid) add(endTxid + 1, dueTxid)
  return problems
}

/**
 * Returns a problem for each JournalNode that is down or blank (not formatted). `size` is the
 * number of all JournalNodes, including the healthy ones.
 */
export function silentProblems(silent: readonly SilentPeer[], size: number): readonly Problem[] {
  const blankCount = silent.filter(({ isBlank }) => isBlank).length
  const someBlankAdvice = silent.length === size ? NONE_HAS_EDITS : IS_BLANK
  const blankAdvice = blankCount === size ? ALL_ARE_BLANK : someBlankAdvice
  return silent.map(({ address, problem, isBlank }) => {
    const advice = isBlank ? blankAdvice : IS_SILENT
    return { journalNode: formatAddress(address), problem, advice }
  })
}

type Found = Omit<Overview, 'committedTxid'>
interface AnsweredQuorum extends Required<Quorum>, Pick<Overview, 'committedTxid'> {
  readonly answered: readonly Indexed[]
}
/** A JournalNode's segments, indexed by first txid because there may be thousands. */
type Indexed = PeerJournal & { readonly logAt: ReadonlyMap<number, Log> }

/**
 * Indexes a JournalNode's segments by their first txid. A JournalNode that was killed may have an
 * in-progress and a finalized segment with the same first txid; the finalized one is used.
 */
function withLogsByStart(peer: PeerJournal): Indexed {
  const logAt = new Map<number, Log>()
  for (const log of peer.logs) {
    const known = logAt.get(log.startTxId)
    const isBetter = known === undefined || (known.isInProgress === true && !log.isInProgress)
    if (isBetter) logAt.set(log.startTxId, log)
  }
  return { ...peer, logAt }
}

function segmentAt(quorum: AnsweredQuorum, start: number): Found {
  const { answered, size } = quorum
  const held = answered.flatMap(peer => {
    const log = peer.logAt.get(start)
    return log === undefined ? [] : [{ peer, log }]
  })
  const finalized = held.filter(({ log }) => log.isInProgress !== true)
  if (finalized.length === 0) return inProgressAt(quorum, held, start)
  const ends = [...new Set(finalized.map(({ log }) => log.endTxId))].sort((a, b) => a - b)
  const segment = ends.map(end => `${start}-${end}`).join(' or ')
  const isOnMajority = held.length >= majorityOf(size)
  const missing = answered.filter(
    peer => peer.logAt.get(start) === undefined && (isOnMajority || !isPurged(peer, start)),
  )
  const problems = [
    ...missing.map(peer => lacks(peer, segment, 'is missing', LACKS_FINALIZED)),
    ...held
      .filter(({ log }) => log.isInProgress === true)
      .map(({ peer }) => lacks(peer, segment, 'is not finalized', LACKS_FINALIZED)),
  ]
  const ranges = ends.map(end => {
    const holders = finalized.filter(({ log }) => log.endTxId === end).map(({ peer }) => peer)
    return { firstTxid: start, lastTxid: end, isInProgress: false, holders }
  })
  return { ranges, problems }
}

/**
 * Checks the in-progress segment that begins at txid `start`. A JournalNode whose copy lacks
 * committed edits is reported as a problem, and its copy is left out of the comparison.
 */
function inProgressAt(
  { answered, size, dueTxid, committedTxid }: AnsweredQuorum,
  held: readonly Held[],
  start: number,
): Found {
  const isOnMajority = held.length >= majorityOf(size)
  const isDue = start <= dueTxid
  // Report that a JournalNode lacks this in-progress segment only if a majority has the segment, or
  // if the segment holds committed edits. Otherwise the segment may never become part of the edit
  // log, so its absence is not a problem.
  const missing = answered.filter(
    peer =>
      peer.logAt.get(start) === undefined && (isOnMajority || (isDue && !isPurged(peer, start))),
  )
  const behind = held.filter(({ log }) => isOnMajority && isDue && log.endTxId < dueTxid)
  const rest = held.filter(one => !behind.includes(one))
  const segment = `${start}-`
  const problems = [
    ...missing.map(peer => lacks(peer, segment, 'is missing', LACKS_BEGUN)),
    ...behind.map(({ peer, log }) => {
      const problem = `ends with txid ${log.endTxId}, but ${dueTxid} is committed`
      return lacks(peer, segment, problem, LACKS_BEGUN)
    }),
  ]
  const lastTxid = Math.min(committedTxid, minOf(rest.map(({ log }) => log.endTxId)))
  const holders = rest.map(({ peer }) => peer)
  const range = { firstTxid: start, lastTxid, isInProgress: true, holders }
  return { ranges: lastTxid < start || holders.length === 0 ? [] : [range], problems }
}

export function isPurged({ logs }: PeerJournal, start: number): boolean {
  // A JournalNode lists its oldest segment first.
  return (logs[0]?.startTxId ?? -Infinity) > start
}

function lacks({ address }: PeerJournal, segment: string, problem: string, advice: string) {
  return { journalNode: formatAddress(address), segment, problem, advice }
}

/** Reports the JournalNodes whose copy of a segment is incomplete or differs from the others. */
export function findDifferences(all: readonly Compared[], quorumSize: number): readonly Problem[] {
  const partsAt = new Map<number, readonly HashedRange[]>()
  for (const { firstTxid, parts } of all) {
    partsAt.set(firstTxid, [...(partsAt.get(firstTxid) ?? []), ...parts])
  }
  return all.flatMap(one => differencesAt(one, partsAt.get(one.firstTxid) ?? [], quorumSize))
}

/**
 * Compares the JournalNodes' copies of one range of edits. `rivals` are all copies that start at
 * the same txid, including those that end at a different txid.
 */
function differencesAt(
  { firstTxid, lastTxid, isInProgress, parts }: Compared,
  rivals: readonly HashedRange[],
  quorumSize: number,
): readonly Problem[] {
  const whole = rivals.filter(({ problem }) => problem === undefined).map(({ digest }) => digest)
  const right = whole.find(
    one => whole.filter(other => other === one).length >= majorityOf(quorumSize),
  )
  const outvoted = isInProgress ? IS_OUTVOTED_IN_PROGRESS : IS_OUTVOTED
  const advice = right === undefined ? NO_MAJORITY : outvoted
  const isFork = rivals.length > parts.length
  const differs = isFork
    ? 'ends at a different txid than other copies'
    : 'has different edits than other copies'
  const segment = `${firstTxid}-${lastTxid}`
  return parts.flatMap(({ journalNode, digest, problem }) => {
    if (digest === undefined) {
      return [{ journalNode, segment, problem: problem ?? 'was not read', advice: NOT_READ }]
    }
    // A copy with wrong checksums is no rival of an intact one.
    const isUndisputed = new Set(whole).size === 1
    if (problem !== undefined) {
      return [
        { journalNode, segment, problem, advice: isUndisputed && !isFork ? outvoted : advice },
      ]
    }
    if (digest === right || isUndisputed) return []
    return [{ journalNode, segment, problem: differs, advice }]
  })
}
