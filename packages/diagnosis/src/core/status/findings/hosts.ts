/**
 * Adds one finding for a host on which no daemon answers, and marks the findings about its daemons
 * as consequences. Each rule sees only its own components, and would advise restarting daemons that
 * cannot be reached, or that are working.
 */
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { about, isAbout } from '../../subjects.ts'
import { causeOf, hostOf, isLate, isRefused } from '../../facts/answers.ts'
import { withCause } from './consequences.ts'
import { listDaemons, locate, type AskedDaemon } from '../evidence/daemons.ts'
import type { Daemon, HostFacts, NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { collectFindings, CUT_OFF } from './findings.ts'
import { findProcess } from '../advice/local-causes.ts'
import { findOutlivedLock } from '../advice/lock-holder.ts'
import { podOf, runsInPods } from '../../facts/pod-names.ts'
import { ADVICE_ON_SILENT_PODS, adviseOnUnreachedPod } from '../advice/pods.ts'
import type { Reasoned } from '../evidence/reasons.ts'
import { adviseWhileHostIsLost, findWaitForTakeover } from '../rules/outage.ts'
import { ruleOf, type Finding } from '../rules/index.ts'
import { adviseBeforeStart, explainUnresolved } from '../advice/silent-daemons.ts'

/** The rules that advise starting one silent component, in the order in which daemons start. */
const RESTART_RULES: readonly Finding['rule'][] = [
  'coordination-server-down',
  'journalnode-down',
  'namenode-down',
  'active-without-controller',
  'controller-down',
]

/** Keeps every finding and its severity, so that the verdict stays true. */
export function explainHosts(
  facts: NameserviceFacts,
  findings: readonly Finding[],
): readonly Finding[] {
  const { hosts = [] } = facts
  if (findings[0]?.rule === CUT_OFF.rule) return findings
  const others = hosts.filter(({ isLocal }) => !isLocal)
  const isSilent = (host: HostFacts): boolean => listComponents(facts, host).every(isUnreached)
  if (others.length > 0 && others.every(isSilent)) return explainCutOff(facts, others, findings)
  return hosts.reduce((all, host) => {
    const explain = isSilent(host) ? explainSilentHost : explainStoppedHost
    return explainLivingHost(facts, host, all) ?? explain(facts, host, all)
  }, findings)
}

function explainCutOff(
  facts: NameserviceFacts,
  silent: readonly HostFacts[],
  findings: readonly Finding[],
): readonly Finding[] {
  const [worst] = findings
  if (worst === undefined) return findings
  const local = (facts.hosts ?? [])
    .filter(({ isLocal }) => isLocal)
    .flatMap(host => listComponents(facts, host))
  const names = silent.map(host => host.names[0]).join(', ')
  const cutOff: Finding = {
    rule: 'host-cut-off',
    severity: worst.severity,
    ...locate(facts, about('thisHost')),
    why: `it is probably cut off from the network${silent.length === 1 ? ', or the other host is down' : ''}: nothing answers on ${names}`,
    remedy: runsInPods(facts)
      ? ADVICE_ON_SILENT_PODS
      : `run ${batonCmd('status')} on another host, and check the network of this one. If you cannot log in to ${names} from elsewhere either, check the power and the network there`,
    never:
      'kill or restart anything on another host because of this report: it may be serving clients',
    ...explainUnresolved(
      facts,
      silent.flatMap(host => listComponents(facts, host)),
    ),
  }
  const isSafe = (finding: Finding): boolean =>
    finding.rule === 'frozen' || advisesRestart(finding, local)
  const remedy = `first run ${batonCmd('status')} ${runsInPods(facts) ? 'in another pod' : 'on another host'}`
  return [
    cutOff,
    ...findings.map(one => {
      if (isSafe(one)) return one
      // The controller on this host has reported its fence, so that finding is certain.
      return one.rule === 'fencing-runs'
        ? { ...one, remedy }
        : withCause({ ...one, remedy }, cutOff)
    }),
  ]
}

/** If a lock shows that the host is up, the finding about the outage has the advice for it. */
function explainLivingHost(
  facts: NameserviceFacts,
  host: HostFacts,
  findings: readonly Finding[],
): readonly Finding[] | undefined {
  const lost = facts.nameNodes.filter(({ address }) => host.names.includes(hostOf(address)))
  const outage = findings.find(({ rule }) => rule === 'active-hangs' || rule === 'no-active')
  if (outage === undefined || !lost.some(node => findOutlivedLock(facts, node))) return undefined
  const components = listComponents(facts, host)
  const remedy = `first repair the path to ${host.names[0]}`
  return findings.map(one =>
    advisesRestart(one, components) || needsHostForRehearsal(facts, one, lost)
      ? withCause({ ...one, remedy }, outage)
      : one,
  )
}

function explainSilentHost(
  facts: NameserviceFacts,
  host: HostFacts,
  findings: readonly Finding[],
): readonly Finding[] {
  const components = listComponents(facts, host)
  const first = findings.find(one => advisesRestart(one, components))
  // A single silent daemon says nothing about its host, because it may just hang.
  if (first === undefined || components.length < 2) return findings
  // The findings about the single daemons have the advice for a known cause.
  if (components.some(({ answer }) => findProcess(facts, answer)?.fault)) return findings
  const [name = ''] = host.names
  const lost = facts.nameNodes.filter(one => components.some(({ node }) => node === one))
  const wait = findWaitForTakeover(facts, lost, findings)
  const { state, check: usual } = describeSilence(facts, host)
  const { why, remedy: check } = explainUnresolved(facts, components) ?? {
    why: `none of its ${components.length} daemons answers (${listNames(components)}): ${state}`,
    remedy: usual,
  }
  const silent: Finding = {
    rule: 'host-silent',
    severity: first.severity,
    ...locate(facts, about('host', name)),
    why,
    remedy: wait === undefined ? check : `${adviseWhileHostIsLost(facts, wait)}. Then ${check}`,
  }
  const remedy = `first bring ${name} back`
  return findings.flatMap(one => {
    if (one === wait) return [withCause(one, silent)]
    if (!advisesRestart(one, components) && !needsHostForRehearsal(facts, one, lost)) return [one]
    return [...(one === first ? [silent] : []), withCause({ ...one, remedy }, silent)]
  })
}

function describeSilence(
  facts: NameserviceFacts,
  { names: [name = ''], isLocal }: HostFacts,
): Readonly<Record<'state' | 'check', string>> {
  const pod = podOf(facts, name)
  if (isLocal && pod)
    return { state: 'this pod runs, but its daemons are silent', check: adviseOnUnreachedPod(pod) }
  if (isLocal) {
    const check = `on ${name}, check whether the processes are stopped (ps), whether the memory or a disk is exhausted, and the firewall. If they stay silent, restart these daemons`
    return {
      state: 'this host is up, so they may be suspended, short of resources, or behind a firewall',
      check,
    }
  }
  const check = pod
    ? adviseOnUnreachedPod(pod)
    : `check the power and the network of ${name}. If both work, check that its name resolves here, and run ${batonCmd('status')} there`
  return { state: `that ${pod ? 'pod' : 'host'} is down, or cut off from this one`, check }
}

/** True if a rehearsal of fencing cannot succeed, because it goes to or from a lost NameNode. */
function needsHostForRehearsal(
  { nameNodes }: NameserviceFacts,
  finding: Finding & Reasoned,
  lost: readonly NameNodeFacts[],
): boolean {
  const { rule, fencingOf, reason } = finding
  if (rule === 'fencing-not-tried')
    return nameNodes.every(node => node.id === fencingOf || lost.includes(node))
  if (!ruleOf(finding).isAboutRehearsal || reason?.kind === 'fencingMistake') return false
  return lost.some(({ id }) => id === fencingOf)
}

/** Joins the advice for a host that is up but refuses all connections, as after a reboot. */
function explainStoppedHost(
  facts: NameserviceFacts,
  host: HostFacts,
  findings: readonly Finding[],
): readonly Finding[] {
  const components = listComponents(facts, host)
  const stopped = findings.filter(one => advisesRestart(one, components))
  const [first, second] = stopped
  const isStopped =
    stopped.length === components.length && components.every(({ answer }) => isRefused(answer))
  if (first === undefined || second === undefined || !isStopped) return findings
  const [name = ''] = host.names
  // One look at the host tells the causes apart for all its daemons.
  const doubt = podOf(facts, name)
    ? ''
    : adviseBeforeStart(
        facts,
        components.map(({ answer }) => answer),
      )
  const checked = { ...facts, isHostChecked: true }
  const starts = collectFindings(checked).filter(one => advisesRestart(one, components))
  const steps = RESTART_RULES.flatMap(rule => starts.filter(one => one.rule === rule))
  const refusal = `none of its ${components.length} daemons accepts connections (${listNames(components)})`
  const cause: Finding = {
    rule: 'host-stopped',
    severity: first.severity,
    ...locate(facts, about('host', name)),
    // A Service without a pod refuses too.
    why: podOf(facts, name)
      ? `that pod may be starting or missing, because ${refusal}`
      : `that host is up, but ${refusal}`,
    remedy: doubt + [...new Set(steps.map(({ remedy }) => remedy))].join('. Then '),
  }
  return findings.flatMap(one => {
    if (!stopped.includes(one)) return [one]
    return [withCause(one, cause), ...(one === first ? [cause] : [])]
  })
}

const NOUNS: Readonly<Partial<Record<Daemon, string>>> = {
  zkfc: 'its controller',
  server: 'a coordination server',
  journalnode: 'a JournalNode',
}

function listNames(components: readonly AskedDaemon[]): string {
  return components.map(({ daemon, name }) => NOUNS[daemon] ?? name).join(', ')
}

function advisesRestart(finding: Finding, components: readonly AskedDaemon[]): boolean {
  if (!RESTART_RULES.includes(finding.rule)) return false
  return components.some(({ subject }) => isAbout(finding, subject.kind, subject.id))
}

/** True if nothing came back from the host of a component, not even a refusal. */
function isUnreached({ answer }: AskedDaemon): boolean {
  return isLate(answer) || causeOf(answer) === 'unreachable'
}

/** Lists the daemons of a host, with its JournalNodes last. */
function listComponents(facts: NameserviceFacts, { names }: HostFacts): readonly AskedDaemon[] {
  const isLast = ({ daemon }: AskedDaemon): number => Number(daemon === 'journalnode')
  return listDaemons(facts)
    .filter(({ subject }) => names.includes(subject.host ?? ''))
    .toSorted((one, other) => isLast(one) - isLast(other))
}
