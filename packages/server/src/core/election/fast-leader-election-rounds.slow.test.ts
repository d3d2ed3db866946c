/** Election rounds, repeated votes, servers that are gone, and replies. */
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { ElectionEffect, ElectionInput } from './fast-leader-election.ts'
import { hierarchical } from '../membership/quorum-verifier.ts'
import { NO_VOTE, type Notification } from './vote.ts'
import {
  ElectionWorld,
  ensemble,
  FIRST,
  newCore,
  picker,
  server,
} from '../../../test/zab/election-world.ts'

const THREE = ensemble([1, 2, 3])

function told(effects: readonly ElectionEffect[]): [number, Notification][] {
  return effects.flatMap(effect =>
    effect.kind === 'notify' ? [[effect.to, effect.message] as [number, Notification]] : [],
  )
}

const LOOK: ElectionInput = { kind: 'lookForLeader', zxid: 5, peerEpoch: 1, blank: false }

function vote(leader: number, electionEpoch: number, zxid = 5): Notification {
  const fields = { peerEpoch: 1, version: 2, config: undefined }
  return { state: 'looking', leader, zxid, electionEpoch, ...fields }
}

describe('rounds', () => {
  test('a server that hears of a higher election round switches to it, discards the votes it has counted, and notifies all voters', () => {
    const core = newCore(2, THREE)
    core.step(LOOK, 0)
    core.step({ kind: 'notification', from: 3, message: vote(3, 1) }, 0)
    expect(core.state.proposal.leader).toBe(3)
    const effects = core.step({ kind: 'notification', from: 1, message: vote(1, 9) }, 0)
    expect(core.state.round).toBe(9)
    expect(core.state.proposal.leader).toBe(2)
    expect([...core.state.ballots.keys()].sort()).toEqual([1, 2])
    expect(told(effects).map(([to, { electionEpoch }]) => [to, electionEpoch])).toEqual([
      [1, 9],
      [3, 9],
    ])
  })

  test('a vote from a lower round is answered but not counted', () => {
    const core = newCore(2, THREE)
    core.step(LOOK, 0)
    core.step(LOOK, 0)
    const effects = core.step({ kind: 'notification', from: 3, message: vote(3, 1) }, 0)
    expect(told(effects)).toMatchObject([[3, { leader: 2, electionEpoch: 2, state: 'looking' }]])
    expect(core.state.ballots.has(3)).toBe(false)
  })

  test('a notification with an impossibly high round is ignored', () => {
    const core = newCore(2, THREE)
    core.step(LOOK, 0)
    const message = vote(3, Number.MAX_SAFE_INTEGER)
    expect(core.step({ kind: 'notification', from: 3, message }, 0)).toEqual([])
    expect(core.state.round).toBe(1)
  })

  test('servers that start in different rounds reach the same round, in any message order', () => {
    for (let seed = 0; seed < 100; seed++) {
      const pick = picker(seed)
      const world = new ElectionWorld(ensemble([1, 2, 3, 4, 5]))
      for (const sid of [1, 2, 3, 4, 5]) {
        world.start(sid)
        for (let times = pick(6); times > 0; times--) world.look(sid)
      }
      world.run(pick)
      expect(world.leader(), `seed ${seed}`).toBe(5)
    }
  })
})

describe('repeating an unchanged vote', () => {
  test('a vote is repeated after 200 ms, then at intervals that double up to a minute', () => {
    const world = new ElectionWorld(THREE)
    world.start(1)
    const times: number[] = []
    const step = world.step.bind(world)
    world.step = (sid, input) => {
      const effects = step(sid, input)
      if (told(effects).length > 0) times.push(world.now)
      return effects
    }
    world.run(FIRST, 300_000)
    const gaps = times.map((at, index) => at - (times[index - 1] ?? 0))
    expect(gaps.slice(0, 5)).toEqual([200, 400, 800, 1_600, 3_200])
    expect(gaps.at(-1)).toBe(60_000)
  })

  test('a looking server repeats its vote at short intervals again once it hears of a running ensemble', () => {
    const core = newCore(1, THREE)
    core.step(LOOK, 0)
    for (let now = 0; now < 100_000; now = core.wakeAt ?? now) core.step({ kind: 'tick' }, now)
    const message: Notification = { ...vote(3, 1), state: 'following' }
    core.step({ kind: 'notification', from: 2, message }, 100_000)
    expect(core.wakeAt).toBe(100_200)
  })
})

