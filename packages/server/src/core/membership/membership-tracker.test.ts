/** Configurations that come from a `reconfig`, and how they interact with zoo.cfg. */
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
async function listsOf(voters, { disk = new MemoryDisk(), epoch = 4, led = 3 } = {}) {
  const served = await ServedMembershipsFile.open(disk, '/data')
  await served.save({ epoch, lists: [ensemble(led)] })
  const quorum = { myId: 2, verifier: ensemble(voters) }
  const file = await ChangedMembershipFile.open(disk, '/data', quorum.verifier)
  const lists = new MembershipTracker({ quorum, served, changed: file }, 0)
  files.set(lists, file)
  return lists
}

const files = new WeakMap()

/** Saves the updates as the server does. Returns true if the server's configuration has changed. */
async function save(lists, updates) {
  for (const { toSave } of updates) await files.get(lists).save(toSave)
  return replacesOwn(updates)
}

const listVoters = list => [...list.voters]

test('until a server knows that a reconfig is committed, it requires a quorum in both the previous and the new configuration', async () => {
  const lists = await listsOf(3)
  lists.onLogged(changed(5))
  lists.recount({ lastLoggedZxid: CHANGED_AT, currentEpoch: 4 })
  expect(lists.all.containsQuorum(new Set([3, 4, 5]))).toBe(false)
  expect(lists.all.containsQuorum(new Set([2, 3, 4]))).toBe(true)
  expect(listVoters(lists.own)).toEqual([1, 2, 3])
  expect(await save(lists, lists.onCommitted(CHANGED_AT))).toBe(true)
  lists.recount({ lastLoggedZxid: CHANGED_AT, currentEpoch: 4 })
  expect(lists.all.containsQuorum(new Set([3, 4, 5]))).toBe(true)
})

test('a removed server votes in the old configuration until a leader has served with only the new one', async () => {
  const lists = await listsOf(3)
  const without = ensemble(1).text.replace('version=0', `version=${CHANGED_AT.toString(16)}`)
  lists.onLogged(Buffer.from(without))
  lists.onCommitted(CHANGED_AT)
  lists.recount({ lastLoggedZxid: CHANGED_AT, currentEpoch: 4 })
  expect(listVoters(lists.own)).toEqual([1])
  expect(listVoters(lists.all)).toEqual([1, 2, 3])
  const later = await listsOf(3, { epoch: 5, led: 1 })
  later.recount({ lastLoggedZxid: CHANGED_AT, currentEpoch: 5 })
  expect(later.historyMemberships.map(listVoters)).toEqual([[1]])
})

test('a server that was added and removed in one epoch still votes after a restart', async () => {
  const disk = new MemoryDisk()
  const before = await listsOf(3, { disk, led: 1 })
  for (const [at, voters] of [4, 1].entries()) {
    before.onLogged(changed(voters, CHANGED_AT + at))
    await save(before, before.onCommitted(CHANGED_AT + at))
  }
  const lists = await listsOf(3, { disk, led: 1 })
  lists.recount({ lastLoggedZxid: CHANGED_AT + 1, currentEpoch: 4 })
  expect(lists.historyMemberships.map(listVoters)).toEqual([[1, 2, 3, 4], [1]])
})

test('a server forgets the configuration of a reconfig that is truncated from its log', async () => {
  const lists = await listsOf(3)
  lists.onLogged(changed(5))
  lists.onTruncated(CHANGED_AT - 1)
  lists.recount({ lastLoggedZxid: CHANGED_AT - 1, currentEpoch: 4 })
  expect(listVoters(lists.all)).toEqual([1, 2, 3])
})

test('a restarted server uses the result of a reconfig until its zoo.cfg is edited', async () => {
  const disk = new MemoryDisk()
  const before = await listsOf(3, { disk })
  before.onLogged(changed(4))
  await save(before, before.onCommitted(CHANGED_AT))
  expect(listVoters((await listsOf(3, { disk })).own)).toEqual([1, 2, 3, 4])
  expect(listVoters((await listsOf(5, { disk })).own)).toEqual([1, 2, 3, 4, 5])
})

