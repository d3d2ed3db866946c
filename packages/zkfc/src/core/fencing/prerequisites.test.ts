import { fail, succeed } from '@baton/runtime'
import { expect, test } from 'vitest'
import { FencingContext } from './fencing-context.ts'
import { awaitPrerequisites, isPrerequisite, TO_RAISE_EPOCH, TO_SERVE } from './prerequisites.ts'

/**
 * Returns what the successor waits for in each tenth of ten seconds. `peers` has a function for some
 * requests, which returns the delay and the answer for a time. The others succeed at once.
 */
function watch(needed, peers) {
  const context = new FencingContext()
  context.reset({ namenodeId: 'nn1' })
  const due = []
  return Array.from({ length: 100 }, (_, tenth) => {
    const now = tenth * 100
    const effects = context.begin(now)
    awaitPrerequisites(context, needed)
    for (const { request } of effects) {
      const [delayMs, answer = succeed()] = peers[request]?.(now) ?? [0]
      due.push({ atMs: now + delayMs, request, answer })
    }
    for (const input of due) if (input.atMs === now) context.onAnswered(input)
    return awaitPrerequisites(context, needed)
  })
}

const [AT_ONCE, SILENT, REFUSED] = [[0], [Infinity], [0, fail('refused')]]
const changing = (before, after) => now => (now < 2000 ? before : after)

test.each([
  ['names', 'the name servers', TO_SERVE],
  ['ownState', 'the NameNode that takes over', TO_SERVE],
  ['namespace', 'the NameNode that takes over', TO_RAISE_EPOCH],
  ['journal', 'the JournalNodes', TO_RAISE_EPOCH],
])('the successor notices within 0.5 s that %s is lost or back', (request, waitsFor, needed) => {
  const around = (before, after) => {
    const steps = watch(needed, { [request]: changing(before, after) })
    return [steps[19], steps[25]]
  }
  expect(around(AT_ONCE, REFUSED)).toEqual([undefined, { waitsFor, cause: 'refused' }])
  expect(around(AT_ONCE, SILENT)).toStrictEqual([undefined, { waitsFor }])
  expect(around(REFUSED, AT_ONCE)).toEqual([{ waitsFor, cause: 'refused' }, undefined])
})

test('slow peers delay the successor only until the slowest has answered', () => {
  const steps = watch(TO_SERVE, { names: () => [1300], ownState: () => [3000] })
  expect([steps.indexOf(undefined), steps.findLastIndex(Boolean)]).toEqual([30, 29])
})

test('a failure is reported rather than a missing answer', () => {
  const [step] = watch(TO_SERVE, { names: () => SILENT, ownState: () => REFUSED })
  expect(step.cause).toBe('refused')
})

test('the requests about the old NameNode are no prerequisites', () => {
  expect(['oldState', 'names', 'raiseEpoch'].filter(isPrerequisite)).toEqual(['names'])
})
