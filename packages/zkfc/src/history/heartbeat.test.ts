import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { Heartbeat, readHeartbeats } from './heartbeat.ts'

const OWNER = { nameserviceId: 'ns', namenodeId: 'nn1' }

/** Runs a controller and kills it after `forMs`. Returns the record of the previous run. */
async function run(sim, host, forMs, state) {
  let earlier
  const program = host.spawn('controller', async ({ clock, disk }) => {
    await disk.makeDirectory('/state')
    const heartbeat = new Heartbeat({ clock, disk }, '/state/zkfc-ns-nn1', OWNER)
    earlier = await heartbeat.earlier()
    heartbeat.begin()
    if (state !== undefined) clock.every(1_000, () => heartbeat.heard(state))
  })
  await sim.runFor(forMs)
  program.kill()
  return earlier
}

test('a controller that restarts after a kill reads from its heartbeat file when its NameNode was last active', async () => {
  const sim = new Simulation({ seed: 1 })
  const host = sim.host('nn1')
  const startMs = sim.wallTimeAtStartMs
  expect(await run(sim, host, 60_000, 'active')).toBeUndefined()
  await sim.runFor(30_000)
  // This run is killed before its NameNode has reported anything.
  const earlier = await run(sim, host, 5_000)
  expect(earlier.activeAtMs - startMs).toBeGreaterThan(56_000)
  expect(earlier.activeAtMs - startMs).toBeLessThanOrEqual(60_000)
  expect((await run(sim, host, 1_000)).activeAtMs).toBe(earlier.activeAtMs)
})

test('a heartbeat file that is partly written or from a newer release is ignored', async () => {
  const sim = new Simulation({ seed: 1 })
  const host = sim.host('nn1')
  await run(sim, host, 10_000, 'active')
  const path = '/state/zkfc-ns-nn1.alive'
  const whole = host.disk.peek(path)
  const read = async () => {
    let found
    host.spawn('reader', async ({ disk }) => {
      found = await readHeartbeats(disk, '/state')
    })
    await sim.runFor(1_000)
    return found
  }
  expect(await read()).toMatchObject([OWNER])
  host.disk.put(path, whole.subarray(0, 50))
  expect(await read()).toEqual([])
  const newer = new TextDecoder().decode(whole).replace('"version":1', '"version":2')
  host.disk.put(path, new TextEncoder().encode(newer))
  expect(await read()).toEqual([])
})
