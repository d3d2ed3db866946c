import * as jute from '@baton/jute'
import { CreateMode, ErrorCode, OpCode } from '@baton/jute'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  create,
  multi,
  path,
  PipelineWorld,
  read,
  remove,
  setData,
  type FakeCnxn,
  type Sent,
} from '../../../test/support/pipeline-world.ts'
import { statOf } from '../../../test/tree/txn-maker.ts'

const open = jute.OPEN_ACL_UNSAFE
const readOnly = jute.READ_ACL_UNSAFE

describe('create', () => {
  test.each<[string, number, number, string]>([
    ['/zz/../b', 0, ErrorCode.noNode, 'the parent is looked up before the path is validated'],
    ['zz', 0, ErrorCode.badArguments, 'the path has no leading slash'],
    ['', 0, ErrorCode.badArguments, 'the path is empty'],
    ['/', 0, ErrorCode.nodeExists, 'the root always exists'],
    ['/a\0b', 0, ErrorCode.badArguments, 'the path contains a NUL character'],
    ['/a/', 0, ErrorCode.noNode, 'the trailing slash makes the missing znode /a the parent'],
    ['/./x', 0, ErrorCode.noNode, 'the parent "/." does not exist'],
    ['/..', 0, ErrorCode.badArguments, 'a znode may not be named ".."'],
    ['/ok', 9, ErrorCode.badArguments, 'the flags are unknown'],
    [
      '/ok',
      CreateMode.persistentWithTtl,
      ErrorCode.unimplemented,
      'a TTL needs extendedTypesEnabled',
    ],
  ])('a create of %j with flags %d returns the code %d: %s', (name, flags, code) => {
    const world = new PipelineWorld()
    expect(world.create(world.cnxn(), name, flags)).toBe(code)
  })

  test('the number of a sequential znode is the count of all earlier creates under its parent', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.create(a, '/p')
    world.create(a, '/p/plain')
    world.call(a, OpCode.delete, remove('/p/plain'))
    const sequential = CreateMode.persistentSequential
    expect(world.create(a, '/p/s', sequential)).toBe('/p/s0000000001')
    expect(world.create(a, '/p/', sequential)).toBe('/p/0000000002')
  })

  test('the sequence counter stays at its limit, as in ZooKeeper 3.9', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.create(a, '/p')
    const header = { clientId: 0n, cxid: 0, zxid: 3, time: 0, type: OpCode.create }
    const body = {
      path: '/p/x',
      data: null,
      acl: open,
      ephemeral: false,
      parentCVersion: 2 ** 31 - 1,
    }
    world.tree.processTxn({ ...header, zxid: world.tree.lastProcessedZxid }, { type: 1, body })
    const sequential = CreateMode.persistentSequential
    expect(world.create(a, '/p/s', sequential)).toBe('/p/s2147483647')
    expect(world.create(a, '/p/s', sequential)).toBe(ErrorCode.nodeExists)
    expect(world.create(a, '/p/t', sequential)).toBe('/p/t2147483647')
  })

  test('a create under an ephemeral znode is refused', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.create(a, '/e', CreateMode.ephemeral)
    expect(world.create(a, '/e/x')).toBe(ErrorCode.noChildrenForEphemerals)
  })

  test('if a create request has several faults, an invalid ACL takes precedence over a missing parent, and a missing permission over an invalid name', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    expect(world.create(a, '/none/x', 0, [])).toBe(ErrorCode.invalidACL)
    expect(world.create(a, '/x', 0, null)).toBe(ErrorCode.invalidACL)
    world.create(a, '/r', 0, readOnly)
    expect(world.create(a, '/r/..')).toBe(ErrorCode.noAuth)
  })

  test('creating a TTL znode needs extendedTypesEnabled, the operation createTTL and a valid TTL', () => {
    const world = new PipelineWorld({ extendedTypes: true })
    const a = world.cnxn()
    const flags = CreateMode.persistentWithTtl
    const ttl = (name: string, ttlMs: number) =>
      world.call(
        a,
        OpCode.createTTL,
        jute.encode(jute.CreateTTLRequest, {
          path: name,
          data: null,
          acl: open,
          flags,
          ttl: ttlMs,
        }),
      ).err
    expect(ttl('/t', 1000)).toBe(ErrorCode.ok)
    expect(world.tree.get('/t')?.kind).toBe('ttl')
    expect(ttl('/u', 0)).toBe(ErrorCode.badArguments)
    expect(ttl('/u', 2 ** 40)).toBe(ErrorCode.badArguments)
    expect(world.create(a, '/u', flags)).toBe(ErrorCode.badArguments)
  })
})

