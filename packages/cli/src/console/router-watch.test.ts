import { expect, test } from 'vitest'
import { RouterWatch } from './router-watch.ts'

test('the warning follows the Routers, which are asked at most every 5 s', async () => {
  let nowMs = 0
  const clock = { now: () => nowMs, after: () => () => {} }
  const answering = { nameservice: 'fed', kind: 'routers', members: [{ isRouter: true }] }
  const silent = { nameservice: 'fed', kind: 'unknown', members: [{ why: 'refused' }] }
  const answers = [silent, answering]
  const watch = new RouterWatch(clock, [answering], async () => [answers.shift()])
  const warningsAt = async atMs => {
    nowMs = atMs
    await watch.refresh()
    return watch.warnings
  }
  expect(watch.warnings).toEqual([])
  expect(await warningsAt(0)).toEqual([expect.stringContaining('no Router of fed answers')])
  expect(await warningsAt(4_000)).toHaveLength(1)
  expect(await warningsAt(5_000)).toEqual([])
})
