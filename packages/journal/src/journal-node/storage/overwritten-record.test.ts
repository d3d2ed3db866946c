import { expect, test } from 'vitest'
import { parseSegments } from '../../../test/segment-notation.ts'
import { withOverwritten } from './overwritten-record.ts'

const LOST = { firstTxid: 4, lastTxid: 8, writerEpoch: 2, isRepaired: false }
const open = lastTxid => [{ firstTxid: 4, lastTxid, isInProgress: true }]
const acceptedIn = acceptedInEpoch => [{ segmentState: { startTxId: 4 }, acceptedInEpoch }]

async function load(changes, line = '4 8 2 77\n') {
  const directory = {
    path: name => name,
    readSmall: async () => Buffer.from(line),
    removeIfThere: async () => true,
    inconsistent: text => new Error(text),
    logger: { warn() {} },
  }
  const stored = { info: { namespceID: 77 }, writerEpoch: 2, segments: open(5), accepted: [] }
  return (await withOverwritten(directory, { ...stored, ...changes })).overwritten
}

test.each([
  ['its file lacks one edit', { segments: open(7) }],
  ['its file has no edit left', { segments: parseSegments('1-3') }],
  ['the backup has brought an older writer epoch', { writerEpoch: 1 }],
  ['the backup has brought an older decision', { accepted: acceptedIn(2) }],
])('after a restart, a segment still counts as overwritten if %s', async (_, changes) => {
  expect(await load(changes)).toEqual(LOST)
})

test.each([
  ['it has its edits back', { segments: open(8) }],
  ['it is finalized', { segments: parseSegments('4-6') }],
  ['a recovery has decided its end', { accepted: acceptedIn(3) }],
  ['a later segment has begun', { segments: [...open(5), ...parseSegments('9-10')] }],
  ['a later writer has begun it again', { writerEpoch: 3 }],
  ['the journal has another namespace', { info: { namespceID: 78 } }],
])('after a restart, a segment no longer counts as overwritten if %s', async (_, changes) => {
  expect(await load(changes)).toBeUndefined()
})

test('a journal with a damaged record of an overwritten segment does not open', async () => {
  await expect(load({}, '4 8')).rejects.toThrow('does not say which edits are missing')
})
