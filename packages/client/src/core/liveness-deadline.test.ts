import { expect, test } from 'vitest'
import { CONFIRM_MS, ConfirmedDeadline } from './liveness.ts'

test('a deadline counts as passed only if it is checked again at least CONFIRM_MS later', () => {
  const deadline = new ConfirmedDeadline()
  expect(deadline.passed(1000, 1000)).toBe(false)
  // A pause may end in several ticks at once, before the sockets were read.
  expect(deadline.passed(1000, 1000)).toBe(false)
  expect(deadline.passed(1000, 1000 + CONFIRM_MS - 1)).toBe(false)
  expect(deadline.passed(1000, 1000 + CONFIRM_MS)).toBe(true)
})
