/**
 * Describes configuration keys as tables with one row per key. The rows define the types of the
 * values, their parsing and validation, and the set of known keys. The tables in
 * deploy/manual/settings.md are generated from them.
 */

/** Parses and validates the text of a value. */
export interface ValueType<T> {
  /**
   * Parses the text of a configuration value. For an invalid value, it throws a `RangeError` that
   * says what was expected. The caller adds the key, the value and the file name to that message.
   */
  read(text: string): T
  /**
   * The text that describes the allowed values in the manual. The definition of an individual
   * configuration key can override this text.
   */
  readonly unit: string
  /** If true, an invalid value causes a warning and the default is used. */
  readonly isLenient?: true
}

export interface Setting<T = unknown> {
  readonly key: string
  readonly type: ValueType<T>
  /** The default as it would be written in a file, or undefined if the key has none. */
  readonly default: string | undefined
  /** Describes the allowed values for the manual. */
  readonly unit: string
  /**
   * The manual's text, in Markdown. Each of Baton's own keys says what it does. A key of Hadoop or
   * ZooKeeper has a text only if Baton treats it differently.
   */
  readonly reason: string | undefined
  /** True for a ZooKeeper key that can be set only in zoo.cfg, not as a Java system property. */
  readonly fileOnly: boolean
}

type More = Partial<Pick<Setting, 'unit' | 'reason' | 'fileOnly'>>

export function row<T>(
  key: string,
  type: ValueType<T>,
  usual?: undefined,
  more?: More,
): Setting<T | undefined>
export function row<T>(
  key: string,
  type: ValueType<T>,
  usual: string | number | boolean,
  more?: More,
): Setting<T>
export function row(
  key: string,
  type: ValueType<unknown>,
  usual?: string | number | boolean,
  more: More = {},
): Setting {
  const { unit = type.unit, reason, fileOnly = false } = more
  const text = usual === undefined ? undefined : String(usual)
  return { key, type, default: text, unit, reason, fileOnly }
}

/** Returns a key of Hadoop or ZooKeeper with the manual's note on how Baton treats it. */
export function noted<T>(setting: Setting<T>, reason: string): Setting<T> {
  return { ...setting, reason }
}

/** A table of settings, indexed by the name that the code uses for each value. */
export type Settings = Readonly<Record<string, Setting>>

/**
 * Returns a copy of the table of settings `rows`, in which every setting also has the attributes in
 * `more`, such as `fileOnly`.
 */
export function each<Rows extends Settings>(more: More, rows: Rows): Rows {
  const all = Object.entries(rows).map(([name, one]) => [name, { ...one, ...more }])
  return Object.fromEntries(all) as Rows
}

export type ValuesOf<Rows extends Settings> = {
  -readonly [K in keyof Rows]: Rows[K] extends Setting<infer T> ? T : never
}

/** A source of configuration values, such as a file. */
export interface SettingSource {
  /** Returns undefined if the key is not set. */
  getTrimmed(key: string): string | undefined
  /**
   * Builds the error for an invalid value of `key`. The error names the key, its value and the file
   * that sets it. `text` says what kind of value was expected.
   */
  problem(key: string, text: string): Error
  /** Warns the operator that the configured value is not used as written. */
  warn?(key: string, text: string): void
}

/** Reads one setting. Throws the source's error if the value is invalid. */
export function readSetting<T>(row: Setting<T>, source: SettingSource): T {
  return readOr(row, source, rethrow)
}

/**
 * Reads the values of all settings in the table `rows`. For each invalid value, the callback `tell`
 * receives the error. The callback may throw to abort the reading. If it returns, the setting gets
 * its default value. The callback must rethrow any error that `source` did not create.
 */
export function readSettings<Rows extends Settings>(
  rows: Rows,
  source: SettingSource,
  tell: (error: unknown) => void = rethrow,
): ValuesOf<Rows> {
  const values = Object.entries(rows).map(([name, one]) => [name, readOr(one, source, tell)])
  return Object.fromEntries(values) as ValuesOf<Rows>
}

/** Returns the default value of each setting. */
export function defaultsOf<Rows extends Settings>(rows: Rows): ValuesOf<Rows> {
  return readSettings(rows, { getTrimmed: () => undefined, problem: (_, text) => new Error(text) })
}

function readOr<T>(
  { key, type, default: usual }: Setting<T>,
  source: SettingSource,
  tell: (error: unknown) => void,
): T {
  try {
    const text = source.getTrimmed(key)
    if (text !== undefined) return type.read(text)
  } catch (error) {
    if (!(error instanceof RangeError)) tell(error)
    else if (type.isLenient) source.warn?.(key, `${error.message}, so ${usual} is used`)
    else tell(source.problem(key, error.message))
  }
  // The cast is safe, because `T` includes undefined for a setting without a default.
  return usual === undefined ? (undefined as T) : type.read(usual)
}

function rethrow(error: unknown): never {
  throw error
}

const INT_MAX = 2 ** 31 - 1

/**
 * Returns the type for a configuration value that is an integer between `min` and `max`. The value
 * may be written in hexadecimal, as in Java.
 */
export function whole(min = 0, max = INT_MAX, unit = ''): ValueType<number> {
  const bounds = max < INT_MAX ? `${min} to ${max}` : min > 1 ? `at least ${min}` : ''
  return {
    unit: [unit, bounds].filter(Boolean).join(', '),
    read(text) {
      const isWhole = /^([+-]?\d+|-?0x[\da-f]+)$/i.test(text)
      const value = text.startsWith('-') ? -Number(text.slice(1)) : Number(text)
      if (isWhole && value >= min && value <= max) return value
      throw new RangeError(`expected a whole number from ${min} to ${max}`)
    },
  }
}

export function ms(min = 0): ValueType<number> {
  return whole(min, INT_MAX, 'ms')
}

export function bytes(min = 0, max = INT_MAX): ValueType<number> {
  return whole(min, max, 'bytes')
}

/**
 * The type for a boolean configuration value that must be `true` or `false`. Any other text is an
 * error, whereas Java's `Boolean.parseBoolean` would silently read a typo as false.
 */
export const flag = trueOrFalse('expected true or false')

/**
 * A boolean that falls back to its default if invalid, like Hadoop's `Configuration.getBoolean`.
 */
export const lenientFlag: ValueType<boolean> = {
  ...trueOrFalse('is neither true nor false'),
  isLenient: true,
}

function trueOrFalse(otherwise: string): ValueType<boolean> {
  return {
    unit: 'true, false',
    read(text) {
      const value = text.toLowerCase()
      if (value === 'true' || value === 'false') return value === 'true'
      throw new RangeError(otherwise)
    },
  }
}

export const text: ValueType<string> = { unit: '', read: value => value }

/**
 * Returns the type for a configuration value that must be one of the given words. Upper and lower
 * case are treated as equal.
 */
export function word<const T extends string>(...words: readonly T[]): ValueType<T> {
  return {
    unit: words.join(', '),
    read(text) {
      const found = words.find(known => known === text.toLowerCase())
      if (found !== undefined) return found
      throw new RangeError(`expected ${words.join(', ').replace(/, (?=[^,]*$)/, ' or ')}`)
    },
  }
}
