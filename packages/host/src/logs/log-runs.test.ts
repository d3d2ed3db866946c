import { expect, test } from 'vitest'
import { parseJournal, parseLogFile } from './log-entries.ts'
import { findLastRun } from './log-runs.ts'

const atMs = minute => Date.UTC(2027, 2, 1, 13, minute)
const line = (minute, level, text) => `2027-03-01 13:0${minute}:00,000 ${level} a.B: ${text}\n`
const started = (minute, error) =>
  line(minute, 'INFO', 'STARTUP_MSG:') + line(minute, 'ERROR', error)
const failed = (minute, error) => started(minute, error) + line(minute, 'INFO', 'SHUTDOWN_MSG:')
const json = (processId, level, msg) => `${JSON.stringify({ level, time: 'x', processId, msg })}\n`
const file = (minute, ...texts) => parseLogFile(texts.join(''), atMs(minute))
const journal = (...rows) =>
  parseJournal(
    rows
      .map(([_SYSTEMD_INVOCATION_ID, _PID, MESSAGE]) =>
        JSON.stringify({ _SYSTEMD_INVOCATION_ID, _PID, MESSAGE, __REALTIME_TIMESTAMP: '1000' }),
      )
      .join('\n'),
  )
const lastRun = (logs, options = {}) =>
  findLastRun(
    logs.map(entries => ({ entries })),
    options,
  )

const LOOP = [file(3, failed(1, 'a'), failed(2, 'b'), started(3, 'c'))]

test.each([
  ['has exited', [file(2, failed(1, 'a'), failed(2, 'b'))], {}, 'b'],
  ['was repaired', LOOP, { startedAtMs: atMs(3) }, 'c'],
  ['keeps restarting', LOOP, { startedAtMs: atMs(3), isRestarting: true }, 'b'],
  ['has logged nothing yet', LOOP, { startedAtMs: atMs(4) }, ''],
  ['has an older output file', [file(1, 'a'), file(2, failed(2, 'b'))], {}, 'b'],
  ['has rotated its log', [file(1, started(1, 'a')), file(2, line(2, 'WARN', 'b'))], {}, 'ab'],
  ['failed before it could log', [file(1, failed(1, 'a')), file(2, 'b')], {}, 'b'],
  ["is Baton's", [file(1, json(7, 'error', 'a'), json(8, 'warn', 'b'), 'c')], {}, 'bc'],
  [
    "is Baton's and did not start",
    [file(1, json(7, 'warn', 'a'), json(7, 'info', 'stopping'), 'b')],
    {},
    'b',
  ],
  ['has a unit', [journal(['x', '7', 'a'], ['y', '8', 'b'], [undefined, '9', 'c'])], {}, 'bc'],
])('only one run is kept of a daemon that %s', (_, logs, options, expected) => {
  const entries = lastRun(logs, options).logs.flatMap(log => log.entries)
  const notable = entries.filter(({ level }) => level !== 'info')
  expect(notable.map(({ message }) => message).join('')).toBe(expected)
})

test("the NameNode's pid in a line of its controller begins no new run", () => {
  const frozen = json(7, 'error', 'leaves it frozen').replace('}', ',"pid":99}')
  const log = file(1, json(7, 'info', 'RECEIVED SIGNAL: SIGTERM'), frozen, json(7, 'info', 'done'))
  expect(lastRun([log])).toMatchObject({ logs: [{ entries: log }], lacksShutdown: false })
})

test.each([
  [true, 'only an earlier run has one', LOOP],
  [false, 'the run has one', [file(1, failed(1, 'a'))]],
  [false, "the log's level would hide it", [file(1, line(1, 'WARN', 'a'))]],
  [false, 'Baton has said why it exits', [file(1, json(7, 'info', 'up'), 'the disk is full')]],
])('a missing shutdown message is reported (%s) if %s', (expected, _, logs) => {
  expect(lastRun(logs).lacksShutdown).toBe(expected)
})

test("Hadoop's banner is one entry, also in a layout without times", () => {
  const stars = '*'.repeat(60)
  const banner = word => `INFO a.B: ${word}:\n/${stars}\n${word}: one\n${word}:   two\n${stars}/\n`
  const log = journal(
    ['x', '7', `${banner('STARTUP_MSG')}ERROR a.B: the cause\n${banner('SHUTDOWN_MSG')}`],
    ['y', '8', banner('STARTUP_MSG')],
  )
  const [{ entries }] = lastRun([log], { startedAtMs: 0, isRestarting: true }).logs
  expect(entries.filter(({ level }) => level !== 'info')).toMatchObject([{ message: 'the cause' }])
})
