import { ZKFCProtocol } from '@baton/hadoop'
import { ControlClient } from '@baton/zkfc'
import { expect, onTestFinished, test } from 'vitest'
import { ZKFC_PORT } from './cluster-conf.ts'
import { Cluster } from './cluster.ts'

const LIMITS = { rpcTimeoutMs: 5000, connectTimeoutMs: 1000 }

test('health checks go on after the step-down of a switchover was rejected as too busy', async () => {
  const failures = []
  const onEvent = ({ kind, to, cause }) => {
    if (kind === 'cedeRequested') cluster.makeBusy('nn1', 20, 'queue')
    if (kind === 'healthChanged' && to === 'notResponding') failures.push(cause)
  }
  const cluster = new Cluster({ seed: 1, nodes: ['nn1', 'nn2'], first: 'nn1', onEvent })
  onTestFinished(() => cluster.dispose())
  await cluster.start()
  await cluster.sim.runFor(3000)
  failures.length = 0

  cluster.ask('switchover', async ipc => {
    await new ControlClient(ipc, LIMITS).announceSwitchover({ host: 'nn1', port: ZKFC_PORT }, true)
    await ipc.call({ host: 'nn2', port: ZKFC_PORT }, ZKFCProtocol.gracefulFailover, {}, LIMITS)
  })
  await cluster.sim.runFor(10_000)
  expect(cluster.activeNameNodes()).toEqual(['nn2'])
  expect(failures).toEqual([])
})
