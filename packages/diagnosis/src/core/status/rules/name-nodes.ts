import { cmd } from '@baton/runtime'
import { about } from '../../subjects.ts'
import { findOwnAction } from '../evidence/actions.ts'
import {
  causeOf,
  describeAbsence,
  findAddresses,
  hostOf,
  isBusy,
  isRefused,
  isUnresolved,
  listActive,
  listPossibleStandbys,
  reportOf,
  valueOf,
  whyNot,
} from '../../facts/answers.ts'
import { startCommandFor } from '../advice/commands.ts'
import { adviseOnRefusal, isDenied } from '../evidence/denials.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { podOf } from '../../facts/pod-names.ts'
import { isExplained } from './outage.ts'
import { LASTING_FAULT, defineRules, errorIfNoCandidate, type Found } from './rule.ts'
import { adviseOnSilence, answersItsController } from './silent-name-node.ts'
import { ADVICE_TO_DUMP, lacksDump } from './stalls.ts'

const isOnlyBusy = (node: NameNodeFacts): boolean => isBusy(node) && !node.service?.stall

export const NAMENODE_RULES = defineRules([
  {
    name: 'namenode-down',
    severity: errorIfNoCandidate,
    check: false,
    stopsSwitchover: 'ifError',
    find: facts =>
      listPossibleStandbys(facts)
        .filter(({ id, status }) => status.kind !== 'answered' && !isExplained(facts, id))
        .filter(({ status }) => !isDenied(facts, status))
        .map(node => ({
          ...about('namenode', node.id),
          why: describeSilence(node),
          remedy: adviseRecovery(facts, node),
          gist: `${node.id} ${describeState(facts, node)}`,
        })),
  },
  {
    name: 'namenode-busy',
    severity: facts => {
      const busy = listActive(facts).find(isOnlyBusy)
      if (busy === undefined) return 'notice'
      // Only Baton's controller would say if this had lasted too long to be ordinary work.
      return reportOf(busy.controller) === undefined ? 'unclear' : 'warning'
    },
    check: false,
    stopsSwitchover: 'byOwnCheck',
    find: facts => facts.nameNodes.filter(isOnlyBusy).map(node => explainBusy(facts, node)),
  },
  {
    name: 'unhealthy',
    severity: errorIfNoCandidate,
    check: 'notice',
    stopsSwitchover: 'ifError',
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id, host, health }) => {
        const problem = valueOf(health) ?? ''
        if (problem === '') return []
        const remedy = `correct this on ${host}. Until then, its controller takes no part in the election`
        const why = `it reports that it is not healthy: ${problem}`
        return [{ ...about('namenode', id), why, remedy, gist: `${id} is not healthy` }]
      }),
  },
  {
    name: 'wrong-address',
    ...LASTING_FAULT,
    find: facts =>
      facts.nameNodes
        .filter(({ rightAddress }) => rightAddress !== undefined)
        .map(({ id, address, rightAddress }) => ({
          ...about('namenode', id),
          why: `it does not answer at ${address}, the address in the configuration of this host. Its controller reaches it at ${rightAddress}, and says that it is healthy`,
          remedy: `do not start anything. Correct dfs.namenode.rpc-address.${facts.nameservice}.${id} (or servicerpc-address) in hdfs-site.xml of this host`,
        })),
  },
])

function explainBusy(facts: NameserviceFacts, node: NameNodeFacts): Found {
  const { id, handlers } = node
  const wait = 'check again in a minute. If this lasts,'
  const readLog = `${wait} look for long locks in the log of ${id}`
  if (!listActive(facts).includes(node)) {
    const why = 'it is busy, as while it loads edits, so calls and a takeover have to wait'
    return { ...about('namenode', id), why, remedy: readLog }
  }
  const busy = {
    ...about('namenode', id),
    why: 'it is busy, so calls have to wait',
    gist: `${id} is busy`,
  }
  if (handlers !== undefined) {
    const remedy = `${wait} repair any script, disk or service for which the handlers wait. If they run an operation, the audit log shows who calls it`
    return { ...busy, why: `${busy.why}: ${handlers}`, remedy }
  }
  if (lacksDump(facts, node)) return { ...busy, remedy: `${wait} ${ADVICE_TO_DUMP}` }
  return {
    ...busy,
    remedy: `${wait} run ${cmd`jstack PID`} on ${node.host}, which shows where the calls wait`,
  }
}

function describeState({ setup }: NameserviceFacts, node: NameNodeFacts): string {
  if (!isRefused(node.status) || answersItsController(node)) return 'does not answer'
  const unit = setup?.units.namenode
  const isStarting =
    causeOf(node.lastTxid) === 'starting' || (unit?.host === node.host && unit.state === 'starting')
  return isStarting ? 'is starting' : describeAbsence(node.status)
}

function describeSilence(node: NameNodeFacts): string {
  const silence = `the NameNode at ${node.address} does not report its state: ${whyNot(node.status)}`
  const kill = findOwnAction(node, 'kill')
  if (kill === undefined) return silence
  return `${kill.when}, ${kill.text}. The log of ${node.id} has no trace of that. Now ${silence}`
}

function adviseRecovery(facts: NameserviceFacts, node: NameNodeFacts): string {
  const { id, host, address, status } = node
  if (status.kind === 'withheld') return adviseOnRefusal(facts, status)
  const elsewhere = findAddresses(facts.nameNodes, id)?.address ?? address
  const unresolved = facts.journalNodes?.find(({ answer }) => isUnresolved(answer))
  const first =
    unresolved && isRefused(status) && !podOf(facts, host)
      ? `first make sure that ${hostOf(unresolved.address)} resolves on ${host}, because a NameNode needs the names of all JournalNodes to start. Then, `
      : ''
  if (elsewhere === address) return first + adviseOnSilence(facts, node)
  const otherwise = podOf(facts, host)
    ? `Otherwise the other pods still have older site files: ${cmd`kubectl rollout status statefulset`} waits until they are replaced`
    : `Otherwise, on ${host}: ${startCommandFor(facts, node)}, and restart all controllers`
  return `the controllers expect it at ${elsewhere}. If that is right, correct hdfs-site.xml of this host. ${otherwise}`
}
