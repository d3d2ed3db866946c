import * as jute from '@baton/jute'
import { encode, OPEN_ACL_UNSAFE, OpCode, Reader } from '@baton/jute'
import { expect, test } from 'vitest'
import { withEnsemble } from '../test/support/ensemble-world.ts'

function create(path: string, data: string, flags = 0): Uint8Array {
  return encode(jute.CreateRequest, { path, data: Buffer.from(data), acl: OPEN_ACL_UNSAFE, flags })
}

function read(path: string, watch = false): Uint8Array {
  return encode(jute.PathAndWatchRequest, { path, watch })
}

test('three new servers elect one leader, and a write on one server is visible on all', async () => {
  await withEnsemble(async world => {
    const leader = await world.leader()
    const followers = world.sids.filter(sid => sid !== leader)
    const writer = await world.session(followers[0] ?? 0)
    expect(writer.sessionId).not.toBe(0n)
    expect(await writer.call(OpCode.create, create('/a', 'hello'))).toMatchObject({ err: 0 })
    for (const sid of world.sids) {
      const reader = await world.session(sid)
      await reader.call(OpCode.sync, encode(jute.PathRequest, { path: '/a' }))
      const reply = await reader.call(OpCode.getData, read('/a'))
      expect(reply.err).toBe(0)
      expect(Buffer.from(new Reader(reply.body).bytes() ?? []).toString()).toBe('hello')
    }
  })
})

test('when the leader is killed, the other servers elect a new leader and no write is lost', async () => {
  await withEnsemble(async world => {
    const first = await world.leader()
    const writer = await world.session(first)
    for (let at = 0; at < 10; at++) {
      expect(await writer.call(OpCode.create, create(`/n${at}`, 'x'))).toMatchObject({ err: 0 })
    }
    world.kill(first)
    const second = await world.leader()
    expect(second).not.toBe(first)
    const reader = await world.session(second)
    const children = await reader.call(OpCode.getChildren, read('/'))
    expect(new Reader(children.body).int()).toBe(11)
    world.start(first)
    await world.until('the old leader follows', 30_000, async () => {
      return (await world.mode(first)) === 'follower'
    })
    const back = await world.session(first)
    const seen = await back.call(OpCode.getChildren, read('/'))
    expect(new Reader(seen.body).int()).toBe(11)
  })
})

test.each(Array.from({ length: 12 }, (_, at) => at + 1))(
  'all five servers of a new ensemble serve soon, in any order of starting (seed %i)',
  async seed => {
    await withEnsemble(
      async world => {
        await world.until('all serve', 20_000, async () => {
          const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
          return modes.filter(mode => mode === 'follower').length === 4
        })
      },
      { voters: 5, seed },
    )
  },
)