test('a zoo.cfg that names the dynamic file of an earlier reconfig does not override the latest reconfig', async () => {
  const disk = new MemoryDisk()
  const file = await ChangedMembershipFile.open(disk, '/data', ensemble(3))
  const [first, second] = [changed(4), changed(5, CHANGED_AT + 1)].map(String).map(readQuorumText)
  await file.save({ list: first, isInForce: true })
  await file.save({ list: second, previous: first, isInForce: true })
  expect((await ChangedMembershipFile.open(disk, '/data', first)).isInForce).toBe(true)
  const edited = readQuorumText(String(changed(2, CHANGED_AT + 1)))
  expect((await ChangedMembershipFile.open(disk, '/data', edited)).isInForce).toBe(false)
})

test('a logged reconfig is discarded if a later leader used another configuration', async () => {
  const lists = await listsOf(3, { epoch: 5 })
  lists.onLogged(changed(5))
  lists.recount({ lastLoggedZxid: zxidOf(5, 1), currentEpoch: 5 })
  expect(listVoters(lists.all)).toEqual([1, 2, 3])
})

test('a server adopts the configuration in a notification only from a known member at its known address', async () => {
  const lists = await listsOf(3)
  const foreign = changed(4).toString().replace('s1:2888:3888', 'x:2888:3888')
  expect(await save(lists, lists.adoptFrom(4, changed(4).toString()))).toBe(false)
  expect(await save(lists, lists.adoptFrom(1, foreign))).toBe(false)
  expect(await save(lists, lists.adoptFrom(1, ensemble(4).text))).toBe(false)
  expect(await save(lists, lists.adoptFrom(1, changed(4).toString()))).toBe(true)
  expect(listVoters(lists.own)).toEqual([1, 2, 3, 4])
})

test('a server uses the configuration of a logged reconfig if the last leader used it, even if the file changedServers was not written yet', async () => {
  const lists = await listsOf(3, { epoch: 6, led: 5 })
  lists.onLogged(changed(5))
  lists.recount({ lastLoggedZxid: zxidOf(6, 1), currentEpoch: 6 })
  expect(listVoters(lists.current)).toEqual([1, 2, 3, 4, 5])
})

test('a server discards an uncommitted reconfig from its log when the leader of a later epoch starts serving with the old configuration', async () => {
  const lists = await listsOf(3)
  lists.onLogged(changed(5))
  expect(await save(lists, lists.onLeaderServes(ensemble(3), { epoch: 5, zxid: CHANGED_AT }))).toBe(
    false,
  )
  expect(await save(lists, lists.onCommitted(zxidOf(5, 1)))).toBe(false)
  expect(listVoters(lists.own)).toEqual([1, 2, 3])
})

test('a configuration that a Java leader has only proposed is not adopted', async () => {
  const lists = await listsOf(3)
  const list = readQuorumText(changed(4).toString())
  expect(await save(lists, lists.onLeaderServes(list, { epoch: 4, zxid: CHANGED_AT - 1 }))).toBe(
    false,
  )
  expect(await save(lists, lists.onLeaderServes(list, { epoch: 4, zxid: CHANGED_AT }))).toBe(true)
})

test('a joining server keeps the configuration of its zoo.cfg if the leader does not list it yet', async () => {
  const disk = new MemoryDisk()
  const led = readQuorumText(changed(1).toString())
  const lists = await listsOf(3, { disk, led: 1 })
  expect(await save(lists, lists.onLeaderServes(led, { epoch: 4, zxid: CHANGED_AT }))).toBe(false)
  expect(listVoters(lists.own)).toEqual([1, 2, 3])
  expect(listVoters((await listsOf(3, { disk })).own)).toEqual([1, 2, 3])
})

test('a server returns to the configuration in its zoo.cfg once the other servers were restarted with it', async () => {
  const lists = await listsOf(3)
  const before = readQuorumText(changed(4).toString())
  expect(await save(lists, lists.onLeaderServes(before, { epoch: 4, zxid: CHANGED_AT }))).toBe(true)
  expect(
    await save(lists, lists.onLeaderServes(ensemble(3), { epoch: 5, zxid: zxidOf(4, 9) })),
  ).toBe(true)
  expect(listVoters(lists.own)).toEqual([1, 2, 3])
})
