/** Tests ensembles with unusual configurations. */
import * as jute from '@baton/jute'
import { encode, ErrorCode, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import { expect, test } from 'vitest'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'

function create(path: string, flags = 0): Uint8Array {
  const body = { path, data: Buffer.from('x'), acl: OPEN_ACL_UNSAFE, flags }
  return encode(jute.CreateRequest, body)
}

function exists(path: string): Uint8Array {
  return encode(jute.PathAndWatchRequest, { path, watch: false })
}

async function modeBecomes(world: EnsembleWorld, sid: number, mode: string): Promise<void> {
  await world.until(`${sid} is ${mode}`, 60_000, async () => (await world.mode(sid)) === mode)
}

test('an ensemble of one voter and one observer serves clients, also after both were killed and restarted', async () => {
  await withEnsemble(
    async world => {
      await modeBecomes(world, 2, 'observer')
      const client = await world.session(2)
      expect(await client.call(OpCode.create, create('/a'))).toMatchObject({ err: 0 })
      world.kill(1)
      await world.sleep(100)
      world.kill(2)
      world.start(2)
      world.start(1)
      await modeBecomes(world, 2, 'observer')
      const back = await world.session(2)
      expect(await back.call(OpCode.exists, exists('/a'))).toMatchObject({ err: 0 })
      expect(await back.call(OpCode.create, create('/b'))).toMatchObject({ err: 0 })
    },
    { voters: 1, observers: 1, config: 'standaloneEnabled=false' },
  )
})

test('with three groups of three, a quorum needs a majority in two of the groups', async () => {
  await withEnsemble(
    async world => {
      await world.leader()
      for (const sid of [7, 8, 9, 1, 4]) world.kill(sid)
      await world.sleep(12_000)
      const leader = await world.leader()
      const client = await world.session(leader)
      expect(await client.call(OpCode.create, create('/a'))).toMatchObject({ err: 0 })
      const other = [2, 3, 5, 6].find(sid => sid !== leader) ?? 0
      world.kill(other)
      await world.sleep(12_000)
      for (const sid of [2, 3, 5, 6].filter(one => one !== other)) {
        expect(await world.mode(sid)).toBe('')
      }
    },
    { voters: 9, config: 'group.1=1:2:3\ngroup.2=4:5:6\ngroup.3=7:8:9' },
  )
})

test('a read-only server accepts writes again once there is a quorum', async () => {
  await withEnsemble(
    async world => {
      const leader = await world.leader()
      const writer = await world.session(leader)
      expect(await writer.call(OpCode.create, create('/a'))).toMatchObject({ err: 0 })
      const [left = 0, other = 0] = world.sids.filter(sid => sid !== leader)
      await modeBecomes(world, left, 'follower')
      await world.sleep(1_000)
      world.kill(leader)
      world.kill(other)
      await modeBecomes(world, left, 'read-only')
      const reader = await world.session(left, { readOnly: true })
      expect(reader.readOnly).toBe(true)
      expect(await reader.call(OpCode.exists, exists('/a'))).toMatchObject({ err: 0 })
      for (const body of [create('/b'), create('/c', 1)]) {
        expect((await reader.call(OpCode.create, body)).err).toBe(ErrorCode.notReadOnly)
      }
      world.start(leader)
      await reader.whenClosed()
      const back = await world.session(left)
      expect(await back.call(OpCode.create, create('/b'))).toMatchObject({ err: 0 })
    },
    { config: 'readonlymode.enabled=true' },
  )
})
