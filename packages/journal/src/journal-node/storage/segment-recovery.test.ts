import { expect, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import type { StorageOperation } from '../../core/journal-node/inputs-and-effects.ts'
import { JNStorage } from './jn-storage.ts'
import { ops } from '../../../test/journal-world.ts'
import { javaFile } from '../../../test/java-files.ts'
import { CURRENT, StorageWorld } from '../../../test/storage-world.ts'

const URL_OF_REMOTE = 'http://other:8480/getJournal'
const IN_PROGRESS_1 = `${CURRENT}/edits_inprogress_0000000000000000001`

function fetchOrder(endTxid: number, epoch = 2): StorageOperation {
  return { kind: 'fetchSegment', txid: 1, endTxid, epoch, url: URL_OF_REMOTE }
}

function file(firstTxid: number, count: number, paddingBytes = 0): Buffer {
  const padding = Buffer.alloc(paddingBytes, 0xff)
  return Buffer.concat([encodeHeader(-67), ops(firstTxid, count), padding])
}

/** Builds a journal with edits 1-2 in progress, and a peer that serves these bytes. */
function lagging(remote: Uint8Array | undefined): StorageWorld {
  const world = new StorageWorld()
  world.disk.put(`${CURRENT}/VERSION`, javaFile('VERSION'))
  world.disk.put(`${CURRENT}/last-promised-epoch`, Buffer.from('1\n'))
  world.disk.put(IN_PROGRESS_1, file(1, 2))
  if (remote !== undefined) world.remote.set(URL_OF_REMOTE, remote)
  return world
}

function leftovers(world: StorageWorld): readonly string[] {
  return world.disk.paths().filter(path => path.includes('.epoch='))
}

test('a downloaded segment replaces the local one only when it is installed', async () => {
  const remote = file(1, 60, 5000)
  const world = lagging(remote)
  const { storage } = await world.open()
  expect(await world.perform(storage, fetchOrder(60))).toEqual({ kind: 'done' })
  expect(world.disk.peek(IN_PROGRESS_1)).toHaveLength(file(1, 2).length)
  expect(leftovers(world)).toEqual([`${IN_PROGRESS_1}.epoch=2`])
  await world.perform(storage, { kind: 'installSegment', txid: 1, epoch: 2 })
  expect(remote.equals(world.disk.peek(IN_PROGRESS_1) ?? Buffer.of())).toBe(true)
  expect(leftovers(world)).toEqual([])
  const again = await world.perform(storage, { kind: 'installSegment', txid: 1, epoch: 2 })
  expect(again).toEqual({ kind: 'done' })
})

test('a JournalNode overwrites downloaded edits after the accepted last txid with padding', async () => {
  const world = lagging(file(1, 9, 100))
  const { storage } = await world.open()
  await world.perform(storage, fetchOrder(4), { kind: 'installSegment', txid: 1, epoch: 2 })
  const whole = file(1, 4, 100 + file(1, 9).length - file(1, 4).length)
  expect(whole.equals(world.disk.peek(IN_PROGRESS_1) ?? Buffer.of())).toBe(true)
})

const BROKEN: Readonly<Record<string, readonly [Uint8Array | undefined, string]>> = {
  'shorter than the recovery expects': [
    file(1, 8),
    'goes from 1 to 8 only, then it ends there; the expected last txid is 9',
  ],
  'truncated in the middle of an op': [file(1, 9).subarray(0, 180), 'goes from 1 to 8 only'],
  'damaged in the middle': [file(1, 9).fill(1, 101, 103), 'has a wrong checksum at txid 5'],
  'not the requested segment': [file(5, 9), 'has txid 5 where 1 was expected'],
  'not an edit log file': [Buffer.from('<html>not found</html>'), 'goes from 1 to 0 only'],
  empty: [Buffer.alloc(0), 'goes from 1 to 0 only'],
  'missing on the other JournalNode': [
    undefined,
    'Unable to fetch the segment: http://other:8480/getJournal is not',
  ],
}

for (const [name, [remote, words]] of Object.entries(BROKEN)) {
  test(`a JournalNode refuses and removes a downloaded segment that is ${name}`, async () => {
    const world = lagging(remote)
    const { storage } = await world.open()
    const outcome = await world.perform(storage, fetchOrder(9))
    expect(outcome).toMatchObject({ kind: 'failed', error: 'io' })
    expect(outcome.kind === 'failed' && outcome.message).toContain(words)
    expect(leftovers(world)).toEqual([])
    expect(storage.hasFailed).toBeUndefined()
    expect(world.disk.peek(IN_PROGRESS_1)).toHaveLength(file(1, 2).length)
  })
}

test.each([0, 50])(
  'a JournalNode aborts a recovery download if a newer writer calls %i ms after it began',
  async afterMs => {
    const world = lagging(undefined)
    let later = (): void => {}
    const storage = await world.run(async runtime => {
      const fetch: Parameters<typeof JNStorage.open>[0]['fetch'] = (_url, { signal }) =>
        new Promise((_resolve, reject) => {
          const giveUp = (): void => reject(new Error(String(signal.reason)))
          if (signal.aborted) giveUp()
          else signal.addEventListener('abort', giveUp)
        })
      const opened = await JNStorage.open({ ...world.options(runtime), fetch })
      later = () =>
        void runtime.clock.after(afterMs, () => opened.abortFetch('a writer of epoch 9 came'))
      return opened
    })
    if (storage === undefined) throw new Error('it did not open')
    await world.until(() => storage.load())
    later()
    const outcome = await world.perform(storage, fetchOrder(9))
    const message = 'Unable to fetch the segment: a writer of epoch 9 came'
    expect(outcome).toEqual({ kind: 'failed', error: 'io', message })
  },
)

test('a download left by a crash is removed at startup unless a recovery decision refers to it', async () => {
  const world = lagging(undefined)
  world.disk.put(`${IN_PROGRESS_1}.epoch=2`, file(1, 5))
  world.disk.put(`${IN_PROGRESS_1}.epoch=3.part`, file(1, 5))
  const first = await world.open()
  expect(first.stored.segments).toEqual([{ firstTxid: 1, lastTxid: 2, isInProgress: true }])
  expect(leftovers(world)).toEqual([])
})

test('if a crash left two downloads of a segment, the one that matches the recovery decision is installed', async () => {
  const world = lagging(file(1, 7))
  const { storage } = await world.open()
  const segmentState = { startTxId: 1, endTxId: 7, isInProgress: true }
  await world.perform(storage, fetchOrder(7, 5), {
    kind: 'saveAccepted',
    data: { segmentState, acceptedInEpoch: 5 },
  })
  world.disk.put(`${IN_PROGRESS_1}.epoch=4`, file(1, 5))
  const { stored } = await world.open()
  expect(stored.segments).toEqual([{ firstTxid: 1, lastTxid: 7, isInProgress: true }])
  expect(stored.accepted).toEqual([{ segmentState, acceptedInEpoch: 5 }])
  expect(leftovers(world)).toEqual([])
})

test('a JournalNode serves a segment with its padding, and reports the new file name once the segment is finalized', async () => {
  const world = lagging(undefined)
  const { storage } = await world.open()
  const found = await world.until(() => storage.openSegment(1))
  expect(found).toMatchObject({ name: 'edits_inprogress_0000000000000000001' })
  expect(found?.sizeBytes).toBe(file(1, 2).length)
  await world.perform(storage, { kind: 'finalizeSegment', startTxid: 1, endTxid: 2 })
  const later = await world.until(() => storage.openSegment(1))
  expect(later?.name).toBe('edits_0000000000000000001-0000000000000000002')
  const bytes = await world.until(async () => found?.file.read(0, 1e6))
  expect(file(1, 2).equals(bytes ?? Buffer.of())).toBe(true)
  expect(await world.until(async () => (await storage.openSegment(2)) ?? 'none')).toBe('none')
})
