/** Tests peers that send well-formed packets with invalid or false contents. */
import { PacketType } from '@baton/jute'
import { expect, test } from 'vitest'
import { Leader } from './core/zab/leader.ts'
import { zxidOf } from './core/tree/zxid.ts'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'
import { dialQuorumPort, joinAs, leadAs, type RawPeer } from '../test/support/raw-peers.ts'
import { ackEpoch, ensemble, hello } from '../test/zab/packets.ts'

const SICK = 3
/** Longer than any timeout for a silent peer. */
const LONG_MS = 20_000

async function closed(world: EnsembleWorld, peer: RawPeer): Promise<void> {
  await world.until('the link is closed', LONG_MS, () => Promise.resolve(peer.closed))
}

test.each([
  ['a PING with a truncated list of sessions', PacketType.ping, 5],
  ['a REVALIDATE without a timeout', PacketType.revalidate, 8],
])(
  'a learner that sends %s is disconnected, and the leader keeps serving',
  async (_, type, bytes) => {
    await withEnsemble(async world => {
      world.kill(SICK)
      const leader = await world.leader()
      const sick = await joinAs(world.client, leader, SICK)
      sick.send(type, 0, Buffer.alloc(bytes))
      await closed(world, sick)
      await world.sleep(LONG_MS)
      expect(await world.mode(leader)).toBe('leader')
      const client = await world.session(leader)
      expect(client.sessionId).not.toBe(0n)
    })
  },
)

test('a REVALIDATE reply without a result makes the follower start a new election', async () => {
  await withEnsemble(async world => {
    world.kill(SICK)
    const learners: RawPeer[] = []
    world.sim.host(`s${SICK}`).spawn('sick', async runtime => {
      await leadAs(runtime, SICK, [1, 2], peer => {
        learners.push(peer)
        void serveThenFail(peer)
      })
      await new Promise(() => {})
    })
    await world.until('it is followed', LONG_MS, () => Promise.resolve(learners.length > 0))
    await world.sleep(LONG_MS)
    // The servers have reconnected or elected a leader. Neither is stuck with the broken one.
    const modes = [await world.mode(1), await world.mode(2)].sort()
    if (learners.length <= 3) expect(modes).toEqual(['follower', 'leader'])
    expect(learners.filter(({ closed: isClosed }) => !isClosed).length).toBeLessThanOrEqual(2)
  })
})

async function serveThenFail(peer: RawPeer): Promise<void> {
  const zxid = zxidOf(2, 0)
  await peer.next()
  peer.send(PacketType.leaderInfo, zxid, Buffer.from([0, 1, 0, 0]))
  await peer.next()
  peer.send(PacketType.diff, 0)
  peer.send(PacketType.newLeader, zxid)
  await peer.next()
  peer.send(PacketType.upToDate)
  peer.send(PacketType.revalidate, -1, Buffer.alloc(8))
}

function leaderCore(voters: number, observers = 0): Leader {
  const verifier = ensemble(voters, observers)
  const limits = { tickMs: 1_000, initLimitMs: 10_000, syncLimitMs: 5_000 }
  const history = { acceptedEpoch: 1, currentEpoch: 1, lastLoggedZxid: zxidOf(1, 4) }
  return Leader.begin({ sid: 1, verifier, historyMemberships: [verifier], ...limits }, history, 0)
}

test('a follower whose acceptedEpoch is the highest possible epoch is disconnected', () => {
  const leader = leaderCore(3)
  leader.step({ kind: 'connected', learner: 1 }, 0)
  const effects = leader.step({ kind: 'packet', learner: 1, packet: hello(2, 2 ** 21 - 1) }, 1)
  expect(effects.map(({ kind }) => kind)).toEqual(['close'])
})

test('an observer that reports a newer history does not make the leader step down', () => {
  const leader = leaderCore(3, 1)
  for (const [learner, packet] of [
    [1, hello(2, 1)],
    [2, hello(4, 1, true)],
  ] as const) {
    leader.step({ kind: 'connected', learner }, 0)
    leader.step({ kind: 'packet', learner, packet }, 1)
  }
  leader.step({ kind: 'epochSaved', which: 'accepted', epoch: 2 }, 2)
  const newer = ackEpoch(1, zxidOf(1, 5))
  expect(leader.step({ kind: 'packet', learner: 2, packet: newer }, 3)).toEqual([])
  expect(leader.state.phase).toBe('waitingForEpochAcks')
})

test('many silent connections on the quorum port do not keep a learner from joining', async () => {
  await withEnsemble(async world => {
    world.kill(SICK)
    const leader = await world.leader()
    const crowd: RawPeer[] = []
    for (let at = 0; at < 200; at++) crowd.push(await dialQuorumPort(world.client, leader))
    const learner = await joinAs(world.client, leader, SICK)
    expect(learner.closed).toBe(false)
    expect(crowd.filter(({ closed: isClosed }) => !isClosed).length).toBeLessThanOrEqual(64)
  })
})
