import { expect, test } from 'vitest'
import { CONFIRM_MS, ConfirmedDeadline } from './liveness.ts'

test('an overdue deadline expires only when a second check, at least CONFIRM_MS after the first, confirms it', () => {
  const deadline = new ConfirmedDeadline()
  expect(deadline.passed(1000, 1000)).toBe(false)
  // After a pause of the process, several timers may fire at once, before the sockets are read. A
  // second check at the same time must therefore not confirm the deadline.
  expect(deadline.passed(1000, 1000)).toBe(false)
  expect(deadline.passed(1000, 1000 + CONFIRM_MS - 1)).toBe(false)
  expect(deadline.passed(1000, 1000 + CONFIRM_MS)).toBe(true)
})
