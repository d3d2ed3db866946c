import { expect, test } from 'vitest'
import { World } from '../test/world.ts'
import { InterProcessMutex, NodeCache, ServiceDiscovery, TreeCache } from './index.ts'

const range = length => Array.from({ length }, (_, n) => n)

async function createChildren(zk, count, data = null) {
  await zk.create('/p', null)
  await zk.budget.each(range(count), n => zk.create(`/p/${n}`, data))
}

async function play(program, options = {}) {
  const world = new World()
  world.run('a', program, options)
  await world.end()
}

test('many caches start and close on one client, and a lock and a small cache pass them', async () => {
  const program = async zk => {
    await createChildren(zk, 60)
    const caches = range(20).map(() => new TreeCache(zk, '/p'))
    const cachedCount = () => caches.reduce((sum, cache) => sum + cache.entries().size, 0)
    const started = Promise.all(caches.map(cache => cache.start()))
    while (cachedCount() <= caches.length) await zk.exists('/')

    const small = new NodeCache(zk, '/p/0')
    const [lease] = await Promise.all([new InterProcessMutex(zk, '/').acquire(), small.start()])
    expect(cachedCount()).toBeLessThan(600)
    await started
    expect(cachedCount()).toBe(20 * 61)

    for (const cache of [small, ...caches]) cache.close()
    await zk.deleteRecursive('/p')
    await lease.release()
  }
  await play(program, { outstandingMax: 100 })
})

test('a cache of large values keeps only a few megabytes ahead of other calls', async () => {
  await play(async zk => {
    await createChildren(zk, 150, Buffer.alloc(500_000))
    const waiting = []
    const onChange = () => void waiting.push(zk.outstandingCount)
    const cache = new TreeCache(zk, '/p', { depthMax: 1, onChange })
    await cache.start()
    // The size of the values is unknown until the first of them has arrived.
    expect(Math.max(...waiting)).toBeLessThan(70)
    expect(Math.max(...waiting.slice(80))).toBeLessThan(20)
    cache.close()
  })
})

test("bulk operations leave room when the program's own calls nearly fill the queue", async () => {
  const program = async zk => {
    await createChildren(zk, 50)
    const own = range(95).map(() => zk.exists('/'))
    expect(await zk.budget.map(range(50), n => zk.exists(`/p/${n}`))).toHaveLength(50)
    await Promise.all(own)
  }
  await play(program, { outstandingMax: 100 })
})

test('bulk operations share the limit on bytes', async () => {
  const program = async zk => {
    const data = Buffer.alloc(10_000)
    const fill = top => zk.budget.each(range(20), n => zk.create(`/${top}-${n}`, data))
    await Promise.all(range(5).map(fill))
    expect((await zk.getChildren('/')).children).toHaveLength(101)
  }
  await play(program, { outstandingBytesMax: 100_000 })
})

test('an operation that waits for the budget ends at its timeout, and an urgent one goes first', async () => {
  const program = async (zk, wait) => {
    await createChildren(zk, 1)
    const order = []
    const note = async name => order.push(name)
    const blocker = zk.budget.each([1], () => wait(1_000))
    const others = [
      zk.budget.each(['cache'], note),
      zk.budget.each(['lock'], note, { isUrgent: true }),
    ]
    await expect(zk.deleteRecursive('/p', { timeoutMs: 100 })).rejects.toMatchObject({
      codeName: 'requestTimeout',
      mayHaveHappened: false,
    })
    expect(order).toEqual([])
    await Promise.all([blocker, ...others])
    expect(order).toEqual(['lock', 'cache'])
  }
  await play(program, { outstandingMax: 4 })
})

test('calls get through while the client sets more watches again than its queue holds', async () => {
  const world = new World()
  const program = async zk => {
    await createChildren(zk, 200)
    const cache = new TreeCache(zk, '/p')
    await cache.start()
    const call = new Promise(resolve =>
      zk.onState(now => now === 'connected' && resolve(zk.exists('/p'))),
    )
    world.restartServer(100)
    expect(await call).toMatchObject({ numChildren: 200 })
    cache.close()
  }
  world.run('a', program, { outstandingBytesMax: 2_000 })
  await world.end()
})

test('a ServiceDiscovery unregisters more instances than the queue holds', async () => {
  const program = async zk => {
    const discovery = new ServiceDiscovery(zk, '/services')
    for (const port of range(1_600)) await discovery.register({ name: 'a', address: 'h', port })
    await discovery.close()
    expect(await zk.getEphemerals()).toEqual([])
  }
  await play(program, { outstandingMax: 1_500 })
})
