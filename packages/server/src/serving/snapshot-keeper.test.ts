import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { SnapshotKeeper } from './snapshot-keeper.ts'

const HOUR_MS = 3_600_000

test('while dataDir hangs, only one task waits for it, and the others run when it returns', async () => {
  const sim = new Simulation({ seed: 1, failOnCrash: true })
  const begun: string[] = []
  let hang = Promise.resolve()
  let release = () => {}
  const task = (name, result) => async () => {
    begun.push(name)
    await hang
    return result
  }
  const store = {
    snapshotDue: false,
    syncedZxid: 0,
    checkFiles: task('check', true),
    purge: task('purge', []),
    takeSnapshot: () => {
      store.snapshotDue = false
      return task('snapshot', {})()
    },
  }
  let keeper
  const serving = {
    tree: { lastProcessedZxid: 0 },
    sessions: { timeouts: () => new Map() },
    metrics: { snapshotTime: { add: () => {} } },
    endTurn: () => keeper.onTurnEnd(),
  }
  sim.host('server').spawn('server', async runtime => {
    const config = { purgeIntervalMs: 3_600_000, snapRetainCount: 3 }
    keeper = new SnapshotKeeper({ runtime, config, store, serving } as never)
    keeper.start()
    await new Promise(() => {})
  })
  await sim.runFor(1_000)
  expect(begun.splice(0)).toEqual(['purge'])

  hang = new Promise(resolve => (release = resolve))
  await sim.runFor(2 * HOUR_MS)
  store.snapshotDue = true
  serving.endTurn()
  expect(begun).toEqual(['check'])

  release()
  await sim.runFor(1_000)
  expect(begun).toEqual(['check', 'purge', 'snapshot'])
})
