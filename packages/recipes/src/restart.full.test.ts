import { ZooKeeper } from '@baton/client'
import { expect, test } from 'vitest'
import { World } from '../test/world.ts'

test('a thousand clients reconnect within 5 s of a server restart, but not all at the same moment', async () => {
  const world = new World()
  const backAtMs = []
  let upAtMs = Infinity
  world.run('a', async ({ runtime }, wait) => {
    const clients = Array.from({ length: 1_000 }, () => {
      const onState = state => {
        if (state === 'connected') backAtMs.push(world.sim.now - upAtMs)
      }
      return new ZooKeeper({ runtime, connectString: 'zk', onState })
    })
    while (backAtMs.length < 1_000) await wait(100)
    backAtMs.length = 0
    world.restartServer(3_000)
    upAtMs = world.sim.now + 3_000
    while (backAtMs.length < 1_000) await wait(100)
    await Promise.all(clients.map(zk => zk.close()))
  })
  await world.end()
  expect(Math.max(...backAtMs)).toBeLessThan(5_000)
  for (let ms = 0; ms < 5_000; ms += 100) {
    const together = backAtMs.filter(at => at >= ms && at < ms + 100)
    expect([ms, together.length < 300]).toEqual([ms, true])
  }
})
