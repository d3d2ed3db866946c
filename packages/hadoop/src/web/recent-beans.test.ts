import { expect, test } from 'vitest'
import { RecentBeans } from './recent-beans.ts'

const QUERY = { name: 'bean', attribute: 'Count' }

function start() {
  const server = { nowMs: 0, count: 0, isDown: false }
  const recent = new RecentBeans({ now: () => server.nowMs }, () => 10_000)
  const ask = async () => (server.isDown ? { failure: {} } : { bean: { Count: ++server.count } })
  const read = async (url = 'nn1') => (await recent.read(url, QUERY, ask)).bean?.Count
  return { server, recent, read }
}

test('an answer is reused for its time, only for its server, and a failure never', async () => {
  const { server, read } = start()
  expect([await read(), await read(), await read('nn2')]).toEqual([1, 1, 2])
  Object.assign(server, { nowMs: 10_000, isDown: true })
  expect(await read()).toBeUndefined()
  server.isDown = false
  expect(await read()).toBe(3)
})

test('no answer that was asked for before a change is reused after it', async () => {
  const { recent, read } = start()
  recent.follow('active')
  const pending = read()
  recent.follow('standby')
  expect([await pending, await read()]).toEqual([1, 2])
  recent.follow('standby')
  expect(await read()).toBe(2)
})
