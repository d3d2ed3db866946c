import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { RouterWatch } from './router-watch.ts'

const SITE = Configuration.fromEntries([['dfs.nameservices', 'own,fed']])
const answering = { nameservice: 'fed', kind: 'routers', members: [{ isRouter: true }] }
const silent = { nameservice: 'fed', kind: 'unknown', members: [{ why: 'refused' }] }

test('Routers that are silent at the start are found when they answer', async () => {
  const clock = { now: () => 0, after: () => () => {} }
  const watch = new RouterWatch(clock, SITE, [silent], async () => [answering])
  expect(watch).toMatchObject({ hasFoundMore: false, warnings: [] })
  await watch.refresh()
  expect(watch.hasFoundMore).toBe(true)
})

test('the warning follows the Routers, which are asked at most every 5 s', async () => {
  let nowMs = 0
  const clock = { now: () => nowMs, after: () => () => {} }
  const answers = [silent, answering]
  const watch = new RouterWatch(clock, SITE, [answering], async () => [answers.shift()])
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
