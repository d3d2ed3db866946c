/**
 * Finds the configuration files for a bug report, by their names and by XML includes. A file that
 * a key names, such as a keytab, a key store or a password file, never becomes a part of the report.
 */
import { stat } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { takesFile, decodeXml, localPath, XmlError, type Configuration } from '@baton/hadoop'
import { EncodingError } from '@baton/security'
import type { ConfigurationPaths } from '../configuration/configuration-paths.ts'
import {
  readEnvFile,
  readJaasFile,
  readSiteFile,
  readZooCfg,
  type Format,
  type ParsedFile,
} from '../secrets/file-formats.ts'
import type { Setting } from '../secrets/secrets.ts'
import { lossyText, wholeText } from './collected-text.ts'
import { readWhole, unlessAbsent, type Collector } from './collector.ts'

const FILES_MAX = 64
const FORMATS: readonly (readonly [name: RegExp, format: Format])[] = [
  [/^(?:(?:core|hdfs|hdfs-rbf)-site|hadoop-policy|ssl-(?:server|client))\.xml$/, readSiteFile],
  [/^zoo\.cfg(?:\.dynamic(?:\.\w+)?)?$/, readZooCfg],
  [/jaas.*\.conf$|\.jaas$/i, readJaasFile],
  [/^(?:hadoop|hdfs|zookeeper|baton)-env\.sh$|\.env$/, readEnvFile],
]

export async function collectConfiguration(
  collector: Collector,
  { directory, files = [], zooCfg }: ConfigurationPaths & { readonly zooCfg: string },
): Promise<void> {
  const seen = new Set<string>()

  async function add(path: string, format: Format): Promise<void> {
    if (seen.has(path)) return
    seen.add(path)
    const file = await collector.attempt(path, async () => {
      if (seen.size > FILES_MAX) throw new Error(`there are more than ${FILES_MAX} files`)
      return parse(await readWhole(path).catch(warnIfForbidden), format)
    })
    if (file === undefined) return
    const { settings, render } = file
    for (const setting of settings) collector.settings.push(setting)
    if (render) collector.parts.push({ name: `conf/${basename(path)}`, source: path, render })
    if (file.problem !== undefined) collector.missing.push({ source: path, why: file.problem })
    for (const href of file.includes?.slice(0, FILES_MAX) ?? []) {
      const included = await collector.attempt(href, () => locate(href, dirname(path)))
      if (included !== undefined) await add(included, readSiteFile)
    }
  }

  /** Like Hadoop, looks in the configuration directory first. */
  async function locate(href: string, beside: string): Promise<string> {
    const first = resolve(directory ?? beside, localPath(href))
    return (await unlessAbsent(stat(first))) ? first : resolve(beside, localPath(href))
  }

  const sites =
    directory === undefined
      ? []
      : ['core-site.xml', 'hdfs-site.xml'].map(name => resolve(directory, name))
  if (sites.length + files.length === 0) {
    collector.missing.push({
      source: 'the site files',
      why: 'give --conf DIR or set HADOOP_CONF_DIR',
    })
  }
  for (const path of [...sites, ...files]) await add(resolve(path), readSiteFile)
  await add(resolve(zooCfg), readZooCfg)
  for (const folder of [directory ?? [], dirname(zooCfg)].flat()) {
    for (const name of await collector.list(folder)) {
      const [, format] = FORMATS.find(([pattern]) => pattern.test(name)) ?? []
      if (format !== undefined) await add(resolve(folder, name), format)
    }
  }
}

/** Reads the secrets that `settings` keep in files. `conf` expands the variables in their paths. */
export async function readIndirectSecrets(
  collector: Collector,
  settings: readonly Setting[],
  conf: Configuration,
): Promise<readonly Setting[]> {
  const secrets: Setting[] = []
  for (const { name, value } of settings.filter(one => takesFile(one.name))) {
    await collector.attempt(`the file that ${name} names`, async () => {
      const expanded = conf.with([[name, value]]).getTrimmed(name)
      if (!expanded?.startsWith('@')) return
      const bytes = await unlessAbsent(readWhole(expanded.slice(1).trim())).catch(warnIfForbidden)
      if (bytes !== undefined) secrets.push({ name, value: lossyText(bytes) })
    })
  }
  return secrets
}

function warnIfForbidden(error: NodeJS.ErrnoException): never {
  if (error.code !== 'EACCES') throw error
  throw new Error('this user may not read it, so its secrets may remain in the logs')
}

/** A file that cannot be decoded has no `render`. Its secrets must still be removed from the logs. */
function parse(
  bytes: Buffer,
  format: Format,
): Omit<ParsedFile, 'render'> & Partial<Pick<ParsedFile, 'render'>> {
  try {
    const text = format === readSiteFile ? decodeXml(bytes) : wholeText(bytes)
    // XML allows no NUL, so this is UTF-16 with neither a byte-order mark nor a declaration.
    if (text.includes('\0')) throw new EncodingError('UTF-8')
    return format(text)
  } catch (error) {
    if (!(error instanceof XmlError || error instanceof EncodingError)) throw error
    const { settings, includes = [] } = format(lossyText(bytes))
    return { settings, includes, problem: error.message }
  }
}
