import * as jute from '@baton/jute'
import { encode, ErrorCode, OpCode, Xid } from '@baton/jute'
import { expect, test } from 'vitest'
import type { Request } from '../core/requests/request.ts'
import { sessionPassword } from '../core/tree/session-tracker.ts'
import {
  createBody,
  createRecord,
  readBody,
  withServing,
} from '../../test/support/serving-world.ts'
import type { RawClient } from '../../test/support/raw-client.ts'
import { settled, taken } from '../../test/support/held-client.ts'

const TIMEOUT = { timeOut: 8000 }

function isExpired({ sessionId, timeoutMs }: RawClient): boolean {
  return sessionId === 0n && timeoutMs === 0
}

test('a follower forwards createSession to the leader, and grants the session when the txn is committed', () =>
  withServing(async world => {
    const role = world.follow()
    const asking = world.session({ timeoutMs: 5000 })
    await world.sleep(100)
    const [request] = role.submitted
    expect(request).toMatchObject({ type: OpCode.createSession, record: { timeOut: 5000 }, xid: 0 })
    expect(world.server.sessions.timeouts().size).toBe(0)
    if (request !== undefined) world.answer(request)
    const client = await asking
    expect(client.sessionId >> 56n).toBe(1n)
    expect(world.server.sessions.timeouts()).toEqual(new Map([[client.sessionId, 5000]]))
  }))

test('a follower adds and removes the sessions of other servers when it applies their txns', () =>
  withServing(async world => {
    world.follow()
    world.elsewhere(OpCode.createSession, TIMEOUT, 5n)
    world.elsewhere(OpCode.create, createRecord('/e', 1), 5n)
    expect(world.server.sessions.timeouts()).toEqual(new Map([[5n, 8000]]))
    expect(world.server.tree.ephemerals(5n)).toEqual(['/e'])
    world.elsewhere(OpCode.closeSession, undefined, 5n)
    expect(world.server.sessions.size).toBe(0)
    expect(world.server.tree.get('/e')).toBeUndefined()
  }))

test('a follower matches a forwarded write with its txn by session id and cxid, and answers the requests of a session in order', () =>
  withServing(async world => {
    const role = world.follow({ auto: true })
    const client = await world.session()
    role.onSubmit = () => {}
    client.send(OpCode.create, createBody('/a'), 5)
    client.send(OpCode.exists, readBody('/a'), 6)
    await world.sleep(50)
    // Two txns with the same cxid: one of another session, and one that this session sent earlier.
    world.elsewhere(OpCode.create, createRecord('/b'), 99n, 5)
    world.elsewhere(OpCode.setData, { path: '/b', data: null, version: -1 }, client.sessionId, 5)
    world.elsewhere(OpCode.create, createRecord('/c'), client.sessionId, 4)
    expect(world.server.status().outstandingCount).toBe(2)
    const request = role.submitted.at(-1)
    if (request !== undefined) world.answer(request)
    expect(await client.reply()).toMatchObject({ xid: 5, err: 0, zxid: world.lastZxid })
    expect(await client.reply()).toMatchObject({ xid: 6, err: 0 })
  }))

test('a reconnecting client is answered only after the leader has revalidated its session', () =>
  withServing(async world => {
    const role = world.follow()
    world.elsewhere(OpCode.createSession, TIMEOUT, 5n)
    role.verdict = () => undefined
    const client = await world.open()
    let answered = false
    const password = sessionPassword(5n)
    const asking = client.connect({ sessionId: 5n, password }).then(() => (answered = true))
    await world.sleep(500)
    expect([answered, role.revalidated]).toEqual([false, [5n]])
    world.server.onRevalidated(5n, true)
    world.server.endTurn()
    await asking
    expect(client.sessionId).toBe(5n)
    role.verdict = () => false
    const late = await world.session({ sessionId: 6n, password: sessionPassword(6n) })
    expect(isExpired(late)).toBe(true)
  }))

test('resuming a session on a new connection closes the old connection', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const first = await world.session()
    const { sessionId, password } = first
    const second = await world.session({ sessionId, password })
    expect(second.sessionId).toBe(sessionId)
    await first.whenClosed()
    expect(await second.call(OpCode.create, createBody('/a'))).toMatchObject({ err: 0 })
  }))