describe('a server whose port refuses connections', () => {
  test('the election does not wait for a server that refuses connections, and drops its vote', () => {
    const core = newCore(1, ensemble([1, 2, 3, 4, 5]))
    core.step({ kind: 'lookForLeader', zxid: 9, peerEpoch: 1, blank: false }, 0)
    for (const from of [2, 3]) {
      core.step({ kind: 'notification', from, message: vote(1, 1, 9) }, 0)
    }
    expect(core.wakeAt).toBe(200)
    expect(core.state.decideAt).toBe(200)
    core.step({ kind: 'gone', sid: 3 }, 0)
    expect(core.state.decideAt).toBeUndefined()
    core.step({ kind: 'notification', from: 4, message: vote(1, 1, 9) }, 0)
    expect(core.state.decideAt).toBe(200)
    expect(core.step({ kind: 'gone', sid: 5 }, 0)).toMatchObject([
      {
        kind: 'elected',
        state: 'leading',
        vote: { leader: 1, zxid: 9, peerEpoch: 1 },
        founding: false,
      },
    ])
  })

  test('once a server that was down has reconnected, a candidate with a majority waits 200 ms for its vote before deciding', () => {
    for (const back of [
      { kind: 'present', sid: 3 },
      { kind: 'notification', from: 3, message: vote(3, 0) },
    ] as const) {
      const core = newCore(1, THREE)
      core.step({ kind: 'gone', sid: 3 }, 0)
      core.step(back, 0)
      core.step({ kind: 'lookForLeader', zxid: 9, peerEpoch: 1, blank: false }, 0)
      const effects = core.step({ kind: 'notification', from: 2, message: vote(1, 1, 9) }, 0)
      expect(effects).toEqual([])
      expect(core.state.decideAt).toBe(200)
    }
  })

  test('a server that refuses connections gets no votes, and the other servers start a new round without it', () => {
    for (let seed = 0; seed < 50; seed++) {
      const pick = picker(seed)
      const world = new ElectionWorld(ensemble([1, 2, 3, 4, 5]))
      for (const sid of [1, 2, 3, 4]) world.start(sid)
      world.start(5, { zxid: 3 })
      for (let count = pick(40); count > 0; count--) world.deliver(pick)
      world.stop(5)
      world.gone(5)
      world.run(pick)
      for (const [sid, { vote: decided }] of world.elected) {
        // The driver must restart the election on a server that had already decided.
        if (decided.leader === 5) world.look(sid)
      }
      world.run(pick)
      expect(world.leader(), `seed ${seed}`).not.toBe(5)
    }
  })
})

