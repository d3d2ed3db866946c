import { expect, test } from 'vitest'
import { mergeEvents } from './merge-events.ts'
import { upgradeEvent } from './older-formats.ts'
import { eventWithoutOutput } from './script-output.ts'

const SCRIPT = 'shell(/opt/off)'
const FAILED = "the check '/opt/check' failed: the command ended with exit code 1"
const REMARK = '/opt/off has Windows line ends: convert it with dos2unix'

test.each([
  [SCRIPT, 'failed', `login (PLANTED) refused (${FAILED})`, FAILED],
  [SCRIPT, 'failed', `PLANTED (${FAILED}); ${REMARK}`, `${FAILED}; ${REMARK}`],
  [SCRIPT, 'proven', 'logged in with PLANTED', 'the check has passed'],
  [SCRIPT, 'partly', 'PLANTED', 'the check has passed'],
  ['sshfence', 'failed', 'nn1 ended with exit code 1 ("PLANTED")', 'nn1 ended with exit code 1'],
])(
  'release 0.11 has stored the rehearsal of %s (%s) as "%s", which only administrators get',
  (method, outcome, old, text) => {
    const event = upgradeEvent({ kind: 'fencingRehearsed', method, outcome, cause: old })
    expect(eventWithoutOutput(event)).toEqual({ kind: event.kind, method, outcome, cause: text })
    expect(event.causeWithOutput).toBe(old)
  },
)

test.each([
  ['failed', FAILED],
  ['failed', '/opt/off does not exist'],
  ['proven', "the check '/opt/check' has passed"],
  ['partly', 'not tried: the method has no check'],
])('a rehearsal (%s) that quotes nothing stays as it is: %s', (outcome, cause) => {
  const event = { kind: 'fencingRehearsed', method: SCRIPT, outcome, cause }
  expect(upgradeEvent(event)).toEqual(event)
})

test('an event with its output and its copy without count once, and the output stays', () => {
  const event = { at: 1, kind: 'fencingAttempt', attempt: { output: 'PLANTED', ok: false } }
  const copy = eventWithoutOutput(event)
  expect(JSON.stringify(copy)).not.toContain('PLANTED')
  expect(mergeEvents([[event], [copy]])).toEqual([event])
  expect(mergeEvents([[copy], [event]])).toEqual([event])
})
