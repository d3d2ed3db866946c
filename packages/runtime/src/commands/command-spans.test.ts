import { expect, test } from 'vitest'
import { cmd, markQuoted, splitAtCommands, unmarked, unquoted } from './command-spans.ts'

test("only a marked command counts, whatever a user's text contains", () => {
  const reason = 'run `rm -r x`, or baton status `'
  const text = `${reason}: ${cmd`sudo ${cmd`ls ${'`pwd`'}`}`} ends it`
  expect(splitAtCommands(unquoted(text))).toEqual([`${reason}: `, 'sudo ls `pwd`', ' ends it'])
  expect(JSON.parse(unmarked(JSON.stringify(text)))).toBe(`${reason}: sudo ls \`pwd\` ends it`)
})

test('a quoted command keeps its backticks in a pipe, but not on a screen', () => {
  const text = markQuoted('run `baton retry` now')
  expect(unmarked(text)).toBe('run `baton retry` now')
  expect(splitAtCommands(unquoted(text))).toEqual(['run ', 'baton retry', ' now'])
})
