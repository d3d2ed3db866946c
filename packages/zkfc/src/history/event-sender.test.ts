import { silentLogger } from '@baton/runtime'
import { expect, test, vi } from 'vitest'
import { EventSender } from './event-sender.ts'

test('a listener that throws does not keep the event from the other listeners', () => {
  const error = vi.fn()
  const clock = { now: () => 0, wallTime: () => 0 }
  const seen = []
  const broken = () => {
    throw new Error('full')
  }
  const sender = new EventSender(
    { clock, logger: { ...silentLogger, error } },
    { nameserviceId: 'ns', namenodeId: 'nn1' },
    ['nn1'],
    [broken, ({ kind }) => seen.push(kind)],
  )
  sender.send({ kind: 'lockAcquired' })
  expect(seen).toEqual(['lockAcquired'])
  expect(error.mock.calls).toEqual([[{ kind: 'lockAcquired', error: 'full' }, expect.any(String)]])
})
