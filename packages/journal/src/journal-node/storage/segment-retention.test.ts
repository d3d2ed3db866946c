import { DiskError } from '@baton/runtime'
import { expect, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import type { StorageOperation } from '../../core/journal-node/inputs-and-effects.ts'
import { encodePaxosFile, finalizedName, inProgressName } from './jn-files.ts'
import { JNStorage } from './jn-storage.ts'
import { ops } from '../../../test/journal-world.ts'
import { javaFile } from '../../../test/java-files.ts'
import { CURRENT, DIRECTORY, StorageWorld } from '../../../test/storage-world.ts'

function file(firstTxid: number, lastTxid: number, tail: Uint8Array = Buffer.of()): Buffer {
  return Buffer.concat([encodeHeader(-67), ops(firstTxid, lastTxid - firstTxid + 1), tail])
}

/** Builds finalized segments 1-3 and 4-6 and in-progress segment 7-8, each with a leftover file. */
function filled(): StorageWorld {
  const world = new StorageWorld()
  world.disk.put(`${CURRENT}/VERSION`, javaFile('VERSION'))
  world.disk.put(`${CURRENT}/last-promised-epoch`, Buffer.from('1\n'))
  const names = { [finalizedName(1, 3)]: file(1, 3), [finalizedName(4, 6)]: file(4, 6) }
  for (const [name, bytes] of Object.entries(names)) {
    world.disk.put(`${CURRENT}/${name}`, bytes)
    world.disk.put(`${CURRENT}/${name}.trash`, bytes)
  }
  world.disk.put(`${CURRENT}/${inProgressName(7)}`, file(7, 8))
  world.disk.put(`${CURRENT}/${inProgressName(2)}.empty`, Buffer.of())
  return world
}

function edits(world: StorageWorld): readonly string[] {
  const names = world.disk.paths().map(path => path.replace(`${CURRENT}/`, ''))
  return names.filter(name => name.startsWith('edits'))
}

test('a purge removes the segments and leftover files that end before its txid', async () => {
  const world = filled()
  const { storage } = await world.open()
  await world.perform(storage, { kind: 'purge', minTxidToKeep: 6 })
  await world.sim.runUntil(() => edits(world).length === 3)
  expect(edits(world)).toEqual([
    finalizedName(4, 6),
    `${finalizedName(4, 6)}.trash`,
    inProgressName(7),
  ])
  await world.perform(storage, { kind: 'purge', minTxidToKeep: 6 })
  expect(edits(world)).toHaveLength(3)
})

test('a purge continues if one file cannot be removed, and reports what it removed', async () => {
  const world = filled()
  const segmentState = { startTxId: 7, endTxId: 8, isInProgress: true }
  world.disk.put(`${CURRENT}/paxos/7`, encodePaxosFile({ segmentState, acceptedInEpoch: 1 }))
  const { storage } = await world.open()
  const purge: StorageOperation = { kind: 'purge', minTxidToKeep: 9 }
  for (const pathPart of [finalizedName(1, 3), 'paxos/7']) {
    world.disk.fail({ code: 'EACCES', kinds: ['remove'], pathPart, times: 1 })
  }
  const first = await world.perform(storage, purge)
  expect(first).toEqual({ kind: 'purged', inProgress: [], decisions: [] })
  await world.sim.runUntil(() => edits(world).length === 2)
  expect(edits(world)).toEqual([finalizedName(1, 3), inProgressName(7)])
  const second = await world.perform(storage, purge)
  expect(second).toEqual({ kind: 'purged', inProgress: [7], decisions: [7] })
  await world.sim.runUntil(() => edits(world).length === 0)
})

test('a purge keeps the open segment', async () => {
  const world = filled()
  const { storage } = await world.open()
  const create: StorageOperation = { kind: 'createSegment', txid: 9, layoutVersion: -67 }
  await world.perform(storage, create, { kind: 'purge', minTxidToKeep: 100 })
  await world.sim.runUntil(() => edits(world).length === 1)
  expect(edits(world)).toEqual([inProgressName(9)])
})

/** Adds the finalized segments from txid 10 on, one txid each. Returns the txid after them. */
function addBacklog(world: StorageWorld, directory = CURRENT): number {
  for (let txid = 10; txid < 2_010; txid += 1) {
    world.disk.put(`${directory}/${finalizedName(txid, txid)}`, file(txid, txid))
  }
  return 2_010
}

test.each([
  ['a purge', CURRENT, { kind: 'purge', minTxidToKeep: 2_010 }],
  ['finalizing an upgrade', `${DIRECTORY}/previous`, { kind: 'finalizeUpgrade' }],
] as const)('the writer goes on while %s removes many files', async (_, directory, operation) => {
  const world = filled()
  const txid = addBacklog(world, directory)
  const { storage } = await world.open()
  await world.perform(storage, { kind: 'createSegment', txid, layoutVersion: -67 })
  const begunMs = world.sim.now
  const append = { kind: 'append', records: ops(txid, 1), lastTxid: txid, isSynced: true } as const
  expect(await world.perform(storage, operation, append)).toEqual({ kind: 'done' })
  expect(world.sim.now - begunMs).toBeLessThan(100)
  expect(world.disk.paths().length).toBeGreaterThan(1_000)
  await world.sim.runFor(60_000)
  expect(world.disk.paths().length).toBeLessThan(20)
})

test('a purge that is still removing files leaves the segments of a new format alone', async () => {
  const world = filled()
  const minTxidToKeep = addBacklog(world)
  const { storage } = await world.open()
  await world.perform(storage, { kind: 'purge', minTxidToKeep })
  const removed: string[] = []
  const format = { kind: 'format', info: javaInfo(), isForced: true } as const
  expect(await world.perform(storage, format)).toMatchObject({ kind: 'stored' })
  world.disk.onOperation = ({ kind, path }) => void (kind === 'remove' && removed.push(path))
  await world.sim.runFor(60_000)
  expect(removed).toEqual([])
})

test('segments without write access can be loaded, served, recovered and upgraded', async () => {
  const world = filled()
  world.disk.fail({ code: 'EPERM', kinds: ['link'] })
  const outcomes = await world.run(async runtime => {
    const open = runtime.disk.open.bind(runtime.disk)
    runtime.disk.open = (path, mode) =>
      mode === 'write' && path.includes('/edits_')
        ? Promise.reject(new DiskError('EACCES', path))
        : open(path, mode)
    const storage = await JNStorage.open(world.options(runtime))
    await storage.load()
    expect(await storage.openSegment(4)).toMatchObject({ name: finalizedName(4, 6) })
    return [
      await storage.perform({ kind: 'settleSegment', txid: 4, endTxid: 6 }),
      await storage.perform({ kind: 'finalizeSegment', startTxid: 7, endTxid: 8 }),
      await storage.perform({ kind: 'preUpgrade' }),
    ]
  })
  expect(outcomes?.map(({ kind }) => kind)).toEqual(['done', 'done', 'stored'])
  expect(file(4, 6).equals(world.disk.peek(`${CURRENT}/${finalizedName(4, 6)}`))).toBe(true)
})

test('discardSegments refuses a txid inside a segment and accepts the first txid of a segment', async () => {
  const world = filled()
  const { storage } = await world.open()
  const refused = await world.perform(storage, { kind: 'discard', startTxid: 5 })
  expect(refused).toMatchObject({ kind: 'failed', error: 'illegalState' })
  const done = await world.perform(storage, { kind: 'discard', startTxid: 4 })
  const segments = [{ firstTxid: 1, lastTxid: 3, isInProgress: false }]
  expect(done).toMatchObject({ kind: 'stored', stored: { segments, committedTxid: 3 } })
  expect(edits(world)).toContain(`${inProgressName(7)}.trash`)
})

async function bring(world: StorageWorld, bytes: Uint8Array): Promise<unknown> {
  const { storage } = await world.open()
  const segment = { firstTxid: 7, lastTxid: 9, isInProgress: false }
  await world.until(() => storage.stage(segment, append => append(bytes)))
  return world.perform(storage, { kind: 'addFinalized', startTxid: 7, endTxid: 9 })
}

test('a finalized segment from a peer replaces the in-progress copy and deletes its recovery decision', async () => {
  const world = filled()
  const segmentState = { startTxId: 7, endTxId: 8, isInProgress: true }
  const decision = encodePaxosFile({ segmentState, acceptedInEpoch: 1 })
  world.disk.put(`${CURRENT}/paxos/7`, decision)
  expect(await bring(world, file(7, 9))).toEqual({ kind: 'done' })
  expect(edits(world)).toContain(finalizedName(7, 9))
  expect(edits(world)).not.toContain(inProgressName(7))
  const { stored } = await world.open()
  expect(stored.accepted).toEqual([])
  expect(stored.segments.at(-1)).toEqual({ firstTxid: 7, lastTxid: 9, isInProgress: false })
})

test("a purge removes the files that earlier releases moved aside, but no operator's copy", async () => {
  const world = filled()
  const saved = [finalizedName(1, 3), inProgressName(1)].flatMap(name => [
    `${name}.bak`,
    `${name}.kept.1`,
  ])
  for (const name of [
    ...saved,
    `${inProgressName(1)}.superseded`,
    `${inProgressName(2)}.overlapped`,
  ])
    world.disk.put(`${CURRENT}/${name}`, file(1, 3))
  await world.perform((await world.open()).storage, { kind: 'purge', minTxidToKeep: 9 })
  await world.sim.runFor(1_000)
  expect(edits(world)).toEqual(saved)
})

test('a segment from a peer is refused if its content does not match its file name', async () => {
  const tails: readonly Uint8Array[] = [file(7, 8), file(8, 9), Buffer.of(), file(7, 9).fill(0, 40)]
  for (const bytes of tails) {
    const world = filled()
    expect(await bring(world, bytes)).toMatchObject({ kind: 'failed', error: 'io' })
    expect(edits(world)).toContain(inProgressName(7))
  }
})

test('the bytes after the last edit of a segment from a peer are overwritten with padding', async () => {
  const world = filled()
  await bring(world, file(7, 9, Buffer.from('garbage')))
  const bytes = world.disk.peek(`${CURRENT}/${finalizedName(7, 9)}`) ?? Buffer.of()
  expect(file(7, 9, Buffer.alloc(7, 0xff)).equals(bytes)).toBe(true)
})

test('a journal is restored only if it is unformatted and all segments are downloaded', async () => {
  const state = { info: javaInfo(), promisedEpoch: 4, writerEpoch: 3, committedTxid: 8 }
  const segments = [
    { firstTxid: 1, lastTxid: 3, isInProgress: false },
    { firstTxid: 4, lastTxid: 8, isInProgress: true },
  ]
  const operation: StorageOperation = { kind: 'restore', restored: { ...state, segments } }
  const taken = filled()
  const refused = await taken.perform((await taken.open()).storage, operation)
  expect(refused).toMatchObject({ kind: 'failed', error: 'illegalState' })
  const world = new StorageWorld()
  const staging = `${DIRECTORY}/edits.sync`
  world.disk.put(`${staging}/${finalizedName(1, 3)}`, file(1, 3))
  const refusedFor = async (words: string): Promise<void> => {
    const { storage } = await world.open()
    const message: unknown = expect.stringContaining(words)
    expect(await world.perform(storage, operation)).toMatchObject({ error: 'io', message })
    expect((await world.open()).stored.info).toBeUndefined()
  }
  await refusedFor('is missing')
  const again = await world.open()
  // The peer reported that this segment reaches txid 8.
  const stage = (bytes: Uint8Array) =>
    world.until(() => again.storage.stage(segments[1], append => append(bytes)))
  expect(await stage(file(4, 7))).toBe('its copy can be read up to txid 7 only, then it ends')
  expect(await stage(file(4, 9))).toBeUndefined()
  // An earlier attempt downloaded a segment that is no longer wanted.
  world.disk.put(`${staging}/${finalizedName(9, 9)}`, file(9, 9))
  const done = await world.perform(again.storage, operation)
  const held = segments.map(one => (one.isInProgress ? { ...one, lastTxid: 9 } : one))
  expect(done).toEqual({ kind: 'stored', stored: { ...state, segments: held, accepted: [] } })
  expect(world.disk.paths().filter(path => path.includes('edits.sync'))).toEqual([])
})

function javaInfo(): {
  layoutVersion: number
  namespceID: number
  clusterID: string
  cTime: number
} {
  return { layoutVersion: -67, namespceID: 819564946, clusterID: 'c1', cTime: 1795362661197 }
}

test.each([
  [false, '.superseded'],
  [true, '.conflict.1'],
])('a kept segment (conflict: %s) survives a power loss as %s', async (isConflict, suffix) => {
  const world = filled()
  const { storage } = await world.open()
  await world.perform(storage, { kind: 'copyAside', txid: 7, isConflict })
  const kept = `${CURRENT}/${inProgressName(7)}${suffix}`
  expect(world.disk.hasDurableName(kept)).toBe(true)
  world.crash()
  expect(Buffer.from(world.disk.peek(kept))).toEqual(file(7, 8))
})
