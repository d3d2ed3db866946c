/** Finds and reads the configuration files of this host and of the hosts on the command line. */
import { ConfigurationError, type ConfigurationProblem } from '@baton/hadoop'
import { DiskError, parentDirectory, readFile, type Disk } from '@baton/runtime'
import { ChangedMembershipFile, ConfigError, PersistenceError, readZooCfg } from '@baton/server'
import { parseMyId, withMyId, type ServerConfig } from '@baton/server'
import { listServerHosts, listSiteHosts, toFound } from '@baton/diagnosis/check'
import type { Files, Found, Refusal, Server, ServerStart, Site } from '@baton/diagnosis/check'
import { resolveHosts } from '@baton/host/resources/resolve-hosts'
import { locate } from '@baton/host/resources/this-host'
import { InputError } from '@baton/runtime/command-errors'
import type { CliIo } from '../shared/io/cli-io.ts'
import {
  loadConfiguration,
  findConfiguration,
  type Named,
} from '../shared/cluster/load-configuration.ts'
import { listProblems, SERVER } from '../shared/daemons/try-daemons.ts'

const SITE_FILES = ['core-site.xml', 'hdfs-site.xml']
const ZOO_CFG = 'zoo.cfg'
/**
 * How many directory levels are searched for configuration files. This is enough for copied files
 * that keep their full paths, such as `conf/nn1/etc/hadoop/conf`.
 */
const DEPTH_MAX = 5
const HOSTS_MAX = 1000
const MYID_BYTES_MAX = 1024
const ZOO_CFG_BYTES_MAX = 1_048_576

export interface NamedPath {
  /** Absent if the command line does not say whether the files are this host's or a copy. */
  readonly isHere?: boolean
  readonly name: string
  readonly path: string
  readonly start?: ServerStart
}

interface Draft {
  readonly io: CliIo
  readonly disk: Disk
  readonly sites: Site[]
  readonly servers: Server[]
  readonly refusals: Refusal[]
  readonly problems: (Found & { readonly severity: 'error' | 'warning' })[]
}

/**
 * Reads all configuration files that `baton check` compares. `own` selects this host's
 * configuration, and `named` lists further paths from the command line. `start` takes the place of
 * the default zoo.cfg.
 */
export async function readFiles(
  io: CliIo,
  own: Named,
  named: readonly string[],
  start?: ServerStart,
): Promise<Files> {
  const { disk } = await io.runtime()
  const draft: Draft = { io, disk, sites: [], servers: [], refusals: [], problems: [] }
  const { directory, files = [] } = await findConfiguration(disk, io, own)
  if (directory !== undefined && named.length === 0) await requireSite(disk, directory)
  if (directory !== undefined || files.length > 0 || own.overrides.length > 0) {
    const shown = directory ?? files.join(', ')
    await readSite(draft, { name: 'this host', path: shown }, own, true)
  }
  const locations = (await Promise.all(named.map(arg => expandArgument(disk, arg)))).flat()
  const zooCfgs = await findOwnZooCfg(draft, start)
  const directories: NamedPath[] = []
  for (const location of locations) {
    const isDirectory = (await disk.stat(location.path))?.isDirectory === true
    const names = isDirectory ? await disk.list(location.path) : []
    if (!isDirectory) zooCfgs.push(location)
    if (names.includes(ZOO_CFG)) zooCfgs.push({ ...location, path: join(location.path, ZOO_CFG) })
    if (names.some(name => SITE_FILES.includes(name))) directories.push(location)
  }
  for (const location of distinct(directories)) {
    if (location.path === directory) continue
    await readSite(draft, location, { conf: location.path, overrides: [] }, false)
  }
  await readServers(draft, distinct(zooCfgs))
  const addresses = await resolveHosts(await io.runtime(), listHosts(draft))
  return { ...draft, addresses, localAddresses: io.localAddresses() }
}

async function findOwnZooCfg({ io, disk }: Draft, start?: ServerStart): Promise<NamedPath[]> {
  const own = { name: 'this host', isHere: true }
  if (start !== undefined) return [{ ...own, path: start.path, start }]
  return (await isEdited(disk, io.defaultZooCfg)) ? [{ ...own, path: io.defaultZooCfg }] : []
}

