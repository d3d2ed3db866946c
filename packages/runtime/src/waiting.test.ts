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

test('a sleep ends with its time or with its signal, and leaves no timer', async () => {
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

test('work is waited for until the limit', async () => {
  const clock = handClock()
  expect(await within(clock, 5, Promise.resolve('done'))).toBe('done')
  expect(clock.timers.size).toBe(0)
  const late = within(clock, 5, new Promise(() => {}))
  clock.pass()
  expect(await late).toBeUndefined()
})

test('a task begins when the one before has ended, also by a failure', async () => {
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
