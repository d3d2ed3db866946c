import { expect, onTestFinished, test } from 'vitest'
import { Cluster } from './cluster.ts'
import { RISKS } from './risks.ts'

test('a standby may be killed if its full queue has rejected its activation', async () => {
  const counted = []
  const cluster = new Cluster({
    seed: 1,
    nodes: ['nn1', 'nn2'],
    first: 'nn1',
    lease: true,
    fenceMode: () => 'lies',
    count: what => counted.push(what),
  })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  cluster.writer.process.pause()
  await cluster.sim.runFor(3000)
  cluster.once(
    ({ kind, call }) => kind === 'transitionSent' && call === 'transitionToActive',
    () => 0,
    () => cluster.makeBusy('nn2', 30_000, 'queue'),
  )
  cluster.nameNodes.get('nn1').process.kill()
  await cluster.sim.runUntil(() => counted.includes('justified kill: replaced'))
  expect(counted).toContain(`known limit: ${RISKS.rejectedActivation}`)
})
