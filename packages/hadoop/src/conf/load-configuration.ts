/**
 * Reads the site files in Hadoop's order: core defaults, core-site.xml, HDFS defaults,
 * hdfs-site.xml, hdfs-rbf-site.xml, hadoop-policy.xml (if authorization is on), ssl-server.xml and
 * ssl-client.xml (if HTTPS is on), and then `-D` options. A later value overrides an earlier one,
 * unless an earlier file marked the key `final`. `-D` always overrides. An empty `<value/>` leaves
 * the previous value in place.
 *
 * An included file is searched for in the configuration directory (Hadoop's class path) and then in
 * the directory of the including file. A missing include is an error unless it has a `<fallback>`.
 * A malformed include is always an error.
 */
import { DiskError, parentDirectory, readFile, type Disk } from '@baton/runtime'
import {
  ProblemCollector,
  problemOfFile,
  type ConfigurationProblem,
} from './configuration-error.ts'
import { currentName } from './defaults.ts'
import { CORE_DEFAULTS, HDFS_DEFAULTS } from './hadoop-settings.ts'
import { jvmFlags } from './jvm-flags.ts'
import { localPath } from './local-path.ts'
import { parseXml, XML_BYTES_MAX, XmlError, type XmlElement } from './xml-document.ts'
import { decodeXml } from './xml-encoding.ts'

export interface ConfigurationEntry {
  readonly value: string
  /**
   * The origin of the value: a file, `-D` or `default`. If the value was copied from a key such as
   * `key.<nameservice>`, the origin is the name of that key.
   */
  readonly source: string
  /** The origin without the name of such a key. */
  readonly file?: string
  /** The entry that this property of a file has replaced. */
  readonly earlier?: ConfigurationEntry | undefined
}

export const INCLUDE_DEPTH_MAX = 16
export const INCLUDED_FILES_MAX = 256

/** The files that only some programs use, and that sites often hide from other accounts. */
export type SpecialFile = 'policy' | 'tlsServer' | 'tlsClient'
export type ForbiddenFiles = Partial<Record<SpecialFile, ConfigurationProblem>>

export interface Loaded {
  readonly entries: ReadonlyMap<string, ConfigurationEntry>
  readonly forbidden: ForbiddenFiles
  readonly files: readonly string[]
}

export interface LoadRequest {
  /** If this user may not read a `SpecialFile`, only `Configuration.requireFile` fails. */
  readonly skipsForbidden?: boolean
  /** Is told of each file that is looked for, even if it is missing or cannot be read. */
  readonly onFile?: ((path: string) => void) | undefined
  /** The directory with core-site.xml and hdfs-site.xml. If absent, no site files are read. */
  readonly directory?: string
  /** Additional files to read after the site files (Hadoop's `-conf`). Each must exist. */
  readonly files?: readonly string[]
  /** The `-D key=value` options, in order. They override every file, even for `final` keys. */
  readonly overrides?: readonly (readonly [string, string])[]
  readonly disk: Disk
  /** Is told of each file that is read, and returns the content to use. Undefined means no file. */
  readonly intercept?: (path: string, stored: Uint8Array | undefined) => Uint8Array | undefined
  readonly env: Readonly<Record<string, string | undefined>>
  readonly warn: (text: string, problem: ConfigurationProblem) => void
}

const FILES: readonly (readonly [string, Readonly<Record<string, string>>])[] = [
  ['core-site.xml', CORE_DEFAULTS],
  ['hdfs-site.xml', HDFS_DEFAULTS],
  ['hdfs-rbf-site.xml', {}],
]

/** The file with the service ACLs. It is read if `hadoop.security.authorization` is on. */
const POLICY_FILE = 'hadoop-policy.xml'
/** The JVM flag that names another such file (`ServiceAuthorizationManager.refresh`). */
const POLICY_FLAG = 'hadoop.policy.file'

/** Loads all entries. Rejects with a `ConfigurationError` that names every invalid file. */
export async function loadEntries(request: LoadRequest): Promise<Loaded> {
  const loader = new ConfigurationLoader(request)
  let foundCount = 0
  for (const [name, defaults] of FILES) {
    loader.addDefaults(defaults)
    if (request.directory === undefined) continue
    if (await loader.addFile(joinPath(request.directory, name))) foundCount += 1
  }
  if (request.directory !== undefined && foundCount === 0) {
    loader.problems.add(
      `configuration directory ${request.directory}: neither core-site.xml nor hdfs-site.xml` +
        ' exists there; specify the correct directory with --conf DIR or HADOOP_CONF_DIR',
    )
  }
  for (const path of request.files ?? []) {
    if (!(await loader.addFile(path))) loader.problems.add(problemOfFile(path, 'no such file'))
  }
  if (request.directory !== undefined && loader.isAuthorizationOn()) {
    await loader.addPolicy(request.directory)
  }
  if (request.directory !== undefined && loader.isHttpsOn()) {
    await loader.addTlsFiles(request.directory)
  }
  loader.addOverrides(request.overrides ?? [])
  loader.warnOfReplaced()
  loader.problems.throwIfAny()
  return { entries: loader.entries, forbidden: loader.forbidden, files: [...loader.files] }
}

