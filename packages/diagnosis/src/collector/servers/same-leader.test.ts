import { expect, test } from 'vitest'
import { compareLeaders } from './same-leader.ts'

const clock = {
  after: (_, run) => {
    queueMicrotask(run)
    return () => {}
  },
}

const compare = (ours, theirs, write) =>
  compareLeaders(clock, { ours, theirs, write, pausesMs: [2, 8] })

test('a server of another ensemble is recognized, even if it happens to have the same zxid', async () => {
  for (let foreign = 5; foreign < 15; foreign++) {
    let zxid = 10
    const ours = async () => zxid
    const found = await compare(ours, [ours, async () => foreign], async () => zxid++)
    expect(found).toEqual(['same', foreign > 10 ? 'ahead' : 'behind'])
  }
})

test('a server that applies each write a moment late follows the same leader', async () => {
  const late = [9, 9, 10, 10, 11]
  let zxid = 10
  const ours = async () => zxid
  expect(await compare(ours, [async () => late.shift()], async () => zxid++)).toEqual(['same'])
})
