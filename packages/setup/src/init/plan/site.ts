/** Reads a host's site files as its NameNode would, and makes an edited copy of them in memory. */
import { join, relative } from 'node:path'
import { Configuration, hadoopDefault, isSecretKey } from '@baton/hadoop'
import { readFile } from '@baton/runtime'
import { applyAssignments } from '@baton/server'
import { ATTACH_FLAG } from '@baton/host/daemons/flags'
import type { FileContent, Files } from '../../operations/host.ts'
import type { Installation, Machine, Variables } from './machine.ts'
import { appendProperties, editProperty, EMPTY_SITE, ownProperties, siteText } from './site-xml.ts'

export const SITE_FILES = ['core-site.xml', 'hdfs-site.xml'] as const
export const ENV_FILE = 'hadoop-env.sh'
const ENV_BYTES_MAX = 1_048_576
const ATTACH_LINES = `
# Added by baton init: lets the controller prove a deadlock. The first flag is Hadoop's default.
export HDFS_NAMENODE_OPTS="\${HDFS_NAMENODE_OPTS:--Dhadoop.security.logger=INFO,RFAS} ${ATTACH_FLAG}"
`

export type { FileContent, Files }
export type Keys = ReadonlyMap<string, string>

export interface Site {
  readonly machine: Machine
  readonly installation: Installation
  readonly conf: Configuration
  /** The files in the directory that the configuration consists of. */
  readonly files: Files
  /** The included files in other directories. */
  readonly outsideFiles: readonly string[]
}

export interface Difference {
  readonly file: string
  readonly key: string
  readonly before: string | undefined
  readonly after: string | undefined
}

export function textFile(text: string, mode = 0o644): FileContent {
  return { bytes: Buffer.from(text), mode }
}

export function linesFile(lines: readonly string[], mode?: number): FileContent {
  return textFile(lines.map(line => `${line}\n`).join(''), mode)
}

export function isPublic(file: FileContent | undefined): boolean {
  return file !== undefined && (file.mode & 0o004) !== 0
}

/** Returns the value of a key, or an empty text unless one of the operator's files sets it. */
export function ownValue(conf: Configuration, key: string): string {
  return conf.sourceOf(key) === 'default' ? '' : (conf.getTrimmed(key) ?? '')
}

/** Returns the keys that the operator's files set, with their values as written. */
export function keysOf({ conf }: Site): Keys {
  const keys = [...conf.keys()].filter(key => conf.sourceOf(key) !== 'default')
  return new Map(keys.map(key => [key, conf.getRaw(key) ?? '']))
}

/** Reads the files, with `replaced` in the place of those on the disk. A missing site file is empty. */
export async function readSite(
  { machine, installation }: Pick<Site, 'machine' | 'installation'>,
  replaced: Files = new Map(),
): Promise<Site> {
  const { disk } = machine.runtime
  const directory = installation.confDirectory
  const stored = new Map<string, Uint8Array>()
  const outsideFiles: string[] = []
  const intercept = (path: string, bytes: Uint8Array | undefined): Uint8Array | undefined => {
    const name = relative(directory, path)
    if (bytes !== undefined && name.startsWith('../')) outsideFiles.push(path)
    else if (bytes !== undefined) stored.set(name, bytes)
    const isSiteFile = SITE_FILES.some(one => one === name)
    return replaced.get(name)?.bytes ?? bytes ?? (isSiteFile ? Buffer.from(EMPTY_SITE) : undefined)
  }
  const envPath = join(directory, ENV_FILE)
  const script = intercept(envPath, await readFile(disk, envPath, ENV_BYTES_MAX))
  const jvm = nameNodeJvm(installation, new TextDecoder().decode(script))
  const conf = await Configuration.load({ disk, directory, intercept, ...jvm })
  const files = new Map<string, FileContent>()
  for (const [name, bytes] of stored) {
    files.set(name, { bytes, mode: machine.modeOf(join(directory, name)) })
  }
  return { machine, installation, conf, files: new Map([...files, ...replaced]), outsideFiles }
}

/**
 * Returns what `${...}` stands for in a NameNode that systemd starts. hadoop-env.sh is not run, so
 * the step `convert` compares the resulting directories with those of the running NameNode.
 */
function nameNodeJvm(installation: Installation, script: string) {
  const { account, accountHome } = installation
  const env = evaluateAssignments(installation, script)
  const flags = [env['HADOOP_OPTS'], env['HADOOP_NAMENODE_OPTS'] ?? env['HDFS_NAMENODE_OPTS']]
  const given = [...flags.join(' ').matchAll(/(?<!\S)-D([^=\s]+)=(\S*)/g)]
  const systemProperties: Record<string, string> = {
    'user.name': account,
    'java.io.tmpdir': '/tmp',
    ...(accountHome && { 'user.home': accountHome }),
    ...(env['HADOOP_HOME'] && { 'hadoop.home.dir': env['HADOOP_HOME'] }),
    ...Object.fromEntries(given.map(match => match.slice(1))),
  }
  return { env, systemProperties }
}

export function textOf({ files }: Site, name: string): string {
  const file = files.get(name)
  return file === undefined ? EMPTY_SITE : siteText(file.bytes)
}

