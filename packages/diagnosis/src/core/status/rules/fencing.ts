/** Rules that check whether the old active NameNode could be fenced in a failover. */
import { ageText, cmd, shellWord } from '@baton/runtime'
import { fencesNothing, requiresOperator } from '@baton/zkfc'
import { aboutFencing, about } from '../../subjects.ts'
import {
  collectProofs,
  describeSpareMethod,
  isBusy,
  listActive,
  listPossibleStandbys,
  reportOf,
  valueOf,
  type ReportedProof,
} from '../../facts/answers.ts'
import { commandToRestart, runsJava } from '../advice/commands.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { CREATE_KEY_FOR_HADOOP } from '../../facts/hadoop-ssh-keys.ts'
import { findLeaseFault } from '../evidence/lease-faults.ts'
import { FENCES_NOTHING } from '../advice/fencing-words.ts'
import { haveSameReason, type Reasoned } from '../evidence/reasons.ts'
import { PASSING_FAULT, LASTING_FAULT, defineRules, type Found } from './rule.ts'
import { listCandidates } from '../takeover/candidates.ts'
import { predictByFencing } from '../takeover/host-loss.ts'

const key = 'dfs.ha.fencing.methods'
const FENCING_FAILS = { severity: 'error', key } as const
const METHOD_FAILS = { severity: 'warning', key } as const

/** A controller does not notice a repair, nor the return of a host after a few seconds. */
const IF_OUTDATED =
  '. If the cause is already gone, this warning ends with the next rehearsal, or when you restart that controller'

