/** Tests mixed ensembles with ZooKeeper 3.5 to 3.10. Releases 3.4 and 3.9 have their own tests. */
import { afterEach, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { clientOf, expectOneTree, startLedBy } from './stage.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

test.each(['3.5.10', '3.6.4', '3.7.2', '3.8.4', '3.10.0'])(
  'Baton leads two servers of ZooKeeper %s, and follows one of them after a snapshot sync',
  async release => {
    const java = { jars: `zookeeper@${release}` } as const
    const ensemble = await startLedBy('jjb', 3, teardown, { java })
    const client = clientOf(teardown, ensemble)
    await client.create('/old', null)
    await expectOneTree(teardown, ensemble, '/old')

    const ours = ensemble.server(3)
    await ours.kill()
    ours.wipe()
    // Wait for a new leader first. The other servers still report `follower` until they notice that
    // the leader was killed.
    await ensemble.leader()
    await ensemble.serving([ensemble.server(1), ensemble.server(2)])
    await client.setData('/old', Buffer.from(`led by ${release}`))
    ours.start()
    expect(await ensemble.serving([ours])).toEqual(['follower'])
    await expectOneTree(teardown, ensemble, '/old')
  },
)
