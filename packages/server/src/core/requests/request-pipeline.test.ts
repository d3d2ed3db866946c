import * as jute from '@baton/jute'
import { CreateMode, decode, ErrorCode, OpCode } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import {
  create,
  FakeCnxn,
  multi,
  path,
  PipelineWorld,
  read,
  remove,
  setData,
} from '../../../test/support/pipeline-world.ts'

const open = jute.OPEN_ACL_UNSAFE

function createPart(name: string, flags = 0): jute.MultiRequestOp {
  return { type: OpCode.create, body: { path: name, data: null, acl: open, flags } }
}

describe('order', () => {
  test('a read waits for an uncommitted write of its own session, not of another', () => {
    const world = new PipelineWorld()
    const [a, b] = [world.cnxn(), world.cnxn()]
    world.request(a, 1, OpCode.create, create('/a'))
    world.request(a, 2, OpCode.exists, read('/a'))
    world.request(b, 1, OpCode.exists, read('/a'))
    expect(a.words()).toEqual([])
    expect(b.words()).toEqual(['1:-101'])
    world.sync()
    expect(a.words()).toEqual(['1:0', '2:0'])
  })

  test('a write is not visible to readers before it is synced to disk', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.request(a, 1, OpCode.create, create('/a'))
    expect(world.logged.at(-1)?.txn.type).toBe(OpCode.create)
    expect(world.tree.get('/a')).toBeUndefined()
    world.sync()
    expect(world.tree.get('/a')).toBeDefined()
  })

  test('sync waits for writes of other sessions that were proposed before it', () => {
    const world = new PipelineWorld()
    const [a, b] = [world.cnxn(), world.cnxn()]
    world.request(a, 1, OpCode.create, create('/a'))
    world.request(b, 1, OpCode.sync, path('/a'))
    world.request(b, 2, OpCode.exists, read('/a'))
    expect(b.words()).toEqual([])
    world.sync()
    expect(b.words()).toEqual(['1:0', '2:0'])
  })

  test('a malformed write is answered in order and gets no zxid', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.request(a, 1, OpCode.create, create('/a'))
    world.request(a, 2, OpCode.create, Buffer.from([0, 0, 0, 9]))
    world.request(a, 3, OpCode.ping)
    world.sync()
    // The reply to a ping always has the special ping xid.
    expect(a.words()).toEqual(['1:0', '2:-5', '-2:0'])
    expect(world.tree.lastProcessedZxid).toBe(2)
  })

  test('a failed write gets a zxid too, and is logged as an error txn', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    expect(world.call(a, OpCode.delete, remove('/none'))).toMatchObject({ err: -101, zxid: 2 })
    expect(world.logged.at(-1)).toMatchObject({
      header: { zxid: 2, type: OpCode.error },
      txn: { type: OpCode.error, body: { err: -101 } },
    })
  })

  test('an unknown operation is refused with zxid -1 and closes the connection', () => {
    const world = new PipelineWorld()
    for (const type of [
      OpCode.notification,
      OpCode.check,
      99,
      OpCode.error,
      OpCode.createSession,
    ]) {
      const a = world.cnxn()
      world.request(a, 5, type)
      expect(a.take()).toMatchObject([
        { kind: 'reply', xid: 5, zxid: -1, err: ErrorCode.unimplemented },
        { kind: 'closed' },
      ])
    }
  })
})

describe('watches', () => {
  test('a client that triggers its own watch with a write receives the watch event before the reply to the write', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.call(a, OpCode.exists, read('/w', true))
    world.call(a, OpCode.getChildren, read('/', true))
    world.request(a, 1, OpCode.create, create('/w'))
    world.sync()
    expect(a.words()).toEqual(['event 1 /w', 'event 4 /', '1:0'])
  })

  test('a client gets a watch event before any read reply that shows the change', () => {
    const world = new PipelineWorld()
    const [a, b] = [world.cnxn(), world.cnxn()]
    world.create(a, '/w')
    world.call(b, OpCode.getData, read('/w', true))
    world.request(a, 1, OpCode.setData, setData('/w', 'new'))
    world.request(b, 2, OpCode.getData, read('/w'))
    world.sync()
    world.request(b, 3, OpCode.getData, read('/w'))
    expect(b.words()).toEqual(['2:0', 'event 3 /w', '3:0'])
  })

  test('the events that a reconnected client has missed arrive before the reply to setWatches', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.create(a, '/d')
    const body = jute.encode(jute.SetWatches, {
      relativeZxid: 0,
      dataWatches: ['/d'],
      existWatches: ['/none'],
      childWatches: ['/gone'],
    })
    world.request(a, -8, OpCode.setWatches, body)
    expect(a.words()).toEqual(['event 3 /d', 'event 2 /gone', '-8:0'])
  })

  test('exists sets a watch on a missing znode, but getData does not', () => {
    const world = new PipelineWorld()
    const [a, b] = [world.cnxn(), world.cnxn()]
    expect(world.call(a, OpCode.exists, read('/x', true)).err).toBe(ErrorCode.noNode)
    expect(world.call(b, OpCode.getData, read('/x', true)).err).toBe(ErrorCode.noNode)
    world.create(world.cnxn(), '/x')
    expect(a.words()).toEqual(['event 1 /x'])
    expect(b.words()).toEqual([])
  })
})

