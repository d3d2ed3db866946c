import { expect, test } from 'vitest'
import { oneByOne, sleep, within } from './waiting.ts'

function handClock() {
  const timers = new Set<() => void>()
  const after = (_delayMs: number, run: () => void) => {
    timers.add(run)
    return () => void timers.delete(run)
  }
  return { timers, after, pass: () => timers.forEach(run => run()) }
}

test('sleep ends after its delay or when aborted, and leaves no timer behind', async () => {
  const clock = handClock()
  const slept = sleep(clock, 5)
  clock.pass()
  await slept
  const abort = new AbortController()
  const woken = sleep(clock, 5, abort.signal)
  abort.abort()
  await woken
  await sleep(clock, 5, abort.signal)
  expect(clock.timers.size).toBe(0)
})

test('within() returns the result of a promise, or undefined after the time limit', async () => {
  const clock = handClock()
  expect(await within(clock, 5, Promise.resolve('done'))).toBe('done')
  expect(clock.timers.size).toBe(0)
  const late = within(clock, 5, new Promise(() => {}))
  clock.pass()
  expect(await late).toBeUndefined()
})

test('oneByOne starts a task after the previous one has finished or failed', async () => {
  const run = oneByOne()
  const said: string[] = []
  const first = run(async () => {
    await new Promise(resolve => setImmediate(resolve))
    said.push('first')
    throw new Error('failed')
  })
  const second = run(async () => said.push('second'))
  await expect(first).rejects.toThrow('failed')
  await second
  expect(said).toEqual(['first', 'second'])
})
