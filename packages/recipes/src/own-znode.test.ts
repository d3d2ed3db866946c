/** Tests how recipes create their znodes and missing parents. */
import { Perms } from '@baton/client'
import { expect, test } from 'vitest'
import { World } from '../test/world.ts'
import {
  DistributedAtomicLong,
  GroupMember,
  InterProcessMutex,
  SharedValue,
  SimpleDistributedQueue,
} from './index.ts'

test('a recipe creates missing parent znodes even if it may not create znodes at the root', async () => {
  const world = new World()
  world.run('a', async zk => {
    await zk.create('/app', null)
    await zk.setACL('/', [{ perms: Perms.read, id: { scheme: 'world', id: 'anyone' } }])
    await new InterProcessMutex(zk, '/app/locks/a').run(() => {})
    expect((await zk.getChildren('/app/locks')).children).toEqual(['a'])
  })
  await world.end()
})

test("if the client's chroot path does not exist, a recipe fails with noNode instead of retrying forever", async () => {
  const world = new World()
  const count = async zk => {
    const counter = new DistributedAtomicLong(zk, '/count')
    await expect(counter.increment({ timeoutMs: 1_000 })).rejects.toMatchObject({
      codeName: 'noNode',
    })
  }
  world.run('a', count, { connectString: 'zk/absent' })
  await world.end()
})

test('a chroot that is repeated after each server is named as the mistake', async () => {
  const world = new World()
  const create = zk =>
    expect(zk.create('/a', null)).rejects.toThrow('repeats its chroot after each')
  world.run('a', create, { connectString: 'zk:2181/app,zk2:2181/app' })
  await world.end()
})

test('recipes store empty data instead of null, because Curator cannot handle null data', async () => {
  const world = new World()
  world.run('a', async zk => {
    const member = new GroupMember(zk, '/group', 'me')
    const shared = new SharedValue(zk, '/shared', null)
    await Promise.all([member.start(), shared.start()])
    await new SimpleDistributedQueue(zk, '/queue').offer(null)
    const paths = ['/group', '/group/me', '/shared', '/queue/qn-0000000000']
    const holds = async () => {
      const read = await Promise.all(paths.map(path => zk.getData(path)))
      return read.map(({ data }) => data?.length)
    }
    expect(await holds()).toEqual([0, 0, 0, 0])
    await Promise.all([member.setData(null), shared.setValue(null)])
    expect(await shared.trySetValue(shared.versioned, null)).toBe(true)
    expect(await holds()).toEqual([0, 0, 0, 0])
    shared.close()
    await member.close()
  })
  await world.end()
})
