import { CreateRequest, encode, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import { expect, test } from 'vitest'
import { aFollower, withEnsemble } from '../test/support/ensemble-world.ts'

/** A leader keeps 500 txns in memory. */
const MISSED_COUNT = 510

function create(client, path) {
  const request = { path, data: null, acl: OPEN_ACL_UNSAFE, flags: 0 }
  return client.call(OpCode.create, encode(CreateRequest, request))
}

test('a leader whose disk hangs synchronizes a follower that is far behind, and hands over', () =>
  withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const other = world.sids.find(sid => sid !== leader && sid !== follower)
    const client = await world.session(other)
    await create(client, '/first')
    await world.sleep(100)
    world.kill(follower)
    for (let at = 1; at <= MISSED_COUNT; at++) await create(client, `/${at}`)
    world.sim.host(`s${leader}`).disk.hang()
    world.start(follower)
    // Only a waiting write makes the leader's log overdue. Its client may lose the connection.
    void Promise.allSettled([create(client, '/waiting')])
    await world.until('the two others serve', 60_000, async () => {
      const modes = await Promise.all([follower, other].map(sid => world.mode(sid)))
      return modes.sort().join() === 'follower,leader'
    })
    const reply = await create(await world.session(follower), `/${MISSED_COUNT}/child`)
    expect(reply.err).toBe(0)
  }))
