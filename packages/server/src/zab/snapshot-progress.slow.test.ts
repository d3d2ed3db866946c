import { readSrvr, ZooKeeper } from '@baton/client'
import { expect, test } from 'vitest'
import { aFollower, withEnsemble } from '../../test/support/ensemble-world.ts'

test("srvr says that a server receives the leader's snapshot, until it serves", () =>
  withEnsemble(
    async world => {
      const { leader, follower } = await aFollower(world)
      world.kill(follower)
      const client = new ZooKeeper({ runtime: world.client, connectString: `s${leader}` })
      for (let at = 0; at < 10; at++) await client.create(`/${at}`, Buffer.alloc(20_000, at))
      await client.close()
      world.sim.network.setLink(`s${leader}`, `s${follower}`, { bytesPerMs: 100 })
      world.start(follower)
      const isReceiving = async () =>
        world.running.has(follower) &&
        readSrvr(await world.word(follower, 'srvr')).isReceivingSnapshot
      await world.until('the copy begins', 10_000, isReceiving)
      expect(await world.mode(follower)).toBe('')
      await aFollower(world)
      expect(await isReceiving()).toBe(false)
    },
    { config: 'commitLogCount=3' },
  ))
