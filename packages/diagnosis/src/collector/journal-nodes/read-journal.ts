/** Asks the active NameNode and the JournalNodes who takes the edits of a journal. */
import { JOURNAL_STATUS, parseChannels, type ReportedChannel } from '@baton/hadoop'
import { every, maxOf, poll } from '@baton/runtime'
import { beanOf, type JournalReading, type JournalSeat } from '../../core/facts/observation.ts'
import { valueOf } from '../../core/facts/answers.ts'
import type { Answer } from '../../core/facts/facts.ts'
import { NotInAnswer, toAnswer } from '../answer-of.ts'
import { askBean } from '../ask-bean.ts'
import { groupByHost, locate } from '../hosts/shared-hosts.ts'
import { askMetrics, type StopTools } from './journal-metrics.ts'

type NamedJournalNode = Pick<JournalSeat, 'address' | 'called'>

export interface JournalSource {
  readonly id: string
  readonly named: readonly NamedJournalNode[]
  /** The web port of the active NameNode, if one is known. */
  readonly writerUrl: string | undefined
  /** The web ports that JournalNodes have named, by their addresses. */
  readonly webUrls: ReadonlyMap<string, string | undefined>
}

const POLL_MS = 250
/** An edit reaches all working JournalNodes within this time, even on a busy host. */
const CATCH_UP_MS = 2_000
/** The default period for which Hadoop caches its metrics. */
const CACHED_MS = 10_000

export async function readJournal(
  tools: StopTools,
  source: JournalSource,
): Promise<JournalReading> {
  const { id, named, writerUrl, webUrls } = source
  const settled = writerUrl === undefined ? undefined : await awaitChannels(tools, writerUrl)
  const reported = (settled && valueOf(settled.report)) ?? []
  const channels = writerUrl === undefined ? [] : await replaceLoopback(tools, reported, writerUrl)
  const { isHere, isSame } = await locate(
    tools,
    [...named, ...channels].map(one => one.address),
  )
  // The metrics are read after the report, so that they show every restart since its last write.
  const seats = pairWithChannels(named, channels, isSame).map(
    async (node): Promise<JournalSeat> => {
      const { address, channel } = node
      return {
        ...node,
        isHere: isHere(address) || isHere(channel?.address ?? address),
        isBehind: channel !== undefined && channel.writtenTxid < (settled?.dueTxid ?? 0),
        metrics: await askMetrics(tools, { address, knownUrl: webUrls.get(address) }),
      }
    },
  )
  return { id, report: settled?.report, seats: await Promise.all(seats) }
}

/**
 * The report has the IP addresses of the time when the NameNode became active, which may be outdated
 * or translated. So an unmatched JournalNode that runs gets the unmatched channel at its position.
 * Any other channel is a JournalNode that the files lack.
 */
export function pairWithChannels(
  named: readonly NamedJournalNode[],
  channels: readonly ReportedChannel[],
  isSame: (address: string, other: string) => boolean,
): readonly Pick<JournalSeat, 'address' | 'called' | 'channel'>[] {
  const free = new Set(channels)
  const take = (channel: ReportedChannel | undefined) =>
    channel && free.delete(channel) ? channel : undefined
  const matched = named.map(node => take(channels.find(one => isSame(one.address, node.address))))
  const paired = named.map((node, at) => {
    const mayHaveMoved = named.length === channels.length && node.called?.answer.kind !== 'silent'
    return { ...node, channel: matched[at] ?? take(mayHaveMoved ? channels[at] : undefined) }
  })
  return [...paired, ...[...free].map(channel => ({ address: channel.address, channel }))]
}

/** In the report of another host, a loopback address means that host, as with Debian's 127.0.1.1. */
async function replaceLoopback(
  { runtime, localAddresses }: StopTools,
  channels: readonly ReportedChannel[],
  writerUrl: string,
): Promise<readonly ReportedChannel[]> {
  const { hostname } = new URL(writerUrl)
  const [host] = await groupByHost(runtime, localAddresses, [hostname])
  if (host?.isLocal) return channels
  return channels.map(one => ({ ...one, address: one.address.replace(/^127\.[\d.]+/, hostname) }))
}

export function askChannels(
  { web }: StopTools,
  url: string,
): Promise<Answer<readonly ReportedChannel[]>> {
  const asked = askBean({ access: web, url }, JOURNAL_STATUS).then(bean => {
    const channels = parseChannels(String(bean[JOURNAL_STATUS.attribute]))
    if (channels.length === 0) throw new NotInAnswer('it reports no open segment', 'starting')
    return channels
  })
  return toAnswer(asked)
}

/** Repeats the question while the log is being rolled, or a JournalNode lacks `dueTxid`. */
async function awaitChannels(
  tools: StopTools,
  url: string,
): Promise<{ readonly report: Answer<readonly ReportedChannel[]>; readonly dueTxid: number }> {
  let dueTxid = 0
  const isSettled = (report: Answer<readonly ReportedChannel[]>): boolean => {
    const used = valueOf(report)?.filter(({ state }) => state !== 'skipped') ?? []
    dueTxid ||= Math.max(0, maxOf(used.map(({ writtenTxid }) => writtenTxid)))
    const isRolling = report.kind === 'withheld' && report.cause === 'starting'
    return !isRolling && used.every(({ writtenTxid }) => writtenTxid >= dueTxid)
  }
  const report = await poll(() => askChannels(tools, url), {
    ...every(tools.runtime.clock, POLL_MS),
    limitMs: CATCH_UP_MS,
    isDone: isSettled,
  })
  return { report, dueTxid }
}

/** Without a NameNode's report, only the JournalNodes' txids show which of them is left behind. */
export function compareTxids(
  tools: StopTools,
  { id, webUrls }: JournalSource,
  seats: readonly JournalSeat[],
): Promise<readonly JournalSeat[]> {
  const { clock } = tools.runtime
  const dueTxid = maxOf(seats.map(({ metrics }) => beanOf(metrics, id)?.lastWrittenTxid ?? 0))
  const lags = (metrics: JournalSeat['metrics']): boolean => {
    const journal = beanOf(metrics, id)
    return journal !== undefined && journal.batchCount > 0 && journal.lastWrittenTxid < dueTxid
  }
  const compared = seats.map(async seat => {
    const { address } = seat
    const isCached = valueOf(seat.metrics)?.software.implementation === 'java'
    const metrics = await poll(
      () => askMetrics(tools, { address, knownUrl: webUrls.get(address) }),
      {
        ...every(clock, POLL_MS),
        first: seat.metrics,
        limitMs: CATCH_UP_MS + (isCached ? CACHED_MS : 0),
        isDone: one => seat.isHere || !lags(one),
      },
    )
    return { ...seat, metrics, isBehind: lags(metrics) }
  })
  return Promise.all(compared)
}
