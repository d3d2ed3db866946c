import { expect, test } from 'vitest'
import { EventTail } from './event-tail.ts'

test.each([
  [1, 1, undefined],
  [128, 2, 'oldest'],
])('of %i stored pages, the tail reads %i and lacks: %s', async (stored, read, lack) => {
  let count = stored
  let requestCount = 0
  const tail = new EventTail(async ({ after, sinceMs }) => {
    requestCount += 1
    const at = Number(after ?? (sinceMs === undefined ? count - 1 : 0))
    return { events: [{ at }], next: String(at + 1), hasMore: at + 1 < count, hasGap: false }
  })
  await tail.follow()
  expect([requestCount, tail.lack]).toEqual([read, lack])
  count += 1
  await tail.follow()
  expect([tail.events, tail.lack]).toEqual([[{ at: stored - 1 }, { at: stored }], lack])
})
