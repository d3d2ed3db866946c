/**
 * Value types that are as tolerant as ZooKeeper's own parsing.
 *
 * ZooKeeper reads most settings as system properties, with `Integer.getInteger` or
 * `Boolean.getBoolean`. These methods never fail: they return the default or false for text that
 * they do not understand. A server must start with such a value here too, so each type names a
 * fallback, and `config.ts` warns that it uses the fallback.
 */
import { flag, whole, type ValueType } from '@baton/runtime/settings'

export interface TolerantType<T> extends ValueType<T> {
  /** Returns what to do with a text that `read` rejects as invalid. */
  fallback(text: string): Fallback
}

/**
 * What to do with an invalid value: use another text, use the key's default, or refuse the value
 * because ZooKeeper refuses it too.
 */
export type Fallback = { readonly text: string } | 'default' | 'refuse'

export function isTolerant<T>(type: ValueType<T>): type is TolerantType<T> {
  return 'fallback' in type
}

const INT_MAX = 2 ** 31 - 1

/** Returns a variant of `type` that falls back to the setting's default if the value is invalid. */
export function orDefault<T>(type: ValueType<T>): TolerantType<T> {
  return { ...type, fallback: () => 'default' }
}

/** Parses like `Integer.decode`: `0x` and `#` start a hexadecimal number, `0` an octal one. */
function decodeInteger(text: string): number {
  const [, sign, hex, octal, decimal] =
    /^([+-]?)(?:(?:0x|#)([\da-f]+)|(0[0-7]*)|([1-9]\d*))$/i.exec(text) ?? []
  const radix = hex !== undefined ? 16 : octal !== undefined ? 8 : 10
  const value = Number.parseInt(hex ?? octal ?? decimal ?? '', radix)
  return sign === '-' ? -value : value
}

/**
 * A number that ZooKeeper reads with `Integer.getInteger` or `Long.getLong`. A number out of range
 * becomes the nearest bound, and any other text selects the default.
 */
export function intProperty(min = 0, max = INT_MAX, unit = ''): TolerantType<number> {
  const type = whole(min, max, unit)
  return {
    unit: type.unit,
    read: text => type.read(String(decodeInteger(text))),
    fallback: text => nearestBound(decodeInteger(text), min, max) ?? 'default',
  }
}

export function msProperty(min = 0): TolerantType<number> {
  return intProperty(min, INT_MAX, 'ms')
}

export function bytesProperty(min = 0, max = INT_MAX): TolerantType<number> {
  return intProperty(min, max, 'bytes')
}

/** Converts a size in KiB to bytes. */
export function inBytes(kib: TolerantType<number>): TolerantType<number> {
  return { ...kib, unit: 'KiB', read: text => kib.read(text) * 1024 }
}

/**
 * A number that ZooKeeper reads with `Integer.parseInt` and does not check further. A number out of
 * range becomes the nearest bound, and any other text is an error.
 */
export function parsedInt(min = 0, unit = ''): TolerantType<number> {
  return {
    ...whole(min, INT_MAX, unit),
    fallback: text => nearestBound(Number(text), min, INT_MAX) ?? 'refuse',
  }
}

const UNITS_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}

/** Returns NaN if the text is no interval. */
function parseInterval(text: string): number {
  const [, count, unit = 'h'] = /^(0x[\da-f]+|[+-]?\d+)([a-z]+)?$/.exec(text.toLowerCase()) ?? []
  return Number(count) * (UNITS_MS[unit] ?? Number.NaN)
}

/** A number of hours, or a number with a unit (ZooKeeper 3.10 `Time.parseTimeInterval`), in ms. */
export const hoursOrInterval: TolerantType<number> = {
  unit: 'hours, or with ms, s, m, h, d',
  read(text) {
    const ms = parseInterval(text)
    if (ms >= 0 && Number.isSafeInteger(ms)) return ms
    throw new RangeError('expected a whole number of hours, or one with the unit ms, s, m, h or d')
  },
  fallback: text => (parseInterval(text) < 0 ? { text: '0' } : parsedInt().fallback(text)),
}

function nearestBound(value: number, min: number, max: number): Fallback | undefined {
  if (value < min) return { text: String(min) }
  return value > max ? { text: String(max) } : undefined
}

/** A number that ZooKeeper reads with `Double.parseDouble`, such as `0.5`, `5e-1` or `0.5f`. */
export function doubleProperty(max = Infinity): TolerantType<number> {
  return orDefault({
    unit: '',
    read(text) {
      const number = /^([+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)[df]?$/i.exec(text)?.[1]
      if (Number(number) <= max) return Number(number)
      throw new RangeError(`expected a decimal number${max < Infinity ? ` up to ${max}` : ''}`)
    },
  })
}

/** A switch that ZooKeeper reads with `Boolean.parseBoolean`: every text but `true` is false. */
export const booleanProperty: TolerantType<boolean> = {
  ...flag,
  fallback: () => ({ text: 'false' }),
}

/**
 * The type of a boolean setting that ZooKeeper compares with the exact lower-case text `word`. Any
 * other value leaves the default in place, with a warning.
 */
export function exactFlag(word: 'true' | 'false'): TolerantType<boolean> {
  return {
    unit: flag.unit,
    read(text) {
      if (text === word || text.toLowerCase() !== word) return flag.read(text)
      throw new RangeError(`ZooKeeper understands "${word}" only in lower case`)
    },
    fallback: () => 'default',
  }
}

/**
 * A boolean setting whose default changes only if the value is exactly `yes` or `no`. For example,
 * ZooKeeper still checks ACLs with `skipACL=true`, so Baton must check them too.
 */
export function yesOrNo(usual: 'yes' | 'no'): TolerantType<boolean> {
  const sameAsDefault = usual === 'yes' ? ['yes', 'true'] : ['no', 'false']
  return orDefault({
    unit: 'yes, no',
    read(text) {
      if (text === 'yes' || text === 'no') return text === 'yes'
      if (sameAsDefault.includes(text.toLowerCase())) return usual === 'yes'
      throw new RangeError('expected yes or no')
    },
  })
}
