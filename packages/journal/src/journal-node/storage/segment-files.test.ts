import { expect, test } from 'vitest'
import { ops } from '../../../test/journal-world.ts'
import { CURRENT, INFO, StorageWorld } from '../../../test/storage-world.ts'

async function written(): Promise<{
  readonly world: StorageWorld
  readonly nameOf: (firstTxid: number) => Promise<string | undefined>
  readonly listCount: () => number
}> {
  const world = new StorageWorld()
  const { storage } = await world.open()
  await world.perform(storage, { kind: 'format', info: INFO, isForced: false })
  for (const txid of [1, 4, 7]) {
    await world.perform(
      storage,
      { kind: 'createSegment', txid, layoutVersion: -67 },
      { kind: 'append', records: ops(txid, 3), lastTxid: txid + 2, isSynced: true },
      { kind: 'closeSegment' },
      { kind: 'finalizeSegment', startTxid: txid, endTxid: txid + 2 },
    )
  }
  await world.perform(storage, { kind: 'createSegment', txid: 10, layoutVersion: -67 })
  let count = 0
  world.disk.onOperation = ({ kind }) => void (count += kind === 'list' ? 1 : 0)
  const nameOf = (firstTxid: number): Promise<string | undefined> =>
    world.until(async () => {
      const opened = await storage.openSegment(firstTxid)
      await opened?.file.close()
      return opened?.name
    })
  return { world, nameOf, listCount: () => count }
}

const FINALIZED_4 = 'edits_0000000000000000004-0000000000000000006'

test('a JournalNode serves segments without listing the directory each time', async () => {
  const { nameOf, listCount } = await written()
  const names = []
  for (const txid of [1, 4, 7, 10, 13]) names.push(await nameOf(txid))
  expect(names).toEqual([
    'edits_0000000000000000001-0000000000000000003',
    FINALIZED_4,
    'edits_0000000000000000007-0000000000000000009',
    'edits_inprogress_0000000000000000010',
    undefined,
  ])
  expect(listCount()).toBeLessThanOrEqual(1)
})

test('a JournalNode neither serves nor recreates a segment whose file was moved away', async () => {
  const { world, nameOf } = await written()
  expect(await nameOf(4)).toBe(FINALIZED_4)
  world.disk.rename(`${CURRENT}/${FINALIZED_4}`, '/elsewhere', '', world.host)
  expect(await nameOf(4)).toBeUndefined()
  expect(world.disk.paths()).not.toContain(`${CURRENT}/${FINALIZED_4}`)
})
