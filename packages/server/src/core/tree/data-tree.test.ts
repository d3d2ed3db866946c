import { decode, encode, ErrorCode, OpCode, READ_ACL_UNSAFE } from '@baton/jute'
import { Reader, Stat, Writer } from '@baton/jute'
import type { Id } from '@baton/jute'
import CRC32 from 'crc-32'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { StatPersisted } from '../../../../jute/test/stat-persisted.ts'
import { OWN_SCHEMES } from './acl.ts'
import { DataTree } from './data-tree.ts'
import { DigestSum } from './digest.ts'
import { baseName, parentPath } from './path.ts'
import { CONTAINER_OWNER, type Znode } from './znode.ts'
import { bytes, dump, persistedStatOf, statOf, TxnMaker } from '../../../test/tree/txn-maker.ts'

/** Computes the digest from its definition, by hashing every znode again. */
function digestFromScratch(tree: DataTree): bigint {
  const sum = new DigestSum()
  const visit = (path: string): void => {
    const node = tree.get(path)
    if (node === undefined) throw new Error(`${path} is missing`)
    const stat = encode(StatPersisted, persistedStatOf(node))
    // The order is czxid and mzxid, then pzxid, then the other fields.
    const fields = [stat.subarray(0, 16), stat.subarray(52), stat.subarray(16, 52)]
    const text = Buffer.concat([Buffer.from(node.path), node.data ?? Buffer.alloc(0), ...fields])
    if (!path.startsWith('/zookeeper/')) sum.add(CRC32.buf(text))
    for (const name of node.childNames()) visit(`${path === '/' ? '' : path}/${name}`)
  }
  visit('/')
  return sum.toBigInt()
}

describe('a fresh tree', () => {
  const tree = new DataTree()

  test('a new tree has the same znodes, counts and digest as a new ZooKeeper server', () => {
    expect(tree.nodeCount).toBe(5)
    expect(tree.approximateDataSizeBytes).toBe(44)
    expect(tree.digest.toBigInt()).toBe(0x51c6d660n)
    expect(tree.allChildrenNumber('/')).toBe(3)
    expect(tree.allChildrenNumber('/zookeeper')).toBe(2)
    expect(tree.get('/zookeeper/config')?.acl.list).toEqual(READ_ACL_UNSAFE)
    expect(tree.get('/zookeeper/config')?.aversion).toBe(-1)
    expect(tree.get('')?.id).toBe(tree.get('/')?.id)
  })

  test('a new tree shows the cversion of /zookeeper as -2, as ZooKeeper does', () => {
    expect(statOf(tree.get('/zookeeper')).cversion).toBe(-2)
  })
})

test('the cversion that clients see counts creates and deletes of children, but the stored one counts only creates', () => {
  const maker = new TxnMaker()
  maker.create('/p')
  maker.create('/p/a')
  maker.create('/p/b')
  maker.delete('/p/a')
  maker.setData('/p/b', bytes('x'))
  const node = maker.tree.get('/p')
  expect(statOf(node)).toMatchObject({ cversion: 3, numChildren: 1, pzxid: 4, mzxid: 1 })
  expect(node?.cversion).toBe(2)
})

test("a parent's cversion stays at the largest 32-bit integer, as in ZooKeeper 3.9", () => {
  const maker = new TxnMaker()
  maker.create('/p')
  maker.create('/p/a', null, { parentCVersion: 2_147_483_647 })
  expect(maker.tree.get('/p')?.cversion).toBe(2_147_483_647)
  maker.create('/p/b', null, { parentCVersion: -2_147_483_648 })
  expect(maker.tree.get('/p')?.cversion).toBe(2_147_483_647)
})

test('replaying the log repairs a fuzzy Java snapshot that has a new child under a parent that was deleted earlier', () => {
  const maker = new TxnMaker()
  const tree = new DataTree()
  const caught = (path: string): void => {
    const writer = new Writer()
    maker.tree.get(path)?.writeRecord(writer)
    tree.restore(new Reader(writer.finish()))
  }
  maker.create('/a')
  maker.create('/a/b')
  caught('/a')
  maker.delete('/a/b')
  maker.delete('/a')
  maker.create('/a')
  maker.create('/a/b')
  maker.create('/a/b/c')
  caught('/a/b')
  caught('/a/b/c')
  for (const { header, txn } of maker.made.slice(2)) tree.processTxn(header, txn)
  expect(dump(tree)).toBe(dump(maker.tree))
  expect(tree.nodeCount).toBe(maker.tree.nodeCount)
  // The next snapshot lists the znodes in this order.
  expect([...tree.nodes()].map(({ path }) => path).slice(-3)).toEqual(['/a', '/a/b', '/a/b/c'])
})

