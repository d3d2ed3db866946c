import { expect, onTestFinished, test } from 'vitest'
import { Cluster } from './cluster.ts'

test('a controller waits as long as dfs.qjournal.new-epoch.timeout.ms allows for the JournalNodes to promise a new epoch', async () => {
  const events = []
  const cluster = new Cluster({
    ...{ seed: 'slow epoch', nodes: ['nn1', 'nn2'], first: 'nn1', lease: true },
    entries: [['dfs.qjournal.new-epoch.timeout.ms', '120000']],
    fenceMode: () => 'fails',
    onEvent: event => events.push(event),
  })
  onTestFinished(() => cluster.dispose())
  const { sim, journalNodes } = cluster
  await cluster.start()
  await sim.runUntil(() => events.some(({ what }) => what === 'kept'))
  await sim.runUntil(() => events.some(({ kind }) => kind === 'standbyEnded'))
  for (const slot of cluster.slots) slot.supervised = false
  for (const slot of [
    cluster.writer,
    cluster.controllers.get('nn1'),
    cluster.nameNodes.get('nn1'),
  ]) {
    slot.process.kill()
  }
  const findFence = () => events.find(({ kind }) => kind === 'fencingEnded')
  await sim.runUntil(() => events.some(({ kind }) => kind === 'gracefulFenceStarted'))
  for (const { host } of journalNodes.values()) {
    host.disk.setLatency({ syncMinMs: 15_000, syncMaxMs: 15_000 })
  }
  await sim.runUntil(() => findFence() !== undefined)
  expect(findFence().ok).toBe(true)
  expect(findFence().durationMs).toBeGreaterThan(15_000)
})
