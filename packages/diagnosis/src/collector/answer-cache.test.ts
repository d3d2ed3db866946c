import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { AnswerCache } from './answer-cache.ts'

test('only the first status poll waits for a hung server, and later polls use its answer as soon as it recovers', async () => {
  const sim = new Simulation({ seed: 'cache' })
  const seen: (readonly [string, number])[] = []
  let isDone = false
  sim.host('here').spawn('status', async ({ clock }) => {
    const cache = new AnswerCache(clock)
    const after = <T>(ms: number, value: T) =>
      new Promise<T>(resolve => clock.after(ms, () => resolve(value)))
    const look = async (ms: number, kind: string): Promise<void> => {
      const begun = clock.now()
      const answer = await cache.orLastSilence('nn1', after(ms, { kind, why: '' }))
      seen.push([answer.kind, clock.now() - begun])
    }
    await look(1_500, 'answered')
    await look(2_000, 'silent')
    await look(2_000, 'silent')
    await look(100, 'answered')
    await look(2_000, 'silent')
    await after(60_000, undefined)
    await look(1_500, 'answered')
    isDone = true
  })
  await sim.runUntil(() => isDone)
  expect(seen).toEqual([
    ['answered', 1_500],
    ['silent', 2_000],
    ['silent', 300],
    ['answered', 100],
    ['silent', 2_000],
    ['answered', 1_500],
  ])
})

const QUERY = { name: 'bean', attribute: 'Safemode' }

function startWebPort() {
  const server = { nowMs: 0, count: 0, isDown: false }
  const cache = new AnswerCache({ now: () => server.nowMs })
  const ask = async () => (server.isDown ? { failure: {} } : { bean: { Safemode: ++server.count } })
  const read = async (url = 'nn1') => (await cache.reuseBean(url, QUERY, ask)).bean?.Safemode
  return { server, cache, read }
}

test('an attribute is reused for its time, only for its NameNode, and a failure never', async () => {
  const { server, read } = startWebPort()
  expect([await read(), await read(), await read('nn2')]).toEqual([1, 1, 2])
  Object.assign(server, { nowMs: 10_000, isDown: true })
  expect(await read()).toBeUndefined()
  server.isDown = false
  expect(await read()).toBe(3)
})

test('no attribute that was asked for before a change of roles is reused after it', async () => {
  const { cache, read } = startWebPort()
  cache.followNameNodes('active')
  const pending = read()
  cache.followNameNodes('standby')
  expect([await pending, await read()]).toEqual([1, 2])
  cache.followNameNodes('standby')
  expect(await read()).toBe(2)
})