describe('multi', () => {
  test('a failed multi changes nothing, and its reply has code 0 in the header and the error in the failed operation', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    const body = multi(
      createPart('/a'),
      { type: OpCode.delete, body: { path: '/no', version: -1 } },
      createPart('/b'),
    )
    const reply = world.call(a, OpCode.multi, body)
    expect(reply.err).toBe(ErrorCode.ok)
    expect(decode(jute.MultiResponse, reply.body)).toEqual([
      { type: OpCode.error, body: { err: 0 } },
      { type: OpCode.error, body: { err: ErrorCode.noNode } },
      { type: OpCode.error, body: { err: ErrorCode.runtimeInconsistency } },
    ])
    expect(world.tree.get('/a')).toBeUndefined()
    expect(world.tree.lastProcessedZxid).toBe(2)
  })

  test('each operation of a multi sees the changes of the earlier operations', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    const body = multi(
      createPart('/a'),
      createPart('/a/b'),
      { type: OpCode.setData, body: { path: '/a/b', data: Buffer.from('1'), version: 0 } },
      { type: OpCode.check, body: { path: '/a/b', version: 1 } },
    )
    const reply = world.call(a, OpCode.multi, body)
    expect(decode(jute.MultiResponse, reply.body).map(part => part.type)).toEqual([1, 1, 5, 13])
    expect(world.tree.get('/a/b')?.version).toBe(1)
  })

  test('a failed multi uses up no sequence number, even while other writes are outstanding', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    const seq = CreateMode.persistentSequential
    world.request(a, 1, OpCode.create, create('/s-', seq))
    world.request(a, 2, OpCode.multi, multi(createPart('/s-', seq), createPart('/none/x')))
    world.request(a, 3, OpCode.create, create('/s-', seq))
    world.sync()
    // The root's counter starts at 0, because no txn created the built-in znodes.
    const [first, , third] = a.take()
    const made = [first, third].map(sent =>
      sent?.kind === 'reply' ? decode(jute.CreateResponse, sent.body).path : undefined,
    )
    expect(made).toEqual(['/s-0000000000', '/s-0000000001'])
  })

  test('an empty multi succeeds and gets a zxid, and a multi with a read is refused', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    expect(world.call(a, OpCode.multi, multi())).toMatchObject({ err: 0, zxid: 2 })
    const mixed = multi(createPart('/a'), {
      type: OpCode.getData,
      body: { path: '/', watch: false },
    })
    expect(world.call(a, OpCode.multi, mixed)).toMatchObject({ err: -5, zxid: 3 })
    expect(world.create(a, '/a')).toBe('/a')
  })

  test('multiRead returns a separate result for each read in the request', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    const body = multi(
      { type: OpCode.getChildren, body: { path: '/', watch: false } },
      { type: OpCode.getData, body: { path: '/none', watch: false } },
    )
    const parts = decode(jute.MultiResponse, world.call(a, OpCode.multiRead, body).body)
    expect(parts).toMatchObject([
      { type: OpCode.getChildren, body: { children: ['zookeeper'] } },
      { type: OpCode.error, body: { err: ErrorCode.noNode } },
    ])
  })
})

describe('sessions', () => {
  test('closeSession deletes all ephemeral znodes of the session in one txn, including those not yet committed', () => {
    const world = new PipelineWorld()
    const [a, b] = [world.cnxn(), world.cnxn()]
    world.create(a, '/e1', CreateMode.ephemeral)
    world.request(a, 1, OpCode.create, create('/e2', CreateMode.ephemeral))
    world.request(a, 2, OpCode.delete, remove('/e1'))
    world.request(a, 3, OpCode.closeSession)
    world.request(b, 1, OpCode.create, create('/e2'))
    world.sync()
    expect(a.words()).toEqual(['1:0', '2:0', '3:0', 'closed'])
    expect(b.words()).toEqual(['1:0'])
    expect(world.logged.find(({ txn }) => txn.type === OpCode.closeSession)?.txn.body).toEqual({
      paths2Delete: ['/e2'],
    })
    expect(world.closedSessions).toEqual([a.sessionId])
    expect(world.sessions.get(a.sessionId)).toBeUndefined()
  })

  test('a closeSession txn lists only as many ephemeral znodes as fit into it, but all of them are deleted', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    const paths = Array.from({ length: 10 }, (_, at) => `/${at}${'e'.repeat(994)}`)
    for (const name of paths) world.create(a, name, CreateMode.ephemeral)
    world.call(a, OpCode.closeSession)
    expect(world.logged.at(-1)?.txn.body).toEqual({ paths2Delete: paths.slice(0, 4) })
    expect(paths.filter(name => world.tree.get(name) !== undefined)).toEqual([])
  })

  test('the server closes a connection that sends a write after its session has moved', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    const other = new FakeCnxn(a.session, a.queue)
    a.session.owner = a
    world.request(other, 1, OpCode.create, create('/a'))
    world.sync()
    expect(other.words()).toEqual(['closed'])
  })
})
