/** Decides whether an operator may fence a NameNode as a test. Any method may switch its host off. */
import type { Identity } from '@baton/hadoop'
import { PARTS, type Part } from '../standing/standing.ts'
import type { Loss } from './loss.ts'
import { findAssumptions, findReasons } from './needs.ts'
import type { Reason, Remark } from './reasons.ts'
import type { NameNodeFacts, ObserverCommands } from '../facts/facts.ts'
import { seatsOf, type Observation } from '../facts/observation.ts'
import { allServers, isBusy, stateOf } from '../facts/answers.ts'
import { findNameNodeFault } from './takeover.ts'
import { findStateDenial } from '../standing/name-node.ts'
import { holdsLock } from '../standing/lock.ts'
import { runsInPods } from '../facts/pod-names.ts'

/** Another daemon that is known to run on the target's host. */
export type Neighbor =
  | { readonly daemon: Part; readonly address: string }
  | { readonly daemon: 'datanode' }

export type FenceRefusal =
  | { readonly type: 'active' | 'aboutToBeActive' }
  | { readonly type: 'observer'; readonly observer: ObserverCommands }
  | { readonly type: 'notKnownAsStandby'; readonly why: string; readonly isDenied: boolean }
  | { readonly type: 'busy'; readonly busy: string }
  | { readonly type: 'hostNeeded'; readonly reason: Reason; readonly loss: Loss }

export interface FencePermit {
  readonly type: 'permitted'
  readonly beside: readonly Neighbor[]
  readonly assumptions: readonly Remark[]
}

export function decideTestFence(
  cluster: Observation,
  { nameserviceId, namenodeId }: Identity,
): FencePermit | FenceRefusal {
  const facts = cluster.nameservices.find(({ nameservice }) => nameservice === nameserviceId)
  const target = facts?.nameNodes.find(({ id }) => id === namenodeId)
  if (facts === undefined || target === undefined)
    return { type: 'notKnownAsStandby', why: 'is in another cluster', isDenied: false }
  const state = stateOf(target)
  if (state === 'active') return { type: 'active' }
  if (target.observer) return { type: 'observer', observer: target.observer }
  if (state !== 'standby') {
    const why = findNameNodeFault(facts, target) ?? `is ${state}`
    return { type: 'notKnownAsStandby', why, isDenied: Boolean(findStateDenial(target)) }
  }
  if (holdsLock(facts, target)) return { type: 'aboutToBeActive' }
  // The state of a busy NameNode may be that of an unfinished transition.
  const busy = facts.nameNodes.find(isBusy)
  if (busy !== undefined) return { type: 'busy', busy: busy.id }
  const loss: Loss = {
    purpose: 'fence',
    parts: PARTS,
    isWholeHost: true,
    isNodeUnknown: cluster.nameservices.some(runsInPods),
  }
  const [reason] = findReasons(cluster, loss)
  if (reason !== undefined) return { type: 'hostNeeded', reason, loss }
  const assumptions = findAssumptions(cluster, loss)
  return { type: 'permitted', beside: listBeside(cluster, target), assumptions }
}

function listBeside({ nameservices }: Observation, target: NameNodeFacts): readonly Neighbor[] {
  const select = (daemon: Part, all: readonly Pick<NameNodeFacts, 'address' | 'isHere'>[]) =>
    all.filter(one => one.isHere && one !== target).map(({ address }) => ({ daemon, address }))
  return nameservices.flatMap((one): readonly Neighbor[] => [
    ...select('namenode', one.nameNodes),
    ...select('server', allServers(one)),
    ...select('journalnode', seatsOf(one)),
    ...(one.liveDataNodes?.some(({ isHere }) => isHere) ? [{ daemon: 'datanode' } as const] : []),
  ])
}