function listHosts(draft: Draft): readonly string[] {
  try {
    return [...listServerHosts(draft), ...listSiteHosts(draft)]
  } catch (error) {
    // The rules that compare the hosts meet the same error, and report it.
    if (error instanceof ConfigurationError) return []
    throw error
  }
}

/**
 * Returns true if the zoo.cfg at `path` exists and is no longer the sample file that Baton's
 * packages install on every host. The sample is recognized by its example host name.
 */
async function isEdited(disk: Disk, path: string): Promise<boolean> {
  const bytes = await readFile(disk, path, ZOO_CFG_BYTES_MAX)
  return (
    bytes !== undefined && !/^server\.1=zk1\.example\.com:/m.test(Buffer.from(bytes).toString())
  )
}

/** Throws if the directory has no Hadoop site file, because there would be nothing to check. */
async function requireSite(disk: Disk, directory: string): Promise<void> {
  const found = await Promise.all(SITE_FILES.map(name => disk.stat(join(directory, name))))
  if (found.some(file => file !== undefined)) return
  throw new InputError(
    `${directory} contains neither ${SITE_FILES.join(' nor ')};`,
    'choose another directory with --conf DIR or HADOOP_CONF_DIR',
  )
}

async function readSite(
  { io, sites, problems }: Draft,
  { name, path }: NamedPath,
  options: Named,
  isHere: boolean,
): Promise<void> {
  const warn = (_text: string, problem: ConfigurationProblem): void => {
    problems.push({ severity: 'warning', ...toFound(problem) })
  }
  try {
    const conf = await loadConfiguration(io, options, warn)
    sites.push({ name, directory: path, isHere, conf })
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error
    for (const problem of error.details) problems.push({ severity: 'error', ...toFound(problem) })
  }
}

async function readServers(draft: Draft, locations: readonly NamedPath[]): Promise<void> {
  const named = locations.filter(({ isHere }) => isHere !== true)
  const found: (Pick<Server, 'config'> & NamedPath)[] = []
  for (const location of locations) {
    const { path, isHere: mayBeHere = named.length === 1 } = location
    try {
      const environment = mayBeHere ? draft.io.env : {}
      const config = await readZooCfg(draft.disk, path, {
        isCopy: true,
        environment,
        ...location.start,
      })
      found.push({ ...location, config })
    } catch (error) {
      const isKnown = error instanceof ConfigError || error instanceof DiskError
      if (!isKnown) throw error
      const details: ConfigError['details'] =
        error instanceof ConfigError ? error.details : [{ text: `cannot be read: ${error.reason}` }]
      // The file that is too large may be one beside zoo.cfg, such as java.env.
      const file = error instanceof DiskError && error.code === 'EFBIG' ? error.path : path
      for (const { key = '', text: why } of details) {
        draft.problems.push({
          severity: 'error',
          key,
          files: [file],
          why,
          remedy: 'correct the file',
        })
      }
    }
  }
  for (const { name, config, start, isHere: isKnownHere } of found) {
    const sharing = found.filter(one => one.config.dataDir === config.dataDir)
    // The files being checked may come from several hosts, and several zoo.cfg files may name the
    // same dataDir. It is then unknown which server the local directory at that path belongs to. So
    // read myid and the stored membership from dataDir only if a single zoo.cfg names it.
    const isOnly = sharing.length === 1
    const beside = await readMyId(draft, config, parentDirectory(config.file))
    const stored = await readMyId(draft, config, config.dataDir)
    const isHere =
      isKnownHere ??
      (sharing.filter(one => one.isHere !== true).length === 1 &&
        (stored === undefined
          ? beside === undefined && named.length === 1 && (await namesThisHost(draft.io, config))
          : (beside ?? stored).id === stored.id))
    const myId = beside ?? (isOnly ? stored : undefined)
    for (const refusal of myId?.refusals ?? []) draft.refusals.push(refusal)
    const changedMembership = isOnly ? await readChangedMembership(draft.disk, config) : undefined
    draft.servers.push({ name, config, start, isHere, changedMembership, myId: myId?.id })
  }
}

/** True for a standalone server, and for an ensemble with a member on this host. */
async function namesThisHost(io: CliIo, { quorum }: ServerConfig): Promise<boolean> {
  const hosts = [...(quorum?.verifier.servers.values() ?? [])].map(one => one.quorumAddress.host)
  return hosts.length === 0 || (await locate(io, hosts)) === 'here'
}

