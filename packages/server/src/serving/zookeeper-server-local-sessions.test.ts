import * as jute from '@baton/jute'
import { encode, ErrorCode, OpCode, Xid } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { sessionPassword } from '../core/tree/session-tracker.ts'
import { READ_ONLY_ROLE } from '../core/requests/serving-role.ts'
import {
  createBody,
  createRecord,
  readBody,
  withServing,
} from '../../test/support/serving-world.ts'

const LOCAL = 'localSessionsEnabled=true'
const UPGRADING = `${LOCAL}\nlocalSessionsUpgradingEnabled=true`
const EPHEMERAL = 1

describe('a local session', () => {
  test('a local session is created without a txn, and its client can write', () =>
    withServing(
      async world => {
        const role = world.follow({ auto: true })
        const client = await world.session()
        expect(client.sessionId).not.toBe(0n)
        expect([role.submitted.length, world.server.sessions.size]).toEqual([0, 0])
        expect(await client.call(OpCode.create, createBody('/a'))).toMatchObject({ err: 0 })
        expect(await client.call(OpCode.exists, readBody('/a'))).toMatchObject({ err: 0 })
        expect(world.server.takeTouched()).toEqual([])
      },
      { config: LOCAL },
    ))

  test('a request of a local session to create an ephemeral znode is refused, even in a multi, and the error is sent in request order', () =>
    withServing(
      async world => {
        const role = world.follow()
        const client = await world.session()
        const ephemeral = { type: OpCode.create, body: createRecord('/e', EPHEMERAL) } as const
        client.send(OpCode.create, createBody('/a'), 1)
        client.send(OpCode.create2, createBody('/e', EPHEMERAL), 2)
        client.send(OpCode.multi, encode(jute.MultiRequest, [ephemeral]), 3)
        await world.sleep(100)
        expect(client.pendingCount).toBe(0)
        const [request] = role.submitted
        if (request !== undefined) world.answer(request)
        expect(await client.reply()).toMatchObject({ xid: 1, err: 0 })
        const err = ErrorCode.ephemeralOnLocalSession
        expect(await client.reply()).toMatchObject({ xid: 2, err })
        expect(await client.reply()).toMatchObject({ xid: 3, err })
        expect(role.submitted.length).toBe(1)
      },
      { config: LOCAL },
    ))

  test('if upgrades are enabled, a local session becomes global before it creates its first ephemeral znode', () =>
    withServing(
      async world => {
        const role = world.follow({ auto: true })
        const client = await world.session({ timeoutMs: 6000 })
        const made = await client.call(OpCode.create, createBody('/e', EPHEMERAL))
        expect(made).toMatchObject({ err: 0 })
        const types = role.submitted.map(({ type }) => type)
        expect(types).toEqual([OpCode.createSession, OpCode.create])
        expect(world.server.sessions.timeouts()).toEqual(new Map([[client.sessionId, 6000]]))
        await client.call(OpCode.ping, undefined, Xid.ping)
        expect(world.server.takeTouched()).toHaveLength(1)
        expect(await client.call(OpCode.create, createBody('/f', EPHEMERAL))).toMatchObject({
          err: 0,
        })
        expect(role.submitted).toHaveLength(3)
        await client.call(OpCode.closeSession)
        expect(world.server.tree.get('/e')).toBeUndefined()
      },
      { config: UPGRADING },
    ))

  test('a local session is closed or expired by its own server, without a txn', () =>
    withServing(
      async world => {
        const role = world.follow({ auto: true })
        const client = await world.session()
        expect(await client.call(OpCode.closeSession)).toMatchObject({ err: 0 })
        await client.whenClosed()
        const silent = await world.session({ timeoutMs: 4000 })
        await world.sleep(6000)
        expect(silent.closed).toBe(true)
        expect(role.submitted).toEqual([])
        const { sessionId, password } = silent
        role.verdict = () => false
        expect((await world.session({ sessionId, password })).sessionId).toBe(0n)
      },
      { config: LOCAL },
    ))

  test('a local session can be resumed on its own server, and survives an election', () =>
    withServing(
      async world => {
        const role = world.follow({ auto: true })
        const client = await world.session()
        const { sessionId, password } = client
        const back = await world.session({ sessionId, password })
        expect([back.sessionId, role.revalidated]).toEqual([sessionId, []])
        await client.whenClosed()
        world.server.suspend('the leader is gone')
        back.send(OpCode.create, createBody('/a'), 4)
        await world.sleep(100)
        const next = world.follow({ auto: true })
        expect(await back.reply()).toMatchObject({ xid: 4, err: 0 })
        expect(next.revalidated).toEqual([])
      },
      { config: LOCAL },
    ))

  test('the leader accepts writes from a local session of another server, but refuses to create ephemeral znodes for that session', () =>
    withServing(
      async world => {
        const leader = world.lead(2 ** 32, request => world.commit(request))
        const asked = { learner: {}, cxid: 1, ids: [], type: OpCode.create }
        const theirs = 2n << 56n
        const submit = (sessionId: bigint, path: string, flags = 0): void => {
          leader.submitRemote({ ...asked, sessionId, body: createBody(path, flags) })
        }
        submit(theirs, '/a')
        submit(theirs, '/e', EPHEMERAL)
        // This session id belongs to this server, which does not know it.
        submit(1n << 56n, '/b')
        const { tree } = world.server
        const made = ['/a', '/e', '/b'].map(path => tree.get(path) !== undefined)
        expect(made).toEqual([true, false, false])
      },
      { config: LOCAL },
    ))
})

