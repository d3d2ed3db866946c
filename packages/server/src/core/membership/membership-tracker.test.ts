/** Memberships that come from a `reconfig`, and how they interact with zoo.cfg. */
import { expect, test } from 'vitest'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { ensemble } from '../../../test/zab/packets.ts'
import { ChangedMembershipFile } from '../../storage/quorum-state/changed-membership-file.ts'
import { ServedMembershipsFile } from '../../storage/quorum-state/served-memberships-file.ts'
import { zxidOf } from '../tree/zxid.ts'
import { readQuorumText } from './quorum-text.ts'
import { MembershipTracker, replacesOwn } from './membership-tracker.ts'

const CHANGED_AT = zxidOf(4, 7)

function changed(voters, version = CHANGED_AT) {
  return Buffer.from(ensemble(voters).text.replace('version=0', `version=${version.toString(16)}`))
}

/**
 * Creates server 2 with `voters` servers in its zoo.cfg. The leader of `epoch` had `led` servers.
 */
async function trackerOf(voters, { disk = new MemoryDisk(), epoch = 4, led = 3 } = {}) {
  const served = await ServedMembershipsFile.open(disk, '/data')
  await served.save({ epoch, memberships: [ensemble(led)] })
  const quorum = { myId: 2, verifier: ensemble(voters) }
  const file = await ChangedMembershipFile.open(disk, '/data', quorum.verifier)
  const tracker = new MembershipTracker({ quorum, served, changed: file }, 0)
  files.set(tracker, file)
  return tracker
}

const files = new WeakMap()

/** Saves the updates as the server does. Returns true if the server's membership has changed. */
async function save(tracker, updates) {
  for (const { toSave } of updates) await files.get(tracker).save(toSave)
  return replacesOwn(updates)
}

const votersOf = membership => [...membership.voters]

test('until a server knows that a reconfig is committed, it requires a quorum in both the previous and the new membership', async () => {
  const tracker = await trackerOf(3)
  tracker.onLogged(changed(5))
  tracker.recount({ lastLoggedZxid: CHANGED_AT, currentEpoch: 4 })
  expect(tracker.all.containsQuorum(new Set([3, 4, 5]))).toBe(false)
  expect(tracker.all.containsQuorum(new Set([2, 3, 4]))).toBe(true)
  expect(votersOf(tracker.own)).toEqual([1, 2, 3])
  expect(await save(tracker, tracker.onCommitted(CHANGED_AT))).toBe(true)
  tracker.recount({ lastLoggedZxid: CHANGED_AT, currentEpoch: 4 })
  expect(tracker.all.containsQuorum(new Set([3, 4, 5]))).toBe(true)
})

test('a removed server votes in the old membership until a leader has served with only the new one', async () => {
  const tracker = await trackerOf(3)
  const without = ensemble(1).text.replace('version=0', `version=${CHANGED_AT.toString(16)}`)
  tracker.onLogged(Buffer.from(without))
  tracker.onCommitted(CHANGED_AT)
  tracker.recount({ lastLoggedZxid: CHANGED_AT, currentEpoch: 4 })
  expect(votersOf(tracker.own)).toEqual([1])
  expect(votersOf(tracker.all)).toEqual([1, 2, 3])
  const later = await trackerOf(3, { epoch: 5, led: 1 })
  later.recount({ lastLoggedZxid: CHANGED_AT, currentEpoch: 5 })
  expect(later.historyMemberships.map(votersOf)).toEqual([[1]])
})

test('a server that was added and removed in one epoch still votes after a restart', async () => {
  const disk = new MemoryDisk()
  const before = await trackerOf(3, { disk, led: 1 })
  for (const [at, voters] of [4, 1].entries()) {
    before.onLogged(changed(voters, CHANGED_AT + at))
    await save(before, before.onCommitted(CHANGED_AT + at))
  }
  const tracker = await trackerOf(3, { disk, led: 1 })
  tracker.recount({ lastLoggedZxid: CHANGED_AT + 1, currentEpoch: 4 })
  expect(tracker.historyMemberships.map(votersOf)).toEqual([[1, 2, 3, 4], [1]])
})

test('a server forgets the membership of a reconfig that is truncated from its log', async () => {
  const tracker = await trackerOf(3)
  tracker.onLogged(changed(5))
  tracker.onTruncated(CHANGED_AT - 1)
  tracker.recount({ lastLoggedZxid: CHANGED_AT - 1, currentEpoch: 4 })
  expect(votersOf(tracker.all)).toEqual([1, 2, 3])
})

