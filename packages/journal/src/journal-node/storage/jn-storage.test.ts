import { expect, test } from 'vitest'
import type { StorageOperation } from '../../core/journal-node/inputs-and-effects.ts'
import { ops } from '../../../test/journal-world.ts'
import { JAVA_NAMES, javaFile } from '../../../test/java-files.ts'
import { CURRENT, DIRECTORY, INFO, StorageWorld } from '../../../test/storage-world.ts'

const FORMAT: StorageOperation = { kind: 'format', info: INFO, isForced: false }
const MEBIBYTE = 1024 * 1024

function create(txid: number): StorageOperation {
  return { kind: 'createSegment', txid, layoutVersion: -67 }
}

function append(firstTxid: number, count: number, isSynced = true): StorageOperation {
  const lastTxid = firstTxid + count - 1
  return { kind: 'append', records: ops(firstTxid, count), lastTxid, isSynced }
}

test('JNStorage does not create the directory before the journal is formatted', async () => {
  const world = new StorageWorld()
  const { storage, stored } = await world.open()
  expect(stored).toMatchObject({ info: undefined, promisedEpoch: 0, segments: [] })
  expect(world.disk.paths()).toEqual(['/data/.keep'])
  const outcome = await world.perform(storage, FORMAT)
  expect(outcome).toMatchObject({ kind: 'stored', stored: { info: INFO, segments: [] } })
  expect(world.disk.paths()).toContain(`${CURRENT}/VERSION`)
  expect(Buffer.from(world.disk.peek(`${DIRECTORY}/in_use.lock`) ?? []).toString()).toBe('7@jn')
})

test('JNStorage reads finalized segments back after a restart', async () => {
  const world = new StorageWorld()
  const { storage } = await world.open()
  const outcome = await world.perform(
    storage,
    FORMAT,
    { kind: 'savePromisedEpoch', epoch: 3 } as const,
    { kind: 'saveWriterEpoch', epoch: 3 } as const,
    create(1),
    append(1, 2),
    append(3, 2),
    { kind: 'closeSegment' } as const,
    { kind: 'finalizeSegment', startTxid: 1, endTxid: 4 } as const,
    create(5),
    append(5, 1),
  )
  expect(outcome).toEqual({ kind: 'done' })
  const finalized = world.disk.peek(`${CURRENT}/edits_0000000000000000001-0000000000000000004`)
  expect(finalized?.length).toBe(8 + ops(1, 4).length)
  expect(world.disk.peek(`${CURRENT}/edits_inprogress_0000000000000000005`)).toHaveLength(MEBIBYTE)
  const { stored } = await world.open()
  expect(stored).toMatchObject({ promisedEpoch: 3, writerEpoch: 3, committedTxid: -12345 })
  expect(stored.segments).toEqual([
    { firstTxid: 1, lastTxid: 4, isInProgress: false },
    { firstTxid: 5, lastTxid: 5, isInProgress: true },
  ])
})

test('JNStorage loads a directory written by a Hadoop JournalNode', async () => {
  const world = new StorageWorld()
  for (const name of JAVA_NAMES) world.disk.put(`${CURRENT}/${name}`, javaFile(name))
  const { stored } = await world.open()
  expect(stored).toMatchObject({ promisedEpoch: 5, writerEpoch: 5, committedTxid: 25 })
  expect(stored.info).toEqual({ ...INFO, cTime: 1795362661197 })
  const ends = stored.segments.map(({ firstTxid, lastTxid }) => [firstTxid, lastTxid])
  expect(ends).toEqual([
    [1, 5],
    [6, 12],
    [13, 15],

    [24, 25],
    [26, 26],
  ])
  const segmentState = { startTxId: 26, endTxId: 26, isInProgress: true }
  expect(stored.accepted).toEqual([{ segmentState, acceptedInEpoch: 6 }])
})

test("a directory that was emptied can be formatted, also while the writer's committed txid is pending", async () => {
  const world = new StorageWorld()
  const { storage } = await world.open()
  await world.perform(storage, FORMAT)
  storage.saveCommitted(7)
  world.disk.remove(`${CURRENT}/VERSION`, '', world.host)
  world.disk.removeDirectory(`${CURRENT}/paxos`, '', world.host)
  const { stored, message } = await world.perform(storage, FORMAT)
  expect(message).toBeUndefined()
  expect(stored.committedTxid).toBeLessThan(0)
})
