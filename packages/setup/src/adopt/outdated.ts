/**
 * Finds what is outdated in an adoption, and plans its update. Operators may have edited the files
 * since, so an update starts from the text on the disk, and changes only single lines.
 */
import type { Daemon } from '@baton/host/daemons/daemons'
import { tryScript } from '@baton/host/daemons/try-script'
import type { Variables } from '@baton/host/access/host-reader'
import { propertiesOf } from '@baton/host/units/systemd'
import type { Host, HostFile } from '../operations/host.ts'
import { CLEAN_STOP_LINES, RESTART_LINES } from '../operations/name-node-unit.ts'
import { startProblems } from '../operations/start-record.ts'
import { dropInPath, environmentFile, UNIT_DIRECTORY } from '../operations/unit-writing.ts'
import { commandLines, DROP_IN, HOME_FILE, homeFile, isProfile } from './added-files.ts'
import { scriptLines, variablesPath } from './added-files.ts'
import type { Identity, Surroundings } from './cluster.ts'
import { carriedVariables, hideValues } from './identity.ts'
import { forwardingFiles, isBlocking, oldUnitsOf } from './old-names.ts'
import { keepsUnit, type Adoption, type Adoptions } from './records.ts'
import { isSameDirectory, startsSameHadoop } from './unit-hadoop.ts'

/** Returns phrases such as "zookeeper.service does not act on baton-server.service". */
export async function findOutdated(
  host: Host,
  record: Adoption,
  daemon: Daemon | undefined,
): Promise<readonly string[]> {
  const { part, unit, files } = record
  // The playbooks write a record without files for a unit that they maintain themselves.
  if (files.length === 0) return []
  if (record.isUpdating) return ['an update has not finished']
  if (record.format === 1) {
    return [
      'release 0.7.0 has written its files',
      ...oldUnitsOf(record).map(old => `${old} does not act on ${unit}`),
      ...(part === 'zkfc' ? ["fencing scripts lack rights and variables of Hadoop's"] : []),
    ]
  }
  const profile = files.find(isProfile)?.path
  if (profile === undefined) return []
  const [recorded, home] = [(await host.read(HOME_FILE))?.trimEnd(), daemon?.hadoopHome]
  const hasMoved =
    part === 'namenode' && recorded && home && !(await isSameDirectory(host, recorded, home))
  return [
    ...((await host.stat(profile)) ? [] : [`${profile} is missing`]),
    ...(hasMoved ? [`Hadoop has moved from ${recorded} to ${home}`] : []),
  ]
}

/** The scripts of a controller that release 0.7.0 has adopted get their rights only with a restart. */
export function restartsInUpdate({ part, format, isUpdating }: Adoption): boolean {
  return part === 'zkfc' && (format === 1 || isUpdating === true)
}

/** Returns the adoption as it is after its update. `daemon` runs in the adoption's unit. */
export async function updatedAdoption(
  around: Surroundings,
  record: Adoption,
  { daemon, records }: { readonly daemon: Daemon | undefined; readonly records: Adoptions },
): Promise<Adoption> {
  if (record.isUpdating) return record
  const { host, profile } = around
  const texts = new Map<string, HostFile>()
  for (const file of record.files.filter(one => !isBlocking(one))) {
    const text = isProfile(file) ? profile : ((await host.read(file.path)) ?? file.text)
    texts.set(file.path, { ...file, text })
  }
  const home = daemon?.hadoopHome ?? record.identity.env['HADOOP_HOME']
  if (record.part === 'namenode' && home && record.files.some(isProfile)) {
    if (daemon || !texts.has(HOME_FILE)) texts.set(HOME_FILE, homeFile(home))
  }
  const files = [...texts.values()]
  if (record.format !== 1) return { ...record, files }
  const identity = await updatedIdentity(around, record)
  const { start } = record
  const isCopied = record.part === 'zkfc' && start.by === 'unit'
  const edits = editsOf(record, identity, {
    records,
    rights: isCopied ? await rightsOfUnit(host, start.unit) : [],
  })
  return {
    ...record,
    format: 2,
    identity,
    files: [
      ...files.map(file => ({ ...file, text: edits.get(file.path)?.(file.text) ?? file.text })),
      ...forwardingFiles(record, oldUnitsOf(record)),
    ],
    obsolete: record.files.filter(isBlocking).map(({ path }) => path),
  }
}

