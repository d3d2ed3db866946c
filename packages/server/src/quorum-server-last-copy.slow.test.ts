/** Servers that lost their disks form a new ensemble, which the last server with old data joins. */
import { CreateRequest, encode, OpCode, OPEN_ACL_UNSAFE, PacketType } from '@baton/jute'
import type { Runtime } from '@baton/runtime'
import { describe, expect, test } from 'vitest'
import { FileTxnSnapLog } from './storage/file-txn-snap-log.ts'
import { writeSnapshotStream } from './storage/snapshots/snapshot-stream.ts'
import type { DataTree } from './core/tree/data-tree.ts'
import { epochOf, zxidOf } from './core/tree/zxid.ts'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'
import { leadAs, type RawPeer } from '../test/support/raw-peers.ts'
import { TxnMaker } from '../test/tree/txn-maker.ts'

const LATER = { zxid: zxidOf(3, 9), peerEpoch: 3 }

/** Leaves only server 3 running, with the znode `/old`, and wipes the other servers' disks. */
async function untilOneIsLeft(world: EnsembleWorld): Promise<void> {
  const client = await world.session(await world.leader())
  expect((await client.call(OpCode.create, create('/old'))).err).toBe(0)
  await world.until('server 3 has it', 5_000, async () =>
    /^zk_znode_count\t6$/m.test(await world.word(3, 'mntr')),
  )
  for (const sid of [1, 2]) {
    world.kill(sid)
    world.sim.host(`s${sid}`).disk.wipe()
  }
}

/** Lets server 1 act as a Java leader with `tree`. With `isCut`, it first sends TRUNC. */
async function followJava(world: EnsembleWorld, tree: DataTree, isCut = false): Promise<void> {
  let isReady = false
  const onLearner = async (peer: RawPeer, { clock }: Runtime): Promise<void> => {
    await peer.next()
    peer.send(PacketType.leaderInfo, zxidOf(4, 0), Buffer.from([0, 1, 0, 0]))
    const told = await peer.next()
    if (isCut && epochOf(told?.zxid ?? 0) > 0) return peer.send(PacketType.trunc, zxidOf(1, 1))
    peer.send(PacketType.snap, LATER.zxid)
    const send = (bytes: Buffer): void => void peer.connection.send(bytes)
    await writeSnapshotStream(tree, new Map(), { clock, send })
    peer.send(PacketType.newLeader, zxidOf(4, 0))
    isReady = (await peer.next())?.type === PacketType.ack
  }
  world.sim.host('s1').spawn('java', async runtime => {
    await leadAs(
      runtime,
      1,
      [2, 3],
      peer => void onLearner(peer, runtime),
      () => LATER,
    )
    await new Promise(() => {})
  })
  await world.until('server 3 follows', 30_000, () => Promise.resolve(isReady))
}

function keptOf(world: EnsembleWorld): readonly string[] {
  const paths = world.sim.host('s3').disk.paths()
  return [...new Set(paths.flatMap(path => /^\/data\/kept[^/]*/.exec(path) ?? []))]
}

/** Returns the tree that a server would recover from these directories. */
function open(
  world: EnsembleWorld,
  sid: number,
  [dataDir = '']: readonly string[],
): Promise<DataTree> {
  return new Promise((resolve, reject) => {
    world.sim.host(`s${sid}`).spawn('look', async runtime => {
      const options = { dataDir, dataLogDir: dataDir }
      await FileTxnSnapLog.open(runtime, options).then(({ tree }) => resolve(tree), reject)
    })
  })
}

describe('a Java leader, which does not report when its ensemble was first formed', () => {
  test.each([
    ['sends a snapshot', false],
    ['sends TRUNC and is asked for a snapshot instead', true],
  ])(
    'if the leader %s, a follower with unrelated data keeps a copy of that data',
    async (_, isCut) => {
      await withEnsemble(async world => {
        await untilOneIsLeft(world)
        const other = new TxnMaker()
        other.create('/new')
        await followJava(world, other.tree, isCut)
        expect((await open(world, 3, keptOf(world))).get('/old')).toBeDefined()
        const tree = await open(world, 3, ['/data'])
        expect([tree.get('/old'), tree.get('/new')]).toEqual([undefined, expect.anything()])
      })
    },
  )

  test("a follower keeps no copy of its data if the leader's snapshot shares a znode with it", async () => {
    await withEnsemble(async world => {
      await untilOneIsLeft(world)
      await followJava(world, await open(world, 3, ['/data']))
      expect(keptOf(world)).toEqual([])
    })
  })
})

const SEEDS = import.meta.env.MODE === 'full' ? 150 : 4
const create = (path: string): Buffer =>
  encode(CreateRequest, { path, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 })

/** Tries a write on each running server, and returns whether one is answered within a second. */
async function write(world: EnsembleWorld, path: string): Promise<boolean> {
  for (const sid of world.running.keys()) {
    if ((await world.mode(sid)) !== 'leader') continue
    const client = await world.session(sid)
    const reply = client.call(OpCode.create, create(path)).then(({ err }) => err === 0)
    return Promise.race([reply.catch(() => false), world.sleep(1_000).then(() => false)])
  }
  return false
}

test.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'if one server has old data and the others start a new ensemble, neither side loses data under random faults (seed %i)',
  async seed => {
    await withEnsemble(
      async world => {
        await untilOneIsLeft(world)
        const random = world.sim.random.fork('faults')
        world.kill(3)
        world.start(1)
        world.start(2)
        await world.leader()
        const written: string[] = []
        for (let step = 0; step < 12; step++) {
          const sid = 1 + random.int(3)
          if (world.running.has(sid) && random.chance(0.6)) world.kill(sid)
          else if (!world.running.has(sid)) world.start(sid)
          await world.sleep(random.int(4_000))
          if (step > 0 && random.chance(0.5) && (await write(world, `/new${step}`))) {
            written.push(`/new${step}`)
          }
        }
        for (const sid of world.sids) if (!world.running.has(sid)) world.start(sid)
        await world.sleep(30_000)
        const leader = await world.leader()
        for (const sid of world.sids) world.kill(sid)
        const trees = await Promise.all(world.sids.map(sid => open(world, sid, ['/data'])))
        expect(trees[2]?.get('/old'), 'the last copy').toBeDefined()
        for (const path of written) expect(trees[leader - 1]?.get(path), path).toBeDefined()
      },
      { seed },
    )
  },
)
