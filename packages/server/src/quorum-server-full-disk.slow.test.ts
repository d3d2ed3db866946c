/** Tests full disks in an ensemble: reads continue, writes wait or move, and nothing is lost. */
import {
  CreateRequest,
  encode,
  OpCode,
  OPEN_ACL_UNSAFE,
  PathAndWatchRequest,
  ReconfigRequest,
} from '@baton/jute'
import { expect, test } from 'vitest'
import { aFollower, withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'
import { setData } from '../test/support/pipeline-world.ts'
import type { RawClient } from '../test/support/raw-client.ts'

const KINDS = ['append', 'write', 'sync'] as const

function fill(world: EnsembleWorld, sid: number): () => void {
  return world.sim.host(`s${sid}`).disk.fail({ code: 'ENOSPC', kinds: [...KINDS] })
}

async function create(client: RawClient, path: string): Promise<number> {
  const body = encode(CreateRequest, { path, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 })
  return (await client.call(OpCode.create, body)).err
}

async function read(client: RawClient, path: string): Promise<number> {
  return (await client.call(OpCode.getData, encode(PathAndWatchRequest, { path, watch: false })))
    .err
}

test('if all disks are full, reads continue and a write completes once there is space', async () => {
  await withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const [writer, reader] = [await world.session(follower), await world.session(follower)]
    const atLeader = await world.session(leader)
    expect(await create(writer, '/a')).toBe(0)
    const told: string[] = []
    world.sim.onLog = ({ process, message }) => {
      if (message.startsWith('the disk of the txn log is full')) told.push(process.host.name)
    }
    const room = world.sids.map(sid => fill(world, sid))
    let isDone = false
    const writing = create(writer, '/b').finally(() => (isDone = true))
    // Wait longer than syncLimit, but not so long that the silent sessions expire.
    for (let at = 0; at < 4; at++) {
      await world.sleep(2_000)
      expect([await read(reader, '/a'), await read(atLeader, '/a')]).toEqual([0, 0])
    }
    expect([isDone, told.sort()]).toEqual([false, ['s1', 's2', 's3']])
    for (const undo of room) undo()
    expect(await writing).toBe(0)
    expect(await read(reader, '/b')).toBe(0)
  })
})

test("if only the leader's disk is full, another server leads and the old leader rejoins", async () => {
  await withEnsemble(async world => {
    const { leader } = await aFollower(world)
    const undo = fill(world, leader)
    const other = world.sids.find(sid => sid !== leader) ?? 0
    const client = await world.session(other)
    expect(await create(client, '/a')).toBe(0)
    await world.until('another leads', 30_000, async () => {
      const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
      return modes.some((mode, at) => mode === 'leader' && world.sids[at] !== leader)
    })
    const second = await world.session(other)
    expect(await create(second, '/b')).toBe(0)
    undo()
    await world.until('it follows', 30_000, async () => (await world.mode(leader)) === 'follower')
    const back = await world.session(leader)
    expect(await read(back, '/b')).toBe(0)
  })
})

test('a leader whose disk is full synchronizes a follower that is far behind, and hands over', () =>
  withEnsemble(
    async world => {
      const { leader } = await aFollower(world)
      const [behind, lost, other] = world.sids.filter(sid => sid !== leader)
      const client = await world.session(other)
      // With a large snapshot, the leader prefers to send its log.
      await create(client, `/${'x'.repeat(500_000)}`)
      await world.sleep(100)
      await world.running.get(leader).takeSnapshot()
      await create(client, '/first')
      await world.sleep(100)
      world.kill(behind)
      // A leader keeps 500 txns in memory.
      for (let at = 0; at < 510; at++) client.send(OpCode.setData, setData('/first', 'x'))
      for (let at = 0; at < 510; at++) await client.reply()
      fill(world, leader)
      expect(await create(client, '/last')).toBe(0)
      world.kill(lost)
      world.start(behind)
      await world.until('another leads', 30_000, async () => {
        await world.sleep(500)
        return (await world.leader()) !== leader
      })
      await world.until('it serves', 10_000, async () => (await world.mode(behind)) !== '')
      expect(await read(await world.session(behind), '/last')).toBe(0)
    },
    { voters: 5 },
  ))

