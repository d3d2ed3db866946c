/* Tests the storage on the real file system. */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@baton/runtime'
import { nodeClock, NodeDisk } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import type { StorageOperation } from '../../core/journal-node/inputs-and-effects.ts'
import { finalizedName } from './jn-files.ts'
import { JNStorage } from './jn-storage.ts'
import { ops } from '../../../test/journal-world.ts'
import { INFO } from '../../../test/storage-world.ts'

const LIFE: readonly StorageOperation[] = [
  { kind: 'format', info: INFO, isForced: false },
  { kind: 'savePromisedEpoch', epoch: 1 },
  { kind: 'saveWriterEpoch', epoch: 1 },
  { kind: 'createSegment', txid: 1, layoutVersion: -67 },
  { kind: 'append', records: ops(1, 1), lastTxid: 1, isSynced: true },
  { kind: 'append', records: ops(2, 60_000), lastTxid: 60_001, isSynced: true },
  { kind: 'closeSegment' },
  { kind: 'finalizeSegment', startTxid: 1, endTxid: 60_001 },
  { kind: 'createSegment', txid: 60_002, layoutVersion: -67 },
  { kind: 'append', records: ops(60_002, 3), lastTxid: 60_004, isSynced: false },
  { kind: 'abandonSegment' },
  { kind: 'preUpgrade' },
  { kind: 'upgrade', info: { ...INFO, cTime: 9 } },
  { kind: 'rollback' },
  { kind: 'preUpgrade' },
  { kind: 'upgrade', info: { ...INFO, cTime: 10 } },
  { kind: 'finalizeUpgrade' },
  { kind: 'purge', minTxidToKeep: 60_002 },
]

test('JNStorage stores and reloads a journal on a real disk', async () => {
  const root = await mkdtemp(join(tmpdir(), 'jn-storage-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const directory = join(root, 'edits', 'ns')
  const open = (): Promise<JNStorage> =>
    JNStorage.open({
      disk: new NodeDisk(),
      clock: nodeClock,
      logger: silentLogger,
      directory,
      lockText: '7@here',
      fetch: () => Promise.reject(new Error('nothing is fetched')),
    })
  const storage = await open()
  await storage.load()
  for (const operation of LIFE) {
    const outcome = await storage.perform(operation)
    expect(outcome, operation.kind).toMatchObject({
      kind: expect.stringMatching(/done|stored|purged/),
    })
  }
  storage.saveCommitted(60_004)
  await expect(open()).rejects.toThrow('already locked by 7@here')
  // The purge removes its files in the background.
  await expect
    .poll(() => readdir(join(directory, 'current')))
    .not.toContain(finalizedName(1, 60_001))
  await storage.close()
  const again = await open()
  const segments = [{ firstTxid: 60_002, lastTxid: 60_004, isInProgress: true }]
  expect(await again.load()).toEqual({
    info: { ...INFO, cTime: 10 },
    promisedEpoch: 1,
    writerEpoch: 1,
    committedTxid: 60_004,
    segments,
    accepted: [],
  })
  await again.close()
  expect(await readdir(directory)).toEqual(['current', 'in_use.lock'])
  const bytes = await readFile(join(directory, 'current', 'edits_inprogress_0000000000000060002'))
  expect(bytes).toHaveLength(1024 * 1024)
})