test('a session can be resumed before its createSession txn has reached this server', () =>
  withServing(async world => {
    world.follow()
    const client = await world.session({ sessionId: 9n, password: sessionPassword(9n) })
    expect(client.sessionId).toBe(9n)
    expect(world.server.sessions.timeouts().size).toBe(0)
    world.elsewhere(OpCode.createSession, TIMEOUT, 9n)
    expect([...world.server.sessions.timeouts().keys()]).toEqual([9n])
    expect(await client.call(OpCode.ping, undefined, Xid.ping)).toMatchObject({ err: 0 })
  }))

test('a follower expires no session, and reports the active sessions to its leader', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const client = await world.session({ timeoutMs: 4000 })
    world.elsewhere(OpCode.createSession, TIMEOUT, 5n)
    world.server.takeTouched()
    await world.sleep(30_000)
    expect(world.server.sessions.size).toBe(2)
    expect(world.server.takeTouched()).toEqual([])
    await client.call(OpCode.ping, undefined, Xid.ping)
    await client.call(OpCode.ping, undefined, Xid.ping)
    const touched = [{ sessionId: client.sessionId, timeoutMs: 4000 }]
    expect(world.server.takeTouched()).toEqual(touched)
    expect(world.server.takeTouched()).toEqual([])
  }))

test('a new leader gives every session its full timeout before it expires it', () =>
  withServing(
    async world => {
      await world.sleep(30_000)
      const ended = []
      world.lastZxid = 3 * 2 ** 32
      const leader = world.lead(world.lastZxid, request => void ended.push(request))
      await world.sleep(3900)
      expect(ended).toEqual([])
      leader.touch(8n, 4000)
      await world.sleep(2100)
      expect(ended.map(({ sessionId }) => sessionId)).toEqual([7n])
      world.commit(ended[0])
      expect(world.server.sessions.get(7n)).toBeUndefined()
      await world.sleep(4000)
      expect(ended.map(({ sessionId }) => sessionId)).toEqual([7n, 8n])
    },
    { sessions: new Map([[7n, 4000], [8n, 4000]]) }, // prettier-ignore
  ))

test('uncommitted session changes are discarded when the leader loses its role', () =>
  withServing(
    async world => {
      const leader = world.lead(2 ** 32, () => {})
      const learner = {}
      const body = encode(jute.CreateSessionTxn, TIMEOUT)
      const asked = { learner, cxid: 0, ids: [] }
      leader.submitRemote({ ...asked, sessionId: 50n, type: OpCode.createSession, body })
      leader.submitRemote({
        ...asked,
        sessionId: 7n,
        type: OpCode.closeSession,
        body: Buffer.alloc(0),
      })
      const answers: boolean[] = []
      const asks = { timeoutMs: 8000, keeps: false }
      for (const id of [50n, 7n]) {
        leader.revalidateRemote(learner, id, asks, valid => void answers.push(valid))
      }
      // The first session is not committed yet.
      expect(answers).toEqual([false])
      expect(world.server.sessions.timeouts()).toEqual(new Map([[7n, 4000]]))
      world.server.suspend('it lost its quorum')
      world.follow()
      expect(world.server.sessions.get(50n)).toBeUndefined()
      expect(world.server.sessions.get(7n)?.closing).toBe(false)
    },
    { sessions: new Map([[7n, 4000]]) },
  ))

test('after a client disconnects from the leader, a learner may write for its session only after revalidating it', () =>
  withServing(async world => {
    const prepared: Request[] = []
    const leader = world.lead(2 ** 32, request => {
      prepared.push(request)
      world.commit(request)
    })
    const client = await world.session()
    const { sessionId } = client
    client.close()
    await world.sleep(100)
    const learner = { name: 'which had it before' }
    const write = { learner, sessionId, cxid: 5, type: OpCode.create, ids: [] }
    leader.submitRemote({ ...write, body: createBody('/late') })
    expect(prepared.at(-1)?.txn).toEqual({
      type: OpCode.error,
      body: { err: ErrorCode.sessionMoved },
    })
    const asks = { timeoutMs: 8000, keeps: true }
    leader.revalidateRemote(learner, sessionId, asks, valid => expect(valid).toBe(false))
    // The claim is now a txn, so the learner owns the session and may write.
    leader.revalidateRemote(learner, sessionId, { ...asks, keeps: false }, () => {})
    expect(prepared.at(-1)?.txn?.type).toBe(OpCode.createSession)
    leader.submitRemote({ ...write, body: createBody('/new') })
    expect(prepared.at(-1)?.txn?.type).toBe(OpCode.create)
  }))