export const FENCING_RULES = defineRules([
  {
    name: 'fencing-would-fail',
    severity: 'error',
    // Hadoop's controller has to fence even a NameNode that has exited.
    failoverRisk: facts =>
      runsJava(facts, 'zkfc') ? undefined : 'If it hangs, no standby can take over',
    check: FENCING_FAILS,
    stopsSwitchover: true,
    find: facts => listActive(facts).flatMap(node => fencing(facts, node).withoutSpare),
  },
  {
    name: 'fencing-of-standby',
    // Hadoop's controller could never take the role back.
    severity: facts =>
      listPossibleStandbys(facts).some(one => one.fencing.hadoop?.keyFault?.kind === 'unusable')
        ? 'error'
        : 'warning',
    failoverRisk: facts =>
      listCandidates(facts).length > 0 ? 'A later failover would fail' : undefined,
    isAboutRehearsal: true,
    check: FENCING_FAILS,
    stopsSwitchover: false,
    find: facts => {
      const said = listActive(facts).flatMap(node => fencing(facts, node).withoutSpare)
      return listPossibleStandbys(facts)
        .flatMap(node => fencing(facts, node).withoutSpare)
        .filter(found => !said.some(one => haveSameReason(one, found)))
    },
  },
  {
    name: 'fencing-method-fails',
    severity: 'warning',
    allowsFencing: true,
    isAboutRehearsal: true,
    check: METHOD_FAILS,
    stopsSwitchover: false,
    find: facts =>
      facts.nameNodes.flatMap(node => [
        ...fencing(facts, node).withSpare,
        ...doubtKey(facts, node),
        ...missFuser(node),
        ...findFlaws(facts, node),
      ]),
  },
  {
    name: 'fencing-check-refused',
    ...PASSING_FAULT,
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id, fencing: { refusedChecks = [] } }) => {
        const reported = collectProofs(nameNodes, id)
          .filter(({ isCheckRefused }) => isCheckRefused)
          .map(({ by, method, text }) => `${method}: ${text} (says the controller of ${by})`)
        const remedy =
          'correct that line of baton.fencing.shell.checks: "Rehearsals" in deploy/manual/fencing.md. The method itself still runs in a failover'
        return [...refusedChecks, ...reported].map(why => ({ ...aboutFencing(id), why, remedy }))
      }),
  },
  {
    name: 'fences-nothing',
    // JournalNodes reject the writes of an old active NameNode that was not fenced. Other shared
    // storage does not, so the problem is more severe there.
    severity: ({ journalNodes }) => (journalNodes === undefined ? 'error' : 'warning'),
    failoverRisk: () => 'A failover could damage the file system',
    fencingSummary: FENCES_NOTHING,
    check: { severity: 'warning', key },
    stopsSwitchover: 'ifError',
    logs: 'none',
    find: facts => listActive(facts).flatMap(node => fencedByNothing(facts, node)),
  },
  {
    name: 'fencing-by-people',
    severity: 'warning',
    fencingSummary: 'left to a person',
    check: METHOD_FAILS,
    stopsSwitchover: false,
    logs: 'none',
    find: facts =>
      listActive(facts).flatMap(({ id, ...node }) => {
        const method = listMethods(facts, { id, ...node }).find(requiresOperator)
        if (method === undefined) return []
        const why = `${method} never fences: if ${id} does not step down by itself, a person has to end the outage`
        const remedy =
          'nothing, if this is intended. Otherwise remove it from dfs.ha.fencing.methods'
        return [{ ...aboutFencing(id), why, remedy }]
      }),
  },
  {
    name: 'cannot-freeze',
    ...LASTING_FAULT,
    isAboutSetup: true,
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id, status, controller }) => {
        const problem = reportOf(controller)?.lease?.freezeProblem
        if (problem === undefined || status.kind === 'silent') return []
        const why = `its controller cannot freeze it and therefore offers no lease: ${problem.cause}`
        const reason = { kind: 'cannotFreeze', problem } as const
        return [{ ...about('namenode', id), why, remedy: problem.remedy, reason }]
      }),
  },
  {
    name: 'host-loss',
    severity: 'warning',
    check: METHOD_FAILS,
    stopsSwitchover: false,
    logs: 'none',
    find: facts => {
      const hostLoss = predictByFencing(facts)
      return hostLoss?.outcome !== 'nobody'
        ? []
        : listActive(facts).map(node => {
            const { id, host, controller } = node
            const why = `if ${host} loses its power or its network, ${hostLoss.text}`
            const lease = reportOf(controller)?.lease
            if (isBusy(node) && lease?.problem === null && lease.freezeProblem === undefined) {
              const remedy = `wait: a controller that has just started takes its lease once ${id} answers`
              return { ...about('namenode', id), why, remedy }
            }
            const isListDisputed = listCandidates(facts).some(one => {
              const other = reportOf(one.controller)?.lease
              return lease && other && other.quorum !== lease.quorum
            })
            const forLease =
              reportOf(controller)?.lease?.freezeProblem?.remedy ??
              findLeaseFault(node)?.remedy ??
              (isListDisputed
                ? 'restart the controllers with the same dfs.namenode.shared.edits.dir'
                : "run Baton's controller with a lease beside each NameNode")
            return {
              ...about('namenode', id),
              why,
              quoted: findLeaseFault(node)?.quoted ?? [],
              remedy: `${forLease}, or add a method that can switch the host off: deploy/manual/fencing.md`,
            }
          })
    },
  },
])

/**
 * Returns the fencing methods for a NameNode, in order. The methods that the controllers report
 * take precedence over this host's configuration.
 */
function listMethods(
  { nameNodes }: NameserviceFacts,
  { id, fencing: { methods } }: NameNodeFacts,
): readonly string[] {
  const rehearsed = collectProofs(nameNodes, id).map(({ method }) => method)
  return rehearsed.length > 0 ? rehearsed : methods
}

/**
 * Advises on a method such as `shell(/bin/true)`. Without a lease, only that method lets a standby
 * take over from a lost host, and no controller starts without any method. The advice depends on how
 * the controllers are set up, and not on whether a failover is possible at this moment, so that a
 * pause or a lagging standby does not reverse it.
 */
