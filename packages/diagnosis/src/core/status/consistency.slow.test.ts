import fc from 'fast-check'
import { expect, test } from 'vitest'
import { findCause, listCauses } from '../findings.ts'
import type { NameserviceFacts } from '../facts/facts.ts'
import { buildStatus, type StatusJson } from './verdict/status.ts'
import { EXIT_CODES } from './verdict/verdict.ts'
import {
  answered,
  clusters,
  election,
  FAULTS,
  journal,
  late,
  refused,
  report,
  serving,
  state,
} from '../../../test/generated-clusters.ts'
import { asPiped } from '../../../../runtime/test/as-piped.ts'

/* Generates clusters in which a few things are wrong, and checks that no report contradicts itself. */

const has = ({ findings }: StatusJson, ...severities: string[]): boolean =>
  findings.some(({ severity }) => severities.includes(severity))
const countOf = (list, isIt): number => list.filter(isIt).length
const adviceOf = ({ findings }: StatusJson): string =>
  findings.map(({ remedy }) => remedy).join('\n')
const saysNobody = ({ verdict }: StatusJson): boolean =>
  verdict.survival.startsWith('No standby can take over')

/** Pairs of a warning, and the advice that must not stand on the same screen without a condition. */
const FORBIDDEN = [
  [/^fail over(?: before|,| or)/, /^(?!once ).*baton (?:switchover|haadmin -failover)/],
  [/^kill or restart anything on another host/, /on (?:nn|zk|jn)[23]: (?:kill|systemctl)/],
  [/^(?:stop|restart) (?!a working|the active NameNode)/, /systemctl restart/],
] as const

