/**
 * Corrects the advice if whole hosts are silent. Each rule sees only its own components, and would
 * advise restarting daemons that cannot be reached, or that are working.
 */
import { causeOf, controllerName, hostOf, isLate } from './answers.ts'
import type { Answer, HostFacts } from './facts.ts'
import { CUT_OFF, type Finding } from './findings.ts'
import { ADVICE_ON_SILENT_PODS, adviseOnUnreachedPod, podOf, runsInPods } from './pods.ts'
import type { View } from './view.ts'

interface Component {
  /** The name by which findings refer to the component. */
  readonly about: string
  readonly address: string
  readonly answer: Answer<unknown>
}

/** The rules that advise starting or restarting one component that does not answer. */
const RESTART_RULES: ReadonlySet<string> = new Set([
  'namenode-down',
  'active-without-controller',
  'controller-down',
  'coordination-server-down',
  'journalnode-down',
])

/** Keeps every finding and its severity, so that the verdict stays true. */
export function explainSilentHosts(view: View, findings: readonly Finding[]): readonly Finding[] {
  const others = (view.hosts ?? []).filter(({ isLocal }) => !isLocal)
  const silent = others.filter(host => listComponents(view, host).every(isUnreached))
  if (silent.length === 0 || findings[0]?.rule === CUT_OFF.rule) return findings
  if (silent.length === others.length) return explainCutOff(view, silent, findings)
  return silent.reduce((all, host) => explainSilentHost(view, host, all), findings)
}

function explainCutOff(
  view: View,
  silent: readonly HostFacts[],
  findings: readonly Finding[],
): readonly Finding[] {
  const [worst] = findings
  if (worst === undefined) return findings
  const local = (view.hosts ?? [])
    .filter(({ isLocal }) => isLocal)
    .flatMap(host => listComponents(view, host))
  const names = silent.map(host => host.names[0]).join(', ')
  const cutOff: Finding = {
    rule: 'host-cut-off',
    severity: worst.severity,
    about: 'this host',
    why: `it is probably cut off from the network${silent.length === 1 ? ', or the other host is down' : ''}: nothing answers on ${names}. The findings below show only what this host sees`,
    remedy: runsInPods(view)
      ? ADVICE_ON_SILENT_PODS
      : `run baton status on another host, and check the network of this one. If you cannot log in to ${names} from elsewhere either, check the power and the network there`,
    never:
      'kill or restart anything on another host because of this report: it may be serving clients',
  }
  const isSafe = (finding: Finding): boolean =>
    finding.rule === 'frozen' || advisesRestart(finding, local)
  const remedy = `first run baton status ${runsInPods(view) ? 'in another pod' : 'on another host'}`
  return [cutOff, ...findings.map(one => (isSafe(one) ? one : { ...one, remedy }))]
}

function explainSilentHost(
  view: View,
  host: HostFacts,
  findings: readonly Finding[],
): readonly Finding[] {
  const components = listComponents(view, host)
  const first = findings.find(one => advisesRestart(one, components))
  // A single silent daemon says nothing about its host, because it may just hang.
  if (first === undefined || components.length < 2) return findings
  const [name = ''] = host.names
  const pod = podOf(view, name)
  const silent: Finding = {
    rule: 'host-silent',
    severity: first.severity,
    about: name,
    why: `that ${pod ? 'pod' : 'host'} is down or cut off: none of its ${components.length} daemons answers`,
    remedy: pod
      ? adviseOnUnreachedPod(pod)
      : `check the power and the network of ${name}. If both work, check that its name resolves here, and run baton status there`,
  }
  const remedy = `first bring ${name} back`
  return findings.flatMap(one => {
    if (!advisesRestart(one, components)) return [one]
    return [...(one === first ? [silent] : []), { ...one, remedy }]
  })
}

function advisesRestart({ rule, about }: Finding, components: readonly Component[]): boolean {
  return RESTART_RULES.has(rule) && components.some(one => one.about === about)
}

/** True if nothing came back from the host of a component, not even a refusal. */
function isUnreached({ answer }: Component): boolean {
  return isLate(answer) || causeOf(answer) === 'unreachable'
}

function listComponents(view: View, { names }: HostFacts): readonly Component[] {
  const { nameNodes, coordinationServers, journalNodes = [] } = view
  return [
    ...nameNodes.flatMap(({ id, address, status, controller }) => [
      { about: id, address, answer: status },
      ...(controller ? [{ about: controllerName(id), address, answer: controller.answer }] : []),
    ]),
    ...[...coordinationServers, ...journalNodes].map(({ address, answer }) => ({
      about: address,
      address,
      answer,
    })),
  ].filter(({ address }) => names.includes(hostOf(address)))
}
