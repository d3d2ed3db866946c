import { describe, expect, test } from 'vitest'
import { cutting, Holders, SESSION_TIMEOUT_MS, World } from '../test/world.ts'
import { LeaderLatch, LeaderSelector } from './index.ts'

const alone = kinds => kinds.length <= 1

/** For each recipe, a program that leads for a while and then gives up the leadership. */
const ELECTIONS = {
  async LeaderLatch(zk, wait, holders, id) {
    const latch = new LeaderLatch(zk, '/lead', { id }).start()
    await holders.hold(await latch.untilLeader(), id, wait)
    await latch.close()
  },
  async LeaderSelector(zk, wait, holders, id) {
    await new Promise(done => {
      const lead = async lease => {
        await holders.hold(lease, id, wait)
        done()
      }
      new LeaderSelector(zk, '/lead', lead, { id }).start()
    })
  },
}

describe.each(Object.entries(ELECTIONS))('%s has at most one leader', (name, lead) => {
  const FAULTS = {
    'connections that are cut before the server executes a request': {
      network: cutting(5, 'before'),
    },
    'connections that are cut after the server has executed a request': {
      network: cutting(3, 'after'),
    },
    'a leader that pauses': {
      fault: (world, [a]) => world.sim.schedule(40, () => a.stall(3 * SESSION_TIMEOUT_MS)),
    },
    'a leader that dies': { fault: (world, [a]) => world.sim.schedule(40, () => a.kill()) },
    'a server that restarts': {
      fault: world => world.sim.schedule(40, () => world.restartServer(10_000)),
    },
  }
  test.each(Object.entries(FAULTS))(
    'two participants never lead at the same time, despite %s',
    async (_, { network, fault = () => {} }) => {
      const world = new World()
      const holders = new Holders(alone)
      const processes = ['a', 'b', 'c'].map(id => {
        const program = (zk, wait) => lead(zk, wait, holders, id)
        return world.run(id, program, id === 'a' && network ? { network } : {})
      })
      fault(world, processes)
      await world.end()
      expect(holders.problems).toEqual([])
      expect(holders.leaseCount).toBeGreaterThanOrEqual(2)
      expect(await world.tree()).toEqual(['/lead'])
    },
  )
})

test('a LeaderLatch lists its participants, stops leading when its session is lost, and rejoins', async () => {
  const world = new World()
  const told = []
  let latch
  const process = world.run('a', async (zk, wait) => {
    latch = new LeaderLatch(zk, '/lead', {
      id: 'one',
      isLeader: lease => told.push(`leads ${lease.isHeld}`),
      notLeader: () => told.push('lost'),
    }).start()
    await latch.untilLeader()
    await wait(60_000)
    await latch.close()
  })
  world.run('b', async (zk, wait) => {
    await wait(1_000)
    const other = new LeaderLatch(zk, '/lead', { id: 'two' }).start()
    await wait(1_000)
    expect(await other.participants()).toEqual([
      { id: 'one', isLeader: true },
      { id: 'two', isLeader: false },
    ])
    world.sim.network.cut('a', 'zk')
    await other.untilLeader()
    expect(latch.hasLeadership).toBe(false)
    world.sim.network.healAll()
    await wait(10_000)
    await other.close()
    expect(process.alive).toBe(true)
  })
  await world.end()
  expect(told).toEqual(['leads true', 'lost', 'leads true', 'lost'])
})

test("an error in a LeaderSelector's function is logged, and with autoRequeue the selector leads again", async () => {
  const world = new World()
  const startsMs = []
  world.run('a', async (zk, wait) => {
    const lead = async () => {
      startsMs.push(zk.runtime.clock.now())
      throw new Error('mine')
    }
    const selector = new LeaderSelector(zk, '/lead', lead, { autoRequeue: true }).start()
    await wait(1_500)
    await selector.close()
  })
  const errors = []
  world.sim.onLog = line => line.level === 'error' && errors.push(line.message)
  await world.end()
  expect(startsMs).toHaveLength(2)
  expect(errors).toHaveLength(2)
  expect(errors[0]).toContain('LeaderSelector /lead failed: Error: mine')
})
