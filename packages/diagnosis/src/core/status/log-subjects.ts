/** Says whose logs belong to a finding. No rule has to know about logs: its `about` decides. */
import { controllerName, hostOf, portOf, valueOf } from './answers.ts'
import { findBlockedUploader } from './evidence.ts'
import type { Daemon, NameNodeFacts, NameserviceFacts, Unit } from './facts.ts'
import { CUT_OFF } from './findings.ts'
import { ruleOf, type Finding } from './rules/index.ts'
import { listSubjects, type Subject } from './subjects.ts'

export interface LogSubject {
  readonly daemon: Daemon | 'datanode'
  /** The daemon in words, such as `controller of nn1`. */
  readonly name: string
  /** The `about` of a finding that concerns only this daemon. */
  readonly about: string
  readonly host: string
  readonly isLocal: boolean
  /** True if the daemon was asked, and has not answered. */
  readonly isSilent: boolean
  /** True unless this host has several daemons of this kind, whose files cannot be told apart. */
  readonly isDistinct: boolean
  readonly port: number | undefined
  readonly ips: readonly string[]
  readonly unit: Unit | undefined
}

export function findLogSubjects(facts: NameserviceFacts, finding: Finding): readonly LogSubject[] {
  // The advice for a pod names `kubectl logs`.
  if (facts.kubernetes !== undefined) return []
  const abouts = listAbouts(facts, finding)
  if (abouts.length === 0) return []
  const members = listSubjects(facts)
  // This host gets no answers. Its own daemons may have logged why.
  if (finding.about === CUT_OFF.about)
    return members.map(member => toSubject(facts, members, member)).filter(one => one.isLocal)
  const named = members.filter(member => member.abouts.some(name => abouts.includes(name)))
  const subjects = named.map(member => toSubject(facts, members, member))
  const needsDataNodes = facts.nameNodes.some(
    node => named.some(({ name }) => name === node.id) && lacksDataNodes(facts, node),
  )
  return needsDataNodes ? [...subjects, localDataNode(facts)] : subjects
}

/** Returns the daemons whose logs may explain a finding, in the words of `about`. */
function listAbouts(facts: NameserviceFacts, finding: Finding): readonly string[] {
  const { rule, severity, about, fencingOf } = finding
  const { logs, isAboutSetup } = ruleOf(finding)
  // An overdue checkpoint sends the operator to the standby's host, which may see only this notice.
  const uploader = rule === 'not-told' ? findBlockedUploader(facts, about) : undefined
  if (uploader !== undefined) return [uploader.id]
  if (severity === 'notice' || logs === 'none' || isAboutSetup) return []
  const othersThan = (id: string) => facts.nameNodes.map(one => one.id).filter(one => one !== id)
  if (logs === 'standbys') return othersThan(about)
  const abouts = about.split(', ')
  if (logs === 'controllers') abouts.push('controllers')
  return fencingOf === undefined
    ? abouts
    : [...abouts, ...othersThan(fencingOf).map(controllerName)]
}

function toSubject(
  { hosts = [], setup }: NameserviceFacts,
  members: readonly Subject[],
  { daemon, name, address, answer, abouts: [about] }: Subject,
): LogSubject {
  const factsOf = (at: string) => hosts.find(({ names }) => names.includes(hostOf(at)))
  const host = hostOf(address)
  const { isLocal = false, ips = [] } = factsOf(address) ?? {}
  const local = members.filter(one => one.daemon === daemon && factsOf(one.address)?.isLocal)
  const isOnly = (list: readonly Subject[]): boolean => list.length === 1
  const found = setup?.units[daemon]
  const hasUnit = found?.host === host && isOnly(local.filter(one => hostOf(one.address) === host))
  const unit = hasUnit && !found.isUnused ? found : undefined
  const isDistinct = isOnly(local) || unit !== undefined
  return {
    daemon,
    name,
    about,
    host,
    isLocal,
    isSilent: answer.kind === 'silent',
    isDistinct,
    port: Number(portOf(address)),
    ips,
    unit,
  }
}

/** True if a NameNode waits in safe mode, or hears fewer DataNodes than it should. */
function lacksDataNodes({ nameNodes }: NameserviceFacts, node: NameNodeFacts): boolean {
  if (valueOf(node.safeMode)) return true
  if (node.dataNodes === undefined) return false
  const { heardCount, liveCount } = node.dataNodes
  const isBehind = nameNodes.some(({ dataNodes }) => (dataNodes?.heardCount ?? 0) > heardCount)
  return heardCount === 0 || heardCount < liveCount || isBehind
}

/** The configuration does not say which hosts have a DataNode, so this host may have none. */
function localDataNode({ setup }: NameserviceFacts): LogSubject {
  const here = { host: 'this host', isLocal: true, isDistinct: true, port: undefined, ips: [] }
  return {
    daemon: 'datanode',
    name: 'DataNode',
    about: 'DataNode',
    ...here,
    isSilent: false,
    unit: setup?.units.datanode,
  }
}
