import fc from 'fast-check'
import { expect, test } from 'vitest'
import { UnusableArgument } from '@baton/runtime/command-errors'
import { parseCommand, splitLine } from './arguments.ts'

const TABLE = { s: '', R: '', json: '', v: ['version', ''] }

test('zkcli splits a command line into arguments at spaces, except inside quotes', () => {
  expect(splitLine('  set /a "b  c" \'d "e"\' f')).toEqual(['set', '/a', 'b  c', 'd "e"', 'f'])
  expect(splitLine('create /a ""')).toEqual(['create', '/a', ''])
  expect(splitLine(' \t ')).toEqual([])
})

test('zkcli accepts options anywhere before --, and treats negative numbers and a single dash as arguments', () => {
  const found = parseCommand(['/a', '-s', '-v', '-1', '--json', '-', '-5', '--', '-s'], TABLE)
  expect([...found.flags]).toEqual(['s', 'json'])
  expect(found.values.get('v')).toBe('-1')
  expect(found.args).toEqual(['/a', '-', '-5', '-s'])
})

test.each([
  [['-sR'], ['s', 'R'], undefined],
  [['-v7'], [], '7'],
  [['-v=7'], [], '7'],
  [['-sv', '7'], ['s'], '7'],
  [['-sv7'], ['s'], '7'],
])('single-letter options can be combined: %j', (argv, flags, value) => {
  const found = parseCommand(argv, TABLE)
  expect([...found.flags]).toEqual(flags)
  expect(found.values.get('v')).toBe(value)
})

test.each([[['-sx']], [['-x']], [['-s=1']], [['-v']], [['--jso']]])(
  'the zkcli parser throws UnusableArgument for the invalid option %j',
  argv => {
    expect(() => parseCommand(argv, TABLE)).toThrow(UnusableArgument)
  },
)

test('arguments without spaces or quotes are unchanged after being joined into a line and split again', () => {
  const arg = fc.stringMatching(/^[A-Za-z0-9/_.:-]{1,8}$/)
  fc.assert(
    fc.property(fc.array(arg, { maxLength: 6 }), argv => {
      expect(splitLine(argv.join(' '))).toEqual(argv)
    }),
  )
})
