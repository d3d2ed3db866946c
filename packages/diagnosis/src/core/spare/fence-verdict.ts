/** Decides whether an operator may fence a NameNode as a test. Any method may switch its host off. */
import type { Identity } from '@baton/hadoop'
import { fail, succeed, type Result } from '@baton/runtime'
import {
  NOUNS,
  PARTS,
  SEE_STATUS,
  type ClusterView,
  type Loss,
  type NameNodeView,
} from './cluster.ts'
import { adviseDetour } from './observers.ts'
import { findObstacles, listAssumptions } from './obstacles.ts'
import { ADVICE_ON_RIGHTS } from './roles.ts'

export interface FenceScope {
  /** The other daemons that are known to run on the target's host. */
  readonly beside: readonly string[]
  readonly assumptions: readonly string[]
}

/** Fails with the sentences against the test. */
export function judgeTestFence(
  cluster: ClusterView,
  { nameserviceId, namenodeId: id }: Identity,
): Result<FenceScope> {
  const nodes = cluster.nameservices.find(({ name }) => name === nameserviceId)?.nameNodes ?? []
  const target = nodes.find(node => node.id === id)
  if (target?.state === 'active') return fail(`${id} is the active NameNode. Name a standby.`)
  if (target?.observer)
    return fail(
      `${id} is an observer, from which clients may read. ${adviseDetour(target.observer)}`,
    )
  if (target?.state !== 'standby') {
    const remedy = target?.denial ? ADVICE_ON_RIGHTS.fence : SEE_STATUS
    const why = target?.fault ?? `is ${target?.state ?? 'in another cluster'}`
    return fail(`${id} is not known to be a standby: it ${why}. ${remedy}`)
  }
  if (target.controller?.holdsLock) return fail(`${id} is about to become active. Name a standby.`)
  // The state of a busy NameNode may be that of an unfinished transition.
  const busy = nodes.find(({ isBusy }) => isBusy)
  if (busy !== undefined) return fail(`${busy.id} is busy. Try again later.`)
  const loss: Loss = {
    purpose: 'fence',
    parts: PARTS,
    isWholeHost: true,
    isNodeUnknown: cluster.isInPods,
  }
  const [obstacle] = findObstacles(cluster, loss)
  if (obstacle === undefined) {
    const assumptions = listAssumptions(cluster, loss)
    return succeed({ beside: listBeside(cluster, target), assumptions })
  }
  const { nameservice = 'HDFS', text, remedy } = obstacle
  return fail(`${nameservice} may need the host of ${id}. ${text} ${remedy}`)
}

function listBeside({ nameservices }: ClusterView, target: NameNodeView): readonly string[] {
  const name = (noun: string, all: readonly Pick<NameNodeView, 'address' | 'isHere'>[] = []) =>
    all.filter(one => one.isHere && one !== target).map(({ address }) => `the ${noun} ${address}`)
  const names = nameservices.flatMap(one => [
    ...name(NOUNS.namenode, one.nameNodes),
    ...name(NOUNS.server, one.server),
    ...name(NOUNS.journalnode, one.journalnode),
    ...(one.dataNodes?.some(({ isHere }) => isHere)
      ? ['a DataNode, whose replicas were not judged']
      : []),
  ])
  return [...new Set(names)]
}
