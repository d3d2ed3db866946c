import { MultiError, OpCode } from '@baton/client'
import { expect, test } from 'vitest'
import { znodeData } from '../core/session/active-breadcrumb.ts'
import { LeaseZnode } from './lease-znode.ts'

const NN1 = { nameserviceId: 'ns', namenodeId: 'nn1', host: 'h1', port: 8020, zkfcPort: 8019 }
const NN2 = { ...NN1, namenodeId: 'nn2', host: 'h2' }
const OFFER = { leaseMs: 4000, quorum: 'j1;j2;j3/ns' }
const LOCK = '/ha/ActiveStandbyElectorLock'
const CRUMB = '/ha/ActiveBreadCrumb'
const LEASE = '/ha/BatonLease-nn1'
const RUNTIME = {
  clock: { now: () => 0, after: () => () => {} },
  network: { resolve: async host => [host === 'h1' ? '192.0.2.1' : host] },
}

const KINDS = { [OpCode.setData]: 'setData', [OpCode.create]: 'create' }

/**
 * Creates a fake ZooKeeper session for nn1's controller. Requests wait until the test calls
 * `answer`, and are then answered in order. `fail` returns the error that a request gets, if any.
 */
function openSession({ lock = [NN1], crumb = [NN1], isLeaseRefused = false } = {}) {
  const nodes = new Map()
  const faults = { fail: ({ path }) => (isLeaseRefused && path === LEASE ? 'noAuth' : undefined) }
  let zxid = 1
  const put = (path, data) => {
    const version = (nodes.get(path)?.stat.version ?? -1) + 1
    return nodes.set(path, { data, stat: { mzxid: zxid, czxid: zxid, version } }).get(path)
  }
  if (lock.length > 0) put(LOCK, znodeData(lock[0]))
  if (crumb.length > 0) put(CRUMB, znodeData(crumb[0], crumb.slice(1)))
  const faultOf = ({ kind, path, version = -1 }) => {
    if (kind === 'exists') return undefined
    if (kind === 'create') return nodes.has(path) ? 'nodeExists' : undefined
    if (!nodes.has(path)) return 'noNode'
    return [-1, nodes.get(path).stat.version].includes(version) ? undefined : 'badVersion'
  }
  const run = request => {
    const { kind, path, data, ops } = request
    zxid += 1
    const codeName = faults.fail(request) ?? (kind === 'multi' ? undefined : faultOf(request))
    if (codeName !== undefined) return [{ codeName, path }]
    if (kind === 'multi') {
      const writes = ops.map(({ type, body }) => ({ kind: KINDS[type], ...body }))
      const isRefused = writes.some(write => faults.fail(write) ?? faultOf(write))
      if (isRefused) return [Object.create(MultiError.prototype)]
      const results = ops.map(({ type, body }) => ({ type, body: put(body.path, body.data) }))
      return [
        undefined,
        results.map(each => (each.type === OpCode.create ? { ...each, body: {} } : each)),
      ]
    }
    if (kind === 'exists') return [undefined, nodes.get(path)?.stat]
    if (kind === 'delete') nodes.delete(path)
    if (kind === 'create' || kind === 'setData') put(path, data)
    return [undefined, nodes.get(path)]
  }
  const waiting = []
  const client = {
    state: 'connected',
    submit: (request, reply) => waiting.push(() => reply(...run(request))),
  }
  const answer = async result => {
    while (waiting.length > 0) {
      waiting.shift()()
      if (waiting.length === 0) await new Promise(setImmediate)
    }
    return Promise.race([result, 'no answer'])
  }
  const options = { runtime: RUNTIME, parentPath: '/ha', acl: [], local: NN1, client: () => client }
  const znode = new LeaseZnode(options)
  const renew = offer => answer(new Promise(resolve => znode.write(offer, resolve)))
  const writeBoth = (version = nodes.get(CRUMB)?.stat.version) => {
    const write = {
      op: version === undefined ? 'create' : 'setData',
      data: znodeData(NN1),
      version,
    }
    return answer(new Promise(resolve => znode.writeWithBreadcrumb(write, OFFER, resolve)))
  }
  const rewriteCrumb = (node = NN1) => run({ kind: 'setData', path: CRUMB, data: znodeData(node) })
  const read = () => answer(znode.read('nn1'))
  return { znode, client, nodes, faults, answer, renew, writeBoth, rewriteCrumb, read }
}

