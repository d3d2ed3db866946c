import { encode, OpCode, ReconfigRequest } from '@baton/jute'
import { expect, test } from 'vitest'
import { aFollower, withEnsemble } from '../../test/support/ensemble-world.ts'
import type { EnsembleWorld } from '../../test/support/ensemble-world.ts'

const CONFIG = 'reconfigEnabled=true\nskipACL=yes\nmultiAddress.enabled=true'

async function joins(world: EnsembleWorld, through: number, line: string): Promise<void> {
  const client = await world.session(through)
  const asked = { joiningServers: Buffer.from(line), leavingServers: null, newMembers: null }
  const reply = await client.call(
    OpCode.reconfig,
    encode(ReconfigRequest, { ...asked, curConfigId: -1 }),
  )
  expect(reply).toMatchObject({ err: 0 })
}

test.each([
  ['on its new ports', (sid: number) => `s${sid}:2900:3900`],
  [
    'through its only reachable address',
    (sid: number) => `nowhere${sid}:2888:3888|s${sid}:2900:3900`,
  ],
])('after a reconfiguration, the peers reach a server %s, also after a restart', (_, place) =>
  withEnsemble(
    async world => {
      const { follower, leader } = await aFollower(world)
      const other = 6 - follower - leader
      for (const sid of [follower, leader]) {
        await joins(world, other, `server.${sid}=${place(sid)};2181`)
        await world.leader()
      }
      const serve = (): Promise<boolean> =>
        Promise.all([follower, leader].map(sid => world.mode(sid))).then(
          modes => modes.sort().join() === 'follower,leader',
        )
      // The two servers that moved must be able to reach each other.
      world.kill(other)
      await world.until('they serve', 20_000, serve)
      for (const sid of [follower, leader]) world.kill(sid)
      for (const sid of [follower, leader]) world.start(sid)
      await world.until('they serve again', 20_000, serve)
    },
    { config: CONFIG },
  ),
)
