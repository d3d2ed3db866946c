import { WatchedDisk } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'

async function openFile() {
  const sim = new Simulation({ seed: 1 })
  const host = sim.host('a')
  let opened
  host.spawn('p', async ({ disk, clock }) => {
    const watched = new WatchedDisk(disk, clock)
    opened = { watched, file: await watched.open('/log', 'create') }
  })
  await sim.runUntil(() => opened !== undefined)
  return { sim, host, ...opened }
}

test('a watched disk reports the oldest operation of a hang, and the operations complete in order afterwards', async () => {
  const { sim, host, watched, file } = await openFile()
  const release = host.disk.hang()
  void file.write(0, Uint8Array.of(1, 1))
  await sim.runFor(4_000)
  void file.write(1, Uint8Array.of(2))
  const failed = watched.remove('/missing').catch(error => error.code)
  await sim.runFor(6_000)
  expect(watched.oldestUnfinished()).toEqual({
    kind: 'write',
    path: '/log',
    ageMs: expect.closeTo(10_000),
  })
  expect(host.disk.peek('/log')).toEqual(Uint8Array.of())

  release()
  await sim.runFor(1)
  expect(host.disk.peek('/log')).toEqual(Uint8Array.of(1, 2))
  expect(await failed).toBe('ENOENT')
  expect(watched.oldestUnfinished()).toBeUndefined()
})

test('an operation that waits for a hung disk is lost with the power', async () => {
  const { sim, host, watched } = await openFile()
  const release = host.disk.hang()
  void watched.open('/late', 'create')
  await sim.runFor(1_000)
  host.crash()
  release()
  await sim.runFor(1_000)
  expect(host.disk.peek('/late')).toBeUndefined()
})