function fencedByNothing(facts: NameserviceFacts, active: NameNodeFacts): readonly Found[] {
  const { nameNodes, journalNodes } = facts
  const targets = journalNodes === undefined ? [active] : [active, ...listPossibleStandbys(facts)]
  const node = targets.find(one => listMethods(facts, one).some(fencesNothing))
  const methods = node === undefined ? [] : listMethods(facts, node)
  const method = methods.find(fencesNothing)
  if (node === undefined || method === undefined) return []
  const manual = methods.find(requiresOperator)
  const obstacle = manual === undefined ? whyNoLease(facts) : `${manual} rules out the lease`
  const so =
    journalNodes === undefined
      ? 'Both may then write, which damages the file system'
      : 'The old one can no longer write, but may keep answering clients with old data'
  const danger =
    obstacle === undefined
      ? `A valid lease is still awaited. But if ${node.id} hangs or is cut off while its controller is down`
      : `If ${node.id} hangs or is cut off without a valid lease`
  const why = `${method} fences nothing, but counts as a success. ${danger}, a second NameNode becomes active. ${so}`
  // Each controller reads its own host's files, and the operator may have changed only some.
  const users = targets
    .flatMap(({ id }) => collectProofs(nameNodes, id))
    .filter(proof => fencesNothing(proof.method))
  const hosts = nameNodes.filter(({ id }) => users.some(({ by }) => by === id)).map(one => one.host)
  const where = `dfs.ha.fencing.methods${hosts.length === 0 ? '' : ` on ${[...new Set(hosts)].join(' and ')}`}`
  const remedy = methods.every(fencesNothing)
    ? `put sshfence on a line before it in ${where}`
    : obstacle === undefined
      ? `remove it from ${where}: the other methods and the lease are enough`
      : `remove it only when the lease works, or when another method can switch a host off. At present, ${obstacle}`
  return [{ ...aboutFencing(node.id), why, remedy, gist: `${method} fences nothing` }]
}

/** Says why not every failover can rely on a lease. Returns undefined if all controllers use one. */
function whyNoLease(facts: NameserviceFacts): string | undefined {
  if (facts.journalNodes === undefined) return 'the shared edits are not on JournalNodes'
  const nodes = [...listActive(facts), ...listPossibleStandbys(facts)]
  const reasons = nodes.flatMap(node => {
    const { id, controller } = node
    const lease = reportOf(controller)?.lease
    if (controller === undefined) return 'automatic failover is off'
    if (controller.answer.kind !== 'answered') return `the controller of ${id} does not answer`
    if (lease === undefined) return `the controller of ${id} is Hadoop's or too old for a lease`
    const isOff = lease === null || lease.freezeProblem !== undefined || findLeaseFault(node)
    return isOff ? `the controller of ${id} offers no lease` : []
  })
  const quorums = new Set(nodes.map(({ controller }) => reportOf(controller)?.lease?.quorum))
  return (
    reasons[0] ?? (quorums.size > 1 ? 'the controllers name different JournalNodes' : undefined)
  )
}

interface Fault extends Required<Reasoned> {
  readonly why: string
  /** Describes what could still fence the NameNode. */
  readonly spare: string | undefined
}

/** The fencing problems of a NameNode, split by whether another method could still fence it. */
interface FencingFaults {
  readonly withSpare: readonly Found[]
  readonly withoutSpare: readonly Found[]
}

/**
 * True if a failover from `node` is safe even if all fencing methods fail. A standby gets its lease
 * only when it becomes active, so for a standby the setup of the controllers decides.
 */
function isCoveredByLease(facts: NameserviceFacts, node: NameNodeFacts): boolean {
  if (listActive(facts).includes(node)) return predictByFencing(facts)?.outcome === 'covered'
  const needsOperator = listMethods(facts, node).some(requiresOperator)
  return listActive(facts).length === 1 && !needsOperator && whyNoLease(facts) === undefined
}