describe('replies to notifications', () => {
  test('a server that has a leader answers a LOOKING peer with the id of that leader', () => {
    const core = newCore(2, THREE)
    core.step(LOOK, 0)
    const decided = { leader: 3, zxid: 5, peerEpoch: 1 }
    core.step({ kind: 'settled', state: 'following', vote: decided }, 0)
    core.step({ kind: 'settled', state: 'following', vote: { ...decided, peerEpoch: 2 } }, 0)
    const effects = core.step({ kind: 'notification', from: 1, message: vote(1, 7) }, 0)
    const expected = { state: 'following', leader: 3, zxid: 5, peerEpoch: 2, electionEpoch: 1 }
    expect(told(effects)).toMatchObject([[1, { ...expected, config: THREE.text }]])
  })

  test('when the new epoch is established, a server notifies its peers of the leader again, but only those that are still LOOKING', () => {
    const core = newCore(2, THREE)
    const decided = { leader: 2, zxid: 5, peerEpoch: 1 }
    core.step({ kind: 'settled', state: 'leading', vote: decided }, 0)
    core.step({ kind: 'notification', from: 1, message: vote(1, 7) }, 0)
    const settle = (peerEpoch: number): readonly ElectionEffect[] =>
      core.step({ kind: 'settled', state: 'leading', vote: { ...decided, peerEpoch } }, 0)
    expect(told(settle(2)).map(([to]) => to)).toEqual([1])
    expect(settle(2)).toEqual([])
    const message: Notification = { ...vote(2, 7), state: 'following' }
    core.step({ kind: 'notification', from: 1, message }, 0)
    expect(settle(3)).toEqual([])
  })

  test('a notification from a follower or a leader gets no reply, because replies would never end', () => {
    const core = newCore(2, THREE)
    core.step({ kind: 'settled', state: 'leading', vote: { leader: 2, zxid: 5, peerEpoch: 1 } }, 0)
    const message: Notification = { ...vote(2, 1), state: 'following' }
    expect(core.step({ kind: 'notification', from: 1, message }, 0)).toEqual([])
  })

  test('a notification from an observer is answered at once, even during an election', () => {
    const core = newCore(2, ensemble([1, 2, 3], [4]))
    core.step(LOOK, 0)
    const message: Notification = { ...vote(0, 1), ...NO_VOTE }
    const effects = core.step({ kind: 'notification', from: 4, message }, 0)
    expect(told(effects)).toMatchObject([[4, { state: 'looking', leader: 2 }]])
    expect(core.state.ballots.has(4)).toBe(false)
  })

  test('a voter does not answer an observer that is in a higher election round until a leader is elected', () => {
    const core = newCore(2, ensemble([1, 2, 3], [4]))
    core.step(LOOK, 0)
    const message: Notification = { ...vote(0, 2), ...NO_VOTE }
    expect(core.step({ kind: 'notification', from: 4, message }, 0)).toEqual([])
    core.step({ kind: 'gone', sid: 3 }, 0)
    const effects = core.step({ kind: 'notification', from: 1, message: vote(2, 1) }, 0)
    expect(told(effects)).toMatchObject([[4, { state: 'leading', leader: 2 }]])
  })

  test('an observer sends its notifications only to voters, and casts no vote', () => {
    const core = newCore(4, ensemble([1, 2, 3], [4, 5]))
    const first = told(core.step(LOOK, 0))
    expect(first.map(([to]) => to)).toEqual([1, 2, 3])
    for (const [, message] of first) expect(message).toMatchObject(NO_VOTE)
    // An observer adopts a vote only to count it, and does not pass it on.
    expect(core.step({ kind: 'notification', from: 3, message: vote(3, 1) }, 0)).toEqual([])
  })

  test('a server sends its current vote first on a new election connection', () => {
    const core = newCore(2, THREE)
    expect(core.step({ kind: 'present', sid: 1 }, 0)).toEqual([])
    core.step(LOOK, 0)
    expect(told(core.step({ kind: 'present', sid: 1 }, 0))).toMatchObject([[1, { leader: 2 }]])
    core.step(
      { kind: 'settled', state: 'following', vote: { leader: 3, zxid: 5, peerEpoch: 1 } },
      0,
    )
    const state = { state: 'following', leader: 3 }
    expect(told(core.step({ kind: 'present', sid: 1 }, 0))).toMatchObject([[1, state]])
  })

  test('a server that repeatedly receives the same worse vote in the current round replies to it only once', () => {
    const core = newCore(3, THREE)
    core.step(LOOK, 0)
    const worse: ElectionInput = { kind: 'notification', from: 1, message: vote(1, 1) }
    expect(told(core.step(worse, 0)).map(([to]) => to)).toEqual([1])
    expect(core.step(worse, 0)).toEqual([])
  })

  test('a server counts the votes that arrived shortly before it began its own election', () => {
    for (const [age, leader] of [
      [900, 3],
      [1_100, 2],
    ] as const) {
      const core = newCore(2, THREE)
      core.step({ kind: 'notification', from: 3, message: vote(3, 1) }, 0)
      core.step(LOOK, age)
      expect(core.state.proposal.leader).toBe(leader)
    }
  })
})

