import { expect, test } from 'vitest'
import { alreadyActive } from '../events.ts'
import { upgradeEvent, upgradeReport } from './older-formats.ts'

const NO_TICKETS = 'Unable to fence ns/nn1: there are no Kerberos tickets of nn/host@R yet'

test.each([
  ['Unable to fence ns/nn1 at nn1:8020: exit 1', 'unfenced'],
  [NO_TICKETS, 'noTickets'],
  ["Couldn't make NameNode at nn2 active: no", 'notActivated'],
  ['Held back by a pause: nn1 may still be active', 'paused'],
  ['could not verify the lock: connectionLoss', undefined],
])('an older event with the message "%s" gets its typed cause', (text, failure) => {
  expect(upgradeEvent({ kind: 'decision', text }).failure).toBe(failure)
  expect(upgradeEvent({ kind: 'failoverEnded', ok: false, cause: text }).failure).toBe(failure)
})

test.each([
  ['its host does not answer, and its lease has run out', 'hostSilent'],
  ['could not connect to nn1:8020: ECONNREFUSED', 'portClosed'],
  ['no answer within 5000 ms', undefined],
])(
  'an older request to step down that ended with "%s" gets its typed cause',
  (cause, unreached) => {
    expect(upgradeEvent({ kind: 'gracefulFenceEnded', ok: false, cause }).unreached).toBe(unreached)
  },
)

test('the message for a NameNode that is active already keeps the words that older releases know', () => {
  const { kind, text } = alreadyActive('NameNode at nn1')
  expect(upgradeEvent({ kind, text })).toEqual({ kind, text, isAlreadyActive: true })
})

test('an older report gets the kinds of its failure and of its problems', () => {
  const problems = [
    'the pauses cannot be stored',
    'these keys have changed in the configuration, but are used only after a restart of the controller: a',
  ]
  expect(upgradeReport({ failure: { reason: NO_TICKETS }, problems })).toMatchObject({
    failure: { kind: 'noTickets' },
    problemKinds: ['other', 'needsRestart'],
  })
})

test('only an older report gets the cause and the remedy of its lease from the text', () => {
  const failureOf = lease => upgradeReport({ problems: [], problemKinds: [], lease }).lease?.failure
  const problem = 'no file. Repair it. Then wait'
  expect(failureOf({ problem })).toEqual({ cause: 'no file', remedy: 'Repair it. Then wait' })
  const failure = { cause: 'no file. Repair it', remedy: 'Then wait' }
  expect(failureOf({ problem, failure })).toBe(failure)
  for (const lease of [undefined, null, { problem: '' }]) expect(failureOf(lease)).toBeUndefined()
})
