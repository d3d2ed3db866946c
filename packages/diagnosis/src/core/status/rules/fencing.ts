/** Rules that check whether the old active NameNode could be fenced in a failover. */
import { ageText } from '@baton/runtime'
import { fencesNothing, requiresOperator } from '@baton/zkfc'
import {
  aboutFencing,
  collectProofs,
  reportOf,
  describeSpareMethod,
  valueOf,
  type ReportedProof,
} from '../answers.ts'
import type { NameNodeFacts } from '../facts.ts'
import { findLeaseFault } from '../lease-faults.ts'
import type { View } from '../view.ts'
import type { Found, Rule } from './rule.ts'

export const FENCING_RULES: readonly Rule[] = [
  {
    name: 'fencing-would-fail',
    severity: 'error',
    find: view => view.active.flatMap(node => fencing(view, node).withoutSpare),
  },
  {
    name: 'fencing-of-standby',
    severity: 'warning',
    find: view => {
      const { others, active } = view
      const said = new Set(
        active.flatMap(node => fencing(view, node).withoutSpare).map(({ why }) => why),
      )
      return others
        .flatMap(node => fencing(view, node).withoutSpare)
        .filter(({ why }) => !said.has(why))
    },
  },
  {
    name: 'fencing-method-fails',
    severity: 'warning',
    find: view => view.nameNodes.flatMap(node => fencing(view, node).withSpare),
  },
  {
    name: 'fences-nothing',
    // JournalNodes reject the writes of an old active NameNode that was not fenced. Other shared
    // storage does not, so the problem is more severe there.
    severity: ({ journalNodes }) => (journalNodes === undefined ? 'error' : 'warning'),
    find: view => view.active.flatMap(node => fencedByNothing(view, node)),
  },
  {
    name: 'fencing-by-people',
    severity: 'warning',
    find: view =>
      view.active.flatMap(({ id, ...node }) => {
        const method = listMethods(view, { id, ...node }).find(requiresOperator)
        if (method === undefined) return []
        const why = `${method} never fences: if ${id} does not step down by itself, a person has to end the outage`
        const remedy =
          'nothing, if this is intended. Otherwise remove it from dfs.ha.fencing.methods'
        return [{ ...aboutFencing(id), why, remedy }]
      }),
  },
  {
    name: 'cannot-freeze',
    severity: 'warning',
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id, status, controller }) => {
        const problem = reportOf(controller)?.lease?.freezeProblem
        if (problem === undefined || status.kind === 'silent') return []
        const why = `its controller cannot freeze it and therefore offers no lease: ${problem.cause}`
        return [{ about: id, why, remedy: problem.remedy }]
      }),
  },
  {
    name: 'host-loss',
    severity: 'warning',
    find: ({ hostLoss, active }) =>
      hostLoss?.outcome !== 'nobody'
        ? []
        : active.map(node => {
            const { id, host, controller } = node
            const forLease =
              reportOf(controller)?.lease?.freezeProblem?.remedy ??
              findLeaseFault(node)?.remedy ??
              "run Baton's controller with a lease beside each NameNode"
            return {
              about: id,
              why: `if ${host} loses its power or its network, ${hostLoss.text}`,
              remedy: `${forLease}, or add a method that can switch the host off: deploy/fencing.md`,
            }
          }),
  },
]

/**
 * Returns the fencing methods for a NameNode, in order. The methods that the controllers report
 * take precedence over this host's configuration.
 */
function listMethods(
  { nameNodes }: View,
  { id, fencing: { methods } }: NameNodeFacts,
): readonly string[] {
  const rehearsed = collectProofs(nameNodes, id).map(({ method }) => method)
  return rehearsed.length > 0 ? rehearsed : methods
}

function fencedByNothing(view: View, node: NameNodeFacts): readonly Found[] {
  const methods = listMethods(view, node)
  const method = methods.find(fencesNothing)
  if (method === undefined) return []
  const { id } = node
  const so =
    view.journalNodes === undefined
      ? 'Both may then write, which damages the file system'
      : 'The old one can no longer write, but may keep answering clients with old data'
  const unless = view.hostLoss?.outcome === 'covered' ? ' while its controller is down' : ''
  const why = `${method} fences nothing, but counts as a success. If ${id} hangs or is cut off${unless}, a second NameNode becomes active. ${so}`
  // It is not always safe to remove a method such as `shell(true)`, which fences nothing. A
  // controller does not start without a fencing method. And if the controllers use no lease, only
  // such a method lets a standby take over from a host that is unreachable.
  const remedy = methods.every(fencesNothing)
    ? 'put sshfence on a line before it in dfs.ha.fencing.methods, and keep it as the last method'
    : view.hostLoss?.outcome === 'covered'
      ? 'remove it from dfs.ha.fencing.methods: the other methods and the lease of its controller are enough'
      : 'keep it as the last method until another method can fence a host that is gone: deploy/fencing.md'
  return [{ ...aboutFencing(id), why, remedy, gist: `${method} fences nothing` }]
}

/** The fencing problems of a NameNode, split by whether another method could still fence it. */
interface FencingFaults {
  readonly withSpare: readonly Found[]
  readonly withoutSpare: readonly Found[]
}

function fencing(view: View, node: NameNodeFacts): FencingFaults {
  const { nameNodes, hostLoss, active } = view
  const { id, fencing: asked } = node
  const about = aboutFencing(id)
  const remedy =
    'correct this cause, or dfs.ha.fencing.methods (no restart is needed). Otherwise no standby' +
    ` takes over from ${id} if it hangs`
  const proofs = collectProofs(nameNodes, id)
  // A controller that cannot renew its lease stops its own NameNode with SIGSTOP. So if the lease
  // is in use, a failover is safe even if all fencing methods fail.
  const hasLease = hostLoss?.outcome === 'covered' && active.some(one => one.id === id)
  const leaseSpare = hasLease ? `the lease of its own controller is enough` : undefined
  const rehearsed = proofs.flatMap(proof => {
    const why = describeFault(proof)
    const spare = describeSpareMethod(proofs.filter(({ by }) => by === proof.by)) ?? leaseSpare
    return why === undefined ? [] : [{ why, spare }]
  })
  const tried = (valueOf(asked.failures) ?? []).map(why => ({
    why,
    spare: asked.spare ?? leaseSpare,
  }))
  const mistakes = asked.mistakes.map(why => ({ why, spare: undefined }))
  const all = [...mistakes, ...tried, ...rehearsed]
  return {
    withoutSpare: all.flatMap(({ why, spare }) =>
      spare === undefined ? { ...about, why, remedy, gist: `${id} could not be fenced` } : [],
    ),
    withSpare: all.flatMap(({ why, spare }) =>
      spare === undefined
        ? []
        : {
            ...about,
            why: `${why}. A failover would still work: ${spare}`,
            remedy: 'correct this method too, or remove it from dfs.ha.fencing.methods',
          },
    ),
  }
}

function describeFault({
  by,
  method,
  outcome,
  text,
  ageMs,
  isOld,
}: ReportedProof): string | undefined {
  const ago = `${ageText(ageMs)} ago`
  if (outcome === 'failed') return `${method}: ${text} (tried by the controller of ${by}, ${ago})`
  if (!isOld) return undefined
  return `${method} was last tried ${ago}, by the controller of ${by}: its rehearsals hang`
}
