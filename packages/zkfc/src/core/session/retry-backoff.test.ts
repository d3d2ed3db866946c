import { expect, test } from 'vitest'
import { RetryBackoff } from './retry-backoff.ts'

test('an activation failure long after the previous one resets the backoff and is reported again', () => {
  const backoffMaxMs = 30_000
  const backoff = new RetryBackoff({ backoffBaseMs: 1000, backoffMaxMs })
  const fail = (startedMs, endedMs) => backoff.onFailure('not fenced', startedMs, endedMs)
  expect(fail(0, 10_000)).toMatchObject({ failures: 1, isNew: true })
  const soon = 10_000 + 2 * backoffMaxMs
  const again = fail(soon, soon + 300_000)
  expect(again, 'the length of a try does not count').toMatchObject({ failures: 2, isNew: false })
  const late = soon + 300_000 + 2 * backoffMaxMs + 1
  expect(fail(late, late)).toMatchObject({ failures: 1, isNew: true })
})