test('a restarted server uses the result of a reconfig until its zoo.cfg is edited', async () => {
  const disk = new MemoryDisk()
  const before = await trackerOf(3, { disk })
  before.onLogged(changed(4))
  await save(before, before.onCommitted(CHANGED_AT))
  expect(votersOf((await trackerOf(3, { disk })).own)).toEqual([1, 2, 3, 4])
  expect(votersOf((await trackerOf(5, { disk })).own)).toEqual([1, 2, 3, 4, 5])
})

test('a zoo.cfg that names the dynamic file of an earlier reconfig does not override the latest reconfig', async () => {
  const disk = new MemoryDisk()
  const file = await ChangedMembershipFile.open(disk, '/data', ensemble(3))
  const [first, second] = [changed(4), changed(5, CHANGED_AT + 1)].map(String).map(readQuorumText)
  await file.save({ latest: first, isInForce: true })
  await file.save({ latest: second, previous: first, isInForce: true })
  expect((await ChangedMembershipFile.open(disk, '/data', first)).isInForce).toBe(true)
  const edited = readQuorumText(String(changed(2, CHANGED_AT + 1)))
  expect((await ChangedMembershipFile.open(disk, '/data', edited)).isInForce).toBe(false)
})

test('a logged reconfig is discarded if a later leader used another membership', async () => {
  const tracker = await trackerOf(3, { epoch: 5 })
  tracker.onLogged(changed(5))
  tracker.recount({ lastLoggedZxid: zxidOf(5, 1), currentEpoch: 5 })
  expect(votersOf(tracker.all)).toEqual([1, 2, 3])
})

test('a server adopts the membership in a notification only from a known member at its known address', async () => {
  const tracker = await trackerOf(3)
  const foreign = changed(4).toString().replace('s1:2888:3888', 'x:2888:3888')
  expect(await save(tracker, tracker.adoptFrom(4, changed(4).toString()))).toBe(false)
  expect(await save(tracker, tracker.adoptFrom(1, foreign))).toBe(false)
  expect(await save(tracker, tracker.adoptFrom(1, ensemble(4).text))).toBe(false)
  expect(await save(tracker, tracker.adoptFrom(1, changed(4).toString()))).toBe(true)
  expect(votersOf(tracker.own)).toEqual([1, 2, 3, 4])
})

test('a server uses the membership of a logged reconfig if the last leader used it, even if the file changedServers was not written yet', async () => {
  const tracker = await trackerOf(3, { epoch: 6, led: 5 })
  tracker.onLogged(changed(5))
  tracker.recount({ lastLoggedZxid: zxidOf(6, 1), currentEpoch: 6 })
  expect(votersOf(tracker.current)).toEqual([1, 2, 3, 4, 5])
})

test('a server discards an uncommitted reconfig from its log when the leader of a later epoch starts serving with the old membership', async () => {
  const tracker = await trackerOf(3)
  tracker.onLogged(changed(5))
  expect(
    await save(tracker, tracker.onLeaderServes(ensemble(3), { epoch: 5, zxid: CHANGED_AT })),
  ).toBe(false)
  expect(await save(tracker, tracker.onCommitted(zxidOf(5, 1)))).toBe(false)
  expect(votersOf(tracker.own)).toEqual([1, 2, 3])
})

test('a membership that a Java leader has only proposed is not adopted', async () => {
  const tracker = await trackerOf(3)
  const membership = readQuorumText(changed(4).toString())
  expect(
    await save(tracker, tracker.onLeaderServes(membership, { epoch: 4, zxid: CHANGED_AT - 1 })),
  ).toBe(false)
  expect(
    await save(tracker, tracker.onLeaderServes(membership, { epoch: 4, zxid: CHANGED_AT })),
  ).toBe(true)
})

test('a joining server keeps the membership of its zoo.cfg if the leader does not list it yet', async () => {
  const disk = new MemoryDisk()
  const led = readQuorumText(changed(1).toString())
  const tracker = await trackerOf(3, { disk, led: 1 })
  expect(await save(tracker, tracker.onLeaderServes(led, { epoch: 4, zxid: CHANGED_AT }))).toBe(
    false,
  )
  expect(votersOf(tracker.own)).toEqual([1, 2, 3])
  expect(votersOf((await trackerOf(3, { disk })).own)).toEqual([1, 2, 3])
})

test('a server returns to the membership in its zoo.cfg once the other servers were restarted with it', async () => {
  const tracker = await trackerOf(3)
  const before = readQuorumText(changed(4).toString())
  expect(await save(tracker, tracker.onLeaderServes(before, { epoch: 4, zxid: CHANGED_AT }))).toBe(
    true,
  )
  expect(
    await save(tracker, tracker.onLeaderServes(ensemble(3), { epoch: 5, zxid: zxidOf(4, 9) })),
  ).toBe(true)
  expect(votersOf(tracker.own)).toEqual([1, 2, 3])
})
