import { describe, expect, test } from 'vitest'
import { row, whole } from '@baton/runtime/settings'
import { Configuration, ConfigurationError } from './index.ts'
import { javaTrim, parseDurationMs } from './value-parsers.ts'

type Outcome = number | 'refused'

/**
 * Each row has a text and Hadoop 3.4.3's results for getInt, getLong and getTimeDuration (in ms).
 */
const NUMBERS: readonly (readonly [string, Outcome, Outcome, Outcome])[] = [
  ['5', 5, 5, 5],
  [' 5 ', 5, 5, 5],
  ['+5', 5, 5, 5],
  ['0x10', 16, 16, 'refused'],
  ['-0x10', -16, -16, 'refused'],
  ['0X1f', 31, 31, 'refused'],
  ['0x7fffffff', 2147483647, 2147483647, 'refused'],
  ['0xffffffff', 'refused', 4294967295, 'refused'],
  ['2147483647', 2147483647, 2147483647, 2147483647],
  ['2147483648', 'refused', 2147483648, 2147483648],
  ['-2147483648', -2147483648, -2147483648, -2147483648],
  ['9223372036854775808', 'refused', 'refused', 'refused'],
  ['5s', 'refused', 'refused', 5000],
  ['1S', 'refused', 'refused', 1000],
  ['5 s', 'refused', 'refused', 'refused'],
  ['10ms', 'refused', 'refused', 10],
  ['1m', 'refused', 'refused', 60_000],
  ['1h', 'refused', 'refused', 3_600_000],
  ['2d', 'refused', 'refused', 172_800_000],
  ['500ns', 'refused', 'refused', 0],
  ['1500us', 'refused', 'refused', 1],
  ['-5s', 'refused', 'refused', -5000],
  ['1.5', 'refused', 'refused', 'refused'],
  ['1w', 'refused', 'refused', 'refused'],
  ['0x10s', 'refused', 'refused', 'refused'],
  ['1_0', 'refused', 'refused', 'refused'],
  ['+0x5', 'refused', 'refused', 'refused'],
  ['0x', 'refused', 'refused', 'refused'],
  ['-', 'refused', 'refused', 'refused'],
  ['abc', 'refused', 'refused', 'refused'],
]

describe('numbers and durations', () => {
  const long = row('k', whole(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER), 7)

  test.each(NUMBERS)(
    'the value "%s" is parsed as an int, a long and a duration with the same results as in Hadoop',
    (text, asInt, asLong, milliseconds) => {
      const conf = Configuration.fromEntries([['k', text]])
      expect(outcome(() => conf.getInt('k', 7))).toBe(asInt)
      expect(outcome(() => conf.read(long))).toBe(asLong)
      expect(outcome(() => parseDurationMs(text.trim()))).toBe(milliseconds)
    },
  )

  test('a number that JavaScript cannot represent exactly is rejected instead of rounded', () => {
    const conf = Configuration.fromEntries([['k', '9007199254740993']])
    expect(() => conf.read(long)).toThrow(/9007199254740991/)
  })

  test('reading a key that is not set returns the default', () => {
    const conf = Configuration.fromEntries([])
    expect(conf.getInt('k', 7)).toBe(7)
  })

  test('the error for an invalid value names the key, the file and the value', () => {
    const conf = Configuration.fromEntries([]).with([['ha.x', '1 apple']], '/etc/c/core-site.xml')
    const expected = 'ha.x = "1 apple" (/etc/c/core-site.xml): expected a whole number'
    expect(() => conf.getInt('ha.x', 1)).toThrow(expected)
  })
})

describe('booleans and lists', () => {
  test('a boolean setting accepts true and false in any letter case, and has its default for any other value', () => {
    const read = (text: string): readonly boolean[] => {
      const conf = Configuration.fromEntries([['k', text]])
      return [conf.getBoolean('k', true), conf.getBoolean('k', false)]
    }
    expect(read(' TRUE ')).toEqual([true, true])
    expect(read('False')).toEqual([false, false])
    for (const text of ['', 'yes', '1', '0']) expect(read(text)).toEqual([true, false])
  })

  test('lists are split at commas and newlines, trimmed, and have no empty entries', () => {
    const conf = Configuration.fromEntries([['k', ' a, b c ,,d\n e,']])
    expect(conf.getTrimmedStrings('k')).toEqual(['a', 'b c', 'd', 'e'])
    expect(conf.getTrimmedStrings('absent')).toEqual([])
  })

  test('trimming removes only characters up to U+0020, as in Java', () => {
    expect(javaTrim('\u0000\t x \u00a0\n')).toBe('x \u00a0')
  })
})

function outcome(run: () => number): Outcome {
  try {
    return run()
  } catch (error) {
    if (!(error instanceof RangeError)) expect(error).toBeInstanceOf(ConfigurationError)
    return 'refused'
  }
}
