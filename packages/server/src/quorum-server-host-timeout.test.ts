/** Tests when an ensemble uses the host timeout, and when a leader expires a follower's session. */
import { AckEpoch, OpCode } from '@baton/jute'
import { expect, onTestFinished, test, vi } from 'vitest'
import { aFollower, withEnsemble, type EnsembleWorld } from '../test/support/ensemble-world.ts'

/** Returns the host timeout that each of the servers reports. */
async function timeoutsOf(world: EnsembleWorld, sids = world.sids): Promise<number[]> {
  await world.sleep(500)
  const answers = await Promise.all(sids.map(sid => world.word(sid, 'srvr')))
  return answers.map(text => Number(/^Host timeout: (\d+) ms$/m.exec(text)?.[1] ?? 0))
}

test('all servers use the longest host timeout of a voter, and none while a voter does not know the feature', async () => {
  const own = (sid: number) => ({
    config: `baton.server.hostTimeoutMs=${1000 + 500 * sid}`,
    jaas: '',
  })
  await withEnsemble(
    async world => {
      const follower = (await world.leader()) === 1 ? 2 : 1
      await world.sleep(1_000)
      expect(await timeoutsOf(world)).toEqual([2500, 2500, 2500, 2500])

      // A Java server sends an ACKEPOCH without the field.
      const { write } = AckEpoch
      const older = vi.spyOn(AckEpoch, 'write')
      onTestFinished(() => older.mockRestore())
      older.mockImplementation((to, ack) =>
        write(to, { ...ack, hostTimeoutMs: undefined, hostTimeoutDelayMs: undefined }),
      )
      world.kill(follower)
      world.start(follower)
      await world.until('it follows', 5_000, async () => (await world.mode(follower)) !== '')
      expect(await timeoutsOf(world)).toEqual([0, 0, 0, 0])

      older.mockRestore()
      world.kill(follower)
      expect(await timeoutsOf(world, [await world.leader()])).toEqual([0])
      world.start(follower)
      await world.until('it follows', 5_000, async () => (await world.mode(follower)) !== '')
      expect(await timeoutsOf(world)).toEqual([2500, 2500, 2500, 2500])
    },
    { observers: 1, own },
  )
})

test('a session does not expire if its client reaches a follower just before the deadline', async () => {
  await withEnsemble(async world => {
    const { follower } = await aFollower(world)
    world.sim.network.setLink(`s${follower}`, `s${await world.leader()}`, { minMs: 1, maxMs: 150 })
    const client = await world.session(follower, { timeoutMs: 2_000 })
    for (let count = 0; count < 10; count++) {
      expect(await client.call(OpCode.ping, undefined, -2)).toMatchObject({ err: 0 })
      await world.sleep(1_990)
    }
    expect(await client.call(OpCode.ping, undefined, -2)).toMatchObject({ err: 0 })
  })
})
