/** Finds out what has started a daemon, and would start it again. */
import { basename } from 'node:path'
import type { HostReader, HostProcess } from '../access/host-reader.ts'
import { hasSystemd, listServices, unitOf, type Unit } from '../units/systemd.ts'

export type DaemonKind =
  | 'namenode'
  | 'zkfc'
  | 'journalnode'
  | 'server'
  | 'datanode'
  | 'secondarynamenode'

export type Starter =
  /** `inside` names a service, such as rc-local.service, that has started it among other things. */
  | { readonly by: 'hand'; readonly inside?: string }
  | { readonly by: 'unit'; readonly unit: Unit }
  /** `isShared` means that the end of this daemon would end other daemons too. */
  | { readonly by: 'manager'; readonly name: string; readonly isShared?: true }

/** The name must end with that of the daemon, unlike namenode-exporter.service. */
const UNIT_NAMES: Readonly<Record<DaemonKind, RegExp>> = {
  namenode: /(?<!secondary.*)name-?node\.service$/i,
  secondarynamenode: /secondary.*name-?node\.service$/i,
  datanode: /data-?node\.service$/i,
  zkfc: /(?:zkfc|failover-?controller)\.service$/i,
  journalnode: /journal-?node\.service$/i,
  server: /(?:zookeeper(?:-server)?|^zk(?:server)?|^baton-server)\.service$/i,
}

/** A daemon that somebody has started in a login may be in one of these services. */
const LOGINS = /^(?:sshd?(?:@.*)?|(?:serial-|console-|container-)?getty(?:@.*)?|user@.*)\.service$/
const WRAPPERS = /^-?(?:(?:ba|da|z|k)?sh|su|sudo|runuser|env|nohup)$/

/** The programs with which the `ExecStart=` of Baton's units begins. */
const OWN_PROGRAMS: ReadonlySet<string> = new Set(['env', 'baton', 'hdfs'])

export function isNamedAfter(kind: DaemonKind, unit: string): boolean {
  return UNIT_NAMES[kind].test(unit)
}

export function kindOfUnit(unit: string): DaemonKind | undefined {
  return (Object.keys(UNIT_NAMES) as DaemonKind[]).find(kind => isNamedAfter(kind, unit))
}

/** Lists the installed units that are named after this kind of daemon. */
export async function unitsFor(host: HostReader, kind: DaemonKind): Promise<readonly Unit[]> {
  const units = await namedAfter(host, kind)
  return [...new Map(units.filter(one => one.isLoaded).map(one => [one.name, one])).values()]
}

/** In a federation, each further nameservice has a copy of Baton's unit, such as `baton-zkfc-logs`. */
export async function copiedUnitsFor(host: HostReader, kind: DaemonKind): Promise<readonly Unit[]> {
  const names = (await listServices(host)).filter(
    name => name.startsWith(`baton-${kind}-`) && !isNamedAfter(kind, name),
  )
  const units = await Promise.all(names.map(name => unitOf(host, name)))
  // A unit such as baton-server-exporter.service is no copy.
  return units.filter(one => one.isLoaded && OWN_PROGRAMS.has(basename(one.program)))
}

export async function maskedUnitsFor(
  host: HostReader,
  kind: DaemonKind,
): Promise<readonly string[]> {
  return (await namedAfter(host, kind)).filter(one => one.isMasked).map(one => one.name)
}

async function namedAfter(host: HostReader, kind: DaemonKind): Promise<readonly Unit[]> {
  const names = (await listServices(host)).filter(name => UNIT_NAMES[kind].test(name))
  return Promise.all(names.map(name => unitOf(host, name)))
}

export async function findStarter(
  host: HostReader,
  { kind, process }: { readonly kind: DaemonKind; readonly process: HostProcess },
  around: { readonly processes: readonly HostProcess[]; readonly others: readonly HostProcess[] },
): Promise<Starter> {
  const ancestors = ancestorsOf(process, around.processes)
  const service = /^\/system\.slice\/(?:.*\/)?([^/]+\.service)$/.exec(process.cgroup)?.[1]
  const units = (await hasSystemd(host))
    ? [...(service ? [await unitOf(host, service)] : []), ...(await unitsFor(host, kind))]
    : []
  const isShared = around.others.some(({ cgroup }) => cgroup === process.cgroup)
  const runsIt = ({ name, mainPid, isActive, isInitScript }: Unit): boolean => {
    if (name === service && isShared) return false
    const depth = ancestors.findIndex(({ pid }) => pid === mainPid)
    if (mainPid === process.pid) return true
    if (depth >= 0) return ancestors.slice(0, depth + 1).every(isWrapper)
    // The su in an init script can move the daemon out of its unit, into a session.
    const isInside = name === service || (isActive && mainPid === 0) || (isActive && isInitScript)
    return isInside && UNIT_NAMES[kind].test(name) && ancestors.length === 0
  }
  const unit = units.find(runsIt)
  const manager = unit?.name.startsWith('baton-') ? undefined : await managerOf(host, process)
  if (manager !== undefined) return { by: 'manager', name: manager }
  if (unit !== undefined) return { by: 'unit', unit }
  const [parent] = ancestors
  if (parent !== undefined && !isInteractiveShell(parent)) {
    const name = basename(parent.args[0] ?? '')
    return { by: 'manager', name: `process ${parent.pid} (${name})` }
  }
  const userUnit = /^\/user\.slice\/.*\/user@\d+\.service\/.*?([^/]+\.service)$/.exec(
    process.cgroup,
  )
  if (userUnit) return { by: 'manager', name: `the user's unit ${userUnit[1]}` }
  if (service === undefined || LOGINS.test(service)) return { by: 'hand' }
  // When its main process ends, systemd stops the other daemons of the service too.
  if (units[0]?.mainPid === process.pid) {
    return { by: 'manager', name: `${service}, together with other daemons`, isShared: true }
  }
  return { by: 'hand', inside: service }
}

async function managerOf(
  host: HostReader,
  { cgroup, env, cwd }: HostProcess,
): Promise<string | undefined> {
  if ([cgroup, cwd, env['CONF_DIR']].some(text => text?.includes('cloudera-scm'))) {
    return 'Cloudera Manager'
  }
  // Ambari's agent starts daemons with su, which leaves no trace in the process.
  const isAmbari =
    cgroup.includes('ambari') || (await host.stat('/etc/ambari-agent/conf/ambari-agent.ini'))
  return isAmbari ? 'Ambari' : undefined
}

/** Lists the parent and its ancestors, without the systemd that inherits a process without a parent. */
function ancestorsOf(process: HostProcess, all: readonly HostProcess[]): readonly HostProcess[] {
  const parent = all.find(({ pid }) => pid === process.parentPid)
  if (parent === undefined || parent.pid === 1 || basename(parent.args[0] ?? '') === 'systemd')
    return []
  return [parent, ...ancestorsOf(parent, all)]
}

function isWrapper({ args: [program = ''] }: HostProcess): boolean {
  return WRAPPERS.test(basename(program))
}

/** A shell that runs a script may be a loop that restarts the daemon. */
function isInteractiveShell(process: HostProcess): boolean {
  return isWrapper(process) && process.args.slice(1).every(arg => /^(?:-[il]+|--login)$/.test(arg))
}
