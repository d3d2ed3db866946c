import { silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import { makeLogSync } from './log-sync.ts'
import { ServerMetrics } from '../metrics/metrics.ts'

test('each log sync is counted in the metrics, and a slow sync and forceSync=no each cause a warning', async () => {
  let nowMs = 0
  let takesMs = 10
  const said: string[] = []
  const logger = { ...silentLogger, warn: (_: object, text: string) => void said.push(text) }
  const metrics = new ServerMetrics()
  const sync = makeLogSync(
    { clock: { now: () => nowMs } as never, logger },
    { fsync: false, fsyncWarningMs: 1_000 },
    {
      sync: () => {
        nowMs += takesMs
        return Promise.resolve()
      },
    },
    metrics,
  )
  expect(said.splice(0)).toEqual([
    'forceSync=no is ignored: a write is answered once it is on disk',
  ])
  await sync()
  expect(said).toEqual([])
  takesMs = 1_500
  await sync()
  expect(said).toEqual(['the txn log took long to sync; check its disk'])
  expect([metrics.fsyncTime.count, metrics.fsyncTime.max]).toEqual([2, 1_500])
})
