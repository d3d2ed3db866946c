import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import { Configuration, type ConfigurationProblem } from '@baton/hadoop'
import { visibleText, type Disk } from '@baton/runtime'
import { connectToDemo } from '@baton/demo/running'
import { unknownKeyWarnings } from '@baton/diagnosis/settings'
import {
  findInstalledAccount,
  findInstalledConfiguration,
  findUnitConfiguration,
  SITE_FILES,
} from '@baton/host/configuration/installed-configuration'
import type { ConfigurationPaths } from '@baton/host/configuration/configuration-paths'
import type { RunningConfiguration } from '@baton/host/configuration/running-configuration'
import { printWarnings, userName, type CliIo } from '../io/cli-io.ts'
import type { GenericOptions } from '../command-line/generic-options.ts'

export interface Named extends Pick<GenericOptions, 'conf' | 'overrides'> {
  /** True if the command has found something else to work on, which comes before the installed Hadoop. */
  readonly skipsInstalled?: boolean
}

type Warn = (text: string, problem: ConfigurationProblem) => void

/** A daemon sets this variable for a command whose advice it passes on to readers elsewhere. */
export const FOR_OTHER_SHELLS = 'BATON_FOR_OTHER_SHELLS'
export const GIVE_CONF =
  'give --conf DIR or set HADOOP_CONF_DIR (a directory with core-site.xml and hdfs-site.xml)'
const NOTHING_READ = `no configuration was read: ${GIVE_CONF}\n`
/**
 * If the user sets one of these keys with -D, Baton assumes that the whole configuration is given
 * on the command line. Error messages then omit the hint that no configuration files were found.
 */
const SUFFICIENT_KEYS: ReadonlySet<string> = new Set([
  'dfs.nameservices',
  'dfs.journalnode.edits.dir',
])

/**
 * Loads core-site.xml and hdfs-site.xml. They are read from the directory of `--conf DIR`, else
 * from HADOOP_CONF_DIR, else from the default directory if it contains one of them, else from
 * the installed Hadoop, else from the running NameNode, else from the JournalNode's unit. With
 * `--conf FILE`, that file is read after those two. Warnings are passed to `warn`, or by default
 * printed on standard error.
 */
export async function loadConfiguration(
  io: CliIo,
  options: Named,
  warn: Warn = text => printWarnings(io, [text]),
): Promise<Configuration> {
  const account = await findInstalledAccount((await io.runtime()).disk)
  const conf = await readConfiguration(io, options, warn, { account })
  for (const problem of unknownKeyWarnings(conf)) warn(problem.text, problem)
  return conf
}

/** Like `loadConfiguration`, but reads only Hadoop's files, and does not warn about misspelled keys. */
export async function readConfiguration(
  io: CliIo,
  options: Named,
  warn: Warn,
  {
    onFile,
    account,
  }: { readonly onFile?: (path: string) => void; readonly account?: string | undefined },
): Promise<Configuration> {
  const { disk } = await io.runtime()
  const paths = await findConfiguration(disk, io, options)
  return Configuration.load({
    disk,
    env: io.env,
    overrides: options.overrides.map(([key, value]) => [key, revealValue(value, io.env)]),
    systemProperties: {
      'user.name': userName(io),
      'user.home': io.env['HOME'] ?? '/',
      'java.io.tmpdir': tmpdir(),
    },
    warn,
    onFile,
    skipsForbidden: true,
    ...paths,
    origin: { ...originOf(io, paths), account },
  })
}

/**
 * `baton adopt` keeps the values of `-D` options in variables. Fencing scripts and JAAS files get a
 * value as it is written, so the reference must be resolved before it enters the configuration.
 */
function revealValue(value: string, env: CliIo['env']): string {
  return value.replace(/^\$\{env\.(BATON_VALUE_\d+)\}$/, (all, name: string) => env[name] ?? all)
}

function originOf(io: CliIo, paths: ConfigurationPaths): Configuration['origin'] {
  const [directory, file, inherited] = [
    paths.directory,
    paths.files?.[0],
    io.env['HADOOP_CONF_DIR'],
  ].map(path => (path ? resolve(path) : undefined))
  const isDefault = directory === io.defaultConfDirectory && (inherited ?? directory) === directory
  const isFound = paths.isInstalled ?? directory === inherited
  const isFromEnvironment = isFound && io.env[FOR_OTHER_SHELLS] === undefined
  return isDefault ? { file } : { directory, file, isFromEnvironment }
}

/**
 * Returns a hint to append to a configuration error if no configuration was found at all. Otherwise
 * returns an empty string.
 */
export async function missingConfigurationHint(io: CliIo, options: Named): Promise<string> {
  const { disk } = await io.runtime()
  const { directory, files } = await findConfiguration(disk, io, options)
  const given = options.overrides.some(([key]) => SUFFICIENT_KEYS.has(key))
  if (directory !== undefined || files !== undefined || given) return ''
  const { account, directory: used, isTrusted = true } = (await findRunningConfiguration(io)) ?? {}
  const other = `A process of the user ${account} seems to be a NameNode with the files in ${used}. Give that directory only if it is that of your NameNode, because the files name programs that Baton runs`
  return NOTHING_READ + (isTrusted ? '' : `${visibleText(other)}\n`)
}

/**
 * Finds the directory of the Hadoop site files, and the extra file that `--conf FILE` may name. The
 * result is empty if neither is found.
 */
export async function findConfiguration(
  disk: Disk,
  io: CliIo,
  { conf: named, overrides, skipsInstalled }: Named,
): Promise<ConfigurationPaths> {
  const fromEnvironment = io.env['HADOOP_CONF_DIR']
  const otherwise = fromEnvironment === '' ? undefined : fromEnvironment
  if (named === undefined) {
    const directory = otherwise ?? (await defaultDirectory(disk, io.defaultConfDirectory))
    if (directory !== undefined) return { directory }
    return skipsInstalled ? {} : installedDirectory(io, overrides)
  }
  if ((await disk.stat(named))?.isDirectory !== false) return { directory: named }
  return { files: [named], ...(otherwise === undefined ? {} : { directory: otherwise }) }
}

/** A cluster that is given with -D, and a running demo, come before the installed Hadoop. */
async function installedDirectory(
  io: CliIo,
  overrides: Named['overrides'],
): Promise<ConfigurationPaths> {
  if (overrides.some(([key]) => SUFFICIENT_KEYS.has(key))) return {}
  const installed = await findInstalledConfiguration(io)
  const running = installed === undefined ? await findRunningConfiguration(io) : undefined
  const ofNameNode = running?.isTrusted ? running.directory : undefined
  // A JournalNode's files come last, because they may lack the keys of the NameNodes.
  const directory =
    installed ?? ofNameNode ?? (await findUnitConfiguration(io, 'baton-journalnode'))
  if (directory === undefined) return {}
  const demo = await connectToDemo()
  demo?.socket.destroy()
  // Advice must name the directory of a running NameNode, because that NameNode may stop.
  return demo === undefined ? { directory, ...(!ofNameNode && { isInstalled: true }) } : {}
}

async function defaultDirectory(disk: Disk, path: string): Promise<string | undefined> {
  for (const name of SITE_FILES) {
    if ((await disk.stat(`${path}/${name}`)) !== undefined) return path
  }
  return undefined
}

/** Loads the search on demand, because most daemons and commands find their files without it. */
async function findRunningConfiguration(io: CliIo): Promise<RunningConfiguration | undefined> {
  const search = await import('@baton/host/configuration/running-configuration')
  return search.findRunningConfiguration(io)
}
