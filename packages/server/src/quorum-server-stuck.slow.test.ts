/** Tests that stalled transfers time out, and that slow but active ones do not. */
import {
  AckEpoch,
  CreateRequest,
  decode,
  encode,
  OpCode,
  OPEN_ACL_UNSAFE,
  PacketType,
} from '@baton/jute'
import { expect, test } from 'vitest'
import { writeSnapshotStream } from './storage/snapshots/snapshot-stream.ts'
import { DataTree } from './core/tree/data-tree.ts'
import { zxidOf } from './core/tree/zxid.ts'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'
import type { RawClient } from '../test/support/raw-client.ts'
import { dialQuorumPort, leadAs, type RawPeer } from '../test/support/raw-peers.ts'
import { ackEpoch, hello } from '../test/zab/packets.ts'

const THIRD = 3
const LONG_MS = 30_000

async function snapThenSilence(peer: RawPeer): Promise<void> {
  await peer.next()
  peer.send(PacketType.leaderInfo, zxidOf(2, 0), Buffer.from([0, 1, 0, 0]))
  await peer.next()
  peer.send(PacketType.snap, zxidOf(1, 7))
  // A session count of zero, followed by the first bytes of the ACL table.
  peer.connection.send(Buffer.alloc(6))
}

test('a follower gives up on a leader that falls silent during a snapshot transfer', async () => {
  await withEnsemble(async world => {
    world.kill(THIRD)
    const learners: RawPeer[] = []
    world.sim.host(`s${THIRD}`).spawn('silent', async runtime => {
      await leadAs(runtime, THIRD, [1, 2], peer => {
        learners.push(peer)
        void snapThenSilence(peer)
      })
      await new Promise(() => {})
    })
    await world.until('it is followed', LONG_MS, () => Promise.resolve(learners.length > 0))
    await world.sleep(LONG_MS)
    expect(learners[0]?.closed).toBe(true)
    expect(learners.length).toBeGreaterThan(2)
  })
})

const NODE_COUNT = 12
const NODE_BYTES = 500_000
/** At 64 KiB per read, 6 MB take about 18 s. initLimit is 10 s. */
const READ_PAUSE_MS = 200

async function fill(client: RawClient): Promise<void> {
  for (let at = 0; at < NODE_COUNT; at++) {
    const data = Buffer.alloc(NODE_BYTES, at)
    const body = { path: `/n${at}`, data, acl: OPEN_ACL_UNSAFE, flags: 0 }
    const reply = await client.call(OpCode.create, encode(CreateRequest, body))
    expect(reply.err).toBe(0)
  }
}

test('a learner that reads a snapshot for longer than initLimit stays connected', async () => {
  await withEnsemble(
    async world => {
      world.kill(THIRD)
      const leader = await world.leader()
      await fill(await world.session(leader))
      const slow = await dialQuorumPort(world.client, leader)
      slow.say(hello(THIRD, 1))
      await slow.until(PacketType.leaderInfo)
      let bytes = 0
      slow.connection.onData = piece => {
        bytes += piece.length
        slow.connection.pause()
        world.client.clock.after(READ_PAUSE_MS, () => slow.connection.resume())
      }
      slow.say(ackEpoch(1, zxidOf(1, 0)))
      const begunMs = world.client.clock.now()
      await world.until('it has all', LONG_MS, () => {
        return Promise.resolve(slow.closed || bytes > NODE_COUNT * NODE_BYTES)
      })
      expect(slow.closed).toBe(false)
      expect(world.client.clock.now() - begunMs).toBeGreaterThan(10_000)
    },
    { config: 'forceSnapshotSync=true' },
  )
})

test('a learner that reads nothing of a snapshot is disconnected after initLimit', async () => {
  await withEnsemble(
    async world => {
      world.kill(THIRD)
      const leader = await world.leader()
      await fill(await world.session(leader))
      const hung = await dialQuorumPort(world.client, leader)
      hung.say(hello(THIRD, 1))
      await hung.until(PacketType.leaderInfo)
      hung.connection.pause()
      hung.say(ackEpoch(1, zxidOf(1, 0)))
      await world.sleep(LONG_MS)
      hung.connection.onData = () => {}
      hung.connection.resume()
      await world.until('it is closed', 1_000, () => Promise.resolve(hung.closed))
    },
    { config: 'forceSnapshotSync=true' },
  )
})

