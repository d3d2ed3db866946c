import * as jute from '@baton/jute'
import { encode, OpCode, Xid } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { settled, taken } from '../../test/support/held-client.ts'
import { requestFrame, type RawClient } from '../../test/support/raw-client.ts'
import {
  createBody,
  createRecord,
  readBody,
  withServing,
} from '../../test/support/serving-world.ts'
import type { FollowOptions, ServingWorld } from '../../test/support/serving-world.ts'

describe('without a leader', () => {
  test('a server without a leader answers no request or ping, and answers all of them in order once it has a leader', () =>
    withServing(async world => {
      const { client, role } = await settled(world)
      world.server.suspend('the leader is gone')
      client.send(OpCode.ping, undefined, Xid.ping)
      client.send(OpCode.exists, readBody('/a'), 7)
      client.send(OpCode.create, createBody('/a'), 8)
      client.send(OpCode.exists, readBody('/a'), 9)
      expect(await taken(world, client)).toEqual([])
      const next = world.follow({ auto: true })
      expect(next.revalidated).toEqual([client.sessionId])
      expect(await taken(world, client)).toEqual(['-2:0', '7:-101', '8:0', '9:0'])
      expect(role.submitted.map(({ type }) => type)).toEqual([OpCode.createSession])
    }))

  test('a request that arrives during an election runs only after the new leader has confirmed its session', () =>
    withServing(async world => {
      const { client } = await settled(world)
      world.server.suspend('the leader is gone')
      client.send(OpCode.create, createBody('/a'), 8)
      await world.sleep(100)
      const next = world.follow({ auto: true, verdict: () => undefined })
      expect(await taken(world, client)).toEqual([])
      expect(next.submitted).toEqual([])
      world.server.onRevalidated(client.sessionId, true, true)
      world.server.endTurn()
      expect(await taken(world, client)).toEqual(['8:0'])
    }))

  test('if the new leader does not know a session, its client is disconnected and its requests do not run', () =>
    withServing(async world => {
      const { client } = await settled(world)
      world.server.suspend('the leader is gone')
      client.send(OpCode.create, createBody('/a'), 8)
      await world.sleep(100)
      const next = world.follow({ auto: true, verdict: () => false })
      expect(await taken(world, client)).toEqual(['closed'])
      expect(next.submitted).toEqual([])
    }))

  test('a client whose session was closed during the election is disconnected without asking the new leader', () =>
    withServing(async world => {
      const { client } = await settled(world)
      world.server.suspend('the leader is gone')
      client.send(OpCode.ping, undefined, Xid.ping)
      await world.sleep(100)
      world.elsewhere(OpCode.closeSession, undefined, client.sessionId)
      expect(await taken(world, client)).toEqual(['closed'])
      expect(world.follow().revalidated).toEqual([])
    }))

  test('after an election, the session of an idle connection is revalidated only when the client sends a request', () =>
    withServing(async world => {
      const { client } = await settled(world)
      world.server.suspend('the leader is gone')
      const next = world.follow({ auto: true })
      await world.sleep(5000)
      expect([next.revalidated, client.closed]).toEqual([[], false])
      client.send(OpCode.ping, undefined, Xid.ping)
      client.send(OpCode.create, createBody('/a'), 1)
      expect(await taken(world, client)).toEqual(['-2:0', '1:0'])
      expect(next.revalidated).toEqual([client.sessionId])
    }))

  test('a connecting client waits for the next leader, with a new or an existing session', () =>
    withServing(async world => {
      const { client } = await settled(world)
      const { sessionId, password } = client
      world.server.suspend('the leader is gone')
      const fresh = world.session()
      const back = world.session({ sessionId, password })
      await world.sleep(300)
      world.follow({ auto: true })
      expect((await fresh).sessionId).toBeGreaterThan(sessionId)
      expect((await back).sessionId).toBe(sessionId)
      expect(await taken(world, client)).toEqual(['closed'])
    }))

  test('clients that connect to a newly started server wait until it has its first leader', () =>
    withServing(async world => {
      const asking = world.session()
      await world.sleep(300)
      world.follow({ auto: true })
      expect((await asking).sessionId).not.toBe(0n)
    }))

  test('a revalidation that the old leader did not answer is sent to the new leader', () =>
    withServing(async world => {
      const { client } = await settled(world)
      const { sessionId, password } = client
      world.server.suspend('the leader is gone')
      world.follow({ verdict: () => undefined })
      const back = world.session({ sessionId, password })
      await world.sleep(300)
      world.server.suspend('that one is gone too')
      const next = world.follow()
      expect((await back).sessionId).toBe(sessionId)
      expect(next.revalidated).toEqual([sessionId])
    }))
})

