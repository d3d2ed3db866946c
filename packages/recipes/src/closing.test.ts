import { Perms, ZooKeeper } from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { startServer } from '../../cli/test/running-server.ts'
import { SESSION_TIMEOUT_MS, World } from '../test/world.ts'
import * as recipes from './index.ts'

test('closing the client and the recipes leaves no timer and no unhandled rejection', async () => {
  const server = await startServer()
  const plain = createNodeRuntime()
  const timers = new Set()
  const clock = {
    ...plain.clock,
    now: () => plain.clock.now(),
    after(ms, run) {
      const timer = {}
      timers.add(timer)
      const cancel = plain.clock.after(ms, () => {
        timers.delete(timer)
        run()
      })
      return () => {
        timers.delete(timer)
        cancel()
      }
    },
  }
  const unheard = []
  const onUnheard = error => unheard.push(error)
  process.on('unhandledRejection', onUnheard)
  const runtime = { ...plain, clock }
  const zk = new ZooKeeper({ runtime, connectString: server.address, renewSession: true })
  const lease = await new recipes.InterProcessMutex(zk, '/l').acquire({ timeoutMs: 60_000 })
  const waiting = new recipes.InterProcessMutex(zk, '/l').acquire({ timeoutMs: 60_000 })
  const latch = new recipes.LeaderLatch(zk, '/latch').start()
  const node = new recipes.PersistentNode(zk, '/node', null)
  await node.start()
  const cache = new recipes.TreeCache(zk, '/')
  await cache.start()
  await latch.untilLeader()
  const refused = expect(waiting).rejects.toMatchObject({ codeName: 'sessionExpired' })
  await zk.close()
  await refused
  await Promise.all([lease.release(), latch.close(), node.close()])
  cache.close()
  await new Promise(resolve => setImmediate(resolve))
  process.off('unhandledRejection', onUnheard)
  expect([timers.size, unheard]).toEqual([0, []])
  await server.stop()
})

test('a call that waits on a recipe rejects if an ACL forbids creating the znode, or if the recipe is closed', async () => {
  const world = new World()
  world.run('a', async zk => {
    await zk.setACL('/', [{ perms: Perms.read, id: { scheme: 'world', id: 'anyone' } }])
    const refused = { codeName: 'noAuth' }
    await expect(new recipes.PersistentNode(zk, '/me', null).start()).rejects.toMatchObject(refused)
    const latch = new recipes.LeaderLatch(zk, '/lead').start()
    await expect(latch.untilLeader()).rejects.toMatchObject(refused)
    const closed = new recipes.LeaderLatch(zk, '/lead')
    const waiting = expect(closed.untilLeader()).rejects.toThrow('LeaderLatch /lead was closed')
    await closed.close()
    await waiting
  })
  await world.end()
})

test('recipes close within the session timeout while all servers are down', async () => {
  const world = new World()
  world.run('a', async (zk, wait) => {
    const lease = await new recipes.InterProcessMutex(zk, '/l').acquire()
    const latch = new recipes.LeaderLatch(zk, '/latch').start()
    const node = new recipes.PersistentNode(zk, '/node', null)
    await node.start()
    const group = new recipes.GroupMember(zk, '/group', 'me')
    await group.start()
    world.killServers(['zk'])
    await wait(1_000)
    const late = new recipes.PersistentNode(zk, '/late', null)
    await expect(late.start({ timeoutMs: 100 })).rejects.toThrow('no server is connected')
    const beganMs = world.sim.now
    await Promise.all(
      [lease, latch, node, group, late].map(one => (one.release ?? one.close).call(one)),
    )
    expect(world.sim.now - beganMs).toBeLessThan(SESSION_TIMEOUT_MS + 100)
  })
  await world.end()
})
