import { test } from 'vitest'
import { contend, LOCKS } from '../test/contend.ts'
import { cutting, SESSION_TIMEOUT_MS } from '../test/world.ts'

test.each(Object.keys(LOCKS))(
  'holders of %s never conflict, at whichever request the connection is cut',
  async name => {
    for (let nth = 2; nth <= 30; nth += 1) {
      await contend(name, { seed: nth, network: cutting(nth, 'before') })
      await contend(name, { seed: nth, network: cutting(nth, 'after') })
    }
  },
)

test.each(Object.keys(LOCKS))(
  'holders of %s never conflict when one pauses and the server restarts at any time',
  async name => {
    for (let atMs = 20; atMs <= 400; atMs += 20) {
      const fault = (world, [a, b]) => {
        world.sim.schedule(atMs, () => a.stall((atMs % 3) * SESSION_TIMEOUT_MS + 100))
        world.sim.schedule(atMs + 30, () => world.restartServer(atMs * 10))
        if (atMs % 40 === 0) world.sim.schedule(atMs + 50, () => b.kill())
      }
      await contend(name, { seed: atMs, fault })
    }
  },
)

test.each(Object.keys(LOCKS))(
  'holders of %s never conflict when the leader of the ensemble dies repeatedly',
  async name => {
    const hosts = ['zk1', 'zk2', 'zk3']
    for (let seed = 1; seed <= 5; seed += 1) {
      const fault = (world, _, holders) => {
        for (const count of [1, 3, 5]) {
          world.when(
            () => holders.leaseCount >= count,
            () => world.restartServer(seed * 500),
          )
        }
      }
      await contend(name, { seed, hosts, fault })
    }
  },
)
