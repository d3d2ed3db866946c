/** Reads what an active NameNode says about its JournalNodes. */
import type { WebEndpoint } from '@baton/hadoop'
import type { Channel } from '../core/edit-log/roll-decision.ts'
import { fetchText, JOURNAL_STATUS } from './name-node-beans.ts'

/** One JournalNode in `NameJournalStatus` (Hadoop 3.4 `IPCLoggerChannel.appendReport`). */
const CHANNEL =
  /\(Written txid -?\d+(?: \(\d+ txns\/(\d+)ms behind\)|( \(never written))?( \(will try to re-sync)?/g
const LAG_MS_MAX = 1_000

/**
 * Returns one entry for each JournalNode, in the order of `dfs.namenode.shared.edits.dir`. The list
 * is empty if the NameNode has no open segment, or its web port does not answer. The addresses in
 * the report are of no use: they are the IP addresses of the time when the NameNode became active.
 */
export async function fetchChannels(web: WebEndpoint): Promise<readonly Channel[]> {
  return parseChannels((await fetchText(web, JOURNAL_STATUS)) ?? '')
}

export function parseChannels(status: string): readonly Channel[] {
  return [...status.matchAll(CHANNEL)].map(([, lagMs = 0, neverWritten, skipped]) => {
    if (skipped !== undefined) return 'skipped'
    return neverWritten !== undefined || Number(lagMs) > LAG_MS_MAX ? 'slow' : 'inSync'
  })
}
