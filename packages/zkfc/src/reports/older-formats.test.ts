import { expect, test } from 'vitest'
import { upgradeEvent } from './older-formats.ts'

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

test('an older event about a NameNode that is active already is marked as such', () => {
  const event = {
    kind: 'decision',
    text: 'NameNode at nn1 is active already: it is not told again',
  }
  expect(upgradeEvent(event)).toEqual({ ...event, isAlreadyActive: true })
})
