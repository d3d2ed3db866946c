/** Queries the NameNodes for the facts from which their readiness follows. */
import {
  fetchDataNodeContact,
  fetchPendingReportCount,
  fetchText,
  fetchTxid,
  isLockHeld,
  SAFE_MODE,
} from '@baton/hadoop'
import type { WebEndpoint } from '@baton/hadoop'
import { NO_FACTS, type ServingFacts } from '../core/readiness/readiness.ts'
import { mayProtectBlocks } from '../core/readiness/safe-mode-guard.ts'
import type { ReadinessSurvey } from '../core/readiness/succession.ts'

export interface FactSource {
  readonly id: string
  readonly web: WebEndpoint
  readonly fetchStatus: () => Promise<ServingFacts['status']>
}

export async function fetchServingFacts(
  local: FactSource,
  remotes: readonly FactSource[],
  staleIntervalMs: number,
): Promise<Pick<ReadinessSurvey, 'own' | 'others'>> {
  const own = await query(local, staleIntervalMs, false)
  // If all DataNodes are down, another NameNode may go on counting them as fine for five minutes.
  // Its outdated count must not cause a handover, so the others have to list their last heartbeats.
  const mustList = own.dataNodes?.heardCount === 0
  const mustCount = own.status?.state === 'active' && mayProtectBlocks(own)
  const queryOther = async (source: FactSource): Promise<ServingFacts> => {
    const [facts, pendingReportCount] = await Promise.all([
      query(source, staleIntervalMs, mustList),
      mustCount ? fetchPendingReportCount(source.web) : undefined,
    ])
    return { ...facts, pendingReportCount }
  }
  return { own, others: await Promise.all(remotes.map(queryOther)) }
}

async function query(
  { id, web, fetchStatus }: FactSource,
  staleIntervalMs: number,
  mustList: boolean,
): Promise<ServingFacts> {
  const [status, safeMode] = await Promise.all([fetchStatus(), fetchText(web, SAFE_MODE)])
  // Without the safe mode message, a safe mode that an administrator entered could be overlooked.
  if (typeof safeMode !== 'string') return { ...NO_FACTS, id, status }
  const [dataNodes, lastTxid] = await Promise.all([
    fetchDataNodeContact(web, staleIntervalMs, mustList),
    fetchTxid(web),
  ])
  // Heartbeats wait for the lock, so a NameNode that holds it does not know who reaches it.
  const hasLostMost = dataNodes !== undefined && dataNodes.heardCount < dataNodes.liveCount / 2
  const isUnknown = hasLostMost && (await isLockHeld(web))
  return { id, status, safeMode, dataNodes: isUnknown ? undefined : dataNodes, lastTxid }
}
