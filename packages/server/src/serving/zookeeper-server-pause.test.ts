/** Tests a server whose process is paused for a while. */
import { OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { read } from '../../test/support/pipeline-world.ts'
import { withServer } from '../../test/support/server-world.ts'

/**
 * The offset within the tick decides whether a timer or a ping is handled first after the pause.
 */
test.each([0, 130, 510, 720, 990])(
  'a server that is paused for 30 s expires no session whose client kept pinging (the pause starts %d ms into a tick)',
  offsetMs =>
    withServer(async world => {
      const client = await world.session()
      await world.sleep(1000 - (world.sim.now % 1000) + offsetMs)
      world.server?.pause()
      const stop = world.client.clock.every(1000, () => client.send(OpCode.ping, undefined, -2))
      await world.sleep(30_000)
      world.server?.resume()
      await world.sleep(2000)
      stop()
      client.send(OpCode.exists, read('/'), 7)
      const answers: number[] = []
      for (let reply = await client.reply(); reply.xid !== 7; reply = await client.reply()) {
        answers.push(reply.xid)
      }
      expect(answers.length).toBeGreaterThan(29)
    }),
)
