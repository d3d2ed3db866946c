/** Reads what an active NameNode says about its JournalNodes. */
import { formatAddress } from '@baton/runtime'

/** What the active NameNode says about a JournalNode. */
export type Channel = 'inSync' | 'slow' | 'skipped'

export interface ReportedChannel {
  /** `IP:port`, with brackets around an IPv6 address. */
  readonly address: string
  /** The last txid that the JournalNode has acknowledged. */
  readonly writtenTxid: number
  readonly state: Channel
}

/** One JournalNode in `NameJournalStatus` (Hadoop 3.4 `IPCLoggerChannel.appendReport`). */
const CHANNEL =
  /([^\s"]*) \(Written txid (-?\d+)(?: \(\d+ txns\/(\d+)ms behind\)|( \(never written))?( \(will try to re-sync)?/g
const LAG_MS_MAX = 1_000

/** Parses `NameJournalStatus`. The list is empty unless the NameNode has an open segment. */
export function parseChannels(status: string): readonly ReportedChannel[] {
  return [...status.replaceAll('\\n', ' ').matchAll(CHANNEL)].map(found => {
    const [, name = '', txid, lagMs = 0, neverWritten, skipped] = found
    const isSlow = neverWritten !== undefined || Number(lagMs) > LAG_MS_MAX
    return {
      address: withBrackets(name),
      writtenTxid: Number(txid),
      state: skipped !== undefined ? 'skipped' : isSlow ? 'slow' : 'inSync',
    }
  })
}

/** Returns the JournalNodes in `NameJournalStatus`, which a standby names too (`QuorumJournalManager`). */
export function parseJournalNodes(status: string): readonly string[] {
  return /"QJM to \[([^"]+)\]"/.exec(status)?.[1]?.split(', ').map(withBrackets) ?? []
}

function withBrackets(address: string): string {
  return address.replace(/^([^[]*:.*):(\d+)$/, '[$1]:$2')
}

/**
 * Returns the channel of each JournalNode, or undefined where it is unknown. The report is in the
 * order of `dfs.namenode.shared.edits.dir`, and has the IP addresses of the time when the NameNode
 * became active, which may be outdated. So they are used only for JournalNodes with `ips`: if one
 * name stands for several, the order is that of the resolver (`Util.getAddressesList`).
 */
export function pairChannels(
  status: string,
  journalNodes: readonly { readonly ips?: readonly string[] | undefined; readonly port: number }[],
): readonly (Channel | undefined)[] {
  const found = parseChannels(status)
  if (found.length !== journalNodes.length) return []
  return journalNodes.map(({ ips, port }, at) => {
    const addresses = ips?.map(host => formatAddress({ host, port }))
    return (addresses ? found.find(({ address }) => addresses.includes(address)) : found[at])?.state
  })
}
