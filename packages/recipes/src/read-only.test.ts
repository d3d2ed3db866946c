import { ZooKeeper } from '@baton/client'
import { expect, test } from 'vitest'
import { World } from '../test/world.ts'
import { InterProcessMutex } from './index.ts'

test('when the ensemble loses its quorum, read-only clients can still read, writes fail, and a held lock is lost', async () => {
  const world = new World(1, ['zk1', 'zk2', 'zk3'])
  world.run('a', async (zk, wait) => {
    const { runtime } = zk
    const lease = await new InterProcessMutex(zk, '/l').acquire()
    await zk.setData('/l', Buffer.from('before'))
    await wait(1_000)
    world.killServers(['zk1', 'zk2'])
    const reader = new ZooKeeper({ runtime, connectString: 'zk1,zk2,zk3', readOnly: true })
    while (!reader.isReadOnly) await wait(100)
    expect(String((await reader.getData('/l')).data)).toBe('before')
    await expect(reader.setData('/l', null)).rejects.toMatchObject({ codeName: 'notReadOnly' })
    await wait(10_000)
    expect([lease.isHeld, lease.signal.aborted]).toEqual([false, true])
    await reader.close()
    zk.detach()
  })
  await world.end()
})
