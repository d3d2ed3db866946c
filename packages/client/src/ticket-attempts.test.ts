import { expect, test } from 'vitest'
import { TicketAttempts } from './ticket-attempts.ts'

test('the third ticket is the last, however often the first one is refused', async () => {
  const attempts = new TicketAttempts()
  const isFinalAfter = async round => {
    const replacement = Promise.resolve(true)
    round.endAfter(replacement)
    await replacement
    return attempts.roundAt('zk1').isFinal
  }
  const first = attempts.roundAt('zk1')
  expect([await isFinalAfter(first), await isFinalAfter(first)]).toEqual([false, false])
  expect(await isFinalAfter(attempts.roundAt('zk1'))).toBe(true)
  expect(attempts.roundAt('zk2').isFinal).toBe(false)
})
