import { lenientFlag, readSetting, readSettings, row, whole } from '@baton/runtime/settings'
import type { Setting, Settings, SettingSource, ValuesOf } from '@baton/runtime/settings'
import { ConfigurationError, type ProblemCollector } from './configuration-error.ts'
import { currentName, hadoopDefault } from './defaults.ts'
import { CORE_DEFAULTS, HDFS_DEFAULTS, path } from './hadoop-settings.ts'
import { loadEntries } from './load-configuration.ts'
import type { ConfigurationEntry, LoadRequest } from './load-configuration.ts'
import { isSecretKey } from './secret-keys.ts'
import { substitute, type SubstitutionSource } from './substitute.ts'
import { javaTrim, splitTrimmed } from './value-parsers.ts'

export interface LoadOptions extends Omit<LoadRequest, 'warn'> {
  readonly env: Readonly<Record<string, string | undefined>>
  /** What Java calls system properties: `user.name`, `java.io.tmpdir`, … */
  readonly systemProperties?: Readonly<Record<string, string>>
  /** Told of what was ignored: an override of a final key, a boolean that is none. */
  readonly warn?: (text: string) => void
}

/** What lies behind the entries: where variables are looked up and where warnings go. */
export interface ConfigurationSurroundings {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly systemProperties: Readonly<Record<string, string>>
  readonly warn: (text: string) => void
}

const NO_SURROUNDINGS: ConfigurationSurroundings = { env: {}, systemProperties: {}, warn() {} }

/**
 * Keys and values of Hadoop's site files; an immutable value, twin of
 * `org.apache.hadoop.conf.Configuration`. Getters throw `ConfigurationError` naming key, file and
 * value where a value cannot be read as asked; gather several with `ProblemCollector`.
 */
export class Configuration {
  readonly #entries: ReadonlyMap<string, ConfigurationEntry>
  readonly #surroundings: ConfigurationSurroundings

  /** For rows: a text without a letter is as good as none. */
  readonly #source: SettingSource = {
    getTrimmed: key => this.getTrimmed(key) || undefined,
    problem: (key, text) => this.problem(key, text),
    warn: (key, text) => this.warn(key, text),
  }

  constructor(
    entries: ReadonlyMap<string, ConfigurationEntry>,
    surroundings: ConfigurationSurroundings = NO_SURROUNDINGS,
  ) {
    this.#entries = entries
    this.#surroundings = surroundings
  }

  /** Rejects with one `ConfigurationError` that holds every problem of every file. */
  static async load(options: LoadOptions): Promise<Configuration> {
    const warn = options.warn ?? (() => {})
    const entries = await loadEntries({ ...options, warn })
    const { env, systemProperties = {} } = options
    return new Configuration(entries, { env, systemProperties, warn })
  }

  /** Hadoop's defaults and `entries` over them, for tests and tools. */
  static fromEntries(entries: Iterable<readonly [string, string]>): Configuration {
    const found = new Map<string, ConfigurationEntry>()
    for (const [key, value] of Object.entries({ ...CORE_DEFAULTS, ...HDFS_DEFAULTS }))
      found.set(key, { value, source: 'default' })
    return new Configuration(found).with(entries)
  }

  /** Substituted, blanks kept; undefined where the key is absent or its element is empty. */
  get(key: string): string | undefined {
    const entry = this.#entries.get(currentName(key))
    if (entry === undefined) return undefined
    return this.attempt(key, () => substitute(entry.value, this.#substitutionSource()))
  }

  /** As written. */
  getRaw(key: string): string | undefined {
    return this.#entries.get(currentName(key))?.value
  }

  getTrimmed(key: string): string | undefined {
    const value = this.get(key)
    return value === undefined ? undefined : javaTrim(value)
  }

  /** The value of a row. */
  read<T>(one: Setting<T>): T {
    return readSetting(one, this.#source)
  }

  /** The values of many, under the names of their rows. With `problems` every mistake is gathered. */
  readAll<Rows extends Settings>(rows: Rows, problems?: ProblemCollector): ValuesOf<Rows> {
    return readSettings(rows, this.#source, problems && (error => problems.take(error)))
  }

  /** 32 bits signed; decimal or 0x hexadecimal. */
  getInt(key: string, defaultValue: number): number {
    return this.read(row(key, whole(-(2 ** 31)), defaultValue))
  }

  /** A text that is neither `true` nor `false` gives the default, as in Hadoop, and a warning. */
  getBoolean(key: string, defaultValue: boolean): boolean {
    return this.read(row(key, lenientFlag, defaultValue))
  }

  /** A file or directory of this machine, given as a path or as a `file:` URI. */
  getPath(key: string): string | undefined {
    return this.read(row(key, path))
  }

  /** Comma or newline separated; empty entries are left out. */
  getTrimmedStrings(key: string): readonly string[] {
    const value = this.get(key)
    return value === undefined ? [] : splitTrimmed(value)
  }

  keys(): IterableIterator<string> {
    return this.#entries.keys()
  }

  has(key: string): boolean {
    return this.#entries.has(currentName(key))
  }

  sourceOf(key: string): string {
    return this.#entries.get(currentName(key))?.source ?? 'not set'
  }

  /** `key = "value" (file): what is wrong`, the form of every configuration problem. */
  describe(key: string, problem: string): string {
    const value = this.getRaw(key)
    if (value === undefined) return `${key} (not set): ${problem}`
    const shown = isSecretKey(key, this) && !value.startsWith('@') ? '(hidden)' : value
    return `${key} = "${shorten(shown)}" (${this.sourceOf(key)}): ${problem}`
  }

  /** Tells the operator of something that is done another way than the key asks for. */
  warn(key: string, text: string): void {
    this.#surroundings.warn(this.describe(key, text))
  }

  problem(key: string, problem: string): ConfigurationError {
    return new ConfigurationError([this.describe(key, problem)])
  }

  /** A copy with these entries on top. `source` is what `sourceOf` will say of them. */
  with(entries: Iterable<readonly [string, string]>, source = '-D'): Configuration {
    const copy = new Map(this.#entries)
    for (const [key, value] of entries) copy.set(currentName(key), { value, source })
    return new Configuration(copy, this.#surroundings)
  }

  /** A variable of the process that read it. */
  environment(name: string): string | undefined {
    return this.#surroundings.env[name]
  }

  /** A `RangeError` of `run` becomes a problem of `key`. */
  attempt<T>(key: string, run: () => T): T {
    try {
      return run()
    } catch (error) {
      if (error instanceof RangeError) throw this.problem(key, error.message)
      throw error
    }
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
