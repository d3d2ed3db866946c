/** Tests joining an ensemble that already has a leader, including known bugs of ZooKeeper. */
import { describe, expect, test } from 'vitest'
import type { ElectionEffect } from './fast-leader-election.ts'
import type { Notification, Vote } from './vote.ts'
import {
  ElectionWorld,
  ensemble,
  FIRST,
  newCore,
  picker,
} from '../../../test/zab/election-world.ts'

const THREE = ensemble([1, 2, 3])
const FIVE = ensemble([1, 2, 3, 4, 5])

function message(fields: Partial<Notification>): Notification {
  const vote: Vote = { leader: 3, zxid: 0, peerEpoch: 0 }
  return { state: 'looking', ...vote, electionEpoch: 1, version: 2, config: undefined, ...fields }
}

/** Creates an election state machine in the LOOKING state. The test feeds it single messages. */
function looking(sid: number, verifier = THREE) {
  const core = newCore(sid, verifier)
  core.step({ kind: 'lookForLeader', zxid: 5, peerEpoch: 1, blank: false }, 0)
  const hear = (from: number, fields: Partial<Notification>): readonly ElectionEffect[] =>
    core.step({ kind: 'notification', from, message: message(fields) }, 0)
  return { core, hear }
}

function elected(effects: readonly ElectionEffect[]): ElectionEffect | undefined {
  return effects.find(effect => effect.kind === 'elected')
}

describe('joining an existing leader', () => {
  test('a server that starts after the election joins the existing leader, even if its own history is newer', () => {
    for (let seed = 0; seed < 50; seed++) {
      const pick = picker(seed)
      const world = new ElectionWorld(THREE)
      for (const sid of [1, 2]) world.start(sid, { peerEpoch: 1, zxid: 5 })
      world.run(pick)
      world.start(3, { peerEpoch: 4, zxid: 9 })
      world.run(pick)
      expect(world.leader(), `seed ${seed}`).toBe(2)
    }
  })

  test('a server that starts after the election joins the existing leader and adopts its election round, whatever round the server was in', () => {
    const world = new ElectionWorld(THREE)
    for (const sid of [1, 2]) world.start(sid)
    world.run()
    world.start(3)
    for (let times = 0; times < 20; times++) world.look(3)
    world.run()
    expect(world.leader()).toBe(2)
    expect(world.core(3).state.round).toBe(world.core(2).state.round)
  })

  test('a server that starts after the election joins the leader even while the other servers are still switching to the new epoch', () => {
    for (let seed = 0; seed < 50; seed++) {
      const pick = picker(seed)
      const world = new ElectionWorld(FIVE)
      for (const sid of [1, 2, 3, 4]) world.start(sid)
      world.run(pick)
      world.start(5)
      for (const sid of [4, 1, 3, 2]) {
        for (let count = pick(6); count > 0; count--) world.deliver(pick)
        world.settle(sid, 1)
      }
      world.run(pick)
      expect(world.leader(), `seed ${seed}`).toBe(4)
    }
  })

  test('an observer joins the leader and never counts towards a quorum', () => {
    const world = new ElectionWorld(ensemble([1, 2, 3], [4, 5]))
    for (const sid of [4, 5, 1]) world.start(sid)
    world.run(FIRST, 2_000)
    expect(world.elected.size).toBe(0)
    world.start(2)
    world.run()
    for (const sid of [4, 5]) {
      expect(world.elected.get(sid)?.state).toBe('observing')
      expect(world.elected.get(sid)?.vote.leader).toBe(2)
    }
  })

  test('an observer that asked for the leader before one was elected is notified when the election ends', () => {
    const world = new ElectionWorld(ensemble([1, 2, 3], [4]))
    world.start(4)
    world.start(1)
    world.run(FIRST, 50_000)
    world.start(2)
    const startedAt = world.now
    world.run()
    expect(world.elected.get(4)?.vote.leader).toBe(2)
    expect(world.now - startedAt).toBeLessThan(1_000)
  })
})