const NO_ROOM = 'the disk of dataDir is full'

/** Collects the servers that log a full disk from now on. */
function toldOf(world: EnsembleWorld): string[] {
  const told: string[] = []
  world.sim.onLog = ({ process, message }) => {
    if (message.startsWith(NO_ROOM)) told.push(process.host.name)
  }
  return told
}

test.each(['acceptedEpoch', 'currentEpoch', 'lastServers'])(
  'if the elected leader cannot write %s, the other servers serve without it, and it later joins as a follower',
  async pathPart => {
    await withEnsemble(
      async world => {
        const { leader } = await aFollower(world)
        const next = Math.max(...world.sids.filter(sid => sid !== leader))
        const told = toldOf(world)
        const { disk } = world.sim.host(`s${next}`)
        const undo = disk.fail({ code: 'ENOSPC', kinds: [...KINDS, 'rename'], pathPart })
        world.kill(leader)
        const second = await world.leader(3_000)
        expect(await create(await world.session(second), '/a')).toBe(0)
        expect([told, await world.mode(next)]).toEqual([[`s${next}`], ''])
        undo()
        await world.until('it follows', 5_000, async () => (await world.mode(next)) === 'follower')
        expect(await read(await world.session(next), '/a')).toBe(0)
      },
      { voters: 5 },
    )
  },
)

test('a server that cannot write acceptedEpoch does not help to elect a leader, and can still be stopped', async () => {
  await withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const told = toldOf(world)
    world.sim.host(`s${follower}`).disk.fail({ code: 'ENOSPC', kinds: [...KINDS, 'rename'] })
    world.kill(leader)
    await expect(world.leader(15_000)).rejects.toThrow('a leader ()')
    expect(told).toEqual([`s${follower}`])
    await world.running.get(follower).stop()
  })
})

test.each(['snapshot', 'rewrite.intent'])(
  "a follower that cannot write %s installs the leader's snapshot once there is space",
  async pathPart => {
    await withEnsemble(
      async world => {
        const { leader, follower } = await aFollower(world)
        world.kill(follower)
        expect(await create(await world.session(leader), '/a')).toBe(0)
        const told = toldOf(world)
        const { disk } = world.sim.host(`s${follower}`)
        const undo = disk.fail({ code: 'ENOSPC', kinds: ['append', 'write'], pathPart })
        world.start(follower)
        await world.until('it says so', 5_000, async () => told.length > 0)
        undo()
        await aFollower(world)
        expect(await read(await world.session(follower), '/a')).toBe(0)
      },
      { config: 'forceSnapshotSync=true' },
    )
  },
)

test('a reconfiguration works on a full disk, and its file is written once there is space', async () => {
  await withEnsemble(
    async world => {
      const { leader, follower } = await aFollower(world)
      const told = toldOf(world)
      const { disk } = world.sim.host(`s${leader}`)
      const undo = disk.fail({ code: 'ENOSPC', kinds: [...KINDS], pathPart: 'changedServers' })
      const client = await world.session(leader)
      const change = {
        joiningServers: null,
        leavingServers: Buffer.from(`${follower}`),
        newMembers: null,
      }
      const body = encode(ReconfigRequest, { ...change, curConfigId: -1 })
      expect((await client.call(OpCode.reconfig, body)).err).toBe(0)
      await world.until('it says so', 5_000, async () => told.length > 0)
      expect(await create(client, '/a')).toBe(0)
      undo()
      await world.until('it is written', 5_000, async () => {
        return disk.peek('/data/version-2/changedServers') !== undefined
      })
    },
    { config: 'reconfigEnabled=true\nskipACL=yes' },
  )
})
