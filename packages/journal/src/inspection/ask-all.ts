/** Asks all JournalNodes of a journal for their epochs and segments. */
import { askPeer } from '../journal-node/sync/journal-peers.ts'
import type { JournalPeers } from '../journal-node/sync/quorum-members.ts'
import type { PeerJournal, PeerTools, SilentPeer } from '../journal-node/sync/journal-peers.ts'

export function askAll(
  tools: PeerTools,
  peers: JournalPeers,
  newestCount?: number,
): Promise<readonly (PeerJournal | SilentPeer)[]> {
  return Promise.all(peers.all.map(address => askPeer(tools, address, peers, newestCount)))
}
