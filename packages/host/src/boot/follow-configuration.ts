/** Checks the configuration that a unit's daemon would read, and the directories that it names. */
import { basename, isAbsolute, join } from 'node:path'
import type { BootDaemon } from '@baton/diagnosis/check'
import {
  Configuration,
  ConfigurationError,
  effectiveKey,
  ownNameServiceIds,
  hadoopDefault,
  type Identity,
} from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { DiskError, type Disk } from '@baton/runtime'
import { ConfigError, readZooCfg, type ServerConfig } from '@baton/server'
import { SITE_FILES } from '../configuration/installed-configuration.ts'
import { CannotFollow } from '../units/unit-files.ts'
import { hasUnknownVariable, toVariable } from '../units/unit-syntax.ts'
import type { DaemonSettings } from './follow-program.ts'
import type { Launch } from './follow-unit.ts'
import type { Need, StartTrial } from './start-trial.ts'

const DIRECTORY_KEYS: Readonly<Partial<Record<BootDaemon, readonly [string, Need['use']]>>> = {
  namenode: ['dfs.namenode.name.dir', 'write'],
  journalnode: ['dfs.journalnode.edits.dir', 'create'],
}
/** Matches Hadoop's default directories. Many systems empty /tmp at a boot. */
const IN_DEFAULT_TMP = /^\/tmp\/hadoop[-/]/

export interface Trail {
  readonly trial: StartTrial
  readonly launch: Launch
  readonly disk: Disk
  /** Says which NameNode this host would start with a configuration. Rejects with `ConfigurationError`. */
  readonly identify: (conf: Configuration) => Promise<Identity>
}

export async function followConfiguration(
  trail: Trail,
  kind: BootDaemon,
  settings: DaemonSettings,
): Promise<void> {
  const { path } = settings
  try {
    await (kind === 'server' ? followZooCfg(trail, path) : followSite(trail, kind, settings))
  } catch (error) {
    const isKnown = [DiskError, ConfigError, ConfigurationError].some(one => error instanceof one)
    if (!isKnown) throw error
    // The daemon may have further settings, so only its own start could prove a mistake.
    throw new CannotFollow(
      `its configuration has a problem, which ${batonCmd('check', path)} shows`,
    )
  }
}

async function followZooCfg(trail: Trail, path: string): Promise<void> {
  const { trial, launch } = trail
  const isUnsure = !launch.isComplete && !trial.unit.words('ExecStart').includes(path)
  if (!(await trial.require({ use: 'read', path, what: 'the configuration', isUnsure }))) return
  const { dataDir, quorum } = await readAsServer(trail, path)
  if (!dataDir.startsWith('/')) throw new CannotFollow(`dataDir in ${path} is a relative path`)
  const exists = await trial.require({ use: 'create', path: dataDir, what: 'the dataDir' })
  if (quorum === undefined || (!exists && trial.failures.length > 0)) return
  await trial.require({ use: 'read', path: join(dataDir, 'myid'), what: "the server's id" })
}

/** Baton's server reads the file with the same code, so for that server a mistake is a proof. */
async function readAsServer({ trial, launch, disk }: Trail, path: string): Promise<ServerConfig> {
  const options = { isCopy: true, environment: launch.env }
  if (basename(launch.program) !== 'baton') return readZooCfg(disk, path, options)
  const start = {
    path,
    environment: launch.env,
    overrides: definitions(launch.args),
    lacksVariables: !launch.isComplete,
  }
  try {
    const config = await readZooCfg(disk, path, { ...options, ...start })
    // The server finds a relative directory from its own working directory, not from the caller's.
    const resolved = (['dataDir', 'dataLogDir'] as const)
      .filter(key => !isAbsolute(config[key]))
      .map(key => [key, join(launch.directory, config[key])] as const)
    trial.serverStart = { ...start, overrides: [...start.overrides, ...resolved] }
    return { ...config, ...Object.fromEntries(resolved) }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    trial.serverStart = start
    // A program that runs first may write the file anew.
    if (!trial.unit.has('ExecStartPre')) trial.fail(`${path} has a mistake`, path)
    throw error
  }
}