test('a znode with null data keeps null, which differs from empty data', () => {
  const maker = new TxnMaker()
  maker.create('/null', null)
  maker.create('/empty', bytes(''))
  const [none, empty] = [maker.tree.get('/null'), maker.tree.get('/empty')]
  expect([none?.data, none?.dataLength]).toEqual([null, 0])
  expect([empty?.data?.length, empty?.dataLength]).toEqual([0, 0])
  const writer = new Writer()
  none?.writeData(writer)
  empty?.writeData(writer)
  expect(writer.finish().toString('hex')).toBe('ffffffff00000000')
  maker.setData('/empty', null)
  expect(maker.tree.get('/empty')?.data).toBeNull()
})

test('the tree copies data, so later changes of the input buffer do not affect it', () => {
  const maker = new TxnMaker()
  const data = bytes('before')
  maker.create('/a', data)
  data.fill(0)
  expect(Buffer.from(maker.tree.get('/a')?.data ?? []).toString()).toBe('before')
})

test('clients see an ephemeralOwner of 0 for container and TTL znodes', () => {
  const maker = new TxnMaker(undefined, { extendedTypes: true })
  const body = { data: null, acl: null, parentCVersion: -1 }
  const created = maker.apply({ type: OpCode.createContainer, body: { ...body, path: '/box' } })
  maker.apply({ type: OpCode.createTTL, body: { ...body, path: '/ttl', ttl: 5000 } })
  const { tree } = maker
  expect([...tree.containers(), ...tree.ttls()]).toEqual(['/box', '/ttl'])
  expect(tree.get('/box')?.ephemeralOwner).toBe(CONTAINER_OWNER)
  expect(BigInt.asUintN(64, tree.get('/ttl')?.ephemeralOwner ?? 0n)).toBe(0xff00_0000_0000_1388n)
  const answered = new Writer()
  created.node?.writeStat(answered)
  expect(decode(Stat, answered.finish()).ephemeralOwner).toBe(0n)
  expect(statOf(tree.get('/ttl')).ephemeralOwner).toBe(0n)
  maker.delete('/box')
  expect([...tree.containers()]).toEqual([])
  const plain = new TxnMaker(undefined, { extendedTypes: false })
  plain.apply({ type: OpCode.createTTL, body: { ...body, path: '/ttl', ttl: 5000 } })
  expect(plain.tree.get('/ttl')?.kind).toBe('ephemeral')
})

test('an ephemeral znode of server 255 is not mistaken for a TTL znode', () => {
  const maker = new TxnMaker(undefined, { extendedTypes: true })
  const session = BigInt.asIntN(64, 0xff00_a3f5_c2b0_0001n)
  maker.create('/lock', null, { session })
  expect([maker.tree.ephemerals(session), [...maker.tree.ttls()]]).toEqual([['/lock'], []])
})

test('closeSession deletes all ephemeral znodes of the session, even those that the txn does not list', () => {
  const maker = new TxnMaker()
  maker.create('/mine', null, { session: 7n })
  maker.create('/mine2', null, { session: 7n })
  maker.create('/other', null, { session: 8n })
  expect(maker.tree.ephemerals(7n)).toEqual(['/mine', '/mine2'])
  expect(maker.tree.ephemeralsCount).toBe(3)
  maker.apply({ type: OpCode.closeSession, body: { paths2Delete: ['/mine'] } }, 7n)
  expect(maker.tree.ephemerals(7n)).toEqual([])
  expect([...maker.tree.ephemeralSessions()]).toEqual([8n])
  maker.apply({ type: OpCode.closeSession, body: undefined }, 8n)
  expect(maker.tree.nodeCount).toBe(5)
})

test('a replayed create sets the ACL of an existing znode again', () => {
  const maker = new TxnMaker()
  const { tree } = maker
  const record = new Writer()
  record.string('/a')
  record.int(-1)
  record.long(77) // This ACL was created after the snapshot's ACL table was written.
  record.raw(new Uint8Array(60))
  tree.restore(new Reader(record.finish()))
  const everybody: Id[] = [{ scheme: 'world', id: 'anyone' }]
  const rules = { skipAcl: false, aclSchemes: OWN_SCHEMES }
  expect(tree.allows(tree.get('/a') as Znode, 1, everybody, rules)).toBe(false)
  maker.create('/a', null, { acl: READ_ACL_UNSAFE })
  expect(tree.allows(tree.get('/a') as Znode, 1, everybody, rules)).toBe(true)
  expect(tree.get('/a')?.acl.list).toEqual(READ_ACL_UNSAFE)
})

