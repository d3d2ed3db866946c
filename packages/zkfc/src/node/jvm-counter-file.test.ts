import { NodeDisk } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { createJvmCounterReader } from './jvm-counter-file.ts'

test('the counters take none of the threads that stay free while a disk hangs', async () => {
  const read = disk => createJvmCounterReader(disk)({ pid: process.pid, startTicks: '1' })
  const hung = new NodeDisk({ freeThreadCount: Infinity })
  void hung.inThread(() => new Promise(() => {}))
  let hasRun = false
  void read(hung).then(() => (hasRun = true))
  for (let count = 0; count < 3; count++) await read(new NodeDisk())
  expect(hasRun).toBe(false)
})