describe('conditions for joining a leader', () => {
  test('a server joins only a leader that itself says that it leads', () => {
    const { hear } = looking(1, FIVE)
    for (const from of [2, 4, 5]) {
      expect(elected(hear(from, { state: 'following', electionEpoch: 7 }))).toBeUndefined()
    }
    const joined = elected(hear(3, { state: 'leading', electionEpoch: 7 }))
    expect(joined).toMatchObject({ state: 'following', vote: { leader: 3 } })
  })

  test('a server joins a leader only if a quorum of servers reports that leader', () => {
    const { hear } = looking(1, FIVE)
    expect(elected(hear(3, { state: 'leading', electionEpoch: 7 }))).toBeUndefined()
    expect(elected(hear(2, { state: 'following', electionEpoch: 7 }))).toBeUndefined()
    expect(elected(hear(4, { state: 'following', electionEpoch: 7 }))).toBeDefined()
  })

  test('a follower that starts a new election no longer counts towards the quorum of its old leader', () => {
    const { hear } = looking(1, FIVE)
    hear(3, { state: 'leading', electionEpoch: 7 })
    hear(2, { state: 'following', electionEpoch: 7 })
    hear(2, { leader: 2, electionEpoch: 1 })
    expect(elected(hear(4, { state: 'following', electionEpoch: 7 }))).toBeUndefined()
  })

  test('a server does not join a leader whose port refuses connections', () => {
    const { core, hear } = looking(1, FIVE)
    hear(3, { state: 'leading', electionEpoch: 7 })
    hear(2, { state: 'following', electionEpoch: 7 })
    core.step({ kind: 'gone', sid: 3 }, 0)
    expect(elected(hear(4, { state: 'following', electionEpoch: 7 }))).toBeUndefined()
  })

  test('a server joins only a leader that is a voter of its ensemble', () => {
    const { hear } = looking(1)
    for (const from of [2, 3]) {
      expect(elected(hear(from, { state: 'following', leader: 9 }))).toBeUndefined()
    }
  })

  test('reports from observers and unknown servers are not enough to make a server join a leader', () => {
    const { hear } = looking(1, ensemble([1, 2, 3], [4]))
    expect(elected(hear(3, { state: 'leading', electionEpoch: 7 }))).toBeUndefined()
    expect(elected(hear(4, { state: 'observing', electionEpoch: 7 }))).toBeUndefined()
    expect(elected(hear(9, { state: 'following', electionEpoch: 7 }))).toBeUndefined()
  })
})

