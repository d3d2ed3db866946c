import { expect, test } from 'vitest'
import { DiskWatch } from './disk-watch.ts'

test('a disk is slow from its second long wait, also between two operations, until it has recovered', async () => {
  let check
  const watch = new DiskWatch({
    clock: { now: () => 0, every: (_, callback) => (check = callback) },
    limitMs: 10_000,
    probe: async () => {},
    directories: [],
  })
  await watch.start()
  const reported = [1_500, 0, 5_000, 0, 0, 0, 3_000].map(ageMs => {
    watch.disk.oldestUnfinished = () => ({ ageMs })
    check()
    return watch.slowWaitMs ?? 0
  })
  expect(reported).toEqual([0, 0, 5_000, 5_000, 5_000, 0, 0])
  expect(watch.isHung).toBe(false)
})
