/** The answer of `baton fence test --really` in sentences. */
import type { Identity } from '@baton/hadoop'
import { unreachable } from '@baton/runtime'
import { decideTestFence, type FenceRefusal, type Neighbor } from '../spare/fence-verdict.ts'
import { wordReason } from './reason-text.ts'
import { wordRemarks } from './remark-text.ts'
import { adviseDetour, NOUNS, SEE_STATUS, VOICES } from './words.ts'
import type { Observation } from '../facts/observation.ts'

export interface FenceScope {
  /** The other daemons that are known to run on the target's host. */
  readonly beside: readonly string[]
  readonly assumptions: readonly string[]
}

export type FenceVerdict =
  | { readonly ok: true; readonly value: FenceScope }
  | {
      readonly ok: false
      /** The sentences against the test. */
      readonly reason: string
      /** The nameservice that their commands must address. It need not be that of the target. */
      readonly nameservice: string | undefined
    }

export function judgeTestFence(cluster: Observation, target: Identity): FenceVerdict {
  const decision = decideTestFence(cluster, target)
  if (decision.type === 'permitted') {
    const beside = [...new Set(decision.beside.map(nameNeighbor))]
    return { ok: true, value: { beside, assumptions: wordRemarks(decision.assumptions, cluster) } }
  }
  const nameservice =
    decision.type === 'hostNeeded' ? decision.reason.nameservice : target.nameserviceId
  return { ok: false, reason: wordRefusal(decision, target.namenodeId), nameservice }
}

function wordRefusal(refusal: FenceRefusal, id: string): string {
  switch (refusal.type) {
    case 'active':
      return `${id} is the active NameNode. Name a standby.`
    case 'aboutToBeActive':
      return `${id} is about to become active. Name a standby.`
    case 'observer':
      return `${id} is an observer, from which clients may read. ${adviseDetour(refusal.observer)}`
    case 'notKnownAsStandby': {
      const remedy = refusal.isDenied ? VOICES.fence.onRights : SEE_STATUS
      return `${id} is not known to be a standby: it ${refusal.why}. ${remedy}`
    }
    case 'busy':
      return `${refusal.busy} is busy. Try again later.`
    case 'hostNeeded': {
      const { text, remedy } = wordReason(refusal.reason, refusal.loss)
      return `${refusal.reason.nameservice ?? 'HDFS'} may need the host of ${id}. ${text} ${remedy}`
    }
    default:
      return unreachable(refusal)
  }
}

function nameNeighbor(neighbor: Neighbor): string {
  return neighbor.daemon === 'datanode'
    ? 'a DataNode, whose replicas were not judged'
    : `the ${NOUNS[neighbor.daemon]} ${neighbor.address}`
}