async function allServe(world: EnsembleWorld): Promise<void> {
  await world.until('all serve', LONG_MS, async () => {
    const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
    return modes.filter(mode => mode === 'follower').length === world.sids.length - 1
  })
}

test('a follower that restarts while the leader still has its old connection pauses between its attempts to reconnect', async () => {
  await withEnsemble(
    async world => {
      await allServe(world)
      const follower = world.sids.find(sid => sid !== THIRD) ?? 0
      expect(await world.mode(THIRD)).toBe('leader')
      let electedCount = 0
      world.sim.onLog = ({ message }) => (electedCount += message === 'elected' ? 1 : 0)
      const host = world.sim.host(`s${follower}`)
      host.crash()
      world.running.delete(follower)
      host.restart()
      world.start(follower)
      await allServe(world)
      expect(electedCount).toBeGreaterThan(1)
      expect(electedCount).toBeLessThan(12)
    },
    { seed: 3 },
  )
})

test('a follower pauses between its attempts to connect to a leader that closes every connection', async () => {
  await withEnsemble(async world => {
    world.kill(THIRD)
    let count = 0
    world.sim.host(`s${THIRD}`).spawn('rude', async runtime => {
      await leadAs(runtime, THIRD, [1, 2], peer => {
        count++
        peer.connection.close()
      })
      await new Promise(() => {})
    })
    await world.sleep(LONG_MS)
    expect(count).toBeGreaterThan(30)
    expect(count).toBeLessThan(200)
  })
})

test.each(Array.from({ length: 10 }, (_, at) => at + 1))(
  'a server can be stopped at any moment of its startup (seed %i)',
  async seed => {
    await withEnsemble(
      async world => {
        await world.sleep((seed * 37) % 260)
        for (const server of [...world.running.values()]) {
          let isDone = false
          void server.stop().then(() => (isDone = true))
          await world.until('it stopped', 10_000, () => Promise.resolve(isDone))
        }
      },
      { seed },
    )
  },
)

const UNCOMMITTED = zxidOf(1, 7)
const COMMITTED = zxidOf(1, 5)

test("a follower that cannot carry out a Java leader's TRUNC requests a snapshot instead", async () => {
  await withEnsemble(async world => {
    world.kill(THIRD)
    world.kill(2)
    let count = 0
    let ackedCount = 0
    world.sim.host(`s${THIRD}`).spawn('leader', async runtime => {
      const history = (): { zxid: number; peerEpoch: number } => {
        return count === 0 ? { zxid: 0, peerEpoch: 0 } : { zxid: COMMITTED, peerEpoch: 2 }
      }
      const onLearner = async (peer: RawPeer): Promise<void> => {
        if (await lead(peer, ++count)) ackedCount++
      }
      await leadAs(runtime, THIRD, [1, 2], peer => void onLearner(peer), history)
      await new Promise(() => {})
    })
    await world.until('it has all', LONG_MS, () => Promise.resolve(ackedCount > 0))
    expect(count).toBe(3)
  })
})

/**
 * Acts as a leader: sends the whole tree first, and later only the committed part. Returns whether
 * the learner acknowledged it.
 */
async function lead(peer: RawPeer, count: number): Promise<boolean> {
  const zxid = zxidOf(count === 1 ? 2 : 3, 0)
  await peer.next()
  peer.send(PacketType.leaderInfo, zxid, Buffer.from([0, 1, 0, 0]))
  const told = await peer.next()
  if (count === 2) {
    // The learner reports that its log begins after the committed zxid. A Baton leader would
    // conclude that TRUNC cannot work, but this fake leader sends TRUNC anyway.
    expect(told?.zxid).toBe(UNCOMMITTED)
    expect(decode(AckEpoch, told?.data ?? Buffer.alloc(0)).baseZxid).toBe(UNCOMMITTED)
    peer.send(PacketType.trunc, COMMITTED)
    return false
  }
  peer.send(PacketType.snap, count > 1 ? COMMITTED : UNCOMMITTED)
  await writeSnapshotStream(new DataTree(), new Map(), {
    clock: { afterTurn: run => run() },
    send: bytes => void peer.connection.send(bytes),
  })
  if (count === 1) {
    peer.connection.close()
    return false
  }
  peer.send(PacketType.newLeader, zxid)
  return (await peer.next())?.type === PacketType.ack
}
