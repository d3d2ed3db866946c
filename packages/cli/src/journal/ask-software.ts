import { journalNodeBean, journalNodeSoftware, openWebAccess, readBean } from '@baton/hadoop'
import { webUrlOf, type PeerJournal } from '@baton/journal'
import { formatAddress, type Software } from '@baton/runtime'
import type { JournalRun } from './journal-run.ts'

const WITHIN_MS = 2_000

/** Returns the software of each JournalNode whose `/jmx` can be read, by its RPC address. */
export async function askSoftware(
  { conf, runtime, login }: JournalRun,
  nodes: readonly PeerJournal[],
): Promise<ReadonlyMap<string, Software>> {
  const access = await openWebAccess({ conf, runtime, credential: login.credential })
  const found = nodes.map(async ({ address, web }) => {
    const endpoint = { access, url: webUrlOf(address, web) }
    const { bean } = await readBean(endpoint, journalNodeBean('JournalNodeInfo'), WITHIN_MS)
    return bean === undefined ? [] : [[formatAddress(address), journalNodeSoftware(bean)] as const]
  })
  return new Map((await Promise.all(found)).flat())
}
