import { describe, expect, test } from 'vitest'
import { cacheThrough, OUTAGES } from '../test/busy-tree.ts'
import { World } from '../test/world.ts'
import { NodeCache, PathChildrenCache } from './index.ts'

describe.each(Object.keys(OUTAGES))('after %s', outage => {
  test.each([1, Infinity])(
    'a cache of depth %d ends up matching the znodes on the server',
    async depthMax => {
      await cacheThrough(outage, { depthMax, seed: 1 })
    },
  )
})

test('a NodeCache reports the creation, change and deletion of its znode', async () => {
  const world = new World()
  world.run('a', async (zk, wait) => {
    const seen = []
    const cache = new NodeCache(zk, '/n', node => seen.push(node && String(node.data)))
    await cache.start()
    expect(cache.node).toBeUndefined()
    for (const value of ['1', '2']) {
      await (value === '1'
        ? zk.create('/n', Buffer.from(value))
        : zk.setData('/n', Buffer.from(value)))
      await wait(50)
    }
    await zk.delete('/n')
    await wait(50)
    expect(seen).toEqual(['1', '2', undefined])
    cache.close()
  })
  await world.end()
})

test("an error in a cache's listener is logged and does not affect its other listeners", async () => {
  const world = new World()
  const errors = []
  world.sim.onLog = line => line.level === 'error' && errors.push(line.message)
  world.run('a', async (zk, wait) => {
    await zk.create('/p', null)
    const seen = []
    const cache = new PathChildrenCache(zk, '/p', () => {
      throw new Error('mine')
    })
    cache.onChange(async () => Promise.reject(new Error('mine, later')))
    cache.onChange(({ node }) => seen.push(node.path))
    await cache.start()
    await zk.create('/p/x', null)
    await wait(50)
    expect(seen).toEqual(['/p/x'])
    expect([...cache.children.keys()]).toEqual(['x'])
    cache.close()
  })
  await world.end()
  expect(errors.map(text => text.split('\n')[0])).toEqual([
    'a listener of the cache of /p failed: Error: mine',
    'a listener of the cache of /p failed: Error: mine, later',
  ])
})

test('a cache fails to start if a list of children exceeds responseBytesMax, and recovers when the list shrinks', async () => {
  const world = new World()
  const program = async (zk, wait) => {
    const names = Array.from({ length: 20 }, (_, n) => `/p/${String(n).padStart(50, 'n')}`)
    await zk.create('/p', null)
    for (const name of names) await zk.create(name, null)
    const cache = new PathChildrenCache(zk, '/p')
    await expect(cache.start()).rejects.toThrow('responseBytesMax allows 1000')
    for (const name of names.slice(5)) await zk.delete(name)
    await wait(50)
    await cache.settled()
    expect(cache.children.size).toBe(5)
    cache.close()
  }
  world.run('a', program, { responseBytesMax: 1_000 })
  await world.end()
})
