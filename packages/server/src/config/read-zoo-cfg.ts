/**
 * Reads zoo.cfg and the files that belong to it: the dynamic configuration, `myid`, the scripts
 * with JVM flags, and the JAAS file.
 */
import { isUtf8 } from 'node:buffer'
import {
  DiskError,
  parentDirectory,
  parseProperties,
  readFile,
  type Disk,
  type Exec,
} from '@baton/runtime'
import { decodeText } from '@baton/security'
import { ConfigError } from './config-error.ts'
import { parseZooCfg, type OtherSettings, type ServerConfig } from './config.ts'
import { chooseDataPaths } from './data-paths.ts'
import { DEBIAN_FILE, FLAG_FILES, readJvmFlags } from './jvm-flags.ts'
import { resolveJaas } from './jaas-config.ts'
import { readMyId, withMyId } from './my-id.ts'

export interface ReadZooCfgOptions extends Pick<OtherSettings, 'overrides'> {
  /** The environment of the process, which may contain JVM flags. The default is empty. */
  readonly environment?: Readonly<Record<string, string | undefined>>
  /** Runs the scripts beside zoo.cfg if they need a shell. Only the server itself passes this. */
  readonly exec?: Exec
  /**
   * True if this zoo.cfg was copied from another host. In that case `myid` and the JAAS file are
   * not read, and the dynamic configuration file is searched for in the directory of the copy
   * first.
   */
  readonly isCopy?: boolean
  /** If true, the JAAS file is read even if the flag that names it is only a guess. */
  readonly guessesJaas?: boolean
  /** True if the server has further variables, which this user may not read. */
  readonly lacksVariables?: boolean
  /**
   * True if the caller only reads or restores stored data. The JAAS file is then not read, and key
   * stores may be missing, because often only the server's unit names them.
   */
  readonly isForData?: boolean
}

const FILE_BYTES_MAX = 1_048_576
const UTF8_MARK = Buffer.from('\ufeff')
/**
 * Recognizes the file `environment` of Debian's ZooKeeper package by its content. Other programs,
 * such as systemd, have files of the same name, which must be ignored.
 */
const DEBIAN_VARIABLE = /\b(JAVA_OPTS|JVMFLAGS|SERVER_JVMFLAGS|ZOO\w*)\b|^\s*(\.|source)\s/m
/** Debian's init script reads this file after `environment`. */
const DEBIAN_DEFAULTS = '/etc/default/zookeeper'

