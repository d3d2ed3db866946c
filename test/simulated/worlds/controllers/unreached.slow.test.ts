import { describeChange, roleChanges } from '@baton/zkfc'
import { expect, onTestFinished, test } from 'vitest'
import { TakeoverCluster } from './takeover-cluster.ts'

test.each([
  ['hostSilent', host => host.crash(), true],
  ['portClosed', host => [...host.processes].forEach(process => process.kill()), false],
])('a request to step down records %s for the history', async (unreached, fail, mayClientsWait) => {
  const events = []
  const onEvent = event => events.push(event)
  const cluster = new TakeoverCluster({ seed: 1, nodes: ['nn1', 'nn2'], first: 'nn1', onEvent })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  await cluster.untilCalm()
  fail(cluster.sim.host('nn1'))
  await cluster.sim.runUntil(() => cluster.activeNameNodes().includes('nn2'))
  await cluster.sim.runFor(1000)
  expect(events.findLast(({ kind }) => kind === 'gracefulFenceEnded')).toMatchObject({ unreached })
  expect(/client agent/.test(describeChange(roleChanges(events).at(-1)))).toBe(mayClientsWait)
})
