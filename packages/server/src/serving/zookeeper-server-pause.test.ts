/** Tests a server whose process is paused for a while. */
import { CreateMode, ErrorCode, OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { create, read } from '../../test/support/pipeline-world.ts'
import { withServer } from '../../test/support/server-world.ts'

/**
 * The offset within the tick decides whether a timer or a ping is handled first after the pause.
 */
test.each([0, 130, 510, 720, 990])(
  'a server that is paused for 30 s expires no session whose client kept pinging (the pause starts %d ms into a tick)',
  offsetMs =>
    withServer(async world => {
      const client = await world.session()
      await client.call(OpCode.create, create('/mine', CreateMode.ephemeral))
      await world.sleep(1000 - (world.sim.now % 1000) + offsetMs)
      world.server?.pause()
      const stop = world.client.clock.every(1000, () => client.send(OpCode.ping, undefined, -2))
      await world.sleep(30_000)
      world.server?.resume()
      await world.sleep(2000)
      stop()
      client.send(OpCode.exists, read('/mine'), 7)
      const pingErrors: number[] = []
      let reply = await client.reply()
      for (; reply.xid !== 7; reply = await client.reply()) pingErrors.push(reply.err)
      expect(pingErrors.length).toBeGreaterThan(29)
      expect(new Set(pingErrors)).toEqual(new Set([ErrorCode.ok]))
      // The session's ephemeral znode still exists.
      expect(reply.err).toBe(ErrorCode.ok)
    }),
)
