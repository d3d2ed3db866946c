import { expect, test } from 'vitest'
import { withEnsemble } from '../test/support/ensemble-world.ts'
import { RawClient } from '../test/support/raw-client.ts'

test('without clientPortAddress, clients reach a member on its own address and on loopback', () =>
  withEnsemble(async world => {
    await world.leader()
    expect((await world.session(1)).sessionId).not.toBe(0n)
    let found = 0n
    world.sim.host('s1').spawn('client on the same host', async runtime => {
      const client = await RawClient.session(runtime, { host: '127.0.0.1', port: 2181 }, {})
      found = client.sessionId
    })
    await world.until('a session over loopback', 10_000, () => Promise.resolve(found !== 0n))
  }))

test('an ensemble works with large server ids, such as those derived from IP addresses', () =>
  withEnsemble(
    async world => {
      const leader = await world.leader()
      const [first = 0] = world.sids.filter(sid => sid !== leader)
      const session = await world.session(first)
      // The lowest byte of the server id is the top byte of its session ids.
      expect(BigInt.asUintN(64, session.sessionId) >> 56n).toBe(BigInt(first % 256))
    },
    { sids: [300, 10_101, 192_168_001_003] },
  ))