function fencing(facts: NameserviceFacts, node: NameNodeFacts): FencingFaults {
  const { id, fencing: asked } = node
  const when = listActive(facts).includes(node) ? '' : ' while it is active and has no lease'
  const forHadoop = adviseForHadoop(facts, node)
  const correct = 'correct this cause, or dfs.ha.fencing.methods (no restart is needed)'
  const remedy =
    forHadoop ?? `${correct}. Otherwise no standby takes over from ${id} if it hangs${when}`
  const proofs = collectProofs(facts.nameNodes, id)
  const leaseSpare = isCoveredByLease(facts, node)
    ? `A failover would still work: the lease of its own controller is enough`
    : undefined
  const rehearsed = proofs.flatMap((proof): Fault | [] => {
    const why = describeFault(proof)
    const spare = leaseSpare ?? describeSpareMethod(proofs.filter(({ by }) => by === proof.by))
    const { by, method, text: error } = proof
    return why === undefined
      ? []
      : { why, spare, reason: { kind: 'failedRehearsal', by, method, error } }
  })
  const tried = (valueOf(asked.failures) ?? []).map((why): Fault => ({
    why,
    spare: leaseSpare ?? asked.spare,
    reason: { kind: 'failedRehearsal', error: why },
  }))
  const mistakes = asked.mistakes.map((why): Fault => ({
    why,
    spare: undefined,
    reason: { kind: 'fencingMistake', mistake: why },
  }))
  const all = [...mistakes, ...tried, ...rehearsed]
  // The last real method must stay: the others are to be removed too, and a controller needs one.
  const isLast = listMethods(facts, node).filter(method => !fencesNothing(method)).length < 2
  return {
    withoutSpare: all.flatMap(({ why, spare, reason }) =>
      spare === undefined
        ? { ...aboutFencing(id), why, remedy, reason, gist: `${id} could not be fenced` }
        : [],
    ),
    withSpare: all.flatMap(({ why, spare, reason }) =>
      spare === undefined
        ? []
        : {
            ...aboutFencing(id),
            why: `${why}. ${spare}`,
            remedy:
              forHadoop ??
              (isLast
                ? correct + IF_OUTDATED
                : `correct this method too, or remove it from dfs.ha.fencing.methods${'by' in reason ? IF_OUTDATED : ''}`),
          },
    ),
  }
}

/** Returns the advice on a failing method, if Hadoop's controller would run that method. */
function adviseForHadoop(
  facts: NameserviceFacts,
  { id, fencing: { hadoop } }: NameNodeFacts,
): string | undefined {
  const by = facts.nameNodes.find(one => (hadoop ? one.id === hadoop.by : one.id !== id))
  if (by === undefined || !(hadoop || runsJava(facts, 'zkfc', by.host))) return undefined
  const correct = hadoop?.keyFault
    ? `create a key with ${CREATE_KEY_FOR_HADOOP}, add FILE.pub to authorized_keys on the hosts of the other NameNodes, and name only FILE in dfs.ha.fencing.ssh.private-key-files`
    : 'correct this cause, or dfs.ha.fencing.methods'
  const when = listActive(facts).includes(by) ? `, so restart it once ${by.id} is a standby` : ''
  return `on ${by.host}: ${correct}. Hadoop's controller reads changed settings only at its start${when}: ${commandToRestart(facts, 'zkfc', by.host)}`
}

/** Reports a key with which Hadoop's `sshfence` can log in only if sshd still accepts SHA-1. */
function doubtKey(facts: NameserviceFacts, node: NameNodeFacts): readonly Found[] {
  const { kind, why = '', path = '' } = node.fencing.hadoop?.keyFault ?? {}
  if (kind !== 'needsSha1') return []
  const test = cmd`ssh -o PubkeyAcceptedKeyTypes=ssh-rsa -i ${shellWord(path)} ${node.host} true`
  const remedy = `${test} shows whether that sshd accepts the key. If not, ${adviseForHadoop(facts, node)}`
  return [{ ...aboutFencing(node.id), why, remedy }]
}

function missFuser({ fencing: { hadoop } }: NameNodeFacts): readonly Found[] {
  if (!hadoop?.lacksFuser) return []
  const why = "this host has no fuser, which Hadoop's sshfence runs on the host that it fences"
  const remedy = 'install the package psmisc on the hosts of all NameNodes'
  return [{ ...aboutFencing(hadoop.by), why, remedy }]
}

/** Reports the mistakes that a script may survive, such as a byte order mark. */
function findFlaws(
  { nameNodes }: NameserviceFacts,
  { id, fencing: { tried = [] } }: NameNodeFacts,
): readonly Found[] {
  const rehearsals = [
    ...tried.map(({ flaw }) => ({ flaw, where: 'this host' })),
    ...collectProofs(nameNodes, id).map(({ flaw, by }) => ({ flaw, where: `the host of ${by}` })),
  ]
  return rehearsals.flatMap(({ flaw, where }) => {
    const remedy = `correct the script on ${where}. This warning ends with the next rehearsal`
    return flaw === undefined ? [] : { ...aboutFencing(id), why: flaw, remedy }
  })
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
  return `${method} was last tried ${ago}, by the controller of ${by}: no later rehearsal has finished`
}
