/**
 * Gives each finding the adverse facts about its daemons. The rules choose only the advice, so a fact
 * is shown whichever rule has fired, also for a fault that no rule knows.
 */
import { isWebRefusal } from '@baton/hadoop'
import { timeOfDay, WITHHELD_OUTPUT } from '@baton/zkfc'
import type { AdverseFact } from '../../findings.ts'
import { about, includesDaemon, isAbout, named } from '../../subjects.ts'
import { hostOf, isUnresolved, listProblems, portOf, ownReportOf } from '../../facts/answers.ts'
import { listDaemons, locate, type AskedDaemon } from '../evidence/daemons.ts'
import { findHost } from '../evidence/evidence.ts'
import { findLocalUnit } from '../advice/local-causes.ts'
import { failuresIn } from '../rules/failed-activation.ts'
import type { Finding } from '../rules/index.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'

type Read = (daemon: AskedDaemon, facts: NameserviceFacts) => readonly string[]

/** A fact that may explain another one comes before it. */
const READERS: readonly (readonly [AdverseFact['kind'], Read])[] = [
  ['process', readProcess],
  ['port', readPort],
  ['port', readConnectionLimit],
  ['controller', readExit],
  ['obstacle', readObstacles],
  ['controller', readHealth],
  ['controller', readProblems],
  ['command', readFailure],
  ['output', readOutput],
  ['unit', readUnit],
]

export function withAdverseFacts(
  facts: NameserviceFacts,
  { quoted: all = [], ...finding }: Finding,
): Finding {
  const daemons = listDaemons(facts).filter(daemon => concerns(facts, finding, daemon))
  const adverse = [
    ...(daemons.some(({ answer }) => isUnresolved(answer)) ? [describeLookups(facts)] : []),
    ...READERS.flatMap(([kind, read]) =>
      daemons.flatMap(one =>
        read(one, facts).map(text => ({ kind, ...named([one.subject]), text })),
      ),
    ),
  ]
  const quoted = all.filter(words => adverse.some(({ text }) => text === words))
  return {
    ...finding,
    ...(adverse.length > 0 && { facts: adverse }),
    ...(quoted.length > 0 && { quoted }),
  }
}

/** A NameNode and its controller count together. An outage and fencing involve all NameNodes. */
function concerns(
  facts: NameserviceFacts,
  finding: Finding,
  { subject, address, node }: AskedDaemon,
): boolean {
  const { subjects, severity, fencingOf } = finding
  if (isAbout(finding, 'thisHost')) return true
  if (node !== undefined && (severity === 'critical' || fencingOf !== undefined)) return true
  if (node !== undefined && isAbout(finding, 'namenode', node.id)) return true
  const [host] = findHost(facts, address)?.names ?? []
  return isAbout(finding, 'host', host) || subjects.some(one => includesDaemon(one, subject))
}

/** One fact names all failed lookups, because they usually have one cause. */
function describeLookups(facts: NameserviceFacts): AdverseFact {
  const failed = listDaemons(facts).filter(({ answer }) => isUnresolved(answer))
  const names = new Set(failed.map(({ address }) => hostOf(address)))
  const text = `cannot resolve ${[...names].join(', ')}`
  return locate(facts, { kind: 'lookup', ...about('thisHost'), text })
}

const PROCESS_FAULTS = {
  suspended: 'is suspended, as by SIGSTOP',
  traced: 'is halted by a debugger or a dump',
  frozenGroup: 'is in a frozen control group',
  outOfFiles: 'has reached its limit of open files',
} as const

function readProcess(
  { address }: AskedDaemon,
  { portOwners }: NameserviceFacts,
): readonly string[] {
  const { pid, fault } = portOwners?.[address]?.process ?? {}
  return fault === undefined ? [] : [`process ${pid} ${PROCESS_FAULTS[fault]}`]
}

