import { expect, test } from 'vitest'
import { cmd } from '@baton/runtime'
import { paint, shownText } from './text-page.ts'
import { wrapLines, wrappingIo } from './wrapping-io.ts'

const PROSE = 'the standby does not answer, because its host has been down for 10 s'
const COMMAND = cmd`sudo -u hdfs baton --conf /etc/hadoop/conf status -ns mycluster`
const PATH = '/long'.repeat(12)

test.each([
  ['a remedy', `  -> run ${COMMAND} on nn2`, ['  -> run', `     ${COMMAND}`, '     on nn2']],
  [
    "a drill's step",
    `   1.50 s  ${PROSE}`,
    [
      '   1.50 s  the standby does not answer, because',
      '           its host has been down for 10 s',
    ],
  ],
  ['a path', `- ${PATH} is full`, [`- ${PATH}`, '  is full']],
  [
    'a question',
    `${PROSE}. Go on? `,
    ['the standby does not answer, because its host has', 'been down for 10 s. Go on? '],
  ],
])('%s is wrapped without splitting a word or a command, and only once', (_, line, lines) => {
  const wrapped = wrapLines(line, 50)
  expect(wrapped.split('\n')).toEqual(lines)
  expect(wrapLines(wrapped, 50)).toBe(wrapped)
})

test('colours take no room', () => {
  const painted = `${paint('ERROR', 'red', { hasColours: true })} ${PROSE}`
  expect(shownText(wrapLines(painted, 50), false)).toBe(wrapLines(`ERROR ${PROSE}`, 50))
})

test.each([
  ['standard error goes to a file', ['stdout'], false, [2, 1]],
  ['standard output goes to a pipe', ['stderr'], false, [1, 2]],
  ['standard output has data', ['stdout', 'stderr'], true, [1, 2]],
])('if %s, only the other stream is wrapped', (_, terminals, printsData, expected) => {
  const lineCounts = []
  const write = text => lineCounts.push(text.split('\n').length)
  const columns = (stream = 'stdout') => (terminals.includes(stream) ? 50 : undefined)
  const io = wrappingIo({ stdout: write, stderr: write, columns }, { printsData })
  io.stdout(PROSE)
  io.stderr(PROSE)
  expect(lineCounts).toEqual(expected)
})
