import type { NodeRef } from '../inputs-and-effects.ts'
import type { LocalNameNode } from '../name-node/local-name-node.ts'
import { distinct, includes, isSameAddress } from '../session/active-breadcrumb.ts'
import { reportsInactive, saysActive, seemsActive } from './state-inquiry.ts'
import type { StateAnswer } from './state-inquiry.ts'

interface Findings {
  readonly local: NodeRef
  /** The NameNodes that the breadcrumb names now. */
  readonly named: readonly NodeRef[]
  /** What the other NameNodes have answered to a query for their state. */
  readonly answers: readonly StateAnswer[]
  readonly nameNode: Pick<LocalNameNode, 'isActive' | 'observed' | 'reported'>
}

/**
 * Lists the NameNodes for a new breadcrumb. A NameNode leaves the list only if it reports that it
 * is not active. The one that is known to be active comes first, because Hadoop's controller reads
 * only the first entry.
 */
export function whoMayBeActive({ local, named, answers, nameNode }: Findings): readonly NodeRef[] {
  const nodesThat = (test: (answer: StateAnswer) => boolean): readonly NodeRef[] =>
    answers.filter(test).map(({ node }) => node)
  const inactive = nodesThat(reportsInactive)
  const isOursInactive = nameNode.observed.staysInactive && nameNode.reported !== 'unknown'
  const isOursNamed = includes(named, local) && !isOursInactive
  return distinct([
    ...(nameNode.isActive ? [local] : nodesThat(saysActive).slice(0, 1)),
    ...named.filter(node => !isSameAddress(node, local) && !includes(inactive, node)),
    ...nodesThat(seemsActive).filter(node => !includes(named, node)),
    ...(isOursNamed ? [local] : []),
  ])
}
