/** A server with an empty data directory must not help to lose committed writes (ZOOKEEPER-261). */
import { describe, expect, test } from 'vitest'
import { zxidOf } from '../tree/zxid.ts'
import { ElectionWorld, ensemble, FIRST, picker } from '../../../test/zab/election-world.ts'

const THREE = ensemble([1, 2, 3])
const WIPED = { blank: true }
const HISTORY = { peerEpoch: 2, zxid: zxidOf(2, 7) }

describe('a server that starts without data', () => {
  test('if no server has data, all servers vote, so any majority can elect the leader of the new ensemble', () => {
    for (let seed = 0; seed < 50; seed++) {
      const world = new ElectionWorld(THREE)
      for (const sid of [1, 2]) world.start(sid, WIPED)
      world.run(picker(seed))
      expect(world.leader(), `seed ${seed}`).toBe(2)
      world.settle(2, 1)
      world.settle(1, 1)
      world.start(3, WIPED)
      world.run(picker(seed))
      expect(world.leader(), `seed ${seed}`).toBe(2)
    }
  })

  test('a server without data does not form a majority with a server that has data', () => {
    for (let seed = 0; seed < 50; seed++) {
      const world = new ElectionWorld(THREE)
      world.start(1, HISTORY)
      world.start(3, WIPED)
      world.run(picker(seed), 10_000)
      expect(world.elected.size, `seed ${seed}`).toBe(0)
      // The third server completes the majority, and the blank server joins their leader.
      world.start(2, { peerEpoch: 2, zxid: zxidOf(2, 6) })
      world.run(picker(seed))
      expect(world.leader(), `seed ${seed}`).toBe(1)
    }
  })

  test('a server without data withdraws its vote when it learns that another server has data', () => {
    const world = new ElectionWorld(ensemble([1, 2, 3, 4, 5]))
    for (const sid of [4, 5]) world.start(sid, WIPED)
    world.run(FIRST, 100)
    expect(world.core(4).state.proposal.leader).toBe(5)
    world.start(1, HISTORY)
    world.run(FIRST, 5_000)
    expect(world.core(4).state.abstaining && world.core(5).state.abstaining).toBe(true)
    expect(world.elected.size).toBe(0)
    for (const sid of [2, 3]) world.start(sid, HISTORY)
    world.run()
    expect(world.leader()).toBe(3)
  })

  test('the vote of a server without data never helps to elect a server that has data', () => {
    for (let seed = 0; seed < 100; seed++) {
      const pick = picker(seed)
      const world = new ElectionWorld(ensemble([1, 2, 3, 4, 5]))
      const blanks = new Set([1 + pick(5), 1 + pick(5)])
      const sids = [1, 2, 3, 4, 5].filter(sid => !blanks.has(sid))
      const voting = sids.slice(0, 2)
      for (const sid of [...blanks, ...voting]) {
        world.start(sid, blanks.has(sid) ? WIPED : HISTORY)
        for (let count = pick(5); count > 0; count--) world.deliver(pick)
      }
      world.run(pick, 5_000)
      for (const sid of voting) expect(world.elected.has(sid), `seed ${seed}`).toBe(false)
    }
  })

  test('a server that has lost its data does not become the leader, even if other servers still follow it because of an earlier election', () => {
    const world = new ElectionWorld(THREE)
    world.start(3, WIPED)
    const history = {
      state: 'following',
      leader: 1,
      zxid: 9,
      electionEpoch: 8,
      peerEpoch: 2,
    } as const
    const config = { version: 2, config: undefined }
    world.step(3, { kind: 'notification', from: 2, message: { ...history, ...config } })
    const own = { ...history, leader: 3, zxid: 0, electionEpoch: 1, peerEpoch: 0, ...config }
    world.step(3, { kind: 'notification', from: 1, message: own })
    expect(world.elected.has(3)).toBe(false)
  })

  test('a server without data abstains by sending zxid -1, which Java servers ignore', () => {
    const world = new ElectionWorld(THREE)
    world.start(3, WIPED)
    world.start(1, HISTORY)
    world.run(FIRST, 50)
    const messages = world.step(3, { kind: 'present', sid: 1 })
    expect(messages).toMatchObject([{ message: { state: 'looking', leader: 3, zxid: -1 } }])
    expect([...world.core(1).state.ballots.keys()]).toEqual([1])
  })

  test('a server without data does not start a new ensemble once it has heard of data or accepted an epoch', () => {
    const world = new ElectionWorld(THREE)
    world.start(1, HISTORY)
    world.start(2, WIPED)
    world.run(FIRST, 1_000)
    world.stop(1)
    world.gone(1)
    world.start(3, WIPED)
    world.look(3, WIPED)
    world.run(FIRST, 10_000)
    expect(world.elected.size).toBe(0)
    const other = new ElectionWorld(THREE)
    for (const sid of [2, 3]) other.start(sid, { blank: true, promised: sid === 2 })
    other.run(FIRST, 10_000)
    expect(other.elected.size).toBe(0)
  })
})

describe('a former standalone server among servers without data', () => {
  const ALONE = { zxid: 7 }

  test('a former standalone server is elected once all servers run, in any start order', () => {
    for (let seed = 0; seed < 200; seed++) {
      const pick = picker(seed)
      const world = new ElectionWorld(THREE)
      const alone = 1 + pick(3)
      const blanks = [1, 2, 3].filter(sid => sid !== alone)
      world.start(alone, ALONE)
      world.start(blanks[0] ?? 0, WIPED)
      world.run(pick, pick(2_000))
      expect(world.elected.size, `seed ${seed}`).toBe(0)
      if (pick(2) === 0) world.look(blanks[0] ?? 0, WIPED)
      world.start(blanks[1] ?? 0, WIPED)
      world.run(pick)
      expect(world.leader(), `seed ${seed}`).toBe(alone)
    }
  })

  test('servers without data do not start a new ensemble after the former standalone server has stopped', () => {
    for (let seed = 0; seed < 200; seed++) {
      const pick = picker(seed)
      const world = new ElectionWorld(THREE)
      world.start(1, ALONE)
      for (const sid of [2, 3]) world.start(sid, WIPED)
      world.run(pick, 20)
      world.elected.clear()
      world.stop(1)
      world.gone(1)
      for (const sid of [2, 3]) world.look(sid, WIPED)
      world.run(pick, 10_000)
      expect(world.elected.size, `seed ${seed}`).toBe(0)
    }
  })

  test('servers without data do not vote for a server whose history has a txn that was written in an ensemble', () => {
    const world = new ElectionWorld(THREE)
    world.start(1, HISTORY)
    for (const sid of [2, 3]) world.start(sid, WIPED)
    world.run(FIRST, 10_000)
    expect(world.elected.size).toBe(0)
  })
})

test('an empty server with db.autocreate=false never votes, but joins a leader', () => {
  const world = new ElectionWorld(THREE)
  world.start(3, { zxid: -1 })
  world.start(1)
  world.run(FIRST, 10_000)
  expect(world.elected.size).toBe(0)
  world.start(2)
  world.run()
  expect(world.leader()).toBe(2)
})
