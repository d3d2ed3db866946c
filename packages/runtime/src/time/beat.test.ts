import { expect, test } from 'vitest'
import { beatWithin, everyOnBeat } from './beat.ts'

test.each([
  [2000, 1000, 3000],
  [2003.5, 1000, 3000],
  [2999, 5000, 7000],
  [2300, 1500, 3800],
  [2300, 250, 2550],
  [2300, 0, 2300],
  [2300, Infinity, Infinity],
])('at %d ms, a delay of %d ms ends at %d ms, which is never later', (nowMs, delayMs, dueMs) => {
  expect(beatWithin(nowMs, delayMs)).toBe(dueMs)
})

test('late timers do not move the calls off the beat, and a call can cancel the next one', () => {
  const calledMs = []
  const timers = new Set()
  let nowMs = 300
  const after = (delayMs, run) => {
    const timer = { dueMs: nowMs + delayMs, run }
    timers.add(timer)
    return () => timers.delete(timer)
  }
  const cancel = everyOnBeat({ now: () => nowMs, after }, 2000, () => {
    if (calledMs.push(nowMs) === 3) cancel()
  })
  for (const timer of timers) {
    nowMs = timer.dueMs + 7
    timer.run()
  }
  expect(calledMs).toEqual([2007, 4007, 6007])
})