test('each result of a multi has the stat from right after its own operation', () => {
  const maker = new TxnMaker()
  const result = maker.apply({
    type: OpCode.multi,
    body: [
      maker.createTxn('/m', bytes('1')),
      { type: OpCode.setData, body: { path: '/m', data: bytes('22'), version: 1 } },
      { type: OpCode.check, body: { path: '/m', version: 1 } },
    ],
  })
  const stats = result.parts?.map(part => part.stat && decode(Stat, part.stat))
  expect(stats?.map(stat => stat?.version)).toEqual([0, 1, undefined])
  expect(stats?.map(stat => stat?.dataLength)).toEqual([1, 2, undefined])
})

test('compacting the memory of the tree changes neither its data nor its digest', () => {
  const maker = new TxnMaker()
  for (let i = 0; i < 50; i++) maker.create(`/n${i}`, Buffer.alloc(100, i))
  const { tree } = maker
  // Each write with a new size leaves a gap, several megabytes in total.
  for (let i = 0; i < 4000; i++) maker.setData(`/n${i % 50}`, Buffer.alloc(2000 + (i % 7), i % 50))
  expect(tree.digest.toBigInt()).toBe(digestFromScratch(tree))
  for (let i = 0; i < 50; i++) {
    expect(Buffer.from(tree.get(`/n${i}`)?.data ?? []).every(byte => byte === i)).toBe(true)
  }
})

interface ModelNode {
  readonly data: string | null
  readonly czxid: number
  readonly mzxid: number
  readonly pzxid: number
  readonly version: number
  readonly aversion: number
  readonly changes: number
  readonly owner: bigint
}

const segments = ['a', 'b']
const anyPath = fc
  .array(fc.constantFrom(...segments), { minLength: 1, maxLength: 3 })
  .map(parts => `/${parts.join('/')}`)
const anyCommand = fc.record({
  kind: fc.constantFrom('create', 'create', 'create', 'ephemeral', 'delete', 'set', 'acl', 'close'),
  path: anyPath,
  data: fc.option(fc.string({ maxLength: 9 })),
  session: fc.bigInt(1n, 3n),
})

