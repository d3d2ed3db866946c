import { expect, test } from 'vitest'
import { RepeatedWarnings } from './repeated-warnings.ts'

const MINUTE_MS = 60_000

/** Sets up a clock that advances in minutes and a logger that records its lines. */
function world() {
  const lines: string[] = []
  let nowMs = 0
  let tick: (() => void) | undefined
  const clock = {
    now: () => nowMs,
    every: (_: number, run: () => void) => {
      tick = run
      return () => (tick = undefined)
    },
  }
  const logger = {
    warn: (fields: object, message: string) =>
      void lines.push(`${JSON.stringify(fields)} ${message}`),
  }
  return {
    warnings: new RepeatedWarnings(clock, logger),
    pass(minutes: number) {
      for (let minute = 0; minute < minutes; minute++) {
        nowMs += MINUTE_MS
        tick?.()
      }
    },
    take: () => lines.splice(0),
    isTicking: () => tick !== undefined,
  }
}

test('the first warning per host is logged at once, and repetitions are summarized at growing intervals', () => {
  const { warnings, pass, take, isTicking } = world()
  const refuse = (host: string) => warnings.warn({ host, port: 5 }, 'refused', { zxid: '0x5' })
  for (const host of ['a', 'a', 'b', 'a']) refuse(host)
  expect(take()).toEqual([
    '{"remote":"a:5","zxid":"0x5"} refused',
    '{"remote":"b:5","zxid":"0x5"} refused',
  ])
  pass(1)
  expect(take()).toEqual(['{"count":2,"remotes":["a"]} refused (2 more times)'])
  let lineCount = 0
  for (let minute = 0; minute < 24 * 60; minute++) {
    refuse('a')
    pass(1)
    lineCount += take().length
  }
  expect(lineCount).toBeGreaterThan(20)
  expect(lineCount).toBeLessThan(35)
  pass(3 * 60)
  take()
  expect(isTicking(), 'nothing is left once it has ended').toBe(false)
  refuse('a')
  expect(take()).toHaveLength(1)
})

test('warnings about ten thousand hosts produce 20 log lines and one summary', () => {
  const { warnings, take } = world()
  for (let n = 0; n < 10_000; n++)
    warnings.warn({ host: `10.0.${n >> 8}.${n & 255}`, port: 1 }, 'no')
  expect(take()).toHaveLength(20)
  warnings.stop()
  expect(take().join()).toContain('no (9980 more times)')
})
