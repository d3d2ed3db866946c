import { IpcServer, ZKFCProtocol } from '@baton/hadoop'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { World } from '../../test/support/world.ts'
import { ask } from '../../test/support/ask.ts'

test('any client can read the status and the events of a controller', async () => {
  const world = new World()
  await world.startAll('nn1')
  await world.sim.runFor(2000)
  const address = { host: 'nn1', port: 8019 }
  const { value: report } = await ask(world.sim, c => c.getControllerStatus(address))
  expect(report).toMatchObject({
    namenodeId: 'nn1',
    health: { state: 'healthy' },
    nameNode: { reported: 'active' },
    role: 'active',
    lockHolder: 'nn1',
    session: { state: 'connected', id: expect.stringMatching(/^0x/) },
    why: { reason: expect.stringContaining('it is active') },
    lastFailover: { ok: true, from: null },
  })
  const standby = await ask(world.sim, c => c.getControllerStatus({ host: 'nn2', port: 8019 }))
  expect(standby.value).toMatchObject({ role: 'standby', lockHolder: 'nn1', lastFailover: null })
  const { value: page } = await ask(world.sim, c => c.getEvents(address))
  expect(page.events.map(({ kind }) => kind)).toEqual(
    expect.arrayContaining(['controllerStarted', 'lockAcquired', 'failoverEnded']),
  )

  // The last failover is still reported after a restart.
  world.controllers.get('nn1').process.kill()
  world.startController('nn1')
  await world.sim.runUntil(() => world.isActive('nn1'))
  const again = await ask(world.sim, c => c.getControllerStatus(address))
  expect(again.value.lastFailover).toEqual(report.lastFailover)
})

test('the RPC client distinguishes a running Hadoop ZKFC from a controller that is down', async () => {
  const sim = new Simulation({ seed: 1 })
  sim.host('java').spawn('zkfc', async runtime => {
    const server = new IpcServer(runtime, { address: { host: 'java', port: 8019 } })
    server.register(ZKFCProtocol.name, {})
    await server.listen()
  })
  await sim.runFor(100)
  const java = await ask(sim, c => c.getControllerStatus({ host: 'java', port: 8019 }))
  expect(java).toMatchObject({ kind: 'foreign', why: expect.stringContaining('java:8019') })
  const nobody = await ask(sim, c => c.getControllerStatus({ host: 'java', port: 8020 }))
  expect(nobody).toMatchObject({ kind: 'silent', error: { code: 'refused' } })
})