describe('known ZooKeeper bugs', () => {
  test('ZOOKEEPER-1732, 1805: votes for one leader count together although zxid and round differ', () => {
    const { hear } = looking(1, FIVE)
    hear(3, { state: 'leading', zxid: 7, electionEpoch: 2, peerEpoch: 4 })
    hear(2, { state: 'following', zxid: 9, electionEpoch: 3, peerEpoch: 4 })
    const joined = elected(hear(4, { state: 'following', zxid: 1, electionEpoch: 5, peerEpoch: 4 }))
    expect(joined).toMatchObject({ vote: { leader: 3, peerEpoch: 4 } })
  })

  test('ZOOKEEPER-1732: votes for one leader in different epochs do not count together', () => {
    const { hear } = looking(1, FIVE)
    hear(3, { state: 'leading', electionEpoch: 2, peerEpoch: 4 })
    hear(2, { state: 'following', electionEpoch: 2, peerEpoch: 4 })
    const joined = elected(hear(4, { state: 'following', electionEpoch: 1, peerEpoch: 3 }))
    expect(joined).toBeUndefined()
  })

  test('ZOOKEEPER-1818: a vote of a server before 3.4.6 only needs to name the same leader', () => {
    const { hear } = looking(1, FIVE)
    hear(3, { state: 'leading', electionEpoch: 2, peerEpoch: 4 })
    hear(2, { state: 'following', electionEpoch: 2, peerEpoch: 4 })
    const old = { state: 'following', electionEpoch: 1, peerEpoch: 3, version: 0 } as const
    expect(elected(hear(4, old))).toBeDefined()
  })

  test('ZOOKEEPER-975, 1514: a restarted server does not lead just because others followed it before', () => {
    const { core, hear } = looking(3)
    for (const from of [1, 2]) {
      const before = { state: 'following', electionEpoch: 9, zxid: 5, peerEpoch: 1 } as const
      expect(elected(hear(from, before))).toBeUndefined()
      // The server must not lead either if the old votes happen to carry its current round number.
      const sameRound = { ...before, electionEpoch: core.state.round, zxid: 4 }
      expect(elected(hear(from, sameRound))).toBeUndefined()
    }
  })

  test('a server becomes the leader if the other servers already follow it because of its vote in the current round', () => {
    const { core, hear } = looking(3)
    const now = {
      state: 'following',
      electionEpoch: core.state.round,
      zxid: 5,
      peerEpoch: 1,
    } as const
    expect(elected(hear(1, now))).toMatchObject({ state: 'leading', vote: { leader: 3 } })
  })

  test('a server that a Java leader named as its successor in a reconfig becomes the leader without an election', () => {
    const { core, hear } = looking(1, FIVE)
    const appointed = { state: 'following', leader: 1, electionEpoch: -1, peerEpoch: -1 } as const
    const { round } = core.state
    expect(elected(hear(2, appointed))).toBeUndefined()
    expect(elected(hear(3, appointed))).toMatchObject({ state: 'leading', vote: { leader: 1 } })
    expect(core.state.round).toBe(round)
  })

  test('a server that a Java leader named as its successor does not lead if it knows a better vote, or if its followers already have an epoch', () => {
    const { hear } = looking(1)
    const appointed = { state: 'following', leader: 1, electionEpoch: -1, peerEpoch: -1 } as const
    expect(elected(hear(2, { ...appointed, peerEpoch: 1 }))).toBeUndefined()
    hear(3, { state: 'looking', zxid: 6, peerEpoch: 1 })
    expect(elected(hear(2, appointed))).toBeUndefined()
  })

  test('a server follows a Java server that says that its leader has named it as the successor', () => {
    const { hear } = looking(1, FIVE)
    const appointed = { state: 'leading', leader: 2, electionEpoch: -1, peerEpoch: -1 } as const
    expect(elected(hear(3, appointed))).toBeUndefined()
    expect(elected(hear(2, appointed))).toMatchObject({ state: 'following', vote: { leader: 2 } })
  })

  test('ZOOKEEPER-3537: a server joins a leader once a quorum confirms that leader in the current round', () => {
    const { core, hear } = looking(1)
    const round = core.state.round
    const joined = elected(hear(3, { state: 'leading', zxid: 5, electionEpoch: round }))
    expect(joined).toBeUndefined()
    expect(elected(hear(2, { state: 'following', zxid: 5, electionEpoch: round }))).toBeDefined()
  })

  test('ZOOKEEPER-3769: a notification whose state contradicts its vote is ignored', () => {
    const { hear } = looking(1, FIVE)
    hear(3, { state: 'leading', electionEpoch: 7 })
    hear(2, { state: 'following', electionEpoch: 7 })
    expect(elected(hear(4, { state: 'leading', leader: 3, electionEpoch: 7 }))).toBeUndefined()
    expect(elected(hear(3, { state: 'following', leader: 3, electionEpoch: 7 }))).toBeUndefined()
    expect(elected(hear(5, { state: 'following', electionEpoch: 7 }))).toBeDefined()
  })

  test('ZOOKEEPER-3109: a better vote that arrives just before the election ends still wins', () => {
    const world = new ElectionWorld(THREE)
    for (const sid of [1, 2]) world.start(sid, { peerEpoch: 1, zxid: 5 })
    world.run(FIRST, 199)
    world.start(3, { peerEpoch: 1, zxid: 6 })
    world.run()
    expect(world.leader()).toBe(3)
  })
})
