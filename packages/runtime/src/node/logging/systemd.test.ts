import { fstatSync } from 'node:fs'
import { expect, test } from 'vitest'
import { journalPriorities } from './systemd.ts'

const { dev, ino } = fstatSync(2, { bigint: true })
const JOURNAL = { JOURNAL_STREAM: `${dev}:${ino}` }

test.each([
  ['{"level":"debug","msg":"WARN: a"}\n', '<7>{"level":"debug","msg":"WARN: a"}\n'],
  ['{"level":"info"}\n', '<6>{"level":"info"}\n'],
  ['{"level":"warn"}\n', '<4>{"level":"warn"}\n'],
  ['{"level":"error"}\n', '<3>{"level":"error"}\n'],
  ['WARN: first\n\nsecond\n', '<4>WARN: first\n\n<4>second\n'],
  ['The server could not start\n', '<3>The server could not start\n'],
])('in the journal, %j gets the priority of its level', (text, expected) => {
  expect(journalPriorities(2, 'error', JOURNAL)(text)).toBe(expected)
})

test('a line that is written in pieces gets one priority', () => {
  const pieces = ['a', 'b\nc', '\n', 'd\n'].map(journalPriorities(2, 'info', JOURNAL))
  expect(pieces.join('')).toBe('<6>ab\n<6>c\n<6>d\n')
})

test('output stays unchanged without a journal, and if it is redirected away from the journal', () => {
  for (const env of [{}, { JOURNAL_STREAM: `${dev}:${ino + 1n}` }]) {
    expect(journalPriorities(2, 'error', env)('WARN: text\n')).toBe('WARN: text\n')
  }
})
