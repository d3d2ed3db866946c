import { lenientFlag, readSetting, readSettings, row, whole } from '@baton/runtime/settings'
import type { Setting, Settings, SettingSource, ValuesOf } from '@baton/runtime/settings'
import {
  ConfigurationError,
  type ConfigurationProblem,
  type ProblemCollector,
} from './configuration-error.ts'
import { currentName, hadoopDefault } from './defaults.ts'
import { CORE_DEFAULTS, HDFS_DEFAULTS, path } from './hadoop-settings.ts'
import { loadEntries } from './load-configuration.ts'
import type {
  ConfigurationEntry,
  ForbiddenFiles,
  LoadRequest,
  SpecialFile,
} from './load-configuration.ts'
import { isSecretKey } from './secret-keys.ts'
import { substitute, type SubstitutionSource } from './substitute.ts'
import { javaTrim, splitTrimmed } from './value-parsers.ts'

export interface LoadOptions extends Omit<LoadRequest, 'warn'> {
  /** Java's system properties, such as `user.name` and `java.io.tmpdir`. */
  readonly systemProperties?: Readonly<Record<string, string>>
  /** Receives a warning for each ignored value, such as an override of a final key. */
  readonly warn?: ConfigurationSurroundings['warn']
  readonly origin?: ConfigurationOrigin
}

/** Says how another command finds the same files. The paths are absolute. */
export interface ConfigurationOrigin {
  /** The directory of the site files. Undefined if a command finds it without help. */
  readonly directory?: string | undefined
  /** True if a command with the same environment finds `directory` too. */
  readonly isFromEnvironment?: boolean
  /** The file that is read after the site files. */
  readonly file?: string | undefined
  /** The account that runs the NameNodes, if it is known. */
  readonly account?: string | undefined
}

/** Supplies the values for `${...}` variables, and receives warnings. */
export interface ConfigurationSurroundings {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly systemProperties: Readonly<Record<string, string>>
  readonly warn: (text: string, problem: ConfigurationProblem) => void
  readonly origin?: ConfigurationOrigin | undefined
  readonly forbidden?: ForbiddenFiles
  readonly files?: readonly string[]
}

type Entries = ReadonlyMap<string, ConfigurationEntry>

const keysByPrefix = new WeakMap<Entries, Map<string, readonly string[]>>()

const NO_SURROUNDINGS: ConfigurationSurroundings = { env: {}, systemProperties: {}, warn() {} }

/**
 * The keys and values of Hadoop's site files. This is an immutable counterpart of
 * `org.apache.hadoop.conf.Configuration`. If a value cannot be parsed, the getters throw a
 * `ConfigurationError` that names the key, the file and the value. Use `ProblemCollector` to
 * collect several such errors.
 */
export class Configuration {
  /** The entries of the files. All copies share them, so a copy costs little on a large site. */
  readonly #entries: Entries
  /** The entries that `with` has added. They take precedence. */
  readonly #overrides: Entries
  readonly #surroundings: ConfigurationSurroundings

