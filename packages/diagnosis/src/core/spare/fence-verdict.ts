/** Decides whether an operator may fence a NameNode as a test. Any method may switch its host off. */
import type { Identity } from '@baton/hadoop'
import { PARTS } from '../standing/standing.ts'
import type {
  ClusterStanding,
  NameNodeStanding,
  ObserverCommands,
  Part,
} from '../standing/standing.ts'
import type { Loss } from './loss.ts'
import { findAssumptions, findReasons } from './needs.ts'
import type { Reason, Remark } from './reasons.ts'

/** Another daemon that is known to run on the target's host. */
export type Neighbor =
  | { readonly daemon: Part; readonly address: string }
  | { readonly daemon: 'datanode' }

export type FenceRefusal =
  | { readonly type: 'active' | 'aboutToBeActive' }
  | { readonly type: 'observer'; readonly observer: ObserverCommands }
  /** `target` is undefined if the nameservice has no such NameNode. */
  | { readonly type: 'notKnownAsStandby'; readonly target: NameNodeStanding | undefined }
  | { readonly type: 'busy'; readonly busy: string }
  | { readonly type: 'hostNeeded'; readonly reason: Reason; readonly loss: Loss }

export interface FencePermit {
  readonly type: 'permitted'
  readonly beside: readonly Neighbor[]
  readonly assumptions: readonly Remark[]
}

export function decideTestFence(
  cluster: ClusterStanding,
  { nameserviceId, namenodeId }: Identity,
): FencePermit | FenceRefusal {
  const nodes = cluster.nameservices.find(({ name }) => name === nameserviceId)?.nameNodes ?? []
  const target = nodes.find(({ id }) => id === namenodeId)
  if (target?.state === 'active') return { type: 'active' }
  if (target?.observer) return { type: 'observer', observer: target.observer }
  if (target?.state !== 'standby') return { type: 'notKnownAsStandby', target }
  if (target.controller?.holdsLock) return { type: 'aboutToBeActive' }
  // The state of a busy NameNode may be that of an unfinished transition.
  const busy = nodes.find(({ isBusy }) => isBusy)
  if (busy !== undefined) return { type: 'busy', busy: busy.id }
  const loss: Loss = {
    purpose: 'fence',
    parts: PARTS,
    isWholeHost: true,
    isNodeUnknown: cluster.isInPods,
  }
  const [reason] = findReasons(cluster, loss)
  if (reason !== undefined) return { type: 'hostNeeded', reason, loss }
  const assumptions = findAssumptions(cluster, loss)
  return { type: 'permitted', beside: listBeside(cluster, target), assumptions }
}

function listBeside(
  { nameservices }: ClusterStanding,
  target: NameNodeStanding,
): readonly Neighbor[] {
  const select = (
    daemon: Part,
    all: readonly Pick<NameNodeStanding, 'address' | 'isHere'>[] = [],
  ) => all.filter(one => one.isHere && one !== target).map(({ address }) => ({ daemon, address }))
  return nameservices.flatMap((one): readonly Neighbor[] => [
    ...select('namenode', one.nameNodes),
    ...select('server', one.server),
    ...select('journalnode', one.journalnode),
    ...(one.dataNodes?.some(({ isHere }) => isHere) ? [{ daemon: 'datanode' } as const] : []),
  ])
}