describe('delete', () => {
  test('delete checks the permission on the parent before it checks that the znode exists', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.create(a, '/r', 0, readOnly)
    expect(world.call(a, OpCode.delete, remove('/r/none')).err).toBe(ErrorCode.noAuth)
  })

  test.each(['', '/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config', 'zz'])(
    'a delete of the path %j is refused with badArguments',
    name => {
      const world = new PipelineWorld()
      const reply = world.call(world.cnxn(), OpCode.delete, remove(name))
      expect(reply.err).toBe(ErrorCode.badArguments)
    },
  )

  test('a delete is refused if the znode has a child whose create is proposed but not yet applied', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.create(a, '/p')
    world.request(a, 1, OpCode.create, create('/p/c'))
    world.request(a, 2, OpCode.delete, remove('/p'))
    world.request(a, 3, OpCode.delete, remove('/p/c'))
    world.request(a, 4, OpCode.delete, remove('/p'))
    world.sync()
    expect(a.words()).toEqual(['1:0', '2:-111', '3:0', '4:0'])
  })

  test("the server's deletion of a container spares a persistent znode that has replaced it", () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.call(a, OpCode.createContainer, create('/box', 4))
    world.request(a, 1, OpCode.delete, remove('/box'))
    world.request(a, 2, OpCode.create, create('/box'))
    world.pipeline.deleteContainer('/box', world.time())
    world.sync()
    expect(world.tree.get('/box')?.kind).toBe('persistent')
  })

  test('a client needs the same permission for deleteContainer as for a normal delete', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.create(a, '/r')
    world.create(a, '/r/c')
    const setAcl = { path: '/r', acl: readOnly, version: -1 }
    world.call(a, OpCode.setACL, jute.encode(jute.SetACLRequest, setAcl))
    expect(world.call(a, OpCode.deleteContainer, path('/r/c')).err).toBe(ErrorCode.noAuth)
  })
})

describe('a multi is parsed as in ZooKeeper', () => {
  const createPart = (flags: number, acl: readonly jute.ACL[] | null = open) =>
    ({ type: OpCode.create, body: { path: '/m', data: null, acl, flags } }) as const

  test.each([
    ['a create with unknown flags', createPart(9)],
    ['a create with a TTL flag but no TTL', createPart(CreateMode.persistentWithTtl)],
    ['a create without an ACL list', createPart(0, null)],
    ['a read operation', { type: OpCode.getData, body: { path: '/m', watch: false } }],
  ] as const)(
    '%s fails the whole multi with marshallingError, even after a failing part',
    (_, spoiler) => {
      const world = new PipelineWorld()
      const a = world.cnxn()
      const failing = { type: OpCode.delete, body: { path: '/none', version: -1 } } as const
      const reply = world.call(a, OpCode.multi, multi(failing, spoiler))
      expect(reply.err).toBe(ErrorCode.marshallingError)
    },
  )

  test('a create with the container flag creates a container', () => {
    const world = new PipelineWorld()
    const a = world.cnxn()
    world.call(a, OpCode.multi, multi(createPart(CreateMode.container)))
    expect(world.tree.get('/m')?.kind).toBe('container')
  })

  test('a createTTL whose create mode has no TTL is treated as a plain create inside a multi, but is refused outside a multi', () => {
    const world = new PipelineWorld({ extendedTypes: true })
    const a = world.cnxn()
    const body = { path: '/m', data: null, acl: open, flags: 0, ttl: 5 }
    const alone = world.call(a, OpCode.createTTL, jute.encode(jute.CreateTTLRequest, body))
    expect(alone.err).toBe(ErrorCode.badArguments)
    world.call(a, OpCode.multi, multi({ type: OpCode.createTTL, body }))
    expect(world.tree.get('/m')?.kind).toBe('persistent')
  })
})

