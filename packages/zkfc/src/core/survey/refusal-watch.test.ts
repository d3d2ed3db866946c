import { expect, test } from 'vitest'
import { RefusalWatch } from './refusal-watch.ts'

function open(others = ['nn1']) {
  const asked = []
  const events = []
  const context = { now: 0, event: event => events.push(event) }
  const surveys = { ask: (_, wanted) => asked.push(Object.keys(wanted)) }
  const watch = new RefusalWatch({ own: 'nn2', others }, context, surveys)
  watch.begin()
  watch.onConnected()
  watch.onStatus('standby')
  const answer = (facts, askedMs = context.now) => watch.onSurveyed({ facts, askedMs })
  return { watch, context, asked, events, answer }
}

const member = (id, namespace, isActive = false) => ({ id, namespace, isActive })

test('a standby waits for the first survey, and unknown facts are no refusal', () => {
  const { watch, answer } = open()
  expect([watch.objection, watch.refusal]).toEqual([expect.stringContaining('checking'), undefined])
  answer({})
  expect(watch.objection).toBeUndefined()
})

test('an active NameNode is neither asked nor held back', () => {
  const { watch, asked, context } = open()
  watch.onRefusedAsManual()
  context.now = 60_000
  watch.onStatus('active')
  expect([watch.objection, asked.length]).toEqual([undefined, 1])
})

test('manual failover is remembered and reported once, until the NameNode stops responding', () => {
  const { watch, answer, context, events } = open()
  answer({ isManual: true })
  answer({})
  expect([watch.refusal.kind, events.length]).toEqual(['manualFailover', 1])
  context.now = 5
  watch.onSilent()
  // This survey was sent to the earlier process.
  answer({ isManual: true }, 4)
  expect([watch.objection, watch.refusal]).toEqual([expect.stringContaining('checking'), undefined])
})

test('after a reconnect, a refusal counts until a new survey replaces it', () => {
  const { watch, answer, context, asked } = open()
  answer({ isManual: true })
  context.now = 5
  watch.onConnected()
  watch.onStatus('standby')
  expect([watch.refusal.kind, asked[1]]).toEqual(['manualFailover', asked[0]])
  // An overloaded NameNode ends connections faster than a survey is answered.
  context.now = 6
  watch.onConnected()
  answer({}, 5)
  expect(watch.objection).toBeUndefined()
})

test('a denial ends with the survey that no longer meets it', () => {
  const { watch, answer } = open()
  answer({ denial: 'not authorized' })
  expect(watch.refusal.kind).toBe('rights')
  answer({})
  expect(watch.refusal).toBeUndefined()
})

test('a denial alone is checked again after a second, without a health check', () => {
  const { watch, answer, context, asked } = open()
  answer({ denial: 'not authorized' })
  watch.advance()
  expect([watch.deadline, asked.length]).toEqual([1000, 1])
  context.now = 1000
  watch.advance()
  expect(asked[1]).toEqual(['denial'])
  answer({})
  expect([watch.objection, watch.deadline]).toEqual([undefined, Infinity])
})

test('another namespace counts while the active NameNode is silent, but not after its exit', () => {
  const { watch, answer } = open()
  answer({ members: [member('nn2', 'b'), member('nn1', 'a', true)] })
  answer({ members: [member('nn2', 'b')] })
  expect(watch.refusal.text).toBe('nn2 has another namespace (b) than the active nn1 (a)')
  answer({ members: [member('nn2', 'b'), member('nn1', undefined)] })
  expect(watch.refusal).toBeUndefined()
})

test.each([
  ['no other NameNode is active', [member('nn1', 'a'), member('nn3', 'a')]],
  ['a third NameNode has our namespace', [member('nn1', 'a', true), member('nn3', 'b')]],
  ['a third NameNode is silent', [member('nn1', 'a', true)]],
])('another namespace is no refusal if %s', (_, members) => {
  const { watch, answer } = open(['nn1', 'nn3'])
  answer({ members: [member('nn2', 'b'), ...members] })
  expect(watch.refusal).toBeUndefined()
})

test('only unknown facts and the ACL are asked again', () => {
  const { watch, answer, context, asked } = open()
  for (const facts of [
    {},
    { isManual: false, members: [member('nn2', 'a'), member('nn1', 'a')] },
  ]) {
    answer(facts)
    watch.onStatus('standby')
    context.now += 10_000
    watch.onStatus('standby')
  }
  expect(asked).toEqual([asked[0], ['denial', 'isManual', 'members', 'breadcrumb'], ['denial']])
})
