import { expect, test } from 'vitest'
import { poll } from './waiting.ts'

/** Returns the times of the reads. Each read returns its time, and each pause takes 10 ms. */
async function timesOfReads({ abortAtMs = Infinity, ...options }) {
  const over = new AbortController()
  const times = []
  let nowMs = 0
  const read = () => {
    times.push(nowMs)
    return nowMs
  }
  const pause = async () => {
    nowMs += 10
    if (nowMs >= abortAtMs) over.abort()
  }
  const pace = { now: () => nowMs, pause, signal: over.signal }
  await poll(read, { ...pace, limitMs: 25, isDone: () => false, ...options })
  return times
}

test.each([
  ['until the limit has passed', {}, [0, 10, 20, 30]],
  ['until its result is done', { isDone: atMs => atMs === 10 }, [0, 10]],
  ['only after a pause if it is given the first result', { first: 0 }, [10, 20, 30]],
  ['no more after its signal has aborted', { abortAtMs: 20 }, [0, 10]],
])('a poll reads %s', async (_, options, expected) => {
  expect(await timesOfReads(options)).toEqual(expected)
})
