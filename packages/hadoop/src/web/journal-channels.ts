/** Reads what an active NameNode says about its JournalNodes. */

/** What the active NameNode says about a JournalNode. */
export type Channel = 'inSync' | 'slow' | 'skipped'

/** One JournalNode in `NameJournalStatus` (Hadoop 3.4 `IPCLoggerChannel.appendReport`). */
const CHANNEL =
  /([\d.a-f:]*) \(Written txid -?\d+(?: \(\d+ txns\/(\d+)ms behind\)|( \(never written))?( \(will try to re-sync)?/g
const LAG_MS_MAX = 1_000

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
  const found = [...status.replaceAll('\\n', ' ').matchAll(CHANNEL)]
  if (found.length !== journalNodes.length) return []
  return journalNodes.map(({ ips, port }, at) => {
    const own = ips ? found.find(([, name]) => ips.some(ip => name === `${ip}:${port}`)) : found[at]
    if (own === undefined) return undefined
    const [, , lagMs = 0, neverWritten, skipped] = own
    if (skipped !== undefined) return 'skipped'
    return neverWritten !== undefined || Number(lagMs) > LAG_MS_MAX ? 'slow' : 'inSync'
  })
}
