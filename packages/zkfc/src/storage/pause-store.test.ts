import { silentLogger } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { PauseStore } from './pause-store.ts'

const RECORD = { reason: 'disks', owner: 'hdfs', sinceMs: 1, untilMs: 2, changedMs: 1 }

function started(disk) {
  const timers = []
  const clock = {
    after: (ms, run) => {
      timers.push({ ms, run })
      return () => {}
    },
  }
  const runtime = { clock, disk, logger: silentLogger }
  const options = { runtime, path: '/state/x.pauses', parentPath: '/hadoop-ha/ns', acl: [] }
  return { store: new PauseStore({ ...options, step: () => {}, mayShare: () => true }), timers }
}

test('a request to pause automatic failover is answered even if the disk hangs, with a warning that the pause is not stored', async () => {
  const { store, timers } = started({ makeDirectory: () => new Promise(() => {}) })
  store.keep([RECORD])
  const written = store.whenWritten()
  expect(timers.map(({ ms }) => ms)).toEqual([2000])
  timers[0].run()
  await written
  expect(store.problem).toMatch(/the disk does not answer/)
})

test('the pause znode is read again after a delay if ZooKeeper is busy or the parent znode is missing', () => {
  const { store, timers } = started({ makeDirectory: () => new Promise(() => {}) })
  const asked = []
  const client = { submit: (request, reply) => asked.push({ request, reply }) }
  const last = () => asked.at(-1)
  store.keep([RECORD])
  store.follow(client)
  last().reply({ codeName: 'throttledOp' })
  timers.pop().run()
  last().reply({ codeName: 'noNode' })
  expect(last().request).toMatchObject({ kind: 'create', path: '/hadoop-ha/ns/BatonPauses' })
  const count = asked.length
  last().reply({ codeName: 'noNode' })
  expect(asked).toHaveLength(count)
  timers.pop().run()
  expect(last().request.kind).toBe('getData')
})

test('a pause is written when the disk has room again, and the warning ends', async () => {
  const sim = new Simulation({ seed: 1 })
  const host = sim.host('nn1')
  const warnings = []
  sim.onLog = ({ message }) => void warnings.push(message)
  host.disk.capacityBytes = 0
  let store
  host.spawn('zkfc', runtime => {
    store = new PauseStore({ runtime, path: '/state/x.pauses', parentPath: '/hadoop-ha/ns' })
    store.keep([RECORD])
  })
  await sim.runFor(60_000)
  expect(store.problem).toMatch(/a pause cannot be written/)
  expect(warnings).toHaveLength(1)
  host.disk.capacityBytes = Infinity
  await sim.runUntil(() => store.problem === '')
  expect(new TextDecoder().decode(host.disk.peek('/state/x.pauses'))).toContain('disks')
})
