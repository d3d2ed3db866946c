/** Asks all JournalNodes of a journal for their epochs and segments. */
import { askPeer } from '@baton/journal'
import type { JournalPeers, PeerJournal, PeerTools, SilentPeer } from '@baton/journal'

export function askAll(
  tools: PeerTools,
  peers: JournalPeers,
  newestCount?: number,
): Promise<readonly (PeerJournal | SilentPeer)[]> {
  return Promise.all(peers.all.map(address => askPeer(tools, address, peers, newestCount)))
}