class ConfigurationLoader {
  readonly entries = new Map<string, ConfigurationEntry>()
  readonly problems = new ProblemCollector()
  readonly forbidden: ForbiddenFiles = {}
  readonly files = new Set<string>()
  readonly #finals = new Map<string, string>()
  readonly #request: LoadRequest
  /** The values of core-site.xml that a default of HDFS has replaced. */
  readonly #replaced = new Map<string, ConfigurationEntry>()
  #includedCount = 0

  constructor(request: LoadRequest) {
    this.#request = request
  }

  addDefaults(defaults: Readonly<Record<string, string>>): void {
    for (const [key, value] of Object.entries(defaults)) {
      const earlier = this.entries.get(key)
      if (this.#finals.has(key)) continue
      if (earlier !== undefined && earlier.value !== value) this.#replaced.set(key, earlier)
      this.entries.set(key, { value, source: 'default' })
    }
  }

  /** Call this last, because a later file or `-D` may set a replaced key again. */
  warnOfReplaced(): void {
    for (const [key, { value: given, source: file }] of this.#replaced) {
      const used = this.entries.get(key)
      if (used?.source !== 'default') continue
      const text = `is replaced by Hadoop's default "${used.value}": set it in hdfs-site.xml instead`
      this.#warn({
        text: `${key} = "${given}" (${file}): ${text}`,
        key,
        file,
        why: `"${given}": ${text}`,
      })
    }
  }

  isAuthorizationOn(): boolean {
    return this.#lookUpValue('hadoop.security.authorization').toLowerCase() === 'true'
  }

  /** If the flag names a missing file, Hadoop restricts nobody, but Baton reads the usual file. */
  async addPolicy(directory: string): Promise<void> {
    const { env, overrides } = this.#request
    const [, given] = overrides?.findLast(([name]) => name === POLICY_FLAG) ?? []
    const name = given ?? jvmFlags(variable => env[variable]).get(POLICY_FLAG)
    if (name && name !== POLICY_FILE) {
      const path = name.startsWith('/') ? name : joinPath(directory, name)
      if (await this.addFile(path, 'policy')) return
      const why = `-D${POLICY_FLAG} names this file, but it does not exist, so ${POLICY_FILE} is read instead`
      this.#warn(problemOfFile(path, why))
    }
    await this.addFile(joinPath(directory, POLICY_FILE), 'policy')
  }

  isHttpsOn(): boolean {
    return /HTTPS/i.test(this.#lookUpValue('dfs.http.policy'))
  }

  /** Loads the files that configure the key stores for HTTPS. These files are optional. */
  async addTlsFiles(directory: string): Promise<void> {
    const server = this.#lookUpValue('dfs.https.server.keystore.resource') || 'ssl-server.xml'
    const client = this.#lookUpValue('hadoop.ssl.client.conf') || 'ssl-client.xml'
    await this.addFile(joinPath(directory, server), 'tlsServer')
    await this.addFile(joinPath(directory, client), 'tlsClient')
  }

  #lookUpValue(key: string): string {
    const [, overriding] = this.#request.overrides?.findLast(([name]) => name === key) ?? []
    return (overriding ?? this.entries.get(key)?.value ?? '').trim()
  }

  addOverrides(overrides: readonly (readonly [string, string])[]): void {
    for (const [key, value] of overrides)
      this.entries.set(currentName(key), { value, source: '-D' })
  }

  /** Loads one file. Returns false if the file does not exist. */
  async addFile(path: string, special?: SpecialFile): Promise<boolean> {
    const root = await this.#read(path, { depth: 0, special })
    if (root === undefined) return false
    if (root === 'broken') return true
    if (root.name !== 'configuration') {
      this.#warn(problemOfFile(path, `the top element is <${root.name}>, not <configuration>`))
    }
    await this.#walk([root], { path, depth: 0, special })
    return true
  }

  async #read(
    path: string,
    { special, depth }: Omit<IncludePosition, 'path'>,
  ): Promise<XmlElement | 'broken' | undefined> {
    try {
      const { disk, intercept, onFile } = this.#request
      onFile?.(path)
      if (depth > 0 && (await disk.stat(path))?.isSpecial) {
        this.problems.add(problemOfFile(path, 'is included, but is no regular file'))
        return 'broken'
      }
      const stored = await readFile(disk, path, XML_BYTES_MAX)
      const bytes = intercept === undefined ? stored : intercept(path, stored)
      if (bytes === undefined) return undefined
      this.files.add(path)
      return parseXml(decodeXml(bytes))
    } catch (error) {
      const problem = describeReadError(path, error)
      const isForbidden = error instanceof DiskError && error.code === 'EACCES'
      if (isForbidden && special !== undefined && this.#request.skipsForbidden)
        this.forbidden[special] = { ...problem, code: error.code }
      else this.problems.add(problem)
      return 'broken'
    }
  }

  async #walk(elements: readonly XmlElement[], at: IncludePosition): Promise<void> {
    for (const element of elements) {
      if (element.name === 'property') {
        await this.#walk(element.children, at) // a property can contain an include
        this.#addProperty(element, at)
      } else if (element.name === 'include') await this.#include(element, at)
      else if (element.name !== 'fallback' && element.children.length > 0) {
        await this.#walk(element.children, at)
      }
    }
  }

  #addProperty(element: XmlElement, at: IncludePosition): void {
    const property = readProperty(element)
    if (property === undefined) {
      this.#warn(problemOfFile(at.path, 'a <property> without a name is ignored'))
      return
    }
    const key = currentName(property.name)
    const final = this.#finals.get(key)
    if (property.value !== undefined) this.#set(key, property.value, final, at)
    if (property.isFinal && final === undefined) this.#finals.set(key, at.path)
  }

  #set(key: string, value: string, final: string | undefined, at: IncludePosition): void {
    const earlier = this.entries.get(key)
    if (final === undefined) this.entries.set(key, { value, source: at.path, earlier })
    else if (earlier?.value !== value) {
      this.#warn({ text: `${key} (${at.path}): ignored, since ${final} marks the key as final` })
    }
  }

  async #include(element: XmlElement, at: IncludePosition): Promise<void> {
    const href = element.attributes.get('href')
    if (href === undefined) return
    let path: string
    try {
      path = localPath(href)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      this.problems.add(problemOfFile(at.path, `include of "${href}": ${error.message}`))
      return
    }
    this.#includedCount += 1
    if (at.depth >= INCLUDE_DEPTH_MAX || this.#includedCount > INCLUDED_FILES_MAX) {
      this.problems.add(
        problemOfFile(
          at.path,
          `include of "${href}": more than ${INCLUDE_DEPTH_MAX} levels or` +
            ` ${INCLUDED_FILES_MAX} included files; check whether the files include each other`,
        ),
      )
      return
    }
    await this.#includeFirst(path, element, at)
  }

  async #includeFirst(named: string, element: XmlElement, at: IncludePosition): Promise<void> {
    for (const path of this.#candidates(named, at)) {
      const inner = { ...at, path, depth: at.depth + 1 }
      const root = await this.#read(path, inner)
      if (root === 'broken') return
      if (root !== undefined) return this.#walk([root], inner)
    }
    const fallback = element.children.find(child => child.name === 'fallback')
    if (fallback !== undefined) return this.#walk(fallback.children, at)
    this.problems.add(
      problemOfFile(at.path, `include of "${named}": no such file, and no <fallback> is given`),
    )
  }

  #warn(problem: ConfigurationProblem): void {
    this.#request.warn(problem.text, problem)
  }

  #candidates(named: string, at: IncludePosition): readonly string[] {
    if (named.startsWith('/')) return [named]
    const beside = joinPath(parentDirectory(at.path), named)
    const { directory } = this.#request
    const inDirectory = directory === undefined ? beside : joinPath(directory, named)
    return inDirectory === beside ? [beside] : [inDirectory, beside]
  }
}