async function followSite(trail: Trail, kind: BootDaemon, settings: DaemonSettings): Promise<void> {
  const { trial, launch } = trail
  const directory = settings.path
  if (kind === 'journalnode') {
    // systemd itself may set a variable, and a file that this user cannot read may replace any.
    const isUnknown = (word: string): boolean =>
      launch.isComplete ? hasUnknownVariable(word, launch.env) : word.includes('$')
    const hasGap = trial.unit.words('ExecStart').some(isUnknown)
    const overrides = hasGap ? [] : definitions(launch.args)
    trial.journalNodeStart = { account: trial.account.name, overrides }
  }
  if (directory.endsWith('.xml') || launch.args.includes('-conf')) {
    throw new CannotFollow('the unit names a single file of settings')
  }
  const isUnsure = !launch.isComplete
  // A site may keep all its keys in core-site.xml.
  const [core, hdfs] = await Promise.all(
    SITE_FILES.map(name => trial.site.host.stat(join(directory, name))),
  )
  const name = core && !hdfs ? 'core-site.xml' : 'hdfs-site.xml'
  const site = { path: join(directory, name), what: 'the configuration', isUnsure }
  if (!(await trial.require({ use: 'read', ...site }))) return
  const [key, use] = DIRECTORY_KEYS[kind] ?? []
  if (key === undefined || use === undefined) return
  const conf = await loadAsDaemon(trail, settings)
  const keys = await findOwnKeys(trail, kind, conf, key)
  // A JournalNode of several nameservices opens a journal's directory only when that is used.
  const isLazy =
    keys.some(one => one !== key) && kind === 'journalnode' && ownNameServiceIds(conf).length > 1
  for (const own of keys) {
    const written = conf.getRaw(own) ?? hadoopDefault(key) ?? ''
    const value = conf.with([[own, written]]).get(own) ?? ''
    const paths = value.split(',').map(one => one.trim().replace(/^file:\/*/, '/'))
    if (paths.some(path => !/^\/[^$%]*$/.test(path))) {
      throw new CannotFollow(`${own} is no plain list of paths`)
    }
    // A variable may get its value in ways that are not followed here, such as a file of JVM flags.
    const hasVariable = value !== conf.getRaw(own)
    const need = { use, what: `the ${own}`, isUnsure: isUnsure || isLazy || hasVariable }
    for (const path of paths) {
      if (IN_DEFAULT_TMP.test(path)) trial.unknowns.push(`a boot may remove the ${own} ${path}`)
      await trial.require({ ...need, path })
    }
  }
}

/** Returns the forms of `key` that the daemon reads, with the suffixes of its nameservices. */
async function findOwnKeys(
  { identify }: Trail,
  kind: BootDaemon,
  conf: Configuration,
  key: string,
): Promise<readonly string[]> {
  const nameservices = ownNameServiceIds(conf)
  const hasSuffix = (one: string): boolean =>
    nameservices.some(name => `${one}.`.startsWith(`${key}.${name}.`))
  if (![...conf.keys()].some(hasSuffix)) return [key]
  if (kind === 'journalnode')
    return [...new Set(nameservices.map(name => effectiveKey(conf, key, name)))]
  try {
    const { nameserviceId, namenodeId } = await identify(conf)
    return [effectiveKey(conf, key, nameserviceId, namenodeId)]
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error
    throw new CannotFollow(`${key} has a suffix, and it is unknown which NameNode the unit starts`)
  }
}

/** Returns the keys and values of the options `-D`. */
function definitions(words: readonly string[]) {
  return words
    .map((word, at) => (words[at - 1] === '-D' ? `-D${word}` : word))
    .filter(word => /^-D.+=/.test(word))
    .map(word => toVariable(word.slice(2)))
}

/** Loads the site files with the daemon's account, variables and flags, and none of the caller's. */
function loadAsDaemon(
  { trial, launch, disk }: Trail,
  { path, env, jvmFlags }: DaemonSettings,
): Promise<Configuration> {
  const systemProperties = {
    'user.name': trial.account.name,
    ...Object.fromEntries(definitions(jvmFlags)),
  }
  return Configuration.load({
    disk,
    directory: path,
    env,
    systemProperties,
    overrides: definitions(launch.args),
  })
}