/** Returns the changes that the files of release 0.7.0 need, by their paths. */
function editsOf(
  record: Adoption,
  identity: Identity,
  {
    records: { namenode },
    rights,
  }: { readonly records: Adoptions; readonly rights: readonly string[] },
): ReadonlyMap<string, (text: string) => string> {
  const { part, unit } = record
  const append = (text: string, lines: readonly string[]): string =>
    [text.trimEnd(), ...lines, ''].join('\n')
  if (part === 'namenode') {
    const restarts = (text: string): boolean => text.includes(RESTART_LINES.join('\n'))
    const edit = (text: string): string => (restarts(text) ? append(text, CLEAN_STOP_LINES) : text)
    return new Map(keepsUnit(record) ? [[dropInPath(unit, DROP_IN), edit]] : [])
  }
  const editUnit = (text: string): string => {
    const old = commandLines(record.identity)
    const rest = old.length === 0 ? text : text.replace(old.join('\n'), '')
    const optional = rest.replace(/(?<=^ReadWritePaths=).*/m, paths =>
      paths.replace(/"(?:[^"\\]|\\.)*"|\S+/g, word => word.replace(/^("?)\//, '$1-/')),
    )
    return append(optional, [
      ...(/^ExecStart=/m.test(rest) ? [] : commandLines(identity)),
      ...(part === 'zkfc' ? scriptLines(identity) : []),
      ...rights,
      ...(part === 'zkfc' && namenode?.start.by === 'unit'
        ? ['[Unit]', `After=${namenode.start.unit}`]
        : []),
    ])
  }
  const editVariables = (text: string): string => {
    const added = Object.entries(identity.env).filter(
      ([name]) => !(name in record.identity.env) && !new RegExp(`^${name}=`, 'm').test(text),
    )
    return `${text.trimEnd()}\n${environmentFile(Object.fromEntries(added))}`
  }
  return new Map([
    [dropInPath(unit, DROP_IN), editUnit],
    [variablesPath(part), editVariables],
  ])
}

async function updatedIdentity(
  { host, cluster }: Surroundings,
  record: Adoption,
): Promise<Identity> {
  const { identity } = record
  if (identity.part === 'namenode') return identity
  if (identity.part !== 'zkfc') return hideValues(host, identity)
  const java = { env: await javaVariables(host, record), uid: identity.account.uid }
  const env = { ...(await carriedVariables(host, 'zkfc', java)), ...identity.env }
  const trial = await cluster.trial(identity)
  const options = [...identity.options, ...('options' in trial ? (trial.options ?? []) : [])]
  return hideValues(host, { ...identity, env, options })
}

/** Release 0.7.0 has not recorded all variables, so they come from where Java's controller got them. */
async function javaVariables(host: Host, { start, identity }: Adoption): Promise<Variables> {
  const given = start.by === 'unit' ? await variablesOfUnit(host, start.unit) : start.env
  const home = identity.env['HADOOP_HDFS_HOME'] ?? identity.env['HADOOP_HOME']
  if (home === undefined) return given
  const variables = { ...given, ...identity.env }
  const launch = { hdfs: `${home}/bin/hdfs`, kind: 'zkfc', account: identity.account, variables }
  const jvm = await tryScript(host, launch)
  return jvm.ok ? { ...given, ...jvm.value.env } : given
}

async function rightsOfUnit(host: Host, unit: string): Promise<readonly string[]> {
  const shown = await propertiesOf(host, unit, ['SupplementaryGroups', 'AmbientCapabilities'])
  return Object.entries(shown)
    .filter(([, value]) => value !== '' && value !== '0')
    .map(([name, value]) => `${name}=${value}`)
}

async function variablesOfUnit(host: Host, unit: string): Promise<Variables> {
  const shown = await propertiesOf(host, unit, ['Environment', 'EnvironmentFiles'])
  const words = shown.Environment?.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? []
  const pairs = words
    .map(word => (word.startsWith('"') ? word.slice(1, -1).replace(/\\(["\\$`])/g, '$1') : word))
    .map(word => word.split(/=(.*)/s, 2))
  const paths = shown.EnvironmentFiles ?? []
  const files = (await Promise.all(paths.map(path => host.read(path)))).join('\n')
  const assigned = [...files.matchAll(/^\s*(\w+)=(["']?)(.*?)\2\s*$/gm)]
  return Object.fromEntries([...pairs, ...assigned.map(([, name, , value]) => [name, value])])
}

/** Returns the site's unit, if release 0.7.0 has moved the NameNode from there to one of its own. */
export function displacedUnitOf(record: Adoption): string | undefined {
  const { part, format, start } = record
  const isDisplaced = part === 'namenode' && format === 1 && !keepsUnit(record)
  return isDisplaced && start.by === 'unit' ? start.unit : undefined
}

/** Says why a NameNode might run differently if it returned from Baton's unit to the site's. */
export async function whyDisplacedForGood(
  host: Host,
  record: Adoption,
  { siteUnit, daemon }: { readonly siteUnit: string; readonly daemon: Daemon | undefined },
): Promise<string | undefined> {
  if (daemon === undefined) return 'it does not run'
  const settings = record.files.filter(({ path }) => /\.(?:env|service)$/.test(path))
  for (const { path, text } of settings) {
    if ((await host.read(path)) !== text) return `${path} has been edited`
  }
  const dropIns = await host.list(`${UNIT_DIRECTORY}/${record.unit}.d`)
  if (dropIns.length > 0) return `${record.unit} has drop-ins`
  if ((await startProblems(host, record.start)).length > 0) return `${siteUnit} would not start`
  if (await startsSameHadoop(host, siteUnit, daemon)) return undefined
  return `${siteUnit} may start another Hadoop than that in ${daemon.hadoopHome}`
}