  /**
   * The adapter through which the `read` and `readAll` methods look up this configuration's values.
   * It reports a key with a blank value as not set.
   */
  readonly #source: SettingSource = {
    getTrimmed: key => this.getTrimmed(key) || undefined,
    problem: (key, text) => this.problem(key, text),
    warn: (key, text) => this.warn(key, text),
  }

  constructor(
    entries: Entries,
    surroundings: ConfigurationSurroundings = NO_SURROUNDINGS,
    overrides: Entries = new Map(),
  ) {
    this.#overrides = overrides
    this.#entries = entries
    this.#surroundings = surroundings
  }

  /** Loads the site files. Rejects with one `ConfigurationError` that lists all their problems. */
  static async load(options: LoadOptions): Promise<Configuration> {
    // A key can be read many times, but each warning is given only once.
    const given = new Set<string>()
    const warn: ConfigurationSurroundings['warn'] = (text, problem) => {
      if (!given.has(text)) options.warn?.(text, problem)
      given.add(text)
    }
    const { entries, forbidden, files } = await loadEntries({ ...options, warn })
    const { env, systemProperties = {}, origin } = options
    return new Configuration(entries, { env, systemProperties, warn, origin, forbidden, files })
  }

  /**
   * Creates a configuration from Hadoop's defaults, overridden by `entries`, without reading any
   * file. Tests and tools use this method.
   */
  static fromEntries(entries: Iterable<readonly [string, string]>): Configuration {
    const found = new Map<string, ConfigurationEntry>()
    for (const [key, value] of Object.entries({ ...CORE_DEFAULTS, ...HDFS_DEFAULTS }))
      found.set(key, { value, source: 'default' })
    for (const [key, value] of entries)
      found.set(currentName(key), { value, source: '-D', file: '-D' })
    return new Configuration(found)
  }

  /**
   * Returns the value with variables substituted and without trimming it. Returns undefined if the
   * key is not set or its `<value>` element is empty.
   */
  get(key: string): string | undefined {
    const entry = this.#entryOf(key)
    if (entry === undefined) return undefined
    return this.attempt(key, () => substitute(entry.value, this.#substitutionSource()))
  }

  /** Returns the value as written, without substituting variables. */
  getRaw(key: string): string | undefined {
    return this.#entryOf(key)?.value
  }

  /** The user for whom the files were read, which is the value of `${user.name}`. */
  get userName(): string | undefined {
    return this.#surroundings.systemProperties['user.name']
  }

  /** Returns the value of a key and all values that later properties have replaced, as written. */
  getAllRaw(key: string): readonly string[] {
    const values: string[] = []
    for (let one = this.#entryOf(key); one; one = one.earlier) values.push(one.value)
    return values
  }

  getTrimmed(key: string): string | undefined {
    const value = this.get(key)
    return value === undefined ? undefined : javaTrim(value)
  }

  /** Returns the parsed value of a setting, or its default. */
  read<T>(one: Setting<T>): T {
    return readSetting(one, this.#source)
  }

  /**
   * Reads every setting in the table `rows`. Returns an object that has the same property names as
   * `rows` and holds the parsed values. If `problems` is given, errors are collected there instead
   * of being thrown.
   */
  readAll<Rows extends Settings>(rows: Rows, problems?: ProblemCollector): ValuesOf<Rows> {
    return readSettings(rows, this.#source, problems && (error => problems.take(error)))
  }

  /** Reads a signed 32-bit integer, in decimal or in hexadecimal with `0x`. */
  getInt(key: string, defaultValue: number): number {
    return this.read(row(key, whole(-(2 ** 31)), defaultValue))
  }

  /**
   * Reads a boolean. As in Hadoop, a value other than `true` or `false` yields the default. Such a
   * value also causes a warning.
   */
  getBoolean(key: string, defaultValue: boolean): boolean {
    return this.read(row(key, lenientFlag, defaultValue))
  }

  /** Reads the path of a local file or directory, written as a path or as a `file:` URI. */
  getPath(key: string): string | undefined {
    return this.read(row(key, path))
  }

  /** Reads a list separated by commas or newlines. Empty entries are dropped. */
  getTrimmedStrings(key: string): readonly string[] {
    const value = this.get(key)
    return value === undefined ? [] : splitTrimmed(value)
  }

  *keys(): IterableIterator<string> {
    yield* this.#entries.keys()
    for (const key of this.#overrides.keys()) if (!this.#entries.has(key)) yield key
  }

  /** Lists the keys that begin with `prefix`. All copies share one search through the files' keys. */
  keysWithPrefix(prefix: string): readonly string[] {
    const matches = (key: string): boolean => key.startsWith(prefix)
    const known = keysByPrefix.get(this.#entries) ?? new Map<string, readonly string[]>()
    const inFiles = known.get(prefix) ?? [...this.#entries.keys()].filter(matches)
    keysByPrefix.set(this.#entries, known.set(prefix, inFiles))
    const added = [...this.#overrides.keys()].filter(key => matches(key) && !this.#entries.has(key))
    return [...inFiles, ...added]
  }

  has(key: string): boolean {
    return this.#entryOf(key) !== undefined
  }

  sourceOf(key: string): string {
    return this.#entryOf(key)?.source ?? 'not set'
  }

  /** Like `sourceOf`, but without the name of the key from which the value was copied. */
  fileOf(key: string): string {
    return this.#entryOf(key)?.file ?? this.sourceOf(key)
  }

  /** All files that were read, also those that only include others. */
  get files(): readonly string[] {
    return this.#surroundings.files ?? []
  }

  /** Formats a configuration problem as `key = "value" (file): problem`. Secrets are hidden. */
  describe(key: string, problem: string): string {
    return this.explain(key, problem).text
  }

  /** Like `describe`, but returns the parts of the message too. */
  explain(key: string, problem: string, remedy?: string): ConfigurationProblem {
    if (remedy !== undefined) return { ...this.explain(key, `${problem} ${remedy}`), remedy }
    const value = this.getRaw(key)
    if (value === undefined)
      return { text: `${key} (not set): ${problem}`, key, why: `is not set: ${problem}` }
    const shown = shorten(isSecretKey(key, this) && !value.startsWith('@') ? '(hidden)' : value)
    const source = this.sourceOf(key)
    const file = this.fileOf(key)
    return {
      text: `${key} = "${shown}" (${source}): ${problem}`,
      key,
      file,
      why: `"${shown}": ${problem}`,
    }
  }

  /** Like `explain`, but without the value, because an unknown key may be a misspelled secret one. */
  explainUnknown(key: string, why: string): ConfigurationProblem {
    return { text: `${key} (${this.sourceOf(key)}): ${why}`, key, file: this.fileOf(key), why }
  }

  /** Warns the operator that Baton does not behave exactly as the key requests. */
  warn(key: string, text: string): void {
    const problem = this.explain(key, text)
    this.#surroundings.warn(problem.text, problem)
  }

  problem(key: string, problem: string, remedy?: string): ConfigurationError {
    return new ConfigurationError([this.explain(key, problem, remedy)])
  }

  /**
   * Returns a copy of this configuration in which `entries` override the existing values. The copy
   * records `source` as the origin of these entries.
   */
  with(entries: Iterable<readonly [string, string]>, source = '-D', file = source): Configuration {
    const copy = new Map(this.#overrides)
    for (const [key, value] of entries) copy.set(currentName(key), { value, source, file })
    return new Configuration(this.#entries, this.#surroundings, copy)
  }

  /** Throws `ConfigurationError` if the keys of a file are missing because this user may not read it. */
  requireFile(file: SpecialFile): void {
    const problem = this.#surroundings.forbidden?.[file]
    if (problem !== undefined) throw new ConfigurationError([problem])
  }

  get origin(): ConfigurationOrigin {
    return this.#surroundings.origin ?? {}
  }

  /** Returns a copy for advice in a log or on a page, whose reader lacks our HADOOP_CONF_DIR. */
  forOtherShells(): Configuration {
    const origin = { ...this.origin, isFromEnvironment: false }
    return new Configuration(this.#entries, { ...this.#surroundings, origin }, this.#overrides)
  }

  /** Returns an environment variable of the process that loaded this configuration. */
  environment(name: string): string | undefined {
    return this.#surroundings.env[name]
  }

  /** Calls `run`, and converts a `RangeError` into a `ConfigurationError` about `key`. */
  attempt<T>(key: string, run: () => T): T {
    try {
      return run()
    } catch (error) {
      if (error instanceof RangeError) throw this.problem(key, error.message)
      throw error
    }
  }

  #entryOf(key: string): ConfigurationEntry | undefined {
    const name = currentName(key)
    return this.#overrides.get(name) ?? this.#entries.get(name)
  }

  #substitutionSource(): SubstitutionSource {
    const { env, systemProperties } = this.#surroundings
    return {
      environment: name => (Object.hasOwn(env, name) ? env[name] : undefined),
      systemProperty: name =>
        Object.hasOwn(systemProperties, name) ? systemProperties[name] : undefined,
      raw: key => this.getRaw(key) ?? hadoopDefault(key),
    }
  }
}

const SHOWN_LENGTH_MAX = 200

function shorten(text: string): string {
  const line = text.replaceAll('\n', '\\n')
  return line.length <= SHOWN_LENGTH_MAX ? line : `${line.slice(0, SHOWN_LENGTH_MAX)}…`
}