test.each([
  ['lock and breadcrumb are ours', {}, 'confirmed'],
  ['the lock is free and the breadcrumb is ours', { lock: [] }, 'confirmed'],
  ['the lock is ours and the breadcrumb was deleted', { crumb: [] }, 'unknown'],
  ['another controller holds the lock', { lock: [NN2] }, 'unknown'],
  ['there is neither lock nor breadcrumb', { lock: [], crumb: [] }, 'unknown'],
  ['the breadcrumb names another NameNode before ours', { crumb: [NN2, NN1] }, 'unknown'],
  ['the breadcrumb names only another NameNode', { crumb: [NN2] }, 'replaced'],
  ['the ACL forbids the write', { isLeaseRefused: true }, 'refused'],
])(
  'renewing the lease shows whether another controller may be taking over when %s',
  async (_, tree, outcome) => {
    expect(await openSession(tree).renew(OFFER)).toMatchObject({ outcome })
  },
)

test.each(['renew', 'writeBoth'])(
  'a lease written by %s is valid until the breadcrumb changes',
  async how => {
    const session = openSession()
    await (how === 'renew' ? session.renew(OFFER) : session.writeBoth())
    expect(await session.read()).toMatchObject({ value: { offer: OFFER } })
    session.rewriteCrumb()
    expect((await session.read()).reason).toContain('has offered no lease since')
  },
)

test('the breadcrumb is still written if ZooKeeper refuses the write of the lease znode', async () => {
  const { writeBoth, nodes } = openSession({ crumb: [NN2], isLeaseRefused: true })
  expect(await writeBoth()).toMatchObject({ ok: true })
  expect(nodes.get(CRUMB).data).toEqual(znodeData(NN1))
})

test('a pending renewal does not recreate a lease znode that the controller has deleted', async () => {
  const { znode, nodes, renew } = openSession()
  await renew(OFFER)
  znode.write(OFFER, () => {})
  expect(await renew(undefined)).toMatchObject({ outcome: 'confirmed' })
  expect(nodes.has(LEASE)).toBe(false)
})

test('a withdrawal is not confirmed while another controller holds the lock, because it may have read the lease', async () => {
  expect(await openSession({ lock: [NN2] }).renew(undefined)).toMatchObject({ outcome: 'unknown' })
})

test('renewals remember that the breadcrumb was written together with the lease, until it changes', async () => {
  const { writeBoth, renew, rewriteCrumb } = openSession({ lock: [] })
  await writeBoth()
  await renew(OFFER)
  expect(await renew(OFFER)).toMatchObject({ isOwnCrumb: true })
  rewriteCrumb()
  expect(await renew(OFFER)).toMatchObject({ outcome: 'confirmed', isOwnCrumb: false })
})

test('a breadcrumb without a lease counts as our own only if it is newer than our lock', async () => {
  const { renew, rewriteCrumb } = openSession()
  expect(await renew(undefined)).toMatchObject({ isOwnCrumb: false })
  rewriteCrumb()
  expect(await renew(undefined)).toMatchObject({ isOwnCrumb: true })
})

test.each([
  ['our NameNode', NN1, false, true],
  ['our NameNode, before its last lease', NN1, true, false],
  ['a NameNode with our id at another address', { ...NN1, host: 'h3' }, false, false],
])(
  'the record of a step-down counts only for this lease: %s',
  async (_, node, isOld, hasSteppedDown) => {
    const { znode, nodes, renew, writeBoth, answer } = openSession()
    await writeBoth()
    await answer(znode.recordStepDown(node))
    if (isOld) await writeBoth()
    nodes.get(LOCK).data = znodeData(NN2)
    await renew(OFFER)
    nodes.get(CRUMB).data = znodeData(NN2)
    const { outcome, successorId, stepDownZxid } = await renew(OFFER)
    expect([outcome, successorId, stepDownZxid > 0]).toEqual(['replaced', 'nn2', hasSteppedDown])
  },
)