test('with skipACL=yes, no ACL restricts any client', () => {
  const world = new PipelineWorld({ skipAcl: true })
  const a = world.cnxn()
  world.create(a, '/r', 0, [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }])
  expect(world.create(a, '/r/x')).toBe('/r/x')
  expect(world.call(a, OpCode.getData, read('/r')).err).toBe(ErrorCode.ok)
})

/** One write of a random script: its session, its operation and its path. */
interface Step {
  readonly session: number
  readonly type: number
  readonly body: Buffer
  readonly sync: boolean
}

const names = fc.constantFrom('/a', '/b', '/a/x', '/a/y', '/a/x/z', '/none/q')
const versions = fc.constantFrom(-1, -1, 0, 1, 2)
const flags = fc.constantFrom(0, 0, CreateMode.ephemeral, CreateMode.persistentSequential)
const part: fc.Arbitrary<jute.MultiRequestOp> = fc.oneof(
  fc
    .record({ path: names, flags })
    .map(made => ({ type: OpCode.create, body: { ...made, data: null, acl: open } }) as const),
  fc
    .record({ path: names, version: versions })
    .map(body => ({ type: OpCode.delete, body }) as const),
  fc
    .record({ path: names, version: versions })
    .map(body => ({ type: OpCode.check, body }) as const),
)
const write: fc.Arbitrary<readonly [number, Buffer]> = fc.oneof(
  fc.tuple(names, flags).map(([name, flag]) => [OpCode.create2, create(name, flag)] as const),
  fc.tuple(names, versions).map(([name, v]) => [OpCode.delete, remove(name, v)] as const),
  fc.tuple(names, versions).map(([name, v]) => [OpCode.setData, setData(name, 'd', v)] as const),
  fc.array(part, { maxLength: 4 }).map(parts => [OpCode.multi, multi(...parts)] as const),
)
const script: fc.Arbitrary<Step[]> = fc.array(
  fc
    .record({ session: fc.nat(2), write, sync: fc.boolean() })
    .map(({ session, write: [type, body], sync }) => ({ session, type, body, sync })),
  { maxLength: 40 },
)

function play(steps: readonly Step[], syncAlways: boolean): { sent: Sent[][]; tree: unknown } {
  const world = new PipelineWorld()
  const cnxns: FakeCnxn[] = [world.cnxn(), world.cnxn(), world.cnxn()]
  steps.forEach((step, at) => {
    const cnxn = cnxns[step.session]
    if (cnxn === undefined) return
    world.request(cnxn, at, step.type, step.body)
    if (step.sync || syncAlways) world.sync()
  })
  const [leaver] = cnxns
  if (leaver !== undefined) world.request(leaver, 1000, OpCode.closeSession)
  world.sync()
  const paths = ['/', '/a', '/b', '/a/x', '/a/y', '/a/x/z']
  const tree = paths.map(name => world.tree.get(name)).map(node => node && statOf(node))
  return { sent: cnxns.map(cnxn => cnxn.take().map(timeless)), tree }
}

/** Removes the zxid from a reply, because it depends on how the writes were batched. */
function timeless(sent: Sent): Sent {
  return sent.kind === 'reply' ? { ...sent, zxid: 0 } : sent
}

test('writes have the same results whether earlier writes are only proposed or already applied', () => {
  fc.assert(
    fc.property(script, steps => {
      expect(play(steps, false)).toEqual(play(steps, true))
    }),
  )
})
