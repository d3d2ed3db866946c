import { describe, expect, test } from 'vitest'
import { ensemble } from '../../test/zab/election-world.ts'
import { ElectionEnsemble, hostOf } from '../../test/election/election-ensemble.ts'

describe('elections over a simulated network', () => {
  test('three servers that start together agree on a leader within a few round trips', async () => {
    const world = new ElectionEnsemble(1, ensemble([1, 2, 3]))
    for (const sid of [1, 2, 3]) world.start(sid)
    await world.sim.runUntil(() => world.agreed(), { limitMs: 1_000 })
    expect(world.leader()).toBe(3)
    expect(world.sim.now).toBeLessThan(100)
    expect(world.warnings).toEqual([])
  })

  test('after the leader is killed, the other servers elect a new one without waiting for finalizeWait', async () => {
    const world = new ElectionEnsemble(2, ensemble([1, 2, 3]))
    for (const sid of [1, 2, 3]) world.start(sid)
    await world.sim.runUntil(() => world.agreed(), { limitMs: 1_000 })
    await world.sim.runFor(1_000)
    world.kill(3)
    const killedAt = world.sim.now
    for (const elector of world.electors.values()) elector.look({ peerEpoch: 1 })
    await world.sim.runUntil(() => world.agreed(), { limitMs: 1_000 })
    expect(world.leader()).toBe(2)
    expect(world.sim.now - killedAt).toBeLessThan(50)
  })

  test('servers agree on a leader despite connection resets, delays and packet loss', async () => {
    for (let seed = 0; seed < 10; seed++) {
      const world = new ElectionEnsemble(seed, ensemble([1, 2, 3, 4, 5]))
      world.sim.network.setDefault({ minMs: 0.2, maxMs: 50, loss: 0.05 })
      for (const sid of [1, 2, 3, 4, 5]) world.start(sid)
      for (let at = 5; at < 300; at += 7) {
        const [a, b] = [1 + (at % 5), 1 + ((at * 3 + 1) % 5)]
        world.sim.schedule(at, () => world.sim.network.reset(hostOf(a), hostOf(b)))
      }
      world.supervise(1_000, 60_000)
      await world.sim.runUntil(() => world.agreed(), { limitMs: 60_000 })
    }
  })

  test('servers agree on a leader soon after kills, restarts, hangs and partitions have ended', async () => {
    for (let seed = 0; seed < SEEDS; seed++) {
      const sids = [1, 2, 3, 4, 5]
      const world = new ElectionEnsemble(seed, ensemble(sids))
      const random = world.sim.random.fork('faults')
      for (const sid of sids) world.start(sid)
      for (let at = 50; at < 5_000; at += random.int(300)) {
        const [a, b] = [random.pick(sids), random.pick(sids)]
        world.sim.schedule(at, () => disturb(world, random.int(5), a, b))
      }
      world.sim.schedule(5_000, () => {
        world.sim.network.healAll()
        for (const sid of sids) {
          world.processes.get(sid)?.resume()
          if (!world.processes.has(sid)) world.start(sid)
        }
      })
      await world.sim.runUntil(5_001, { limitMs: 6_000 })
      world.supervise(1_000, 60_000)
      await world.sim.runUntil(() => world.agreed(), { limitMs: 20_000 })
      expect(world.warnings, `seed ${seed}`).toEqual([])
    }
  })
})

const SEEDS = 15

function disturb(world: ElectionEnsemble, fault: number, a: number, b: number): void {
  const { network } = world.sim
  if (fault === 0) world.kill(a)
  else if (fault === 1 && !world.processes.has(a)) world.start(a)
  else if (fault === 2) world.processes.get(a)?.pause()
  else if (fault === 3) world.processes.get(a)?.resume()
  else if (a !== b) network.cut(hostOf(a), hostOf(b), { oneWay: world.sim.now % 2 < 1 })
}