describe('a client that may have moved to another server', () => {
  const claim = (world: ServingWorld, client: RawClient): void =>
    world.elsewhere(OpCode.createSession, { timeOut: 10_000 }, client.sessionId, 0)

  test('a write closes the connection if a txn has shown that its session moved to another connection, with or without a leader', () =>
    withServing(async world => {
      const { client } = await settled(world)
      world.follow({ auto: true })
      const other = await world.session()
      claim(world, client)
      client.send(OpCode.create, createBody('/a'), 8)
      expect(await taken(world, client)).toEqual(['closed'])
      world.server.suspend('the leader is gone')
      other.send(OpCode.create, createBody('/a'), 8)
      await world.sleep(100)
      claim(world, other)
      const next = world.follow({ auto: true })
      expect(await taken(world, other)).toEqual(['closed'])
      expect([next.submitted, next.revalidated]).toEqual([[], []])
    }))

  test('a session that has moved to another connection gets the session timeout that was logged with its latest move', () =>
    withServing(async world => {
      const { client } = await settled(world)
      world.elsewhere(OpCode.createSession, { timeOut: 12_345 }, client.sessionId, 0)
      expect([...world.server.sessions.timeouts().values()]).toEqual([12_345])
    }))

  const doubts: readonly (readonly [string, FollowOptions])[] = [
    ['if a Java server may have led an epoch that this server missed', { missed: 'served' }],
    ['if the new leader does not log session moves', { java: true }],
  ]
  test.each(doubts)(
    'after an election, both idle and active clients are disconnected %s',
    (_name, options) =>
      withServing(async world => {
        const { client } = await settled(world)
        world.follow({ auto: true })
        const idle = await world.session()
        world.server.suspend('the leader is gone')
        client.send(OpCode.create, createBody('/a'), 8)
        await world.sleep(100)
        const next = world.follow({ ...options, auto: true })
        expect(await taken(world, client)).toEqual(['closed'])
        expect(await taken(world, idle, 0)).toEqual(['closed'])
        expect([next.submitted, next.revalidated]).toEqual([[], []])
      }),
  )

  test('a client stays connected if its server missed an epoch, provided that no leader served clients in that epoch', () =>
    withServing(async world => {
      const { client } = await settled(world)
      world.server.suspend('the leader is gone')
      client.send(OpCode.exists, readBody('/a'), 8)
      await world.sleep(100)
      world.follow({ missed: 'not served' })
      expect(await taken(world, client)).toEqual(['8:-101'])
    }))

  test('a client is disconnected after an election if the previous leader did not log a txn when a session moved to another connection', () =>
    withServing(async world => {
      await settled(world)
      world.follow({ auto: true, java: true })
      const client = await world.session()
      world.server.suspend('the leader is gone')
      world.follow()
      expect(await taken(world, client)).toEqual(['closed'])
    }))

  test('a client stays connected if its server follows the same leader again after an election', () =>
    withServing(async world => {
      const { client, role } = await settled(world)
      world.server.suspend('the link broke')
      world.server.serve(role)
      client.send(OpCode.exists, readBody('/a'), 8)
      expect(await taken(world, client)).toEqual(['8:-101'])
    }))
})

describe('a request that is in progress when the leader is lost', () => {
  test('a pending write is answered on the same connection if the new leader has its txn', () =>
    withServing(async world => {
      const { client, role } = await settled(world)
      client.send(OpCode.create, createBody('/a'), 8)
      client.send(OpCode.exists, readBody('/a'), 9)
      await world.sleep(100)
      world.server.suspend('the leader is gone')
      const request = role.submitted.at(-1)
      if (request !== undefined) world.deliver(world.txnOf(request))
      client.send(OpCode.exists, readBody('/b'), 10)
      expect(await taken(world, client)).toEqual([])
      world.follow()
      expect(await taken(world, client)).toEqual(['8:0', '9:0', '10:-101'])
    }))

  test('if the new leader lacks a pending write, the client is disconnected and the write is never resent', () =>
    withServing(async world => {
      const { client, role } = await settled(world)
      client.send(OpCode.create, createBody('/a'), 8)
      client.send(OpCode.create, createBody('/b'), 9)
      client.send(OpCode.exists, readBody('/b'), 10)
      await world.sleep(100)
      world.server.suspend('the leader is gone')
      const [request] = role.submitted.slice(-2)
      if (request !== undefined) world.deliver(world.txnOf(request))
      const next = world.follow({ auto: true })
      // The client still gets the reply to the write whose outcome is known.
      expect(await taken(world, client)).toEqual(['8:0', 'closed'])
      expect([next.submitted, world.server.status().outstandingCount]).toEqual([[], 0])
    }))

  test('a client with a pending sync is disconnected when the leader changes', () =>
    withServing(async world => {
      const { client } = await settled(world)
      client.send(OpCode.sync, encode(jute.PathRequest, { path: '/' }), 8)
      await world.sleep(100)
      world.server.suspend('the leader is gone')
      world.follow()
      expect(await taken(world, client)).toEqual(['closed'])
    }))

  test('if the new leader lacks a pending createSession, the client is disconnected and no session remains', () =>
    withServing(async world => {
      const role = world.follow()
      const asking = world.session()
      await world.sleep(100)
      expect(role.submitted.length).toBe(1)
      world.server.suspend('the leader is gone')
      world.follow()
      expect((await asking).closed).toBe(true)
      expect(world.server.sessions.size).toBe(0)
    }))

  test('a client gets its session if the new leader has the pending createSession txn', () =>
    withServing(async world => {
      const role = world.follow()
      const asking = world.session()
      await world.sleep(100)
      world.server.suspend('the leader is gone')
      const [request] = role.submitted
      if (request !== undefined) world.deliver(world.txnOf(request))
      world.follow()
      expect((await asking).sessionId).not.toBe(0n)
    }))

  test('a former leader answers a pending write of its own client once the new leader has committed it', () =>
    withServing(async world => {
      world.lead(2 ** 32, request => {
        if (request.type === OpCode.createSession) world.commit(request)
      })
      const client = await world.session()
      client.send(OpCode.create, createBody('/a'), 1)
      await world.sleep(100)
      world.server.suspend('it lost its quorum')
      world.lastZxid = 2 ** 32 + 1
      world.elsewhere(OpCode.create, createRecord('/a'), client.sessionId, 1)
      world.follow()
      expect(await taken(world, client)).toEqual(['1:0'])
    }))
})