test('a lease is renewed and withdrawn although the znodes have another name for our host', async () => {
  const byAddress = [{ ...NN1, host: '192.0.2.1' }]
  const { nodes, renew } = openSession({ lock: byAddress, crumb: byAddress })
  expect(await renew(OFFER)).toMatchObject({ outcome: 'confirmed' })
  expect(await renew(undefined)).toMatchObject({ outcome: 'confirmed' })
  expect(nodes.has(LEASE)).toBe(false)
})

test("a controller leaves the lease of another cluster's NameNode with the same id alone", async () => {
  const { nodes, renew } = openSession({ lock: [], crumb: [{ ...NN1, host: 'h3' }] })
  const lease = { data: new Uint8Array(0), stat: { mzxid: 1 } }
  nodes.set(LEASE, lease)
  await renew(OFFER)
  await renew(undefined)
  expect(nodes.get(LEASE)).toBe(lease)
})

test.each([false, true])(
  "the breadcrumb is not written over another controller's write (lease znode refused: %s)",
  async isLeaseRefused => {
    const { writeBoth, rewriteCrumb, nodes, read } = openSession({ isLeaseRefused })
    rewriteCrumb(NN2)
    expect(await writeBoth(0)).toEqual({ ok: false, error: 'badVersion' })
    expect(nodes.get(CRUMB).data).toEqual(znodeData(NN2))
    expect(await read()).toMatchObject({ ok: false })
  },
)

test.each([[[NN2]], [[]]])(
  'a breadcrumb that is written with a lease reports the zxid of both (earlier: %j)',
  async crumb => {
    const { writeBoth, nodes } = openSession({ crumb })
    const result = await writeBoth()
    expect(result).toEqual({ ok: true, hasLease: true, zxid: nodes.get(CRUMB).stat.mzxid })
    expect(nodes.get(CRUMB).data).toEqual(znodeData(NN1))
  },
)

test('the first breadcrumb is created alone if the lease znode is refused, and offers no lease', async () => {
  const { writeBoth, nodes } = openSession({ crumb: [], isLeaseRefused: true })
  expect(await writeBoth()).toEqual({ ok: true, zxid: nodes.get(CRUMB).stat.czxid })
  expect(nodes.get(CRUMB).data).toEqual(znodeData(NN1))
})

test('a breadcrumb whose write has an unknown outcome is not written again', async () => {
  const { writeBoth, nodes, faults } = openSession({ crumb: [NN2] })
  faults.fail = ({ kind }) => (kind === 'multi' ? 'connectionLoss' : undefined)
  expect(await writeBoth()).toEqual({ ok: false, error: 'connectionLoss' })
  expect(nodes.get(CRUMB).data).toEqual(znodeData(NN2))
})

test('a renewal that began before a new breadcrumb does not void the lease of that breadcrumb', async () => {
  const { znode, writeBoth, read } = openSession()
  const results = []
  znode.write(OFFER, result => results.push(result))
  await writeBoth()
  expect(results).toEqual([{ outcome: 'unknown' }])
  expect(await read()).toMatchObject({ ok: true })
})

test.each([
  ...['connectionLoss', 'operationTimeout', 'requestTimeout'].map(code => [code, 'unknown']),
  ...['sessionExpired', 'sessionMoved', 'throttledOp'].map(code => [code, 'unknown']),
  ['nodeExists', 'unknown'],
  ['quotaExceeded', 'refused'],
])('a write of the lease that fails with %s confirms nothing, and is %s', async (code, outcome) => {
  for (const offer of [OFFER, undefined]) {
    const { renew, faults } = openSession()
    await renew(OFFER)
    faults.fail = ({ kind }) => (['setData', 'delete'].includes(kind) ? code : undefined)
    expect(await renew(offer)).toMatchObject({ outcome })
  }
})