async function readChangedMembership(
  disk: Disk,
  { dataDir, quorum }: ServerConfig,
): Promise<Server['changedMembership']> {
  if (quorum === undefined) return undefined
  try {
    const file = await ChangedMembershipFile.open(disk, dataDir, quorum.verifier)
    return file.isInForce ? file.latest : undefined
  } catch (error) {
    // Do not report a failure to read the server's stored membership. The data directory may be
    // readable only by the server's user, and the server itself reports a damaged file.
    if (error instanceof DiskError || error instanceof PersistenceError) return undefined
    throw error
  }
}

/** Reads and validates the file `myid` in a directory. Returns undefined if it cannot be read. */
async function readMyId(
  { disk }: Draft,
  config: ServerConfig,
  directory: string,
): Promise<{ readonly id: number | undefined; readonly refusals: readonly Refusal[] } | undefined> {
  if (config.quorum === undefined) return undefined
  const file = join(directory, 'myid')
  let id: number | undefined
  try {
    const bytes = await readFile(disk, file, MYID_BYTES_MAX)
    if (bytes === undefined) return undefined
    id = parseMyId(bytes, file, config)
    withMyId(config, id)
    return { id, refusals: [] }
  } catch (error) {
    // Often only the server's user may read that directory.
    if (error instanceof DiskError && error.code !== 'EFBIG') return undefined
    const common = { daemon: SERVER.name, files: [file, config.file] }
    return { id, refusals: listProblems(error).map(({ key, why }) => ({ ...common, key, why })) }
  }
}

/** Expands an argument `NAME=PATH` or `PATH` into the configurations at or below that path. */
async function expandArgument(disk: Disk, arg: string): Promise<readonly NamedPath[]> {
  const [, given, path = arg] = /^([\w.-]+)=(.+)$/.exec(arg) ?? []
  const found = await disk.stat(path)
  if (found === undefined) throw new InputError(`${path}: no such file or directory`)
  const name = given ?? baseName(path)
  const place = given === undefined ? {} : { isHere: false }
  if (!found.isDirectory) {
    if (!path.endsWith('.xml')) return [{ name, path, ...place }]
    throw new InputError(
      `${path} is a single XML file:`,
      'give the directory that contains it instead',
    )
  }
  const locations = await search(disk, path, 0)
  if (locations.length === 0) {
    const wanted = [...SITE_FILES, ZOO_CFG].join(', ')
    throw new InputError(`${path}: found none of ${wanted} in this directory or below it`)
  }
  return locations.map(location => {
    const [below = ''] = location.slice(path.length).split('/').filter(Boolean)
    return { name: below === '' ? name : below, path: location, ...place }
  })
}

async function search(disk: Disk, path: string, depth: number): Promise<readonly string[]> {
  const names = await disk.list(path)
  if (names.some(name => name === ZOO_CFG || SITE_FILES.includes(name))) return [path]
  if (depth === DEPTH_MAX) return []
  if (names.length > HOSTS_MAX) throw new InputError(`${path}: more than ${HOSTS_MAX} entries`)
  const found: string[] = []
  for (const name of names) {
    const below = join(path, name)
    const isDirectory = (await disk.stat(below))?.isDirectory === true
    if (isDirectory) for (const one of await search(disk, below, depth + 1)) found.push(one)
  }
  return found
}

/**
 * Removes duplicate paths from the list of configurations to check. Each configuration has a
 * display name. If two different paths have the same name, such as `conf`, their full paths are
 * used as their names instead.
 */
function distinct(locations: readonly NamedPath[]): readonly NamedPath[] {
  const each = locations.filter(
    (one, at) => locations.findIndex(({ path }) => path === one.path) === at,
  )
  return each.map(location => {
    const isOnly = each.filter(({ name }) => name === location.name).length === 1
    return isOnly ? location : { ...location, name: location.path }
  })
}

function baseName(path: string): string {
  return path.replace(/\/+$/, '').replace(/^.*\//, '')
}

function join(directory: string, name: string): string {
  return `${directory.replace(/\/+$/, '')}/${name}`
}
