/** Tests a mixed ensemble with ZooKeeper 3.4, which many clusters still run. */
import { afterEach, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { clientOf, expectOneTree, startLedBy } from './stage.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

const java = { jars: 'zookeeper-3.4' } as const

test('a Baton server can lead two ZooKeeper 3.4 servers, and can follow one of them after receiving a snapshot from it', async () => {
  const ensemble = await startLedBy('jjb', 3, teardown, { java })
  const client = clientOf(teardown, ensemble)
  await client.create('/old', null)
  for (let n = 0; n < 20; n++) await client.setData('/old', Buffer.from(`${n}`))
  await expectOneTree(teardown, ensemble, '/old')

  const ours = ensemble.server(3)
  await ours.kill()
  ours.wipe()
  // Wait for a new leader first. The other servers still report `follower` until they notice that
  // the leader was killed.
  await ensemble.leader()
  await ensemble.serving([ensemble.server(1), ensemble.server(2)])
  await client.setData('/old', Buffer.from('led by 3.4'))
  ours.start()
  expect(await ensemble.serving([ours])).toEqual(['follower'])
  expect(ours.child.log).toContain('the leader sends its snapshot')
  await expectOneTree(teardown, ensemble, '/old')
  // ZooKeeper 3.4 has no /zookeeper/config, so its snapshots do not contain that znode.
  const { data } = await clientOf(teardown, ours).getData('/zookeeper/config')
  expect(Buffer.from(data ?? []).toString()).toContain('server.3=')
})