/** Returns the complete configuration. Throws `ConfigError` with every problem, or `DiskError`. */
export async function readZooCfg(
  disk: Disk,
  file: string,
  {
    environment = {},
    overrides = [],
    exec,
    isCopy = false,
    guessesJaas = false,
    lacksVariables = false,
    isForData = false,
  }: ReadZooCfgOptions = {},
): Promise<ServerConfig> {
  const bytes = await readFile(disk, file, FILE_BYTES_MAX)
  if (bytes === undefined) throw new DiskError('ENOENT', file, 'no such file')
  const text = decode(bytes)
  const { scripts, skipped } = await readFlagFiles(disk, parentDirectory(file))
  // A script may change the working directory, so it needs an absolute path.
  const directory = scripts.size === 0 ? '' : await disk.realPath(parentDirectory(file))
  const configName = file.replace(/^.*\//, '')
  const flags = await readJvmFlags({ directory, configName, scripts, environment, exec })
  const serverList = await readServerList(disk, file, text, isCopy)
  const mayLackFlags = isForData || lacksVariables || !flags.isExact
  const given = new Map(overrides)
  const paths = await chooseDataPaths(disk, { file, bytes, text, overrides: given })
  const others = {
    jvmFlags: flags.properties,
    mayLackFlags,
    overrides: [...paths.map(({ key, path }) => [key, path] as const), ...given],
    serverList,
  }
  // The file says where `myid` is, and `myid` says which line of the file names the TLS port.
  const myId = isCopy ? undefined : await readMyId(disk, parseZooCfg(text, file, others))
  const parsed = parseZooCfg(text, file, { ...others, myId })
  const unread = scripts.has(DEBIAN_FILE) && !isCopy ? await warnAboutDebianDefaults(disk) : []
  const config = {
    ...parsed,
    heapFlag: flags.heapFlag,
    mayLackFlags,
    warnings: [
      ...skipped,
      ...flags.warnings,
      ...unread,
      ...paths.flatMap(({ warning }) => warning ?? []),
      ...parsed.warnings,
    ],
  }
  if (isCopy) return config
  // ZooKeeper turns the lines of zoo.cfg into system properties, which replace the JVM's flags.
  const lines = parseProperties(text).map(
    ({ key, value }) => [`zookeeper.${key}`, value.trim()] as const,
  )
  const properties = new Map([...flags.properties, ...lines, ...given])
  const readsJaas = !isForData && (flags.isExact || guessesJaas)
  const withLogins = readsJaas ? await resolveJaas(disk, config, properties) : config
  return myId === undefined ? withLogins : withMyId(withLogins, myId)
}

async function readFlagFiles(
  disk: Disk,
  directory: string,
): Promise<{ readonly scripts: ReadonlyMap<string, string>; readonly skipped: readonly string[] }> {
  const scripts = new Map<string, string>()
  const skipped: string[] = []
  for (const name of FLAG_FILES) {
    const path = `${directory}/${name}`
    if ((await disk.stat(path))?.isDirectory) continue
    try {
      const text = await readText(disk, path)
      const isForeign = name === DEBIAN_FILE && !DEBIAN_VARIABLE.test(text ?? '')
      if (text !== undefined && !isForeign) scripts.set(name, text)
    } catch (error) {
      if (!(error instanceof DiskError) || name !== DEBIAN_FILE) throw error
      skipped.push(`${path} cannot be read (${error.reason}), so any JVM flags in it do not apply`)
    }
  }
  return { scripts, skipped }
}

/** Returns a warning if Debian's ZooKeeper gets flags from a file that is not beside zoo.cfg. */
async function warnAboutDebianDefaults(disk: Disk): Promise<readonly string[]> {
  const remedy = 'the server does not read this file, so copy its -D flags to java.env'
  try {
    const lines = (await readText(disk, DEBIAN_DEFAULTS))?.split('\n') ?? []
    const index = lines.findIndex(line => /^[^#]*(JAVA_OPTS|-D)/.test(line))
    return index < 0 ? [] : [`${DEBIAN_DEFAULTS} line ${index + 1} sets JVM flags; ${remedy}`]
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    return [`${DEBIAN_DEFAULTS} cannot be opened and may set JVM flags; ${remedy}`]
  }
}

async function readServerList(
  disk: Disk,
  file: string,
  text: string,
  isCopy: boolean,
): Promise<OtherSettings['serverList']> {
  const line = parseProperties(text).findLast(({ key }) => key === 'dynamicConfigFile')
  if (line === undefined) return undefined
  const { key, value } = line
  const refusal = (why: string): ConfigError =>
    new ConfigError(file, [{ key, text: `line ${line.line}: ${key}=${value}: ${why}` }])
  const beside = `${parentDirectory(file)}/${value.replace(/^.*\//, '')}`
  for (const path of isCopy ? [beside, value] : [value]) {
    if ((await disk.stat(path))?.isSpecial) throw refusal('it is no regular file')
    const list = await readText(disk, path)
    if (list !== undefined) return { file: path, text: list }
  }
  throw refusal('no such file')
}

/** Returns the text of a file, or undefined if the file does not exist. */
async function readText(disk: Disk, path: string): Promise<string | undefined> {
  const bytes = await readFile(disk, path, FILE_BYTES_MAX)
  return bytes && decode(bytes)
}

function decode(bytes: Uint8Array): string {
  // An editor that saves Latin-1 leaves the mark of UTF-8 in place, and ZooKeeper reads such a file.
  const content = UTF8_MARK.equals(bytes.subarray(0, 3)) ? bytes.subarray(3) : bytes
  return decodeText(content, isUtf8(content) ? 'utf-8' : 'iso-8859-1', { isLossy: true })
}
