/** Tests the barriers with dead members and lagging servers. */
import { expect, test } from 'vitest'
import { SESSION_TIMEOUT_MS, World } from '../test/world.ts'
import { DistributedBarrier, DistributedDoubleBarrier } from './index.ts'

test('a program on a lagging server does not pass a barrier that has been set', async () => {
  const world = new World(1, ['zk1', 'zk2', 'zk3'])
  let isSet = false
  const set = async (zk, wait) => {
    await wait(3_000)
    for (const other of ['zk2', 'zk3'])
      world.sim.network.setLink('zk1', other, { minMs: 200, maxMs: 200 })
    await new DistributedBarrier(zk, '/gate').setBarrier()
    isSet = true
  }
  const pass = async zk => {
    await new Promise(resolve => world.when(() => isSet, resolve))
    expect(await zk.exists('/gate')).toBeUndefined()
    const waiting = new DistributedBarrier(zk, '/gate').waitOnBarrier({ timeoutMs: 2_000 })
    await expect(waiting).rejects.toMatchObject({ codeName: 'requestTimeout' })
  }
  world.run('setter', set, { connectString: 'zk3' })
  world.run('waiter', pass, { connectString: 'zk1' })
  await world.end()
})

/** Starts a member of a barrier for two, which enters at `atMs` and then calls `work`. */
function startMember(world, name, atMs, work) {
  return world.run(name, async (zk, wait, self) => {
    const barrier = new DistributedDoubleBarrier(zk, '/round', 2)
    await wait(atMs)
    await barrier.enter()
    await work({ barrier, wait, self })
  })
}

test('after all members of a round have died, the next round waits for all of its members', async () => {
  const world = new World()
  for (const name of ['a', 'b']) {
    const member = startMember(world, name, 0, ({ wait }) => wait(1_000))
    world.sim.schedule(500, () => member.kill())
  }
  const lastMs = 3 * SESSION_TIMEOUT_MS
  const enteredAtMs = []
  const work = ({ barrier }) => enteredAtMs.push(world.sim.now) && barrier.leave()
  startMember(world, 'c', 2 * SESSION_TIMEOUT_MS, work)
  startMember(world, 'd', lastMs, work)
  await world.end()
  expect(enteredAtMs.map(atMs => atMs > lastMs)).toEqual([true, true])
  expect(await world.tree()).toEqual(['/round'])
})

test.each([[['a']], [['a', 'b']]])(
  'a member that restarts at once after the death of %j waits for the next round',
  async killed => {
    const world = new World()
    for (const name of ['a', 'b']) {
      const member = startMember(world, name, 0, ({ barrier, wait }) =>
        wait(1_000).then(() => barrier.leave()),
      )
      if (killed.includes(name)) world.sim.schedule(500, () => member.kill())
    }
    const lastMs = 3 * SESSION_TIMEOUT_MS
    const enteredAtMs = []
    const work = ({ barrier }) => enteredAtMs.push(world.sim.now) && barrier.leave()
    startMember(world, 'restarted', 600, work)
    startMember(world, 'last', lastMs, work)
    await world.end()
    expect(enteredAtMs.map(atMs => atMs > lastMs)).toEqual([true, true])
  },
)

test('of six members that come together, none passes a barrier for two alone', async () => {
  const world = new World()
  let insideCount = 0
  for (const name of 'abcdef') {
    world.run(name, async (zk, wait) => {
      const barrier = new DistributedDoubleBarrier(zk, '/round', 2)
      await wait(name.charCodeAt(0) - 97)
      const hasEntered = await barrier.enter({ timeoutMs: 5_000 }).then(
        () => true,
        () => false,
      )
      if (!hasEntered) return
      insideCount += 1
      await wait(100)
      expect(insideCount).toBeGreaterThan(1)
      await wait(100)
      insideCount -= 1
      await barrier.leave()
    })
  }
  await world.end()
})

test('members that skip leave meet again', async () => {
  const world = new World()
  let metCount = 0
  const work = async ({ barrier }) => {
    await barrier.enter()
    metCount += 1
  }
  for (const name of ['a', 'b']) startMember(world, name, 0, work)
  await world.end()
  expect(metCount).toBe(2)
})

test('a slow member leaves although a fast one already waits for the next round', async () => {
  const world = new World()
  let roundCount = 0
  for (const name of ['fast', 'slow']) {
    startMember(world, name, 0, async ({ barrier }) => {
      for (let round = 0; round < 6; round += 1) {
        await barrier.leave()
        await barrier.enter()
        roundCount += 1
      }
      await barrier.leave()
    })
  }
  world.sim.network.setLink('slow', 'zk', { minMs: 50, maxMs: 50 })
  await world.end()
  expect(roundCount).toBe(12)
})