interface IncludePosition {
  readonly path: string
  readonly depth: number
  readonly special: SpecialFile | undefined
}

interface Property {
  readonly name: string
  readonly value: string | undefined
  readonly isFinal: boolean
}

/**
 * Reads a `<property>` element. Child elements override attributes, `final` must be exactly `true`
 * to take effect, and the value is not trimmed.
 */
export function readProperty(element: XmlElement): Property | undefined {
  let name = element.attributes.get('name')
  let value = element.attributes.get('value')
  let final = element.attributes.get('final')
  for (const child of element.children) {
    if (child.text === '') continue
    if (child.name === 'name') name = child.text.trim()
    else if (child.name === 'value') value = child.text
    else if (child.name === 'final') final = child.text
  }
  if (name === undefined || name.trim() === '') return undefined
  return { name, value, isFinal: final === 'true' }
}

function describeReadError(path: string, error: unknown): ConfigurationProblem {
  if (error instanceof XmlError) {
    const why = `not well-formed XML: ${error.message}`
    return error.line === undefined
      ? problemOfFile(path, why)
      : problemOfFile(path, `line ${error.line}: ${why}`, ',')
  }
  if (error instanceof DiskError) return problemOfFile(path, `could not be read: ${error.reason}`)
  throw error
}

function joinPath(directory: string, name: string): string {
  return directory.endsWith('/') ? directory + name : `${directory}/${name}`
}
