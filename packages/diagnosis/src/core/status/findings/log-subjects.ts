/** Says whose logs belong to a finding. No rule has to know about logs: its subjects decide. */
import {
  about,
  includesDaemon,
  isAbout,
  named,
  type Named,
  type SubjectRef,
} from '../../subjects.ts'
import { hostOf, portOf, valueOf } from '../../facts/answers.ts'
import { hasRival } from '../advice/commands.ts'
import { listDaemons, locate, type AskedDaemon } from '../evidence/daemons.ts'
import { findBlockedUploader } from '../evidence/evidence.ts'
import type { Daemon, NameNodeFacts, NameserviceFacts, Unit } from '../../facts/facts.ts'
import { ruleOf, type Finding } from '../rules/index.ts'

export interface LogSubject extends Named {
  readonly daemon: Daemon | 'datanode'
  /** The daemon in words, such as `controller of nn1`. */
  readonly name: string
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
  const wanted = listWanted(facts, finding)
  if (wanted.length === 0) return []
  const members = listDaemons(facts)
  // This host gets no answers. Its own daemons may have logged why.
  if (isAbout(finding, 'thisHost'))
    return members.map(member => toSubject(facts, members, member)).filter(one => one.isLocal)
  const chosen = members.filter(({ subject }) => wanted.some(one => includesDaemon(one, subject)))
  const subjects = chosen.map(member => toSubject(facts, members, member))
  const needsDataNodes = chosen.some(
    ({ daemon, node }) => daemon === 'namenode' && node && lacksDataNodes(facts, node),
  )
  return needsDataNodes ? [...subjects, localDataNode(facts)] : subjects
}

/** Returns the subjects whose logs may explain a finding. */
function listWanted(facts: NameserviceFacts, finding: Finding): readonly SubjectRef[] {
  const { rule, severity, subjects, fencingOf } = finding
  const { logs, isAboutSetup } = ruleOf(finding)
  const id = subjects[0]?.id ?? ''
  // An overdue checkpoint sends the operator to the standby's host, which may see only this notice.
  const uploader = rule === 'not-told' ? findBlockedUploader(facts, id) : undefined
  if (uploader !== undefined) return [{ kind: 'namenode', id: uploader.id }]
  if (severity === 'notice' || logs === 'none' || isAboutSetup) return []
  const listOthers = (kind: Daemon): readonly SubjectRef[] =>
    facts.nameNodes.filter(one => one.id !== id).map(one => ({ kind, id: one.id }))
  if (logs === 'standbys') return listOthers('namenode')
  if (logs === 'controllers') return [...subjects, { kind: 'zkfc', id: null }]
  return fencingOf === undefined ? subjects : listOthers('zkfc')
}

function toSubject(
  facts: NameserviceFacts,
  members: readonly AskedDaemon[],
  { daemon, name, address, answer, subject }: AskedDaemon,
): LogSubject {
  const { hosts = [], setup } = facts
  const factsOf = (at: string) => hosts.find(({ names }) => names.includes(hostOf(at)))
  const host = hostOf(address)
  const { isLocal = false, ips = [] } = factsOf(address) ?? {}
  const local = members.filter(one => one.daemon === daemon && factsOf(one.address)?.isLocal)
  const isOnly = (list: readonly AskedDaemon[]): boolean => list.length === 1
  const found = setup?.units[daemon]
  const hasUnit = found?.host === host && isOnly(local.filter(one => hostOf(one.address) === host))
  const unit = hasUnit && !found.isUnused ? found : undefined
  const isDistinct = (isOnly(local) || unit !== undefined) && !hasRival(facts, daemon, host)
  return {
    daemon,
    name,
    ...named([subject]),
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
function localDataNode(facts: NameserviceFacts): LogSubject {
  const here = { host: 'this host', isLocal: true, isDistinct: true, port: undefined, ips: [] }
  return {
    daemon: 'datanode',
    name: 'DataNode',
    ...locate(facts, about('datanode')),
    ...here,
    isSilent: false,
    unit: facts.setup?.units.datanode,
  }
}