test('after its session has moved, a connection to a follower may still read, and is closed at a write or when it is silent', () =>
  withServing(async world => {
    const role = world.follow({ auto: true })
    const [writer, silent] = [await world.session(), await world.session()]
    for (const { sessionId } of [writer, silent]) {
      world.elsewhere(OpCode.createSession, TIMEOUT, sessionId, 0)
    }
    for (let round = 0; round < 3; round++) {
      expect(await writer.call(OpCode.exists, readBody('/'))).toMatchObject({ err: 0 })
      await world.sleep(TIMEOUT.timeOut / 2)
    }
    await silent.whenClosed()
    const before = role.submitted.length
    writer.send(OpCode.create, createBody('/late'))
    expect(await writer.replyOrEnd()).toBeUndefined()
    expect(role.submitted).toHaveLength(before)
  }))

test('after its session has moved, a connection to the leader is closed at its next request, but may still close the session', () =>
  withServing(async world => {
    const leader = world.lead(2 ** 32, request => world.commit(request))
    const [reader, closer] = [await world.session(), await world.session()]
    for (const { sessionId } of [reader, closer]) {
      leader.revalidateRemote({}, sessionId, { timeoutMs: 8000, keeps: false }, () => {})
    }
    await world.sleep(100)
    expect(world.server.status().connectionCount).toBe(2)
    reader.send(OpCode.exists, readBody('/'))
    expect(await reader.replyOrEnd()).toBeUndefined()
    expect(await closer.call(OpCode.closeSession)).toMatchObject({ err: 0 })
    expect([...world.server.sessions.timeouts().keys()]).toEqual([reader.sessionId])
  }))

test('an ACL entry whose scheme and id are null is invalid, and not malformed', () =>
  withServing(async world => {
    world.follow({ auto: true })
    const client = await world.session()
    const writer = new jute.Writer()
    writer.string('/a')
    // No data, one entry with all permissions, a null scheme and id, and no flags.
    for (const value of [0, 1, 31, -1, -1, 0]) writer.int(value)
    const reply = await client.call(OpCode.create, writer.finish())
    expect(reply).toMatchObject({ err: ErrorCode.invalidACL })
  }))

test('a write that is in flight when its session moves does not get the result of the new handle', () =>
  withServing(async world => {
    const { client } = await settled(world)
    const xid = 5
    client.send(OpCode.create, createBody('/old'), xid)
    await world.sleep(100)
    world.elsewhere(OpCode.createSession, TIMEOUT, client.sessionId, 0)
    world.elsewhere(OpCode.create, createRecord('/new'), client.sessionId, xid)
    expect(await taken(world, client)).toEqual(['closed'])
  }))

test('a sync on the old connection is not answered by a failed write of the new handle', () =>
  withServing(async world => {
    const { client, role } = await settled(world)
    world.elsewhere(OpCode.createSession, TIMEOUT, client.sessionId, 0)
    const xid = 5
    client.send(OpCode.sync, encode(jute.PathRequest, { path: '/' }), xid)
    await world.sleep(100)
    world.elsewhere(OpCode.create, createRecord('/no/parent'), client.sessionId, xid)
    expect(await taken(world, client)).toEqual([])
    world.answer(role.submitted.at(-1) as Request)
    expect(await taken(world, client)).toEqual([`${xid}:0`])
  }))

test('a server without a role holds no client while its disk hangs', () =>
  withServing(
    async world => {
      const { client } = await settled(world)
      world.server.suspend('the leader has dropped this server')
      client.send(OpCode.exists, readBody('/'))
      expect(await taken(world, client, 50)).toEqual(['closed'])
    },
    { diskWatch: { isHung: true, isFull: false } },
  ))
