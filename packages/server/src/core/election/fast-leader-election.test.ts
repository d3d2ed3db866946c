import { describe, expect, test } from 'vitest'
import { zxidOf } from '../tree/zxid.ts'
import {
  ElectionWorld,
  ensemble,
  FINALIZE_WAIT_MS,
  FIRST,
  permutations,
  picker,
  server,
} from '../../../test/zab/election-world.ts'
import { hierarchical } from '../membership/quorum-verifier.ts'

function startAll(world: ElectionWorld, sids: readonly number[]): void {
  for (const sid of sids) world.start(sid)
}

describe('a fresh ensemble elects one leader, whatever the order of starts and messages', () => {
  for (const voters of [[1], [1, 2], [1, 2, 3], [1, 2, 3, 4, 5]]) {
    test(`${voters.length} servers elect one leader in every start order`, () => {
      for (const order of permutations(voters)) {
        const world = new ElectionWorld(ensemble(voters))
        startAll(world, order)
        world.run()
        expect(world.leader(), order.join()).toBe(Math.max(...voters))
        expect(world.now, order.join()).toBe(0)
      }
    })

    test(`${voters.length} servers elect one leader in 200 message orders`, () => {
      for (let seed = 0; seed < 200; seed++) {
        const pick = picker(seed)
        const world = new ElectionWorld(ensemble(voters))
        for (const sid of voters) {
          world.start(sid)
          for (let count = pick(4); count > 0; count--) world.deliver(pick)
        }
        world.run(pick)
        expect(world.leader(), `seed ${seed}`).toBe(Math.max(...voters))
      }
    })
  }

  test('when servers start one by one, the first quorum elects and the rest join its leader', () => {
    for (const order of permutations([1, 2, 3, 4, 5])) {
      const world = new ElectionWorld(ensemble([1, 2, 3, 4, 5]))
      for (const sid of order) {
        world.start(sid)
        world.run(FIRST, 1_000)
      }
      world.run()
      expect(world.leader(), order.join()).toBe(Math.max(...order.slice(0, 3)))
    }
  })
})

describe('the better vote wins', () => {
  const rows: readonly (readonly [string, number, Parameters<ElectionWorld['start']>[1][]])[] = [
    [
      'a server with a larger epoch wins over a server with a larger zxid',
      1,
      [
        { peerEpoch: 3, zxid: zxidOf(2, 1) },
        { peerEpoch: 2, zxid: zxidOf(2, 9) },
        { peerEpoch: 2, zxid: zxidOf(2, 9) },
      ],
    ],
    [
      'a server with a larger zxid wins over a server with a larger id',
      2,
      [
        { peerEpoch: 2, zxid: zxidOf(2, 8) },
        { peerEpoch: 2, zxid: zxidOf(2, 9) },
        { peerEpoch: 2, zxid: zxidOf(2, 8) },
      ],
    ],
    [
      'the larger server id wins if the epochs and zxids are equal',
      3,
      [
        { peerEpoch: 2, zxid: zxidOf(2, 9) },
        { peerEpoch: 2, zxid: zxidOf(2, 9) },
        { peerEpoch: 2, zxid: zxidOf(2, 9) },
      ],
    ],
  ]
  for (const [name, leader, histories] of rows) {
    test(name, () => {
      for (let seed = 0; seed < 50; seed++) {
        const world = new ElectionWorld(ensemble([1, 2, 3]))
        histories.forEach((history, at) => world.start(at + 1, history))
        world.run(picker(seed))
        expect(world.leader(), `seed ${seed}`).toBe(leader)
      }
    })
  }

  test('a server with weight 0 is never elected, but follows the elected leader', () => {
    const weights = new Map([
      [1, 1],
      [2, 1],
      [3, 1],
      [4, 0],
    ])
    const groups = new Map([[1, [1, 2, 3, 4]]])
    const verifier = hierarchical(
      [1, 2, 3, 4].map(sid => server(sid)),
      { groups, weights },
      0,
    )
    for (let seed = 0; seed < 100; seed++) {
      const world = new ElectionWorld(verifier)
      for (const sid of [1, 2, 3]) world.start(sid, { peerEpoch: 1, zxid: zxidOf(1, 5) })
      world.start(4, { peerEpoch: 1, zxid: zxidOf(1, 9) })
      world.run(picker(seed))
      expect(world.leader(), `seed ${seed}`).toBe(3)
    }
  })
})

test('with groups, a leader needs a majority within a majority of the groups', () => {
  const sids = [1, 2, 3, 4, 5, 6, 7, 8, 9]
  const groups = new Map([
    [1, [1, 2, 3]],
    [2, [4, 5, 6]],
    [3, [7, 8, 9]],
  ])
  const verifier = hierarchical(
    sids.map(sid => server(sid)),
    { groups, weights: new Map() },
    0,
  )
  for (let seed = 0; seed < 20; seed++) {
    const pick = picker(seed)
    const world = new ElectionWorld(verifier)
    // Five of the nine servers run, but they form a majority in only one of the groups.
    startAll(world, [1, 2, 3, 4, 7])
    world.run(pick, 3_000)
    expect(world.elected.size, `seed ${seed}`).toBe(0)
    world.start(5)
    world.run(pick)
    expect(world.leader(), `seed ${seed}`).toBe(7)
  }
})

describe('without a quorum', () => {
  test('if four servers are split into two halves, neither half elects a leader', () => {
    const world = new ElectionWorld(ensemble([1, 2, 3, 4]))
    for (const a of [1, 2]) for (const b of [3, 4]) world.cut(a, b)
    startAll(world, [1, 2, 3, 4])
    world.run()
    expect(world.elected.size).toBe(0)
    world.cuts.clear()
    world.run(FIRST, 70_000)
    expect(world.leader()).toBe(4)
  })

  test('a single running server of an ensemble of two elects no leader', () => {
    const world = new ElectionWorld(ensemble([1, 2]))
    world.start(2)
    world.run()
    expect(world.elected.size).toBe(0)
  })
})

describe('the wait for better votes', () => {
  test('a server waits the full finalizeWait for better votes while a voter is silent', () => {
    const world = new ElectionWorld(ensemble([1, 2, 3]))
    startAll(world, [1, 2])
    world.run()
    expect(world.leader()).toBe(2)
    expect(world.now).toBe(FINALIZE_WAIT_MS)
  })

  test('a server skips the wait for better votes if the silent voter refuses connections', () => {
    const world = new ElectionWorld(ensemble([1, 2, 3]))
    startAll(world, [1, 2])
    world.gone(3)
    world.run()
    expect(world.leader()).toBe(2)
    expect(world.now).toBe(0)
  })

  test('a better vote wins if it arrives during the finalizeWait', () => {
    const world = new ElectionWorld(ensemble([1, 2, 3]))
    startAll(world, [1, 2])
    world.run(FIRST, FINALIZE_WAIT_MS - 1)
    world.start(3)
    world.run()
    expect(world.leader()).toBe(3)
  })
})
