import { expect, test } from 'vitest'
import { followSameLeader } from './same-leader.ts'

const clock = {
  after: (_, run) => {
    queueMicrotask(run)
    return () => {}
  },
}

test('a server of another ensemble is recognized, even if it happens to have the same zxid', async () => {
  for (let foreign = 5; foreign < 15; foreign++) {
    let zxid = 10
    const ours = async () => zxid
    const found = await followSameLeader(
      clock,
      ours,
      [ours, async () => foreign],
      async () => zxid++,
    )
    expect(found).toEqual([true, false])
  }
})

test('a server that applies each write a moment late follows the same leader', async () => {
  const late = [9, 9, 10, 10, 11]
  let zxid = 10
  const theirs = [async () => late.shift()]
  expect(
    await followSameLeader(
      clock,
      async () => zxid,
      theirs,
      async () => zxid++,
    ),
  ).toEqual([true])
})