describe('a read-only server', () => {
  test('a read-only server serves reads to clients that allow read-only mode, and refuses writes and syncs', () =>
    withServing(async world => {
      world.follow()
      world.elsewhere(OpCode.create, createRecord('/a'))
      world.server.suspend('the quorum is lost')
      world.server.serve(READ_ONLY_ROLE)
      expect((await world.session()).closed).toBe(true)
      const client = await world.session({ readOnly: true })
      expect([client.readOnly, client.sessionId !== 0n]).toEqual([true, true])
      expect(await client.call(OpCode.getData, readBody('/a'))).toMatchObject({ err: 0 })
      const err = ErrorCode.notReadOnly
      expect(await client.call(OpCode.create, createBody('/b'))).toMatchObject({ err })
      const path = encode(jute.PathRequest, { path: '/' })
      expect(await client.call(OpCode.sync, path)).toMatchObject({ err })
      expect(await client.call(OpCode.multi, Buffer.alloc(3))).toMatchObject({ err })
      expect(await client.call(OpCode.closeSession)).toMatchObject({ err: 0 })
      await client.whenClosed()
    }))

  test('a read-only server never tells a reconnecting client that its session has expired', () =>
    withServing(async world => {
      world.follow()
      world.elsewhere(OpCode.createSession, { timeOut: 8000 }, 5n)
      world.server.suspend('the quorum is lost')
      world.server.serve(READ_ONLY_ROLE)
      for (const sessionId of [5n, 6n]) {
        const client = await world.open()
        const password = sessionPassword(sessionId)
        const length = await client.connect({ sessionId, password, readOnly: true })
        expect(length, 'closed without an answer').toBe(0)
      }
      expect(world.server.sessions.size).toBe(1)
    }))

  test('a server closes all client connections when it enters read-only mode and when it leaves it', () =>
    withServing(async world => {
      world.follow({ auto: true })
      const client = await world.session({ readOnly: true })
      world.server.suspend('the quorum is lost')
      world.server.serve(READ_ONLY_ROLE)
      await client.whenClosed()
      const reader = await world.session({ readOnly: true })
      world.server.suspend('there is a quorum')
      await reader.whenClosed()
      const role = world.follow({ auto: true })
      role.verdict = () => false
      const { sessionId, password } = reader
      expect((await world.session({ sessionId, password })).sessionId).toBe(0n)
      expect((await world.session({ readOnly: true })).readOnly).toBe(false)
    }))
})