test('a renewal writes nothing if the lock cannot be read, or if another controller holds it', async () => {
  const unreadable = openSession()
  unreadable.faults.fail = ({ path }) => (path === LOCK ? 'connectionLoss' : undefined)
  for (const { renew, nodes } of [unreadable, openSession({ lock: [NN2] })]) {
    expect(await renew(OFFER)).toMatchObject({ outcome: 'unknown' })
    expect(nodes.has(LEASE)).toBe(false)
  }
})

test('a lease is withdrawn although another controller holds the lock', async () => {
  const { renew, nodes } = openSession()
  await renew(OFFER)
  nodes.get(LOCK).data = znodeData(NN2)
  expect(await renew(undefined)).toEqual({ outcome: 'unknown', stepDownZxid: 0 })
  expect(nodes.has(LEASE)).toBe(false)
})

test.each([
  [[NN2, NN1], true],
  [[{ ...NN1, host: 'h3' }], false],
  [[], false],
])('a renewal says whether the breadcrumb %j names another NameNode first', async (crumb, is) => {
  const result = await openSession({ crumb }).renew(OFFER)
  expect(result).toEqual({ outcome: 'unknown', stepDownZxid: 0, namesOtherFirst: is })
})

test('nothing is confirmed or read without a connected session', async () => {
  const { client, renew, nodes } = openSession()
  client.state = 'disconnected'
  expect(await renew(OFFER)).toEqual({ outcome: 'unknown' })
  expect(nodes.has(LEASE)).toBe(false)
  const znode = new LeaseZnode({ parentPath: '/ha', local: NN1, client: () => undefined })
  const results = []
  znode.write(OFFER, result => results.push(result))
  znode.writeWithBreadcrumb({ op: 'create' }, OFFER, result => results.push(result))
  znode.recordStepDown(NN2)
  expect([...results, await znode.read('nn2')]).toEqual([{ outcome: 'unknown' }, undefined])
})

test('a lease that cannot be read for now is asked for again, and a forbidden one is no lease', async () => {
  const { writeBoth, read, faults } = openSession()
  await writeBoth()
  faults.fail = () => 'connectionLoss'
  expect(await read()).toBeUndefined()
  faults.fail = ({ path }) => (path === CRUMB ? 'noAuth' : undefined)
  expect(await read()).toEqual({ ok: false, reason: 'its lease cannot be read (noAuth)' })
})

test('a lease is void without a breadcrumb', async () => {
  const { writeBoth, read, nodes } = openSession()
  await writeBoth()
  nodes.delete(CRUMB)
  expect(await read()).toMatchObject({ ok: false })
})

test.each([
  [{}, { marksProbes: false }],
  [{ marksProbes: true }, { marksProbes: true }],
  [{ leaseMs: 0 }, undefined],
  [{ leaseMs: '4000' }, undefined],
  [{ quorum: 3 }, undefined],
  [{ crumb: 1 }, undefined],
])('a lease znode with %j is read as %j', async (changes, expected) => {
  const { nodes, read } = openSession()
  expect(await read()).toMatchObject({ ok: false })
  const data = Buffer.from(JSON.stringify({ ...OFFER, crumb: '', ...changes }))
  nodes.set(LEASE, { data, stat: { mzxid: 1 } })
  expect(await read()).toMatchObject(expected ? { value: { offer: expected } } : { ok: false })
})

test('a later step-down replaces the record of an earlier one', async () => {
  const { znode, nodes, answer } = openSession()
  const zxids = []
  for (let count = 0; count < 3; count += 1) {
    await answer(znode.recordStepDown(NN2))
    zxids.push(nodes.get('/ha/BatonStepDown-nn2').stat.mzxid)
  }
  expect(new Set(zxids).size).toBe(3)
})

test.each([
  ['the breadcrumb names only another NameNode', { crumb: [NN2] }],
  ['the breadcrumb names another NameNode first', { crumb: [NN2, NN1] }],
])('a withdrawal leaves the lease znode alone if %s', async (_, tree) => {
  const { renew, nodes } = openSession(tree)
  nodes.set(LEASE, { data: new Uint8Array(0), stat: { mzxid: 1 } })
  await renew(undefined)
  expect(nodes.has(LEASE)).toBe(true)
})
