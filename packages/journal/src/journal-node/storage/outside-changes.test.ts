import { expect, test } from 'vitest'
import { javaFile } from '../../../test/java-files.ts'
import { JournalWorld, NAMESPACE, op, ops, Writer } from '../../../test/journal-world.ts'
import { parseSegments, showSegments } from '../../../test/segment-notation.ts'
import { CURRENT, DIRECTORY, StorageWorld } from '../../../test/storage-world.ts'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import { segmentName } from './jn-files.ts'
import { verifyJournal } from './verify-journal.ts'

/** The content of a segment. With `otherTxid`, that edit is from another history. */
function contentOf({ firstTxid, lastTxid }, otherTxid) {
  const edits = Buffer.from(ops(firstTxid, lastTxid - firstTxid + 1))
  const other = op(otherTxid, Uint8Array.of(1, 2, 3))
  if (otherTxid !== undefined) edits.set(other, (otherTxid - firstTxid) * other.length)
  return Buffer.concat([encodeHeader(-67), edits])
}

const singles = length => Array.from({ length }, (_, at) => `${at + 1}-${at + 1}`).join(' ')

function directoryWith(own) {
  const world = new StorageWorld()
  world.growthBytes = 256
  world.disk.put(`${CURRENT}/VERSION`, javaFile('VERSION'))
  world.disk.put(`${CURRENT}/last-promised-epoch`, Buffer.from('1\n'))
  const put = text => {
    for (const one of parseSegments(text))
      world.disk.put(`${CURRENT}/${segmentName(one)}`, contentOf(one))
  }
  put(own)
  return { world, put, files: () => world.disk.paths().filter(path => path.includes('edits_')) }
}

/** Shows the first txids in use, and after a bar those of the rivals. */
function show({ segments, rivals = [] }) {
  return [segments, rivals].map(list => list.map(one => one.firstTxid).join(' ')).join('|')
}

async function callNewEpoch(world, { storage, stored }) {
  const core = new JournalWorld({ ...stored, info: NAMESPACE.storageInfo })
  const ticket = core.send(new Writer(2).newEpoch())
  for (let count = 0; core.pending; count += 1) {
    expect(count).toBeLessThan(20)
    core.settle(await world.perform(storage, core.pending))
  }
  expect(core.answers.get(ticket)).not.toBeInstanceOf(Error)
  return show(core.journal.state)
}

test.each([
  ['', '1-6', '1|', false],
  ['1-3', '7-9 10-11+', '1 7 10|', false],
  ['4-7+', '7-9', '4 7|', false],
  ['4-9+', '7-8+', '4 7|', false],
  ['4-6+', '4-9', '4|4', true],
  ['4-7+', '4-6 7-9', '4 7|4', true],
  ['4-6', '4-5+', '4|4', true],
  ['1-3 4-6', '4-9', '1 4|4', true],
  ['4-6+', '1-4', '1 4|', true],
  ['1-3 4-6', '6-9', '1 4 6|', true],
  ['1-9', '2-3 6-7+', '1 2 6|', true],
])(
  'a running JournalNode and a starting one use "%s" and the copy "%s" as their names say',
  async (own, copy, result, isOverlap) => {
    const [running, stopped] = [0, 1].map(() => directoryWith(own))
    const opened = await running.world.open()
    for (const { put } of [running, stopped]) put(copy)
    const before = stopped.files()
    const { problems } = await stopped.world.run(({ disk }) => verifyJournal(disk, DIRECTORY))
    expect(problems.some(text => text.includes('both hold txid'))).toBe(isOverlap)
    expect(await callNewEpoch(running.world, opened)).toBe(result)
    expect(show((await stopped.world.open()).stored)).toBe(result)
    expect([running.files(), stopped.files()]).toEqual([before, before])
  },
)

test('a segment whose name lacks the zeros is not used, and verify reports it', async () => {
  const { world } = directoryWith('1-3')
  world.disk.put(`${CURRENT}/edits_4-6`, contentOf({ firstTxid: 4, lastTxid: 6 }))
  expect(await callNewEpoch(world, await world.open())).toBe('1|')
  const { problems } = await world.run(({ disk }) => verifyJournal(disk, DIRECTORY))
  expect(problems).toEqual([expect.stringContaining('edits_4-6 is not used: it must be named')])
})

test('a copy whose name ends before it begins does not hold up a new writer', async () => {
  const { world } = directoryWith('1-3')
  const opened = await world.open()
  const name = segmentName({ firstTxid: 9, lastTxid: 4 })
  world.disk.put(`${CURRENT}/${name}`, contentOf({ firstTxid: 4, lastTxid: 9 }))
  expect(await callNewEpoch(world, opened)).toBe('1|')
  expect(show((await world.open()).stored)).toBe('1|')
})

test('a large directory keeps its rivals, although nobody has changed it since the start', async () => {
  const { world } = directoryWith(`${singles(1_001)} 1002-1003+ 1002-1009`)
  const stat = world.disk.stat.bind(world.disk)
  world.disk.stat = (path, shown) =>
    path === CURRENT ? { ...stat(path, shown), changedMs: 0 } : stat(path, shown)
  expect((await callNewEpoch(world, await world.open())).split('|')[1]).toBe('1002')
})

test('the files that a purge is still removing are not used again', async () => {
  const { world, files } = directoryWith(singles(2_000))
  const { storage } = await world.open()
  const purge = { kind: 'purge', minTxidToKeep: 2_000 }
  const { added } = await world.perform(storage, purge, { kind: 'listDirectory' })
  expect(files().length).toBeGreaterThan(1)
  expect(added).toEqual([])
})

test('a download with other edits does not replace an open segment', async () => {
  const { world } = directoryWith('4-6+')
  const { storage } = await world.open()
  const [segment] = parseSegments('4-9')
  const stage = otherTxid =>
    world.until(() => storage.stage(segment, append => append(contentOf(segment, otherTxid))))
  expect([await stage(6), await stage(7)]).toEqual([
    expect.stringContaining('other edits'),
    undefined,
  ])
})

test('a writer waits for the listing of a large directory only after somebody else has changed it', async () => {
  const { world, put } = directoryWith(singles(1_001))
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
    const { added } = await world.perform(
      storage,
      { kind: 'savePromisedEpoch', epoch: 2 },
      { kind: 'listDirectory' },
    )
    return `${listingCount}: ${showSegments(added)}`
  }
  expect(await list()).toBe('0: ')
  changedMs += 1
  expect([await list(), await list()]).toEqual(['1: ', '1: '])
  put('1002-1003')
  changedMs += 1
  expect([await list(), await list(), await list()]).toEqual(['2: 1002-1003', '3: ', '3: '])
})