/** A reference model of the tree: a plain map from path to znode. */
class Model {
  readonly nodes = new Map<string, ModelNode>()
  readonly #root: ModelNode = {
    data: '',
    czxid: 0,
    mzxid: 0,
    pzxid: 0,
    version: 0,
    aversion: 0,
    changes: -1,
    owner: 0n,
  }
  constructor() {
    this.nodes.set('/', this.#root)
  }
  children(path: string): string[] {
    const inside = [...this.nodes.keys()].filter(
      other => other !== '/' && parentPath(other) === path,
    )
    return inside.map(baseName).sort()
  }
  change(path: string, change: Partial<ModelNode>): void {
    this.nodes.set(path, { ...(this.nodes.get(path) ?? this.#root), ...change })
  }
  create(path: string, data: string | null, zxid: number, owner: bigint): void {
    this.nodes.set(path, {
      ...this.#root,
      data,
      czxid: zxid,
      mzxid: zxid,
      pzxid: zxid,
      owner,
      changes: 0,
    })
    this.#touchParent(path, zxid)
  }
  delete(path: string, zxid: number): void {
    this.nodes.delete(path)
    this.#touchParent(path, zxid)
  }
  #touchParent(path: string, zxid: number): void {
    const above = parentPath(path)
    const changes = (this.nodes.get(above)?.changes ?? 0) + 1
    this.change(above, { pzxid: zxid, changes })
  }
}

type Command = typeof anyCommand extends fc.Arbitrary<infer T> ? T : never

/** Runs one command if it is valid, and returns its kind for the histogram. */
function run(maker: TxnMaker, model: Model, command: Command): string {
  const { kind, path, data, session } = command
  const there = model.nodes.get(path)
  const bytesOf = data === null ? null : Buffer.from(data)
  if (kind === 'create' || kind === 'ephemeral') {
    const parent = model.nodes.get(parentPath(path))
    if (there !== undefined || parent === undefined || parent.owner !== 0n) return 'skipped'
    const owner = kind === 'ephemeral' ? session : 0n
    maker.create(path, bytesOf, owner === 0n ? {} : { session })
    model.create(path, data, maker.zxid, owner)
  } else if (kind === 'close') {
    const owned = [...model.nodes].filter(([, node]) => node.owner === session)
    maker.closeSession(session)
    for (const [name] of owned) model.delete(name, maker.zxid)
    return owned.length > 0 ? 'close with ephemerals' : 'close'
  } else if (there === undefined) {
    return 'skipped'
  } else if (kind === 'delete') {
    if (model.children(path).length > 0) return 'skipped'
    maker.delete(path)
    model.delete(path, maker.zxid)
  } else if (kind === 'set') {
    maker.setData(path, bytesOf)
    model.change(path, { data, mzxid: maker.zxid, version: there.version + 1 })
  } else {
    maker.setAcl(path, READ_ACL_UNSAFE)
    model.change(path, { aversion: there.aversion + 1 })
  }
  return kind
}

function compare(tree: DataTree, model: Model): void {
  expect(tree.nodeCount).toBe(model.nodes.size + 4)
  for (const [path, expected] of model.nodes) {
    const node = tree.get(path)
    expect(node, path).toBeDefined()
    if (node === undefined) return
    const names = model.children(path)
    if (path === '/') names.push('zookeeper')
    expect([...node.childNames()].sort(), path).toEqual(names.sort())
    expect(node.data === null ? null : Buffer.from(node.data).toString(), path).toBe(expected.data)
    const { czxid, mzxid, pzxid, version, aversion } = expected
    const [cversion, ephemeralOwner] = [expected.changes, expected.owner]
    const counts = { numChildren: names.length, dataLength: Buffer.byteLength(expected.data ?? '') }
    const stat = { czxid, mzxid, pzxid, version, aversion, cversion, ephemeralOwner, ...counts }
    expect(statOf(node), path).toMatchObject(stat)
    const writer = new Writer()
    node.writeStat(writer)
    expect(decode(Stat, writer.finish()), path).toEqual(statOf(node))
  }
}

test('under random operations, the tree gives the same results as a simple reference model', () => {
  const histogram: Record<string, number> = {}
  fc.assert(
    fc.property(fc.array(anyCommand, { minLength: 20, maxLength: 80 }), commands => {
      const maker = new TxnMaker()
      const model = new Model()
      for (const [i, command] of commands.entries()) {
        const done = run(maker, model, command)
        histogram[done] = (histogram[done] ?? 0) + 1
        // Vary when the tree hashes its znodes. The final digest must not depend on that.
        if (i % 5 === 0) maker.tree.followDigest(i % 2 === 0)
        const node = maker.tree.get(command.path)
        if (i % 3 === 0 && node !== undefined) maker.tree.settleDigest(node)
      }
      compare(maker.tree, model)
      expect(maker.tree.digest.toBigInt()).toBe(digestFromScratch(maker.tree))
    }),
  )
  for (const kind of ['create', 'ephemeral', 'delete', 'set', 'acl', 'close with ephemerals']) {
    expect(histogram[kind], `${kind} happened: ${JSON.stringify(histogram)}`).toBeGreaterThan(5)
  }
})

test('replaying the txns from any earlier point yields the same tree', () => {
  let replayed = 0
  fc.assert(
    fc.property(
      fc.array(anyCommand, { minLength: 20, maxLength: 80 }),
      fc.nat(),
      (commands, cut) => {
        const maker = new TxnMaker()
        const model = new Model()
        for (const command of commands) run(maker, model, command)
        const before = dump(maker.tree)
        const digest = maker.tree.digest.toBigInt()
        const nodes = maker.tree.nodeCount
        const { lastProcessedZxid } = maker.tree
        for (const { header, txn } of maker.made.slice(cut % (maker.made.length + 1))) {
          maker.tree.processTxn(header, txn)
          replayed++
        }
        expect(dump(maker.tree)).toBe(before)
        expect(maker.tree.digest.toBigInt()).toBe(digest)
        expect([maker.tree.nodeCount, maker.tree.lastProcessedZxid]).toEqual([
          nodes,
          lastProcessedZxid,
        ])
      },
    ),
  )
  expect(replayed).toBeGreaterThan(100)
})

test('a txn for a missing znode returns an error and changes nothing', () => {
  const maker = new TxnMaker()
  const before = dump(maker.tree)
  expect(maker.create('/x/y').error).toBe(ErrorCode.noNode)
  expect(maker.delete('/x/y').error).toBe(ErrorCode.noNode)
  expect(maker.setData('/x', null).error).toBe(ErrorCode.noNode)
  expect(maker.setAcl('/x', READ_ACL_UNSAFE).error).toBe(ErrorCode.noNode)
  expect(maker.delete('/').error).toBe(ErrorCode.badArguments)
  expect(dump(maker.tree)).toBe(before)
})

test('/zookeeper/config is created if a snapshot of ZooKeeper 3.4 lacks it', () => {
  const maker = new TxnMaker()
  const { tree } = maker
  maker.delete('/zookeeper/config')
  tree.initConfig('server.1=a:1:2', 0, 0)
  expect(Buffer.from(tree.get('/zookeeper/config')?.data ?? []).toString()).toBe('server.1=a:1:2')
  expect(tree.get('/zookeeper/config')?.acl.list).toEqual(READ_ACL_UNSAFE)
  expect([...(tree.get('/zookeeper')?.childNames() ?? [])]).toEqual(['quota', 'config'])
})
