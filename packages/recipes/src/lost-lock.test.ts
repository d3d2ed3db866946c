/** Tests that nothing is written under a lock after its session has ended. */
import { describe, expect, test } from 'vitest'
import { LOCKS } from '../test/contract-table.ts'
import { SESSION_TIMEOUT_MS, World } from '../test/world.ts'
import * as recipes from './index.ts'

const LOST = { cause: expect.any(recipes.LockLostError) }

async function inWorld(program) {
  const world = new World()
  world.run('a', async (zk, wait) => {
    /** Resolves when the client has a new session. */
    const expire = async () => {
      const { id } = zk.session
      world.sim.network.cut('a', 'zk')
      await wait(1.5 * SESSION_TIMEOUT_MS)
      world.sim.network.healAll()
      while ((zk.session?.id ?? id) === id) await wait(100)
    }
    await zk.create('/data/child', null, { parents: true })
    await program({ zk, wait, world, expire })
  })
  await world.end()
}

/** Calls `work` as the function of a leader, and settles like it. */
const asLeader = make => (zk, work) =>
  new Promise((resolve, reject) => {
    const leader = make(zk, () =>
      work()
        .then(resolve, reject)
        .finally(() => leader.close()),
    )
    leader.start()
  })

const HOLDERS = {
  ...Object.fromEntries(
    Object.entries(LOCKS).map(([name, make]) => [
      name,
      (zk, work) => expect(make(zk).run(work)).rejects.toBeInstanceOf(recipes.LockLostError),
    ]),
  ),
  LeaderSelector: asLeader((zk, lead) => new recipes.LeaderSelector(zk, '/l', lead)),
  LeaderLatch: asLeader((zk, lead) => {
    const terms = [lead]
    return new recipes.LeaderLatch(zk, '/l', { isLeader: () => terms.pop()?.() })
  }),
}

describe.each(Object.entries(HOLDERS))('the function of %s', (_, hold) => {
  test('can read but not write after its session has ended, and other code can write', () =>
    inWorld(async ({ zk, expire }) => {
      const writes = [
        () => zk.setData('/data', 'late'),
        () => zk.create('/data/a/b', null, { parents: true }),
        () => zk.deleteRecursive('/data'),
        () => zk.transaction().delete('/data/child').commit(),
        () => new recipes.DistributedAtomicLong(zk, '/data').increment(),
        () => new recipes.SimpleDistributedQueue(zk, '/data').offer('late'),
        () => new recipes.InterProcessMutex(zk, '/data').acquire(),
      ]
      const before = await zk.exists('/data')
      await hold(zk, async () => {
        await expire()
        for (const write of writes)
          await write().then(expect.unreachable, error => expect(error).toMatchObject(LOST))
        expect(await zk.exists('/data')).toEqual(before)
      })
      await zk.setData('/data', 'outside')
    }))
})

test('a lease of the ended session can be released inside a lost run', () =>
  inWorld(async ({ zk, expire }) => {
    const running = new recipes.InterProcessMutex(zk, '/l').run(async () => {
      const lease = await new recipes.InterProcessMutex(zk, '/other').acquire()
      await expire()
      await lease.release()
      return 'released'
    })
    await expect(running).rejects.toMatchObject({ result: 'released' })
  }))

test('a write that waits for a server while the session ends has the lost lock as its cause', () =>
  inWorld(async ({ zk, wait, expire }) => {
    const running = new recipes.InterProcessMutex(zk, '/l').run(async () => {
      const renewed = expire()
      await wait(1.4 * SESSION_TIMEOUT_MS)
      await Promise.all([zk.setData('/data', 'late'), renewed])
    })
    await expect(running).rejects.toMatchObject(LOST)
  }))

test('code outside a lost run writes while that run lasts, and so does a timer after it', () =>
  inWorld(async ({ zk, wait, expire }) => {
    const writes = []
    await zk.sync('/')
    const stop = zk.onState(state => state === 'connected' && writes.push(zk.setData('/data', '')))
    const running = new recipes.InterProcessMutex(zk, '/l').run(async () => {
      await Promise.all([expire(), zk.exists('/').catch(error => error)])
      await Promise.all(writes)
      writes.push(wait(1_000).then(() => zk.setData('/data', '')))
    })
    await expect(running).rejects.toBeInstanceOf(recipes.LockLostError)
    stop()
    expect((await Promise.all(writes)).map(stat => stat.version)).toEqual([1, 2])
  }))
