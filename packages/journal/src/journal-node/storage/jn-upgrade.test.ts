import { expect, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import type { StorageOperation } from '../../core/journal-node/inputs-and-effects.ts'
import { JNStorage } from './jn-storage.ts'
import { encodeVersion } from './version-file.ts'
import { ops } from '../../../test/journal-world.ts'
import { CURRENT, DIRECTORY, INFO, StorageWorld } from '../../../test/storage-world.ts'

const UPGRADED = { ...INFO, cTime: 77, layoutVersion: -70 }
const PRE_UPGRADE: StorageOperation = { kind: 'preUpgrade' }
const UPGRADE: StorageOperation = { kind: 'upgrade', info: UPGRADED }
const FINALIZED = 'edits_0000000000000000001-0000000000000000003'
const IN_PROGRESS = 'edits_inprogress_0000000000000000004'

function put(world: StorageWorld, sibling: string, epoch: number, info = INFO): void {
  const root = `${DIRECTORY}/${sibling}`
  world.disk.put(`${root}/VERSION`, encodeVersion(info, 0))
  world.disk.put(`${root}/last-promised-epoch`, Buffer.from(`${epoch}\n`))
  world.disk.put(`${root}/last-writer-epoch`, Buffer.from(`${epoch}\n`))
  world.disk.put(`${root}/${FINALIZED}`, Buffer.concat([encodeHeader(-67), ops(1, 3)]))
  world.disk.put(`${root}/${IN_PROGRESS}`, Buffer.concat([encodeHeader(-67), ops(4, 1)]))
}

function siblings(world: StorageWorld): readonly string[] {
  const paths = world.disk.paths().filter(path => path.startsWith(DIRECTORY))
  const names = paths.map(path => path.slice(DIRECTORY.length + 1).split('/')[0] ?? '')
  return [...new Set(names)].filter(name => !name.includes('lock')).sort()
}

/** Builds the directory that Hadoop leaves if it crashes right after doPreUpgrade. */
function begunByJava(): StorageWorld {
  const world = new StorageWorld()
  put(world, 'previous.tmp', 3)
  world.disk.put(`${CURRENT}/${FINALIZED}`, Buffer.concat([encodeHeader(-67), ops(1, 3)]))
  return world
}

test('the journal keeps its old state between doPreUpgrade and doUpgrade', async () => {
  const world = new StorageWorld()
  put(world, 'current', 3)
  const { storage, stored } = await world.open()
  const begun = await world.perform(storage, PRE_UPGRADE)
  expect(begun).toEqual({ kind: 'stored', stored })
  expect(siblings(world)).toEqual(['current', 'previous.tmp'])
})

test('an upgrade writes the new VERSION and keeps the edits in current and previous', async () => {
  const world = new StorageWorld()
  put(world, 'current', 3)
  const { storage, stored } = await world.open()
  const done = await world.perform(storage, PRE_UPGRADE, UPGRADE)
  expect(done).toEqual({ kind: 'stored', stored: { ...stored, info: UPGRADED } })
  expect(siblings(world)).toEqual(['current', 'previous'])
  expect(world.disk.paths()).toContain(`${DIRECTORY}/previous/${FINALIZED}`)
  const finalize: StorageOperation = { kind: 'finalizeUpgrade' }
  expect(await world.perform(storage, finalize, finalize)).toEqual({ kind: 'done' })
  expect(siblings(world)).toEqual(['current'])
  expect((await world.open()).stored).toEqual({ ...stored, info: UPGRADED })
})

test('a rollback restores the old state but keeps the newer promised epoch', async () => {
  const world = new StorageWorld()
  put(world, 'current', 3)
  const { storage, stored } = await world.open()
  const promise: StorageOperation = { kind: 'savePromisedEpoch', epoch: 8 }
  const done = await world.perform(storage, PRE_UPGRADE, UPGRADE, promise, { kind: 'rollback' })
  expect(done).toEqual({ kind: 'stored', stored: { ...stored, promisedEpoch: 8 } })
  expect(siblings(world)).toEqual(['current'])
  expect(await world.perform(storage, { kind: 'rollback' })).toMatchObject({ kind: 'stored' })
})

test('a repeated doPreUpgrade restarts the upgrade', async () => {
  const world = new StorageWorld()
  put(world, 'current', 3)
  const { storage } = await world.open()
  const done = await world.perform(storage, PRE_UPGRADE, PRE_UPGRADE, UPGRADE)
  expect(done).toMatchObject({ kind: 'stored', stored: { info: UPGRADED, promisedEpoch: 3 } })
})

test('a JournalNode refuses upgrade steps in the wrong order, naming the directory in the error', async () => {
  const world = new StorageWorld()
  put(world, 'current', 3)
  const { storage } = await world.open()
  const early = await world.perform(storage, UPGRADE)
  const words = 'previous.tmp directory must exist for upgrade.'
  expect(early).toEqual({ kind: 'failed', error: 'illegalState', message: words })
  const twice = await world.perform(storage, PRE_UPGRADE, UPGRADE, PRE_UPGRADE)
  expect(twice).toMatchObject({ message: 'Previous directory must not exist for preupgrade.' })
  expect(storage.hasFailed).toBeUndefined()
})

test('an unfinished Hadoop upgrade is undone at startup', async () => {
  const world = begunByJava()
  const { stored } = await world.open()
  expect(stored).toMatchObject({ info: INFO, promisedEpoch: 3 })
  expect(stored.segments).toHaveLength(2)
  expect(siblings(world)).toEqual(['current'])
})

test('undoing an unfinished Hadoop upgrade keeps an epoch promised during it', async () => {
  const world = begunByJava()
  world.disk.put(`${CURRENT}/last-promised-epoch`, Buffer.from('9\n'))
  const { stored } = await world.open()
  expect(stored).toMatchObject({ info: INFO, promisedEpoch: 9, writerEpoch: 3 })
  expect(siblings(world)).toEqual(['current'])
})

test('the epoch files are read from the previous directory if a Hadoop upgrade had not copied them yet', async () => {
  const world = new StorageWorld()
  put(world, 'previous', 3)
  world.disk.put(`${CURRENT}/VERSION`, encodeVersion(UPGRADED, 0))
  const { stored } = await world.open()
  expect(stored).toMatchObject({ info: UPGRADED, promisedEpoch: 3, writerEpoch: 3 })
  expect(world.disk.peek(`${CURRENT}/last-promised-epoch`)).toHaveLength(2)
})

test('a JournalNode rolls back an upgrade whose VERSION is unreadable if a rollback was requested', async () => {
  const world = new StorageWorld()
  put(world, 'previous', 3)
  put(world, 'current', 3)
  world.disk.put(`${CURRENT}/VERSION`, Buffer.from('layoutVersion=?'))
  await expect(world.open()).rejects.toThrow('VERSION lacks storageType')
  const storage = await world.run(async runtime => {
    const opened = await JNStorage.open({ ...world.options(runtime), isRollback: true })
    await opened.load()
    return opened
  })
  if (storage === undefined) throw new Error('it did not open')
  const done = await world.perform(storage, { kind: 'rollback' })
  expect(done).toMatchObject({ kind: 'stored', stored: { info: INFO } })
  expect(siblings(world)).toEqual(['current'])
})

const HALF_DONE: Readonly<Record<string, readonly [readonly string[], readonly string[]]>> = {
  'an upgrade': [
    ['current', 'previous.tmp'],
    ['current', 'previous'],
  ],
  'the finalization of an upgrade': [['current', 'finalized.tmp'], ['current']],
  'a rollback': [['current', 'removed.tmp'], ['current']],
  'a rollback that had moved one directory': [
    ['previous', 'removed.tmp'],
    ['current', 'previous'],
  ],
}

for (const [name, [before, after]] of Object.entries(HALF_DONE)) {
  test(`if a crash interrupts ${name}, the JournalNode completes or undoes it at startup`, async () => {
    const world = new StorageWorld()
    for (const sibling of before) put(world, sibling, 3)
    const { stored } = await world.open()
    expect(stored.segments).toHaveLength(2)
    expect(siblings(world)).toEqual(after)
  })
}

const INCONSISTENT: readonly (readonly [readonly string[], string])[] = [
  [['previous'], 'version file in current directory is missing.'],
  [['current', 'previous.tmp', 'removed.tmp'], 'too many temporary directories.'],
  [['current', 'previous', 'previous.tmp'], 'previous and previous.tmp cannot exist together.'],
  [['current', 'previous', 'finalized.tmp'], 'previous and finalized.tmp cannot exist together.'],
  [['current', 'previous', 'removed.tmp'], 'one and only one directory current or previous'],
  [['removed.tmp'], 'one and only one directory current or previous'],
]

test('a JournalNode refuses an impossible combination of upgrade directories and releases its lock', async () => {
  for (const [names, words] of INCONSISTENT) {
    const world = new StorageWorld()
    for (const name of names) put(world, name, 3)
    for (let time = 0; time < 2; time += 1) {
      const opening = world.open()
      await expect(opening, names.join()).rejects.toMatchObject({ kind: 'inconsistent' })
      await expect(world.open()).rejects.toThrow(words)
    }
    expect(siblings(world)).toEqual([...names].sort())
  }
})

function canRollBack(change: object): StorageOperation {
  const asked = { info: UPGRADED, previous: INFO, targetLayoutVersion: -67 }
  return { kind: 'canRollBack', ...asked, ...change }
}

test('a JournalNode answers canRollBack in the same way as Hadoop', async () => {
  const world = new StorageWorld()
  put(world, 'current', 3, UPGRADED)
  const { storage } = await world.open()
  const without = await world.perform(storage, canRollBack({}))
  expect(without).toEqual({ kind: 'answer', answer: false })
  put(world, 'previous', 3)
  const unknown = { ...INFO, namespceID: 0, clusterID: '' }
  for (const previous of [INFO, unknown]) {
    const possible = await world.perform(storage, canRollBack({ previous }))
    expect(possible).toEqual({ kind: 'answer', answer: true })
  }
  const refusals = [
    [canRollBack({ targetLayoutVersion: -60 }), 'io', 'Cannot rollback to storage version -67'],
    [canRollBack({ previous: { ...INFO, namespceID: 9 } }), 'inconsistent', 'namespaceID is incom'],
    [canRollBack({ previous: { ...INFO, clusterID: 'x' } }), 'inconsistent', 'cluster Id is incom'],
  ] as const
  for (const [operation, error, words] of refusals) {
    const outcome = await world.perform(storage, operation)
    expect(outcome).toMatchObject({ error, message: expect.stringContaining(words) })
  }
})