/** Returns the site with these keys. Throws `ConfigurationError` if one of them would not apply. */
export async function withKeys(site: Site, keys: Keys): Promise<Site> {
  const changed = [...keys].filter(([key, value]) => site.conf.getRaw(key) !== value)
  const edited = await editSiteFiles(site, text => changed.reduce(setExisting, text))
  const missing = changed.filter(([key, value]) => edited.conf.getRaw(key) !== value)
  const result = await editSiteFiles(edited, (text, name) =>
    appendProperties(
      text,
      missing.filter(([key]) => siteFileOf(key) === name),
    ),
  )
  for (const [key, value] of changed) {
    if (result.conf.getRaw(key) === value) continue
    throw result.conf.problem(
      key,
      'must change, but is final or is read later. baton init edits no included file:',
      `move the key to ${siteFileOf(key)}`,
    )
  }
  return result
}

/**
 * The single NameNode's RPC addresses become those of nn1. If they stayed, Hadoop's balancer would
 * take them for a second file system (`DFSUtil.getNameServiceUris`).
 */
function setExisting(text: string, [key, value]: readonly [string, string]): string {
  const [, plain] = /^(dfs\.namenode\.(?:service)?rpc-address)\..+\.nn1$/.exec(key) ?? []
  const isRenamed = plain !== undefined && !text.includes(`\${${plain}}`)
  const renamed = isRenamed ? editProperty(text, plain, ['name', key]) : text
  return editProperty(renamed, key, ['value', value])
}

export function siteFileOf(key: string): string {
  return /^(?:dfs|baton)\./.test(key) ? 'hdfs-site.xml' : 'core-site.xml'
}

function editSiteFiles(site: Site, edit: (text: string, name: string) => string): Promise<Site> {
  const files = new Map(site.files)
  for (const name of SITE_FILES) {
    files.set(name, textFile(edit(textOf(site, name), name), files.get(name)?.mode))
  }
  return readSite(site, files)
}

/** Returns the variables after the plain assignments of a hadoop-env.sh. */
export function evaluateAssignments(
  { account, accountHome, hadoopHome }: Installation,
  script: string,
  inherited: Variables = {},
): Variables {
  const env = { USER: account, HOME: accountHome, HADOOP_HOME: hadoopHome, ...inherited }
  applyAssignments(script.replaceAll('\r\n', '\n'), env, [])
  return env
}

/** Returns hadoop-env.sh without its lines of comments. */
export function scriptOf({ files }: Site): string {
  return new TextDecoder().decode(files.get(ENV_FILE)?.bytes).replace(/^\s*#.*/gm, '')
}

export function withAttachFlag(site: Site): Site {
  return scriptOf(site).includes(ATTACH_FLAG) ? site : withScriptLines(site, ATTACH_LINES)
}

/** Hadoop 2 reads only the older name, and Hadoop 3 lets it override the newer one. */
export function flagsVariableOf(site: Site): string {
  const isOlder = site.installation.isHadoop2 || scriptOf(site).includes('HADOOP_NAMENODE_OPTS=')
  return isOlder ? 'HADOOP_NAMENODE_OPTS' : 'HDFS_NAMENODE_OPTS'
}

/** Appends lines that set HDFS_NAMENODE_OPTS to hadoop-env.sh, and puts `first` at its start. */
export function withScriptLines(site: Site, lines: string, first = ''): Site {
  const { bytes, mode } = site.files.get(ENV_FILE) ?? textFile('')
  const added = Buffer.from(lines.replaceAll('HDFS_NAMENODE_OPTS', flagsVariableOf(site)))
  const files = new Map(site.files).set(ENV_FILE, {
    bytes: Buffer.concat([Buffer.from(first), bytes, added]),
    mode,
  })
  return { ...site, files }
}

/** Lists what has changed. The values of secret keys and of `hidden` are hidden. */
export function differences(
  old: Site,
  site: Site,
  hidden: readonly string[],
): readonly Difference[] {
  const ofKeys = SITE_FILES.flatMap(file => {
    const before = ownProperties(textOf(old, file))
    const after = ownProperties(textOf(site, file))
    const shown = (key: string, value: string | undefined): string | undefined =>
      value !== undefined && (isSecretKey(key, site.conf) || hidden.includes(key))
        ? '(hidden)'
        : value?.trim()
    return [...new Set([...before.keys(), ...after.keys()])]
      .filter(key => before.get(key) !== after.get(key))
      .map(key => ({
        file,
        key,
        before: shown(key, before.get(key)),
        after: shown(key, after.get(key)),
      }))
  })
  if (old.files.get(ENV_FILE) === site.files.get(ENV_FILE)) return ofKeys
  return [
    ...ofKeys,
    { file: ENV_FILE, key: 'a flag of the NameNode', before: undefined, after: ATTACH_FLAG },
  ]
}

/** Adds Hadoop's default for a key that `Configuration` leaves out because no daemon of Baton reads it. */
export function withDefault(conf: Configuration, key: string): Configuration {
  return conf.has(key) ? conf : conf.with([[key, hadoopDefault(key) ?? '']], 'default')
}
