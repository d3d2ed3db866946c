import { expect, test } from 'vitest'
import { NO_STANDSTILL, updateStandstill } from './standstill.ts'

test.each([
  ['counts from the health call', 1000, { 2: undefined, 3: true, 4: true }, [3000, 3000]],
  ['ends when the web port answers', 1000, { 3: true, 4: false, 5: true }, [1000, 2000]],
  ['counts only 3 s of a gap between samples', 1000, { 3: true, 60: true }, [5000, 5000]],
  ['needs a pending health call', Infinity, { 3: true }, [0, 0]],
])('a standstill %s', (_, askedMs, isSilentBySecond, expected) => {
  let standstill = NO_STANDSTILL
  for (const [second, isWebSilent] of Object.entries(isSilentBySecond)) {
    standstill = updateStandstill(standstill, { atMs: second * 1000, isWebSilent }, askedMs)
  }
  expect([standstill.currentMs, standstill.longestMs]).toEqual(expected)
})

test('a standstill is no older than the last answer of the JVM, even if the sample got none', () => {
  const before = { currentMs: 4000, longestMs: 4000, sampledMs: 5000 }
  const sample = { atMs: 6000, isWebSilent: true, answeredMs: 5700 }
  expect(updateStandstill(before, sample, 1000)).toMatchObject({ currentMs: 300, longestMs: 4000 })
})
