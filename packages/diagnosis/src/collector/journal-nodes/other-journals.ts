/** Finds and reads the journals that the host's JournalNode keeps beside those of the status. */
import { ConfigurationError, getNameNodeIds, webUrl } from '@baton/hadoop'
import { peersOf, readEditsDirectories, type JournalPeers } from '@baton/journal'
import { ignoring, DiskError, formatAddress, maxOf, type Disk } from '@baton/runtime'
import { ABANDONED_JOURNALS } from '../../core/known-keys.ts'
import {
  beanOf,
  type JournalReading,
  type JournalSeat,
  type Observation,
  type OtherJournalReading,
} from '../../core/facts/observation.ts'
import { causeOf, isRefused, valueOf } from '../../core/facts/answers.ts'
import { locate } from '../hosts/shared-hosts.ts'
import { isJournalId, type StopTools } from './journal-metrics.ts'
import { askChannels, compareTxids, readJournal, type JournalSource } from './read-journal.ts'

/** A standby or a SecondaryNameNode rolls the edit log at least every hour, by default. */
const ABANDONED_AFTER_MS = 24 * 3_600_000
/** The NameNode has no open segment, or its web port is closed. */
const NOT_WRITING: ReadonlySet<unknown> = new Set(['starting', 'noWeb'])

export async function findOtherJournals(
  tools: StopTools,
  judged: readonly JournalReading[],
  webUrls: JournalSource['webUrls'],
): Promise<Pick<Observation, 'otherJournals' | 'mayKeepMore'>> {
  const seats = listSeats(judged)
  const own = seats.filter(({ isHere, called }) => isHere && !(called && isRefused(called.answer)))
  const mayKeepMore = own.some(({ metrics }) => metrics.kind !== 'answered')
  const configured = await listConfigured(tools)
  const ids = new Set([
    ...configured.map(({ journalId }) => journalId),
    ...(mayKeepMore ? seats : own).flatMap(({ metrics }) => valueOf(metrics)?.journalIds ?? []),
    ...(mayKeepMore
      ? ((await listStored(tools).catch(ignoring(DiskError, ConfigurationError))) ?? [])
      : []),
  ])
  for (const { id } of judged) ids.delete(id)
  const journals = [...ids].map(async id => {
    const peers = configured.find(({ journalId }) => journalId === id)
    // A JournalNode that does not list its journals may be a member, and so enlarges the majority.
    const keepers = seats.filter(({ metrics }) => valueOf(metrics)?.journalIds.includes(id) ?? true)
    const addresses = peers?.all.map(formatAddress) ?? keepers.map(({ address }) => address)
    const named = addresses.map(address => ({ address }))
    // The files of a JournalNode need not name the addresses of the NameNodes.
    const writerUrl = await findWriter(tools, peers?.nameServiceId).catch(
      ignoring(ConfigurationError),
    )
    return readOtherJournal(tools, { id, named, writerUrl, webUrls })
  })
  return { otherJournals: await Promise.all(journals), mayKeepMore }
}

/** Lists each JournalNode once, without the silent addresses to which no NameNode writes. */
function listSeats(journals: readonly JournalReading[]): readonly JournalSeat[] {
  const seats = journals.flatMap(({ seats, report }) =>
    seats.filter(
      one => report?.kind !== 'answered' || one.channel || one.metrics.kind !== 'silent',
    ),
  )
  return [...new Map(seats.map(seat => [seat.channel?.address ?? seat.address, seat])).values()]
}

async function readOtherJournal(
  tools: StopTools,
  source: JournalSource,
): Promise<OtherJournalReading> {
  const { conf, runtime } = tools
  const { id } = source
  const journal = await readJournal(tools, source)
  if (journal.report?.kind === 'answered') return { ...journal, writer: 'asked' }
  const isDeclared = conf.getTrimmedStrings(ABANDONED_JOURNALS.key).includes(id)
  if (isDeclared || isAbandoned(journal, runtime.clock.wallTime()))
    return { ...journal, writer: 'abandoned' }
  const seats = await compareTxids(tools, source, journal.seats)
  return { ...journal, seats, writer: 'unknown' }
}

/** True if the metrics show that no NameNode relies on this host's copy of a journal. */
export function isAbandoned({ id, seats }: JournalReading, nowMs: number): boolean {
  const writtenAtMs = ({ metrics }: JournalSeat): number => beanOf(metrics, id)?.writtenAtMs ?? 0
  const isLongAgo = (atMs: number): boolean => atMs === 0 || nowMs - atMs > ABANDONED_AFTER_MS
  const isUnused = (seat: JournalSeat): boolean => {
    const metrics = valueOf(seat.metrics)
    if (metrics === undefined) return false
    // The journal may have moved to other JournalNodes, which still write.
    const isLeftOut = isLongAgo(Math.max(writtenAtMs(seat), metrics.startedAtMs ?? nowMs))
    return isLeftOut || isLongAgo(maxOf(seats.map(writtenAtMs)))
  }
  return seats.filter(({ isHere }) => isHere).every(isUnused)
}

/** Lists the journals of the site files that have a JournalNode on the host. */
async function listConfigured(tools: StopTools): Promise<readonly JournalPeers[]> {
  // `baton check` reports an invalid URI. One name for all JournalNodes does not list them.
  const journals = peersOf(tools.conf, () => {}).filter(({ isResolved }) => !isResolved)
  const { isHere } = await locate(
    tools,
    journals.flatMap(({ all }) => all.map(formatAddress)),
  )
  return journals.filter(({ all }) => all.map(formatAddress).some(isHere))
}

/** Lists the journals on this host's disk. If the caller may not, the answer names that limit. */
async function listStored({ conf, runtime, beside }: StopTools): Promise<readonly string[]> {
  if (beside !== undefined) return []
  const { common, own } = readEditsDirectories(conf)
  const ids = [common, ...own.values()].map(path => listJournalsIn(runtime.disk, path))
  return (await Promise.all(ids)).flat()
}

/** Leaves out an operator's files. A directory that the caller may not enter may be a journal. */
async function listJournalsIn(disk: Disk, directory: string): Promise<readonly string[]> {
  const ids = (await disk.list(directory)).filter(isJournalId).map(async name => {
    try {
      return (await disk.stat(`${directory}/${name}/current`)) === undefined ? [] : [name]
    } catch (error) {
      if (error instanceof DiskError) return error.code === 'ENOTDIR' ? [] : [name]
      throw error
    }
  })
  return (await Promise.all(ids)).flat()
}

/** Returns the web port of the NameNode that writes, or else of one that may. It need have no standby. */
async function findWriter(tools: StopTools, name: string | undefined): Promise<string | undefined> {
  if (name === undefined) return undefined
  const ids = getNameNodeIds(tools.conf, name)
  const urls = (ids.length === 0 ? [''] : ids).map(id => webUrl(tools.conf, name, id))
  const reports = await Promise.all(urls.map(url => askChannels(tools, url)))
  const writing = reports.findIndex(({ kind }) => kind === 'answered')
  const unknown = reports.findIndex(report => !NOT_WRITING.has(causeOf(report)))
  return urls[writing] ?? urls[unknown]
}
