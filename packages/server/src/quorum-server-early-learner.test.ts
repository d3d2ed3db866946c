/** Tests learners that connect before their leader has been elected. */
import { PacketType } from '@baton/jute'
import { NetworkError } from '@baton/runtime'
import { expect, test } from 'vitest'
import { initialElectionState } from './core/election/election-state.ts'
import { FastLeaderElection } from './core/election/fast-leader-election.ts'
import type { Ballot } from './core/election/vote.ts'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'
import { dialQuorumPort, type RawPeer } from '../test/support/raw-peers.ts'
import { ensemble, hello } from '../test/zab/packets.ts'

const THIRD = 3

async function dialSoon(world: EnsembleWorld, sid: number): Promise<RawPeer> {
  for (;;) {
    try {
      return await dialQuorumPort(world.client, sid)
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      // The server's port is not open yet.
      await world.sleep(1)
    }
  }
}

test('a learner that connects during the election is served when the server becomes leader', async () => {
  await withEnsemble(async world => {
    world.kill(THIRD)
    world.kill(1)
    // Server 2 is looking for a leader, and cannot be elected on its own.
    const early = await dialSoon(world, 2)
    early.say(hello(THIRD, 0))
    await world.sleep(500)
    expect(early.closed).toBe(false)
    world.start(1)
    const told = await early.next()
    expect(told?.type).toBe(PacketType.leaderInfo)
    expect(await world.leader()).toBe(2)
  })
})

test('a learner that connects during the election is disconnected if no leader is elected within a tick', async () => {
  await withEnsemble(async world => {
    world.kill(THIRD)
    world.kill(1)
    const early = await dialSoon(world, 2)
    early.say(hello(THIRD, 0))
    await world.until('it is closed', 1_100, () => Promise.resolve(early.closed))
  })
})

test('a learner that connects during the election is disconnected if the server becomes a follower', async () => {
  await withEnsemble(async world => {
    const early = await dialSoon(world, 1)
    early.say(hello(THIRD, 0))
    expect(await world.leader()).not.toBe(1)
    await world.until('it is closed', 100, () => Promise.resolve(early.closed))
  })
})

test.each([1, 2, 3, 4])(
  'if a leader dies right after its election, the other servers have a new leader within 2 s (seed %i)',
  async seed => {
    await withEnsemble(
      async world => {
        await world.until('all serve', 30_000, async () => {
          const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
          return modes.filter(mode => mode === 'follower').length === 4
        })
        const first = await world.leader()
        const elected: number[] = []
        world.sim.onLog = ({ message, process, fields }) => {
          const { state } = fields as { state?: string }
          if (message !== 'elected' || state !== 'leading' || elected.length > 0) return
          const sid = Number(process.label.slice(-1))
          elected.push(sid)
          world.kill(sid)
        }
        world.kill(first)
        await world.until('one is elected', 5_000, () => Promise.resolve(elected.length > 0))
        const begunMs = world.client.clock.now()
        await world.leader()
        expect(world.client.clock.now() - begunMs).toBeLessThan(2_000)
      },
      { seed, voters: 5 },
    )
  },
)

// In seed 7, two servers start before the third, which one of them then prefers.
test.each([7, 8])('a new ensemble of three serves within a second (seed %i)', async seed => {
  await withEnsemble(
    async world => {
      await world.until('all serve', 1_000, async () => {
        const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
        return modes.filter(mode => mode === 'follower').length === 2
      })
    },
    { seed },
  )
})

function ballot(leader: number, electionEpoch: number): Ballot {
  return { state: 'looking', leader, zxid: 5, peerEpoch: 1, electionEpoch, version: 2 }
}

test.each([
  ['no further ballot arrives', [], false],
  ['one of five changes its vote', [[1, 5, 3]], false],
  [
    'so many change their votes that no quorum is left',
    [
      [1, 5, 3],
      [4, 5, 3],
      [5, 5, 3],
    ],
    true,
  ],
  [
    'three peers vote for a worse candidate',
    [
      [1, 1, 3],
      [4, 1, 3],
      [5, 1, 3],
    ],
    false,
  ],
  [
    'three peers vote for it again',
    [
      [1, 2, 4],
      [4, 2, 4],
      [5, 2, 4],
    ],
    false,
  ],
  [
    'three peers vote for another in a later round',
    [
      [1, 1, 4],
      [4, 1, 4],
      [5, 1, 4],
    ],
    true,
  ],
  [
    'the ballots are from an earlier round',
    [
      [1, 5, 2],
      [4, 5, 2],
      [5, 5, 2],
    ],
    false,
  ],
] as const)(
  'if %s (ballots %j), whether the elected server is outvoted is %s',
  (_, said, outvoted) => {
    const state = initialElectionState()
    const early = said.map(([sid, leader, round]) => {
      return [sid, { ballot: ballot(leader, round), at: 0 }] as const
    })
    const proposal = { leader: 2, zxid: 5, peerEpoch: 1 }
    const election = { ...state, state: 'leading', round: 3, proposal, early: new Map(early) }
    const core = new FastLeaderElection({ sid: 2, verifier: ensemble(5) }, election)
    expect(core.isOutvoted(ensemble(5), [])).toBe(outvoted)
  },
)

test('absent servers do not keep an elected server waiting once a follower votes again', () => {
  const isOutvoted = (early, absent) => {
    const proposal = { leader: 2, zxid: 5, peerEpoch: 1 }
    const state = { ...initialElectionState(), state: 'leading', round: 3, proposal, early }
    const core = new FastLeaderElection({ sid: 2, verifier: ensemble(3) }, state)
    return core.isOutvoted(ensemble(3), absent)
  }
  const votesAgain = new Map([[1, { ballot: ballot(1, 4), at: 0 }]])
  expect(isOutvoted(votesAgain, [3])).toBe(true)
  expect(isOutvoted(votesAgain, [])).toBe(false)
  // A follower that voted before this server's election began counts as absent too.
  expect(isOutvoted(new Map(), [1, 3])).toBe(false)
})
