import { IpcError } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { OtherLeases } from './other-leases.ts'

const NN2 = { namenodeId: 'nn2' }
const OFFER = { leaseMs: 4000, quorum: 'j1;j2;j3/ns', marksProbes: true }
const LEASE = { ok: true, value: { offer: OFFER, zxid: 7 } }
const { signal } = new AbortController()

function setUp(found?: object) {
  const world = { nowMs: 0, namespaces: [], stepDowns: [] }
  const poll = async () => {
    const info = world.namespaces.shift()
    if (info === undefined) throw Object.create(IpcError.prototype)
    return { info }
  }
  const leases = new OtherLeases({
    runtime: { clock: { now: () => world.nowMs } },
    config: { parentPath: '/ha', getJournalStateMs: 5, newEpochMs: 6 },
    targets: { local: {}, others: [{ ref: NN2 }] },
    ipc: { poll },
    znode: {
      read: async () => found,
      recordStepDown: node => world.stepDowns.push(node),
    },
    quorum: {
      name: OFFER.quorum,
      readProbeAges: (_, limits) => limits,
      raise: (_, namespace, limits) => ({ namespace, limits }),
    },
  })
  return { world, leases }
}

/** A session in which `report` answers the last read of nn2's lease znode, and fires its watch. */
function watchedSession() {
  let last
  return {
    submit: (request, reply) => void (last = { ...request, reply }),
    report(mzxid, error?) {
      expect(last).toMatchObject({ kind: 'exists', path: '/ha/BatonLease-nn2' })
      last.reply(error, mzxid && { mzxid })
      last.watch()
    },
  }
}

test.each([
  ['cannot be read for now', undefined, { kind: 'unknown' }],
  ['is void', { ok: false, reason: 'void' }, { kind: 'none', reason: 'void' }],
  ['is valid', LEASE, { kind: 'valid', leaseMs: 4000, marksProbes: true, hasGreeting: false }],
  [
    'names other JournalNodes',
    { ok: true, value: { offer: { ...OFFER, quorum: 'j4/ns' } } },
    { kind: 'none', reason: expect.stringContaining('other JournalNodes (j4/ns)') },
  ],
])('a successor learns that a lease %s', async (_, found, answer) => {
  const { leases } = setUp(found)
  expect(await leases.read(NN2)).toEqual(answer)
  expect(await leases.read({ namenodeId: 'not in our files' })).toEqual(answer)
})

test('the age of a lease counts from the moment at which this session saw its last renewal', async () => {
  const { world, leases } = setUp(LEASE)
  const session = watchedSession()
  const seenMsAfter = async (nowMs, ...report) => {
    world.nowMs = nowMs
    session.report(...report)
    return (await leases.read(NN2)).firstSeenMs
  }
  leases.onConnected(session)
  expect(await seenMsAfter(1, undefined)).toBeUndefined()
  expect(await seenMsAfter(2, 6)).toBeUndefined()
  expect(await seenMsAfter(3, 7)).toBe(3)
  leases.onConnected(session)
  expect(await seenMsAfter(4, 7)).toBe(3)
  expect(await seenMsAfter(5, undefined, 'connectionLoss')).toBe(3)
  expect(await seenMsAfter(6, undefined)).toBeUndefined()
  expect(await seenMsAfter(7, 7)).toBe(7)
  // A controller that was cut off itself gives the other one the whole lease time again.
  leases.onConnected(watchedSession())
  expect(await seenMsAfter(8, 7)).toBeUndefined()
})

test('an epoch is raised for the namespace that our NameNode has reported last', async () => {
  const { world, leases } = setUp()
  expect(() => leases.raiseEpoch(signal)).toThrow('the namespace must be known')
  expect(await leases.learnNamespace()).toMatchObject({ ok: false })
  world.namespaces.push('first', 'second')
  await Promise.all([leases.learnNamespace(), leases.learnNamespace()])
  expect(await leases.learnNamespace()).toMatchObject({ ok: true })
  const limits = { limitMs: 5, newEpochLimitMs: 6, signal }
  expect(leases.raiseEpoch(signal)).toEqual({ namespace: 'first', limits })
  for (const isAnswered of [true, false]) {
    leases.onNameNodeConnected()
    expect(await leases.learnNamespace()).toMatchObject({ ok: isAnswered })
    expect(leases.raiseEpoch(signal).namespace).toBe('second')
  }
})

test('a successor records a step-down, and reads the ages of probes within a limit', () => {
  const { world, leases } = setUp()
  leases.recordStepDown(NN2)
  expect([world.stepDowns, leases.readProbeAges(NN2, signal)]).toEqual([
    [NN2],
    { limitMs: 5, signal },
  ])
})
