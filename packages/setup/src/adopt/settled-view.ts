/** Reads the state of the cluster for a plan, just after the previous host may have finished. */
import type { Failed, Identity, Surroundings, View } from './cluster.ts'
import type { Part } from './parts.ts'
import { reasonsNotToStop } from './quorum.ts'

/** Hadoop's JournalNode caches its metrics for ten seconds. */
const CATCH_UP_MS = 15_000
const POLL_MS = 1_000

/**
 * With Kerberos, a host without a NameNode sees only the metrics of the other JournalNodes. So one
 * that has just restarted can still seem to be joining, after its own host has seen it take edits.
 */
export async function readSettledView(
  { host, cluster }: Pick<Surroundings, 'host' | 'cluster'>,
  part: Part,
  asker: Identity,
): Promise<View | Failed> {
  const untilMs = host.now() + CATCH_UP_MS
  for (;;) {
    const isLast = host.now() >= untilMs
    const view = await cluster.view(asker)
    if (isLast || part !== 'journalnode' || !lacksJoiningMember(view)) return view
    await host.sleep(POLL_MS)
  }
}

function lacksJoiningMember(view: View | Failed): boolean {
  if ('failure' in view) return false
  const members = [...view.groups, ...(view.otherJournals ?? [])].flatMap(one => one.members)
  return (
    members.some(({ isHere, isJoining, fault }) => !isHere && isJoining && fault !== undefined) &&
    reasonsNotToStop('journalnode', view, false).some(({ kind }) => kind === 'majority')
  )
}
