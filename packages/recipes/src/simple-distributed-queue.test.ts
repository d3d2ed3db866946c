import { ZooKeeperError } from '@baton/client'
import { expect, test } from 'vitest'
import { World } from '../test/world.ts'
import { SimpleDistributedQueue } from './index.ts'

test('a consumer that reconnects to a lagging server does not delete a newer item of the same name', async () => {
  const world = new World()
  const taken = []
  world.run('a', async zk => {
    const queue = new SimpleDistributedQueue(zk, '/queue')
    await queue.offer(Buffer.from('old'))
    const real = { delete: zk.delete.bind(zk), exists: zk.exists.bind(zk), sync: zk.sync.bind(zk) }
    // The reply to the deletion is lost, and the next server shows the old item until a sync.
    zk.delete = async path => {
      const outdated = await real.exists(path)
      await real.delete(path)
      await zk.create(path, 'new')
      zk.delete = real.delete
      zk.exists = async () => outdated
      zk.sync = () => Object.assign(zk, real).sync(path)
      throw new ZooKeeperError(-4, { isUnanswered: true })
    }
    taken.push(await queue.poll(), await queue.poll())
  })
  await world.end()
  expect(taken.map(item => String(item?.data))).toEqual(['old', 'new'])
})