describe('the exchange of notifications', () => {
  test('voters and other servers eventually stop sending notifications, whatever rounds they start in', () => {
    const verifier = ensemble([1, 2, 3, 4], [5, 6])
    for (let seed = 0; seed < 100; seed++) {
      const pick = picker(seed)
      const world = new ElectionWorld(verifier)
      for (const sid of [1, 2, 3, 4, 5, 6]) {
        const zxid = pick(3) - 1
        world.start(sid, { zxid, peerEpoch: Math.max(0, zxid), blank: zxid <= 0 && pick(2) === 0 })
        for (let times = pick(4); times > 0; times--) world.look(sid, { zxid })
      }
      while (world.deliver(pick));
      for (const sid of [1, 2, 3, 4, 5, 6]) world.step(sid, { kind: 'present', sid: 1 + pick(6) })
      while (world.deliver(pick));
      expect(world.messageCount, `seed ${seed}`).toBeLessThan(800)
    }
  })

  test('servers that disagree on weights eventually stop sending notifications', () => {
    const [a, b] = [
      [1, 0],
      [0, 1],
    ].map(([first = 0, second = 0]) => {
      const weights = new Map([
        [1, first],
        [2, second],
      ])
      return hierarchical([server(1), server(2)], { groups: new Map([[1, [1, 2]]]), weights }, 0)
    })
    const world = new ElectionWorld(a ?? THREE)
    world.start(1)
    world.cores.set(2, newCore(2, b ?? THREE))
    world.look(2)
    world.step(1, { kind: 'present', sid: 2 })
    while (world.deliver());
    expect(world.messageCount).toBeLessThan(20)
  })
})

test('no message from a peer makes the election throw, and the same inputs always give the same output', () => {
  const small = fc.integer({ min: -1, max: 6 })
  const message = fc.record<Notification>({
    state: fc.constantFrom('looking', 'following', 'leading', 'observing'),
    leader: fc.oneof(small, fc.constant(NO_VOTE.leader)),
    zxid: fc.oneof(small, fc.maxSafeInteger()),
    electionEpoch: fc.oneof(small, fc.maxSafeInteger()),
    peerEpoch: small,
    version: fc.integer({ min: 0, max: 3 }),
    config: fc.constantFrom(undefined, '', 'x'),
  })
  const input = fc.oneof(
    {
      weight: 6,
      arbitrary: fc.record({ kind: fc.constant('notification' as const), from: small, message }),
    },
    fc.record({ kind: fc.constantFrom('gone' as const, 'present' as const), sid: small }),
    fc.constant<ElectionInput>({ kind: 'tick' }),
    fc.record({
      kind: fc.constant('lookForLeader' as const),
      zxid: small,
      peerEpoch: fc.nat(3),
      blank: fc.boolean(),
    }),
  )
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 4 }),
      fc.array(input, { maxLength: 60 }),
      (sid, inputs) => {
        const verifier = ensemble([1, 2, 3], [4])
        const core = newCore(sid, verifier)
        inputs.forEach((one, at) => {
          const twin = newCore(sid, verifier)
          Object.assign(twin.state, structuredClone(core.state))
          const effects = core.step(one, at * 50)
          expect(twin.step(one, at * 50)).toEqual(effects)
          expect(twin.state).toEqual(core.state)
          for (const [to] of told(effects)) expect(to).not.toBe(sid)
        })
      },
    ),
  )
})