describe('limits for connections that stay open during an election', () => {
  test('during an election, the server keeps a waiting client connected for one second, or for a third of its session timeout if that is less', () =>
    withServing(async world => {
      const { client } = await settled(world, 10_000)
      world.follow({ auto: true })
      const short = await world.session({ timeoutMs: 2400 })
      world.server.suspend('the leader is gone')
      await world.sleep(3000)
      // The timeout starts only with the first request.
      expect([client.closed, short.closed]).toEqual([false, false])
      for (const each of [client, short]) each.send(OpCode.ping, undefined, Xid.ping)
      await world.sleep(750)
      expect([client.closed, short.closed]).toEqual([false, false])
      await world.sleep(100)
      expect([client.closed, short.closed]).toEqual([false, true])
      await world.sleep(200)
      expect(client.closed).toBe(true)
    }))

  test('a client that connects during an election is disconnected if the election takes longer than the server lets clients wait', () =>
    withServing(async world => {
      const asking = world.session()
      await world.sleep(900)
      expect((await asking).closed).toBe(true)
    }))

  test('if a client has a pending write when the leader is lost, its time limit for waiting for a new leader starts at that moment', () =>
    withServing(async world => {
      const { client } = await settled(world)
      client.send(OpCode.create, createBody('/a'), 8)
      await world.sleep(100)
      world.server.suspend('the leader is gone')
      expect(await taken(world, client, 990)).toEqual([])
      expect(await taken(world, client, 50)).toEqual(['closed'])
    }))

  test('holdRequestsMax limits how many requests of all connections together may wait for a new leader', () =>
    withServing(
      async world => {
        const { client } = await settled(world)
        world.follow({ auto: true })
        const other = await world.session()
        world.server.suspend('the leader is gone')
        // Send the requests in one write, because a held connection is paused after its first
        // input.
        const six = [1, 2, 3, 4, 5, 6].map(xid => requestFrame(OpCode.exists, readBody('/a'), xid))
        client.raw(Buffer.concat(six))
        await world.sleep(100)
        other.raw(Buffer.concat(six))
        await world.sleep(100)
        expect([client.closed, other.closed]).toEqual([false, true])
        world.follow()
        expect(await taken(world, client)).toHaveLength(6)
      },
      { config: 'baton.server.holdRequestsMax=10' },
    ))

  test('holdBytesMax limits how many bytes of requests may wait for a new leader', () =>
    withServing(
      async world => {
        const { client } = await settled(world)
        world.server.suspend('the leader is gone')
        client.send(OpCode.exists, readBody('/a'.padEnd(3000, 'a')), 1)
        await world.sleep(100)
        expect(client.closed).toBe(true)
      },
      { config: 'baton.server.holdBytesMax=2048' },
    ))

  test('with holdThroughElection=false, a server closes and refuses client connections during an election', () =>
    withServing(
      async world => {
        const { client } = await settled(world)
        world.server.suspend('the leader is gone')
        expect(await taken(world, client, 10)).toEqual(['closed'])
        expect((await world.session()).sessionId).toBe(0n)
        world.follow({ auto: true })
        expect((await world.session()).sessionId).not.toBe(0n)
      },
      { config: 'baton.server.holdThroughElection=false' },
    ))
})
