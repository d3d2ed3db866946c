import { CreateRequest, encode, OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { aFollower, serveAlone, withEnsemble } from '../../test/support/ensemble-world.ts'
import { createRecord } from '../../test/support/serving-world.ts'

test('a quorum forms even if the snapshot transfer takes longer than initLimit', async () => {
  const config = 'commitLogCount=2\ninitLimit=3'
  const data = Buffer.alloc(500_000, 1)
  const big = (path: string): Buffer => encode(CreateRequest, { ...createRecord(path), data })
  await withEnsemble(
    async world => {
      await aFollower(world)
      world.kill(1)
      await serveAlone(world, [2, 3])
      const leader = await world.leader()
      const client = await world.session(leader)
      for (let at = 0; at < 24; at++) {
        expect(await client.call(OpCode.create, big(`/${at}`))).toMatchObject({ err: 0 })
      }
      world.kill(5 - leader)
      world.sim.network.setLink('s1', `s${leader}`, { minMs: 450, maxMs: 450 })
      world.start(1)
      await serveAlone(world, [1, leader])
    },
    { config },
  )
})
