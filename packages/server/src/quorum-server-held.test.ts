/** Tests clients that move to another server during an election. */
import * as jute from '@baton/jute'
import { encode, OpCode, OPEN_ACL_UNSAFE } from '@baton/jute'
import { expect, test } from 'vitest'
import { LearnerProposer } from './core/requests/learner-proposer.ts'
import { Request } from './core/requests/request.ts'
import { sessionPassword } from './core/tree/session-tracker.ts'
import { withEnsemble } from '../test/support/ensemble-world.ts'
import { createRecord, withServing } from '../test/support/serving-world.ts'

function create(path: string): Uint8Array {
  const body = { path, data: Buffer.from('x'), acl: OPEN_ACL_UNSAFE, flags: 0 }
  return encode(jute.CreateRequest, body)
}

test.each(Array.from({ length: 4 }, (_, at) => at + 1))(
  'requests on an abandoned connection do not run after the session has moved (seed %i)',
  async seed => {
    await withEnsemble(
      async world => {
        const leader = await world.leader()
        await world.until('both follow', 30_000, async () => {
          const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
          return modes.filter(mode => mode === 'follower').length === 2
        })
        const [a = 0, b = 0] = world.sids.filter(sid => sid !== leader)
        const old = await world.session(a, { timeoutMs: 20_000 })
        await old.call(OpCode.create, create('/before'))
        await world.sleep(500)
        world.sim.network.setLink(`s${a}`, `s${b}`, { minMs: 50, maxMs: 50 })
        world.kill(leader)
        await world.sleep(30)
        old.send(OpCode.create, create('/late'))
        await world.sleep(5)
        old.close()
        const { sessionId, password } = old
        let moved = await world.session(b, { sessionId, password })
        for (let at = 0; moved.sessionId === 0n && at < 100; at++) {
          await world.sleep(20)
          moved = await world.session(b, { sessionId, password })
        }
        await moved.call(OpCode.sync, encode(jute.PathRequest, { path: '/late' }))
        const ask = encode(jute.PathAndWatchRequest, { path: '/late', watch: false })
        const first = await moved.call(OpCode.exists, ask)
        await world.sleep(3_000)
        const other = await world.session(b)
        await other.call(OpCode.sync, encode(jute.PathRequest, { path: '/late' }))
        const second = await other.call(OpCode.exists, ask)
        expect(second.err).toBe(first.err)
      },
      { seed },
    )
  },
)

test('a server does not mistake the txn of a write that went through another server for its own pending write with the same cxid', () =>
  withServing(async world => {
    const deliveries = world.server
    world.server.serve(
      new LearnerProposer({
        name: 'follower',
        deliveries,
        lastLoggedZxid: () => world.lastZxid,
        sendRequest: () => {},
        sendRevalidate: id => deliveries.onRevalidated(id, true),
      }),
    )
    const password = sessionPassword(77n)
    const client = await world.session({ sessionId: 77n, password })
    // Earlier, the session created /old through another server, with the same cxid as the request
    // below. This server receives that txn first, and must not take it for the new request.
    const cnxn = undefined
    const times = { receivedMs: 0, wallTimeMs: 0 }
    const ask = { cnxn, sessionId: 77n, xid: 1, type: OpCode.create, ...times }
    const old = world.txnOf(new Request({ ...ask, record: createRecord('/old') }))
    client.send(OpCode.create, create('/new'), 1)
    await world.sleep(100)
    const own = world.txnOf(new Request({ ...ask, record: createRecord('/new') }))
    for (const txn of [old, own]) world.deliver(txn)
    world.server.endTurn()
    const reply = await client.reply()
    expect(new jute.Reader(reply.body).string()).toBe('/new')
  }))
