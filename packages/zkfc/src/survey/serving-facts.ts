/** Queries the NameNodes for the facts from which their readiness follows. */
import {
  fetchDataNodeContact,
  fetchPendingReportCount,
  fetchText,
  fetchTxid,
  isLockHeld,
  SAFE_MODE,
} from '@baton/hadoop'
import type { RecentBeans, ReuseRule, WebEndpoint } from '@baton/hadoop'
import { findObstacle, NO_FACTS, type ServingFacts } from '../core/readiness/readiness.ts'
import { mayProtectBlocks } from '../core/readiness/safe-mode-guard.ts'
import type { Survey } from '../core/readiness/succession.ts'

export interface FactSource {
  readonly id: string
  readonly web: WebEndpoint
  readonly fetchStatus: () => Promise<ServingFacts['status']>
}

/**
 * Says how long a survey reuses good news. A takeover rests on the standby's own DataNodes, and a
 * step-down on the active NameNode's own safe mode and on the standby's queued block reports. So
 * those are always read anew.
 */
export function reuseInSurveys(
  own: { readonly url: string; readonly isActive: () => boolean },
  handoverAfterMs: number,
): ReuseRule {
  // A survey waits for an interval after the last one, so it takes a little longer than that.
  const [ownMs, otherMs] = [Math.min(29_000, handoverAfterMs / 2 || Infinity), 59_000]
  return (attribute, value, url) => {
    if (attribute === 'FsLockQueueLength' || attribute === 'PendingDataNodeMessageCount') return 0
    if (url !== own.url) return otherMs
    // Unless this number is 0, it only selects how the DataNodes are read.
    if (attribute === 'NumLiveDataNodes' && value !== 0) return otherMs
    const isVital = own.isActive() ? attribute === 'Safemode' : /Live|Stale/.test(attribute)
    return isVital ? 0 : ownMs
  }
}

/** Only good news is reused: an obstacle, or a change of any state, has everything read again. */
export async function confirmServingFacts(
  recent: RecentBeans,
  fetch: () => Promise<Pick<Survey, 'own' | 'others'>>,
): Promise<Pick<Survey, 'own' | 'others'>> {
  const { reuseCount } = recent
  const survey = await fetch()
  const all = [survey.own, ...survey.others]
  const hasChanged = recent.follow(all.map(({ status }) => status))
  if (!hasChanged && all.every(one => findObstacle(one, all) === undefined)) return survey
  recent.forget()
  // Forgetting again spares the next survey its second round.
  return recent.reuseCount === reuseCount ? survey : fetch().finally(() => recent.forget())
}

export async function fetchServingFacts(
  local: FactSource,
  remotes: readonly FactSource[],
  staleIntervalMs: number,
): Promise<Pick<Survey, 'own' | 'others'>> {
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
