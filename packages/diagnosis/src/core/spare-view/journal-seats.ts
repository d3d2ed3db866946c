/** Matches the JournalNodes of the site files with those to which the active NameNode writes. */
import type { ReportedChannel } from '@baton/hadoop'
import type { JournalNodeFacts } from '../status/facts/facts.ts'

export interface NamedJournalNode {
  readonly address: string
  readonly called?: JournalNodeFacts | undefined
}

export interface PairedJournalNode extends NamedJournalNode {
  readonly channel?: ReportedChannel | undefined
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
): readonly PairedJournalNode[] {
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
