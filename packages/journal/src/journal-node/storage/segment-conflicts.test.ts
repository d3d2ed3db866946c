import { expect, test } from 'vitest'
import { javaFile } from '../../../test/java-files.ts'
import { JournalWorld, NAMESPACE, op, ops, Writer } from '../../../test/journal-world.ts'
import { parseSegments, showSegments } from '../../../test/segment-notation.ts'
import { CURRENT, DIRECTORY, StorageWorld } from '../../../test/storage-world.ts'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import { encodeCommitted, segmentName } from './jn-files.ts'
import { verifyJournal } from './verify-journal.ts'

/** The content of a segment. With `otherTxid`, that edit is from another history. */
function contentOf({ firstTxid, lastTxid }, otherTxid) {
  const edits = Buffer.from(ops(firstTxid, lastTxid - firstTxid + 1))
  const other = op(otherTxid, Uint8Array.of(1, 2, 3))
  if (otherTxid !== undefined) edits.set(other, (otherTxid - firstTxid) * other.length)
  return Buffer.concat([encodeHeader(-67), edits])
}

function directoryWith(own, committedTxid = 0) {
  const world = new StorageWorld()
  world.growthBytes = 256
  world.disk.put(`${CURRENT}/VERSION`, javaFile('VERSION'))
  world.disk.put(`${CURRENT}/last-promised-epoch`, Buffer.from('1\n'))
  world.disk.put(`${CURRENT}/committed-txid`, encodeCommitted(committedTxid))
  const put = (text, otherTxid) => {
    for (const one of parseSegments(text))
      world.disk.put(`${CURRENT}/${segmentName(one)}`, contentOf(one, otherTxid))
  }
  put(own)
  return { world, put, files: () => world.disk.paths().filter(path => path.includes('edits_')) }
}

/** Returns the segments that are in use after a new writer's first call. */
async function callNewEpoch(world, { storage, stored }) {
  const core = new JournalWorld({ ...stored, info: NAMESPACE.storageInfo })
  const ticket = core.send(new Writer(2).newEpoch())
  while (core.pending) core.settle(await world.perform(storage, core.pending))
  expect(core.answers.get(ticket)).not.toBeInstanceOf(Error)
  return showSegments(core.journal.state.segments)
}

test.each([
  ['', '1-6', {}, '1-6'],
  ['1-3', '7-9 10-11+', {}, '1-3 7-9 10-11+'],
  ['4-6+', '4-9', {}, 'conflict'],
  ['4-6+', '4-9 10-12', {}, '4-6+ 10-12'],
  ['4-6+', '4-9', { otherTxid: 7, committedTxid: 9 }, '4-6+'],
  ['4-6+', '4-6', { committedTxid: 6 }, '4-6+'],
  ['4-6+ 10-11+', '4-9', { committedTxid: 10 }, '4-6+ 10-11+'],
  ['4-6+', '4-9', { otherTxid: 6, committedTxid: 9 }, 'conflict'],
  ['4-6+ 10-11+', '4-9', { otherTxid: 4 }, 'conflict'],
  ['4-7+', '4-6', { committedTxid: 7 }, 'conflict'],
  ['4-7+', '4-6', { committedTxid: 8 }, '4-7+'],
  ['4-7+', '4-6 7-9', { committedTxid: 8 }, '7-9'],
  ['4-7+', '7-9', {}, 'conflict'],
  ['4-9+ 7-9+', '9-9 10-11+', {}, '9-9 10-11+'],
  ['4-9+', '7-8+', {}, '4-9+ 7-8+'],
  ['4-6+', '1-4', {}, 'conflict'],
  ['1-3 4-6', '6-9', {}, 'conflict'],
  ['1-3 4-6', '4-9', {}, 'conflict'],
  ['1-3 4-6', '6-7+', {}, 'conflict'],
])(
  'a running JournalNode, a starting one and verify agree on "%s" with the copy "%s" %o: %s',
  async (own, copy, { otherTxid, committedTxid }, result) => {
    const isConflict = result === 'conflict'
    const [running, stopped] = [0, 1].map(() => directoryWith(own, committedTxid))
    const opened = await running.world.open()
    for (const { put } of [running, stopped]) put(copy, otherTxid)
    const before = stopped.files()
    const { problems } = await stopped.world.run(({ disk }) => verifyJournal(disk, DIRECTORY))
    expect(problems.some(text => text.includes('both hold txid'))).toBe(isConflict)
    expect(await callNewEpoch(running.world, opened)).toBe(isConflict ? own : result)
    if (isConflict) {
      await expect(stopped.world.open()).rejects.toThrow(/both hold txid.*Move the file/)
      expect(stopped.files()).toEqual(before)
    } else expect(showSegments((await stopped.world.open()).stored.segments)).toBe(result)
    expect(running.files()).toEqual(stopped.files())
  },
)

test('neither a download nor an earlier verification lets other edits replace an open segment', async () => {
  const { world, put } = directoryWith('4-6+')
  const { storage } = await world.open()
  const [segment] = parseSegments('4-9')
  const stage = otherTxid =>
    world.until(() => storage.stage(segment, append => append(contentOf(segment, otherTxid))))
  expect([await stage(6), await stage(7)]).toEqual([
    expect.stringContaining('other edits'),
    undefined,
  ])
  put('4-9', 7)
  expect((await world.perform(storage, { kind: 'adopt', segment })).message).toContain(
    'lies beside',
  )
})

test('a writer waits for the listing of a large directory only after somebody else has changed it', async () => {
  const { world, put } = directoryWith(
    Array.from({ length: 1_001 }, (_, at) => `${at + 1}-${at + 1}`).join(' '),
  )
  const stat = world.disk.stat.bind(world.disk)
  let [changedMs, listingCount] = [0, 0]
  world.disk.stat = (path, shown) =>
    path === CURRENT ? { ...stat(path, shown), changedMs } : stat(path, shown)
  const { storage } = await world.open()
  world.disk.onOperation = ({ kind }) => {
    if (kind === 'list') listingCount += 1
    if (kind === 'rename') changedMs += 1
  }
  const list = async () => {
    storage.saveCommitted(1_001)
    await world.sim.runFor(1_000)
    const { unused } = await world.perform(
      storage,
      { kind: 'savePromisedEpoch', epoch: 2 },
      { kind: 'listDirectory' },
    )
    return `${listingCount}: ${showSegments(unused)}`
  }
  expect(await list()).toBe('0: ')
  changedMs += 1
  expect([await list(), await list()]).toEqual(['1: ', '1: '])
  put('1002-1003')
  changedMs += 1
  expect([await list(), await list()]).toEqual(['2: 1002-1003', '3: 1002-1003'])
})
