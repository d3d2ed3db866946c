import { expect, test } from 'vitest'
import { otherStatesReader } from './other-states.ts'

test('a scrape each second calls the other NameNodes once in 10 s, also if they hang', () => {
  let nowMs = 0
  const askedMs = []
  const read = otherStatesReader({ now: () => nowMs }, () => {
    askedMs.push(nowMs)
    return new Promise(() => {})
  })
  for (; nowMs < 25_000; nowMs += 1_000) void read()
  expect(askedMs).toEqual([0, 10_000, 20_000])
})