/** Each entry returns true if the report keeps the rule that its name states. */
const RULES: Record<string, (status: StatusJson, facts) => boolean> = {
  'the exit code is 0 exactly if nothing worse than a warning was found': status =>
    (EXIT_CODES[status.verdict.outcome] === 0) === !has(status, 'critical', 'error', 'unclear'),
  'the exit code is 2 exactly if not one NameNode is active': ({ verdict, nameNodes, findings }) =>
    findings[0]?.rule === 'nothing-answers' ||
    (EXIT_CODES[verdict.outcome] === 2) === (countOf(nameNodes, n => n.state === 'active') !== 1),
  'green needs two JournalNodes that accept edits, and two that accept a new writer': status => {
    const accepting = (...faults) =>
      countOf(status.journalNodes, n => n.lastTxid && !n.faults.some(f => faults.includes(f)))
    const least = Math.min(accepting(...FAULTS.slice(1)), accepting(...FAULTS.slice(0, 3)))
    return status.verdict.outcome !== 'ready' || least >= 2
  },
  'green needs two coordination servers with room on their disks': status =>
    status.verdict.outcome !== 'ready' ||
    countOf(status.coordinationServers, s => s.isDiskFull || s.isDiskHung) < 2,
  'the estimate promises a takeover only if the verdict allows one': status =>
    !/takes over in/.test(status.hostLoss?.text ?? '') ||
    (EXIT_CODES[status.verdict.outcome] < 2 && !saysNobody(status)),
  'the estimate promises a takeover only if the members on the other two hosts work': status => {
    const lost = status.nameNodes.findIndex(({ state }) => state === 'active')
    return (
      status.hostLoss?.outcome !== 'covered' ||
      (status.coordinationServers.every(
        (s, at) => at === lost || (s.mode && !s.isDiskFull && !s.isDiskHung),
      ) &&
        status.journalNodes.every(
          (n, at) =>
            at === lost || (n.lastTxid && !n.faults.some(fault => fault.startsWith('disk'))),
        ))
    )
  },
  'no advice promises a takeover that the verdict rules out': status =>
    !saysNobody(status) || !/nn\d takes? over (?:by itself|and begin)/.test(adviceOf(status)),
  'no finding rules out a takeover that the verdict promises': ({ verdict, findings }) =>
    !/^nn\d (?:can take|takes|is about to take) over/.test(verdict.survival) ||
    findings.every(({ why }) => !/no other can take over|No failover|cannot be replaced/.test(why)),
  'a verdict against a takeover gives the reason': ({ verdict }) =>
    verdict.survival !== 'No standby can take over',
  'a component is called down only if it refuses connections': ({ verdict }, facts) =>
    facts.nameNodes.every(
      ({ id, status, controller }) =>
        (status === refused || !new RegExp(`(?<!of )${id} is down`).test(verdict.text)) &&
        (controller.answer === refused || !verdict.text.includes(`of ${id} is down`)),
    ),
  'the coordination service is called down only if two servers certainly do not serve': (
    { verdict },
    { coordinationServers: servers },
  ) =>
    !verdict.text.includes('service is down') ||
    countOf(
      servers,
      s => s.answer === late || (s.answer === serving && !s.isDiskFull && !s.isDiskHung),
    ) < 2,
  'late JournalNodes alone never mean that the NameNode cannot write': ({ verdict }, facts) =>
    !verdict.text.includes('but cannot write') ||
    countOf(facts.journalNodes, n => n.answer === late || n.answer.value?.faults.length === 0) < 2,
  'no advice starts a server or a JournalNode that answers': (status, facts) =>
    [...facts.coordinationServers, ...facts.journalNodes].every(
      ({ address, answer }) =>
        answer.kind !== 'answered' ||
        !new RegExp(`systemctl start [^;\\n]*${address}`).test(adviceOf(status)),
    ),
  'no advice kills a NameNode that its controller has not given up': ({ findings }, facts) =>
    facts.nameNodes.every(({ id, controller: { answer } }) => {
      const mayBeHealthy = answer.value?.health.state === 'healthy' && !answer.value.silence
      return !mayBeHealthy || !findings.some(one => one.about === id && one.remedy.includes('kill'))
    }),
  'a kill needs a proof, or a look at the log': ({ findings }, facts) =>
    facts.nameNodes.every(
      ({ id, controller }) =>
        controller.answer.value?.silence?.isProven ||
        findings.every(one => one.about !== id || !/(?<!none of these): kill/.test(one.remedy)),
    ),
  'advice refers to the problems below only if the screen has some': ({ findings }) =>
    listCauses(findings).every(
      ({ remedy }, at, shown) =>
        !remedy.includes(' below') ||
        shown.slice(at + 1).some(({ severity }) => severity !== 'notice'),
    ),
  'each consequence names a cause that is no consequence itself': ({ findings }) =>
    findings.every(one => !one.causedBy || findCause(findings, one)?.causedBy === undefined) &&
    findings.every(one => !one.causedBy || findCause(findings, one) !== undefined),
  'the screen begins with the worst severity, and hides no warning': ({ findings, verdict }) => {
    const shown = listCauses(findings)
    return (
      (shown[0]?.severity ?? null) === verdict.severity &&
      findings.every(({ never }) => !never || shown.some(one => one.never?.includes(never)))
    )
  },
  'no advice on the screen only points to another finding about the same host': ({ findings }) =>
    listCauses(findings).every(({ remedy }) => !/^first (?:bring|run baton status)/.test(remedy)),
  'no advice asks for what another finding forbids': ({ findings }) =>
    FORBIDDEN.every(
      ([warning, advice]) =>
        !findings.some(({ never = '' }) => warning.test(never)) ||
        !listCauses(findings).some(({ remedy }) => advice.test(remedy)),
    ),
  'no advice sends the reader to this host': status =>
    !/(?:status`? on|quotes on|check that) (?:\w+ or )*(?:nn|zk|jn)1\b|on the host of a NameNode|undefined/.test(
      adviceOf(status),
    ),
  'no advice formats a NameNode': status => !/-format\b/.test(adviceOf(status)),
  'no advice both ends a pause and repeats it': status =>
    !/end the pause/.test(adviceOf(status)) || !/^repeat baton pause/m.test(adviceOf(status)),
  'no advice moves the role while the verdict rules that out': status =>
    !/JournalNodes|coordination service|is down|does not answer/.test(status.verdict.survival) ||
    !saysNobody(status) ||
    status.findings.every(({ remedy }) => !/^(?!once ).*baton switchover/.test(remedy)),
  'no advice rolls the edit log while the active NameNode cannot write': status =>
    !/unable to write|cannot write/.test(status.verdict.serving) ||
    !adviceOf(status).includes('-rollEdits'),
}

const IS_FULL = import.meta.env.MODE === 'full'

test('the verdict, the findings, the estimate and the exit code of one report are consistent', () => {
  const isConsistent = fc.property(clusters, facts => {
    const status = asPiped(buildStatus(facts))
    const broken = Object.keys(RULES).filter(name => !RULES[name]?.(status, facts))
    if (broken.length > 0)
      expect.fail(`${broken.join('; ')}\n${status.verdict.text}\n${adviceOf(status)}`)
  })
  fc.assert(isConsistent, IS_FULL ? { numRuns: 100_000 } : { seed: 1, numRuns: 700 })
})

/** Restores the components that a finding names, as an operator does who follows its advice. */
function repair(facts, { rule, about }) {
  const isHost = ['host-silent', 'host-stopped'].includes(rule)
  const names = (number, ...subjects) =>
    rule === 'host-cut-off' || (isHost ? about === `nn${number}` : subjects.includes(about))
  const restore = (members, group, answer) =>
    members.map(({ address, sharesHostWith, ...rest }, at) => {
      return { address, sharesHostWith, ...(names(at + 1, group, address) ? { answer } : rest) }
    })
  const nameNodes = facts.nameNodes.map(({ id, controller, fencing, ...node }, at) => ({
    ...{ id, controller, fencing, ...node },
    ...((names(at + 1, id, 'nn1, nn2') || rule === 'no-standby') && {
      ...{ status: state(at === 0 ? 'active' : 'standby') },
      ...{ health: answered(''), safeMode: answered('') },
      dataNodes: { liveCount: 3, heardCount: 3 },
    }),
    // A controller's report follows the state of its NameNode, and holds the pauses.
    ...((names(at + 1, `controller of ${id}`, id, 'ns') || rule === 'host-loss') && {
      controller: { ...controller, answer: report() },
    }),
    ...(about === `fencing of ${id}` && { fencing: { ...fencing, mistakes: [] } }),
  }))
  return {
    ...facts,
    nameNodes,
    coordinationServers: restore(facts.coordinationServers, 'coordination service', serving),
    journalNodes: restore(facts.journalNodes, 'JournalNodes', journal()),
    ...(/^(?:coordination service|controllers|nn1|this host)$/.test(about) && {
      election: election(),
    }),
  }
}

test('the advice ends: each screen names something that is really wrong, until nothing is', () => {
  const ends = fc.property(clusters, start => {
    let facts = start
    for (let round = 0; round < 6; round++) {
      const shown = listCauses(asPiped(buildStatus(facts)).findings)
      facts = shown.reduce(repair, facts)
      // The controllers make a NameNode active by themselves.
      if (shown.some(({ rule }) => rule === 'no-active')) facts = repair(facts, { about: 'nn1' })
    }
    expect(asPiped(buildStatus(facts)).findings).toEqual([])
  })
  fc.assert(ends, IS_FULL ? { numRuns: 10_000 } : { seed: 1, numRuns: 100 })
})

/** Moves a generated cluster into pods. Unlike hosts, pods have one kind of daemon each. */
function inPods(facts: NameserviceFacts): NameserviceFacts {
  const renamed = JSON.stringify(facts)
    .replaceAll(/"(nn|zk|jn)(\d):/g, '"$1-$2:')
    .replaceAll(/"host":"nn(\d)"/g, '"host":"nn-$1"')
  const pods = ['nn-1', 'nn-2', 'zk-1', 'zk-2', 'zk-3', 'jn-1', 'jn-2', 'jn-3']
  const hosts = pods.map(name => ({ names: [name], isLocal: name === 'nn-1' }))
  return { ...JSON.parse(renamed), hosts, adviceOnRights: '', kubernetes: { namespace: 'hdfs' } }
}

test('in a pod, no advice is meant for hosts, and none deletes a pod only because a daemon is silent', () => {
  const fitsPods = fc.property(clusters.map(inPods), facts => {
    for (const { rule, remedy } of asPiped(buildStatus(facts)).findings) {
      expect(remedy).not.toMatch(/systemctl|journalctl|--daemon|ZOO_CFG|power|firewall|its process/)
      expect(remedy).not.toMatch(
        /baton status on|: kubectl[^;]* on (?:nn|zk|jn)-\d|pod \S+ --force/,
      )
      if (/^(?:controller|journalnode|coordination-server)-down|without-controller/.test(rule))
        expect(remedy).not.toContain('delete pod')
    }
  })
  fc.assert(fitsPods, IS_FULL ? { numRuns: 5_000 } : { seed: 1, numRuns: 350 })
})
