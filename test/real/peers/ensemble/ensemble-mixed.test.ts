import { CreateMode } from '@baton/client'
import { describe, expect, onTestFinished, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { testMixedEnsemble } from './mixed.ts'
import { clientOf, expectOneTree, startLedBy } from './stage.ts'

/** After the leader is killed, a Java server leads, and Baton comes back as its follower. */
describe('Baton leads two Java servers', () => testMixedEnsemble('jjb', 3))

test('a session survives a Java leader that fails before its first txn', async () => {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const ensemble = await startLedBy('jjb', 3, teardown)
  const [java, baton] = [ensemble.server(2), ensemble.server(3)]
  const connectString = `${java.connectString},${baton.connectString}`
  const client = clientOf(teardown, { connectString })
  await client.create('/lock', null, { mode: CreateMode.ephemeral })
  await expectOneTree(teardown, ensemble, '/lock')
  const readLock = () =>
    until('the lock is read', () => client.exists('/lock').catch(ignoreConnectionLoss))

  await baton.kill()
  expect(await ensemble.leader()).toBe(java)
  await readLock()
  baton.start()
  await ensemble.serving()
  await java.kill()
  expect(await ensemble.leader()).toBe(baton)

  expect(await readLock()).toMatchObject({ ephemeralOwner: client.session.id })
  // The client may arrive while Baton still follows. It is then refused, as by a Java follower.
  const [asLeader] = /"state":"leading".*/s.exec(baton.child.log)
  expect(asLeader).not.toContain('has seen a newer zxid')
})

function ignoreConnectionLoss(error) {
  if (error.codeName !== 'connectionLoss') throw error
}