function readPort({ daemon, address }: AskedDaemon, facts: NameserviceFacts): readonly string[] {
  const owner = facts.portOwners?.[address]
  if (owner === undefined) return []
  const { user, process } = owner
  const port = `port ${portOf(address)} belongs to`
  if (process === undefined) return [`${port} a process of the user ${user}`]
  const unit = findLocalUnit(facts, daemon, hostOf(address))
  const outside = unit && unit.name !== process.unit ? `, outside the unit ${unit.name}` : ''
  // The fact about its fault has named the daemon's own process.
  if (process.fault !== undefined && !process.isForeign && outside === '') return []
  return [`${port} process ${process.pid} (${process.program}, user ${user})${outside}`]
}

function readConnectionLimit(
  { daemon, answer }: AskedDaemon,
  facts: NameserviceFacts,
): readonly string[] {
  const { connectionLimit = 0 } = facts
  return daemon === 'namenode' && answer.kind === 'silent' && answer.isClosed && connectionLimit > 0
    ? [`it closes new connections, and ipc.server.max.connections is ${connectionLimit}`]
    : []
}

function readExit({ daemon, node }: AskedDaemon): readonly string[] {
  if (daemon !== 'namenode' || node?.exitDuringScript === undefined) return []
  const { atMs, method, target } = node.exitDuringScript
  return [
    `it was lost at ${timeOfDay(atMs)}, just as its own controller ran ${method} against ${target}`,
  ]
}

function readUnit(
  { daemon, address, answer }: AskedDaemon,
  facts: NameserviceFacts,
): readonly string[] {
  const unit = findLocalUnit(facts, daemon, hostOf(address))
  if (unit === undefined || answer.kind !== 'silent') return []
  const { name, state, failure, restartCount = 0, staysActive } = unit
  const result = failure ? ` (${failure})` : ''
  if (state === 'stopped') return staysActive ? [] : [`the unit ${name} is stopped`]
  if (state === 'failed') return [`the unit ${name} has failed${result}`]
  if (state === 'starting') return []
  return [`the unit ${name} has exited before${result}. Restarts by systemd: ${restartCount}`]
}

/** A pause and a lag have findings of their own, and the holder of the lock need not wait for it. */
function readObstacles({ daemon, node, answer }: AskedDaemon): readonly string[] {
  if (daemon !== 'namenode' || node === undefined || answer.kind !== 'answered') return []
  const { lockHolder, failure, nameNode } = ownReportOf(node) ?? {}
  if (nameNode?.reported === 'active' || nameNode?.reported === 'observer') return []
  const hasWon = lockHolder === node.id || Boolean(failure)
  return (node.controller?.takeover?.obstacles ?? [])
    .filter(({ kind }) => kind !== 'paused' && kind !== 'lag' && !(kind === 'election' && hasWon))
    .map(({ text }) => text)
}

/** The controller's error adds nothing if the NameNode does not answer this host either. */
function readHealth({ daemon, node, answer }: AskedDaemon): readonly string[] {
  const health = node && ownReportOf(node)?.health
  if (daemon !== 'namenode' || answer.kind === 'silent' || !health?.cause) return []
  if (health.state === 'unhealthy') return [health.cause]
  const hasFailed = health.state === 'notResponding' || health.state === 'monitorFailed'
  return hasFailed ? [`its controller's health check fails: ${health.cause}`] : []
}

/** Leaves out the problems that cause no other fault. Each of them has a finding of its own. */
function readProblems({ daemon, node }: AskedDaemon): readonly string[] {
  if (daemon !== 'zkfc') return []
  return listProblems(node?.controller)
    .filter(
      ({ kind }) =>
        !isWebRefusal(kind) && !['notificationLost', 'journalSilence', 'noWatchdog'].includes(kind),
    )
    .map(({ text }) => text)
}

function readFailure({ daemon, node }: AskedDaemon, facts: NameserviceFacts): readonly string[] {
  const failure = failuresIn(facts).find(one => one.node === node)?.failure
  return daemon === 'zkfc' && failure !== undefined ? [failure.reason] : []
}

function readOutput({ daemon, node }: AskedDaemon, facts: NameserviceFacts): readonly string[] {
  const output = failuresIn(facts).find(one => one.node === node)?.failure.output
  if (daemon !== 'zkfc' || !output) return []
  if (output === WITHHELD_OUTPUT) return ['the output of its fencing method is in its log']
  return [`the last line of its fencing method was "${output}"`]
}
