import { AssertionFailure } from '@baton/runtime'
import { expect, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import type { StorageOperation } from '../../core/journal-node/inputs-and-effects.ts'
import { JNStorage } from './jn-storage.ts'
import { op, ops } from '../../../test/journal-world.ts'
import { JAVA_NAMES, javaFile } from '../../../test/java-files.ts'
import { CURRENT, DIRECTORY, INFO, StorageWorld } from '../../../test/storage-world.ts'

const FORMAT: StorageOperation = { kind: 'format', info: INFO, isForced: false }
const IN_PROGRESS_1 = `${CURRENT}/edits_inprogress_0000000000000000001`
const FINALIZED_1_3 = `${CURRENT}/edits_0000000000000000001-0000000000000000003`

function create(txid: number): StorageOperation {
  return { kind: 'createSegment', txid, layoutVersion: -67 }
}

function append(firstTxid: number, count: number, isSynced = true): StorageOperation {
  const lastTxid = firstTxid + count - 1
  return { kind: 'append', records: ops(firstTxid, count), lastTxid, isSynced }
}

function file(firstTxid: number, count: number): Uint8Array {
  return Buffer.concat([encodeHeader(-67), ops(firstTxid, count)])
}

/** A formatted directory that has promised epoch 1. */
function formatted(): StorageWorld {
  const world = new StorageWorld()
  world.disk.put(`${CURRENT}/VERSION`, javaFile('VERSION'))
  world.disk.put(`${CURRENT}/last-promised-epoch`, Buffer.from('1\n'))
  return world
}

async function refusal(world: StorageWorld): Promise<string> {
  try {
    await world.open()
  } catch (error) {
    return (error as Error).message
  }
  return 'opened'
}

test('JNStorage refuses a directory that another process has locked, and names that process', async () => {
  const world = formatted()
  const first = world.host.spawn('first', async runtime => {
    await JNStorage.open({ ...world.options(runtime), lockText: '11@elsewhere' })
  })
  await world.sim.runFor(50)
  expect(await refusal(world)).toContain(`Cannot lock storage ${DIRECTORY}`)
  expect(await refusal(world)).toContain('already locked by 11@elsewhere: stop that JournalNode')
  first.exit()
  expect(await refusal(world)).toBe('opened')
})

const DAMAGES: Readonly<Record<string, readonly [string, Uint8Array | string, string]>> = {
  'a damaged epoch file': ['last-promised-epoch', 'x\n', 'last-promised-epoch holds no epoch'],
  'an empty epoch file': ['last-writer-epoch', '', 'last-writer-epoch holds no epoch'],
  'the VERSION file of a NameNode': [
    'VERSION',
    'storageType=NAME_NODE\n',
    'VERSION has storage type NAME_NODE',
  ],
  'a truncated VERSION file': [
    'VERSION',
    'namespaceID=7\n',
    'VERSION lacks storageType, clusterID',
  ],
  'a segment whose header is damaged': [
    'edits_inprogress_0000000000000000001',
    Buffer.concat([Buffer.alloc(8), ops(1, 2)]),
    'the file is damaged',
  ],
}

for (const [name, [path, content, words]] of Object.entries(DAMAGES)) {
  test(`JNStorage refuses to load ${name}, names the file and changes nothing`, async () => {
    const world = formatted()
    world.disk.put(`${CURRENT}/${path}`, Buffer.from(content))
    const paths = (): readonly string[] => world.disk.paths().filter(at => !at.includes('lock'))
    const before = paths()
    const message = await refusal(world)
    expect(message).toContain(words)
    expect(message).toContain(DIRECTORY)
    expect(paths()).toEqual(before)
  })
}

test('JNStorage refuses a directory that has edits but no promised epoch', async () => {
  const world = new StorageWorld()
  world.disk.put(`${CURRENT}/VERSION`, javaFile('VERSION'))
  world.disk.put(IN_PROGRESS_1, file(1, 2))
  expect(await refusal(world)).toContain('last-promised-epoch is missing though edits were written')
})

test('JNStorage moves aside segment files that contain no op', async () => {
  const world = formatted()
  const contents = [Buffer.alloc(0), encodeHeader(-67), Buffer.alloc(64), Buffer.alloc(64, 0xff)]
  contents.forEach((bytes, at) => {
    world.disk.put(`${CURRENT}/edits_inprogress_${String(at + 1).padStart(19, '0')}`, bytes)
  })
  const { stored } = await world.open()
  expect(stored.segments).toEqual([])
  const asides = world.disk.paths().filter(path => path.endsWith('.empty'))
  expect(asides).toHaveLength(contents.length)
})

test('a partly written op at the end of a segment is ignored, and recovery overwrites it with padding', async () => {
  const world = formatted()
  const whole = file(1, 3)
  const torn = Buffer.concat([whole, op(4).subarray(0, 11), Buffer.alloc(40, 0xff)])
  world.disk.put(IN_PROGRESS_1, torn)
  const { storage, stored } = await world.open()
  expect(stored.segments).toEqual([{ firstTxid: 1, lastTxid: 3, isInProgress: true }])
  await world.perform(storage, { kind: 'settleSegment', txid: 1, endTxid: 3 })
  const settled = Buffer.concat([whole, Buffer.alloc(torn.length - whole.length, 0xff)])
  expect(settled.equals(world.disk.peek(IN_PROGRESS_1) ?? Buffer.of())).toBe(true)
  await world.perform(storage, { kind: 'finalizeSegment', startTxid: 1, endTxid: 3 })
  expect(settled.equals(world.disk.peek(FINALIZED_1_3) ?? Buffer.of())).toBe(true)
})

test('settleSegment refuses an end txid that is not the last txid of the segment', async () => {
  const world = formatted()
  world.disk.put(IN_PROGRESS_1, file(1, 3))
  const { storage } = await world.open()
  const outcome = await world.perform(storage, { kind: 'settleSegment', txid: 1, endTxid: 4 })
  expect(outcome).toMatchObject({ kind: 'failed', message: expect.stringContaining('not with 4') })
})

test('JNStorage refuses edits on a full disk, and accepts them again once there is space', async () => {
  const world = formatted()
  world.growthBytes = 4096
  const { storage } = await world.open()
  await world.perform(storage, create(1), append(1, 1))
  world.disk.capacityBytes = 6000
  const full = await world.perform(storage, append(2, 400))
  expect(full).toMatchObject({ kind: 'failed', message: expect.stringContaining('ENOSPC') })
  expect(storage.hasFailed).toBeUndefined()
  await world.perform(storage, { kind: 'abandonSegment' })
  const found = await world.perform(storage, { kind: 'scanSegment', txid: 1 })
  expect(found).toMatchObject({ segment: { lastTxid: 1 } })
  world.disk.capacityBytes = 2000
  expect(await world.perform(storage, create(2))).toMatchObject({ kind: 'failed' })
  world.disk.capacityBytes = Number.POSITIVE_INFINITY
  expect(await world.perform(storage, create(2), append(2, 400))).toEqual({ kind: 'done' })
  const { stored } = await world.open()
  expect(stored.segments.map(({ lastTxid }) => lastTxid)).toEqual([1, 401])
})

test.each([3, 400])(
  'a batch of %i edits that makes the segment grow is durable together with the new padding',
  async count => {
    const world = formatted()
    world.growthBytes = 100_000
    const { storage } = await world.open()
    const firstCount = Math.floor((100_000 - encodeHeader(-67).length) / op(1).length)
    await world.perform(storage, create(1), append(1, firstCount), append(firstCount + 1, count))
    world.crash()
    const wanted = Buffer.alloc(200_000, 0xff)
    wanted.set(file(1, firstCount + count))
    expect(wanted.equals(world.disk.peek(IN_PROGRESS_1))).toBe(true)
  },
)

test('JNStorage truncates edits whose sync failed, and keeps working', async () => {
  const world = formatted()
  const { storage } = await world.open()
  await world.perform(storage, create(1), append(1, 1), append(2, 1, false))
  world.disk.fail({ code: 'EIO', kinds: ['sync'], times: 1 })
  expect(await world.perform(storage, append(3, 1))).toMatchObject({ kind: 'failed' })
  expect(storage.hasFailed).toBeUndefined()
  const found = await world.perform(storage, { kind: 'scanSegment', txid: 1 })
  expect(found).toMatchObject({ segment: { lastTxid: 1 } })
})

test('JNStorage refuses all operations if it cannot truncate the edits whose sync failed', async () => {
  const world = formatted()
  const { storage } = await world.open()
  await world.perform(storage, create(1), append(1, 1))
  world.disk.fail({ code: 'EIO', kinds: ['sync'], times: 2 })
  expect(await world.perform(storage, append(2, 1))).toMatchObject({ kind: 'failed' })
  expect(storage.hasFailed).toContain('The JournalNode tries to open it again every second')
  const later = await world.perform(storage, { kind: 'savePromisedEpoch', epoch: 9 })
  expect(later).toEqual({ kind: 'failed', error: 'io', message: storage.hasFailed })
  const { stored } = await world.open()
  expect(stored).toMatchObject({ promisedEpoch: 1, segments: [{ lastTxid: 1 }] })
})

test('after a failed sync of an epoch file, the next attempt saves the epoch durably', async () => {
  const world = formatted()
  const { storage } = await world.open()
  world.disk.fail({ code: 'EIO', kinds: ['sync'], times: 1 })
  const save: StorageOperation = { kind: 'savePromisedEpoch', epoch: 2 }
  expect(await world.perform(storage, save)).toMatchObject({ kind: 'failed' })
  expect(storage.hasFailed).toBeUndefined()
  expect(await world.perform(storage, save)).toEqual({ kind: 'done' })
  world.crash()
  expect((await world.open()).stored.promisedEpoch).toBe(2)
})

const INSISTENT: readonly (readonly [string, (world: StorageWorld) => Promise<void>])[] = [
  [
    'one failed sync at startup',
    async world => {
      world.disk.fail({ code: 'EIO', kinds: ['sync'], pathPart: 'edits_inprogress', times: 1 })
      expect(await refusal(world)).toContain('EIO')
    },
  ],
  [
    'failed syncs at two startups in a row',
    async world => {
      world.disk.fail({ code: 'EIO', kinds: ['sync'], pathPart: 'edits_inprogress', times: 2 })
      expect(await refusal(world)).toContain('EIO')
      expect(await refusal(world)).toContain('EIO')
    },
  ],
  [
    'a failed sync of a write that could not be undone',
    async world => {
      const { storage } = await world.open()
      await world.perform(storage, create(3), append(3, 1))
      world.disk.fail({ code: 'EIO', kinds: ['sync'], times: 1 })
      world.disk.fail({ code: 'EIO', kinds: ['truncate'], times: 1 })
      expect(await world.perform(storage, append(4, 1))).toMatchObject({ kind: 'failed' })
      expect(storage.hasFailed).toBeDefined()
    },
  ],
]

for (const [when, trouble] of INSISTENT) {
  test(`after ${when}, the edits that JNStorage reports when it is reopened survive a power loss`, async () => {
    const world = formatted()
    const { storage } = await world.open()
    await world.perform(storage, create(1), append(1, 1), append(2, 1, false))
    world.kill()
    await trouble(world)
    const { stored } = await world.open()
    expect(stored.segments[0]).toEqual({ firstTxid: 1, lastTxid: 2, isInProgress: true })
    expect(world.disk.paths().filter(path => /sync-failed|part/.test(path))).toEqual([])
    world.crash()
    expect((await world.open()).stored).toEqual(stored)
  })
}

test('JNStorage does not load an in-progress segment if it cannot write the sync-failed marker file', async () => {
  const world = formatted()
  world.disk.put(IN_PROGRESS_1, file(1, 2))
  world.disk.fail({ code: 'ENOSPC', pathPart: 'sync-failed', kinds: ['open'], times: 1 })
  expect(await refusal(world)).toContain('ENOSPC')
  expect((await world.open()).stored.segments).toHaveLength(1)
})

test('JNStorage refuses all operations after a directory sync has failed', async () => {
  const world = formatted()
  const { storage } = await world.open()
  world.disk.fail({ code: 'EIO', kinds: ['syncDirectory'], times: 1 })
  const outcome = await world.perform(storage, { kind: 'savePromisedEpoch', epoch: 2 })
  expect(outcome).toMatchObject({ kind: 'failed', message: expect.stringContaining(CURRENT) })
  expect(storage.hasFailed).toContain('savePromisedEpoch failed')
})

test.each<[string, (world: StorageWorld) => void]>([
  ['was removed', ({ disk }) => disk.wipe()],
  ['was moved', ({ disk, host }) => disk.rename(DIRECTORY, `${DIRECTORY}.old`, '', host)],
  [
    'is removed while the disk writes',
    ({ disk }) => {
      disk.onOperation = ({ kind }) => void (kind === 'sync' && disk.wipe())
    },
  ],
])('JNStorage never acknowledges a write into a directory that %s', async (_, lose) => {
  const world = formatted()
  const { storage } = await world.open()
  await world.perform(storage, create(1), append(1, 1))
  lose(world)
  const outcome = await world.perform(storage, append(2, 1))
  const message = 'out of use: its directory is gone; restart it'
  expect(outcome).toEqual({ kind: 'failed', error: 'io', message })
  expect(storage.isGone).toBe(true)
})

test('JNStorage does not recreate a removed segment file when it undoes a write', async () => {
  const world = formatted()
  const { storage } = await world.open()
  await world.perform(storage, create(1), append(1, 1))
  await world.run(({ disk }) => disk.remove(IN_PROGRESS_1))
  world.disk.fail({ code: 'ENOSPC', kinds: ['write'], times: 1 })
  const outcome = await world.perform(storage, append(2, 1))
  expect(outcome).toMatchObject({ kind: 'failed', message: expect.stringContaining('was removed') })
  expect(storage.hasFailed).toContain('out of use')
  expect(world.disk.paths()).not.toContain(IN_PROGRESS_1)
})

test('JNStorage refuses a write after the directory was replaced by another one', async () => {
  const world = formatted()
  const { storage } = await world.open()
  await world.perform(storage, create(1), append(1, 1))
  world.disk.rename(DIRECTORY, `${DIRECTORY}.old`, '', world.host)
  world.disk.put(`${CURRENT}/VERSION`, javaFile('VERSION'))
  world.disk.put(`${CURRENT}/last-promised-epoch`, Buffer.from('1\n'))
  world.disk.put(IN_PROGRESS_1, file(1, 1))
  const outcome = await world.perform(storage, append(2, 1))
  const message = expect.stringContaining(`${IN_PROGRESS_1} was removed while it was written`)
  expect(outcome).toMatchObject({ kind: 'failed', message })
  expect(storage.hasFailed).toBeDefined()
})

test('starting a storage operation while another one is running fails an assertion', async () => {
  const world = formatted()
  const { storage } = await world.open()
  const both = world.until(() =>
    Promise.all([storage.perform(create(1)), storage.perform(create(2))]),
  )
  await expect(both).rejects.toThrow(AssertionFailure)
})

test('JNStorage refuses to format a non-empty directory unless the format is forced', async () => {
  const world = new StorageWorld()
  for (const name of JAVA_NAMES) world.disk.put(`${CURRENT}/${name}`, javaFile(name))
  const { storage } = await world.open()
  const refused = await world.perform(storage, FORMAT)
  expect(refused).toMatchObject({ kind: 'failed', error: 'inconsistent' })
  const done = await world.perform(storage, { ...FORMAT, isForced: true })
  expect(done).toMatchObject({ kind: 'stored', stored: { promisedEpoch: 0, segments: [] } })
  const left = world.disk.paths().filter(path => path.startsWith(CURRENT))
  expect(left).toEqual([`${CURRENT}/VERSION`])
})

test('a segment that was closed without being finalized can be finalized later without a scan', async () => {
  const world = formatted()
  const { storage } = await world.open()
  await world.perform(storage, create(1), append(1, 3, false), { kind: 'abandonSegment' })
  const kinds: string[] = []
  world.disk.onOperation = ({ kind }) => void kinds.push(kind)
  const settle: StorageOperation = { kind: 'settleSegment', txid: 1, endTxid: 3 }
  await world.perform(storage, settle, { kind: 'finalizeSegment', startTxid: 1, endTxid: 3 })
  expect(kinds).not.toContain('read')
  world.crash()
  const { stored } = await world.open()
  expect(stored.segments).toEqual([{ firstTxid: 1, lastTxid: 3, isInProgress: false }])
})

test('the committed-txid file is written periodically, one write at a time, and on close', async () => {
  const world = formatted()
  const { storage } = await world.open()
  const kinds: string[] = []
  world.disk.onOperation = ({ kind }) => void kinds.push(kind)
  for (let txid = 1; txid <= 50; txid += 1) storage.saveCommitted(txid)
  await world.sim.runFor(300)
  expect(kinds).toEqual(['open', 'write', 'close', 'rename'])
  storage.saveCommitted(51)
  await world.until(() => storage.close())
  const { stored } = await world.open()
  expect(stored.committedTxid).toBe(51)
})

test('JNStorage keeps working if the committed-txid file cannot be written', async () => {
  const world = formatted()
  const { storage } = await world.open()
  world.disk.fail({ code: 'EIO', pathPart: 'committed-txid', times: 3 })
  for (let txid = 1; txid <= 9; txid += 1) {
    storage.saveCommitted(txid)
    await world.sim.runFor(150)
  }
  expect(await world.perform(storage, create(1), append(1, 1))).toEqual({ kind: 'done' })
  await world.until(() => storage.close())
  expect((await world.open()).stored.committedTxid).toBe(9)
})
