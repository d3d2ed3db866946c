/** Tests requests that produce a txn larger than the request. Followers limit the size of txns. */
import {
  AuthPacket,
  CreateMode,
  CreateRequest,
  CREATOR_ALL_ACL,
  encode,
  ErrorCode,
  OpCode,
  OPEN_ACL_UNSAFE,
} from '@baton/jute'
import type { ACL } from '@baton/jute'
import { expect, test } from 'vitest'
import { withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'

const SMALL = { jvmFlags: [['jute.maxbuffer', '4096']] } as const

const create = (path: string, acl: readonly ACL[], flags: number): Buffer =>
  encode(CreateRequest, { path, data: null, acl, flags })

/** Fails if any server loses its leader or its followers in the next few seconds. */
async function expectCalm(world: EnsembleWorld): Promise<void> {
  const ends: string[] = []
  world.sim.onLog = ({ process, message }) => {
    if (message === 'the role ended') ends.push(process.name)
  }
  await world.sleep(10_000)
  expect(ends).toEqual([])
}

test('all servers keep serving when a session with very many ephemeral znodes is closed', async () => {
  await withEnsemble(async world => {
    const leader = await world.leader()
    await world.sleep(1_000)
    const client = await world.session(leader)
    for (let at = 0; at < 100; at++) {
      const path = `/${at}-${'e'.repeat(150)}`
      const body = create(path, OPEN_ACL_UNSAFE, CreateMode.ephemeral)
      expect((await client.call(OpCode.create, body)).err).toBe(0)
    }
    client.send(OpCode.closeSession, Buffer.alloc(0))
    await expectCalm(world)
    for (const sid of world.sids) {
      expect(await world.word(sid, 'mntr')).toMatch(/^zk_ephemerals_count\t0$/m)
    }
  }, SMALL)
})

test('an ACL whose auth entries expand to very long identities is refused, and all servers keep serving', async () => {
  await withEnsemble(async world => {
    const leader = await world.leader()
    await world.sleep(1_000)
    const client = await world.session(leader)
    for (const user of ['a', 'b', 'c']) {
      const auth = Buffer.from(`${user.repeat(3_500)}:password`)
      await client.call(OpCode.auth, encode(AuthPacket, { type: 0, scheme: 'digest', auth }))
    }
    const reply = await client.call(OpCode.create, create('/a', CREATOR_ALL_ACL, 0))
    expect(reply.err).toBe(ErrorCode.invalidACL)
    await expectCalm(world)
  }, SMALL)
})
