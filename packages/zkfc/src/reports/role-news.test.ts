import { expect, test } from 'vitest'
import { RoleNews } from './role-news.ts'

const of = (kind, more = {}) => ({
  at: 0,
  nameserviceId: 'ns',
  namenodeId: 'nn2',
  kind,
  ...more,
})

test('if a failover fails for lack of Kerberos tickets, the log advises starting a KDC', () => {
  const news = new RoleNews({ ns: ['nn1', 'nn2'] })
  news.step(of('decision', { text: 'Unable to fence ns/nn1', failure: 'noTickets' }), 0)
  const [line] = news.step(of('retryScheduled', { delayMs: 1000, attempt: 2 }), 0)
  expect(line.text).toContain('Do this: start a KDC ')
})

test('while activation keeps failing, the log repeats the cause and the advice once a minute', () => {
  const news = new RoleNews({ ns: ['nn1', 'nn2'] })
  const lines = []
  const step = (input, now) => lines.push(...news.step(input, now).map(({ text }) => text))
  const text = 'Unable to fence ns/nn1: sshfence: no route to host'
  const retry = of('retryScheduled', { what: 'becoming active', delayMs: 1000, attempt: 2 })
  step(of('lockHeldByOther'), 0)
  step(of('lockAcquired'), 1000)
  step(of('decision', { text, failure: 'unfenced' }), 1000)
  step(retry, 1000)
  step(of('lockAcquired'), 5000)
  step(retry, 6000)
  expect(news.wakeAt).toBe(61_000)
  step('tick', 61_000)
  expect(lines).toEqual([
    expect.stringMatching(
      `^no NameNode is active: ${text}. Do this: if the host of the old active`,
    ),
    expect.stringMatching(`^no NameNode is active for 1 min 0 s: ${text}. Do this: `),
  ])
  step(of('lockAcquired'), 70_000)
  step(of('failoverEnded', { ok: true, steps: [] }), 71_000)
  expect(lines.at(-1)).toMatch('nn2 took over from nn1: ')
  expect(news.wakeAt).toBe(Infinity)
})
