import { expect, test } from 'vitest'
import { FORMATTED, JournalWorld, Writer } from '../../../test/journal-world.ts'

const OPEN = { firstTxid: 5, lastTxid: 8, isInProgress: true }
const FINALIZED = { ...OPEN, isInProgress: false }
const UNSCANNED = { ...OPEN, lastTxid: undefined }
const upTo = (endTxId, isInProgress = true) => ({ startTxId: 5, endTxId, isInProgress })
const decided = (endTxId, acceptedInEpoch) => [{ segmentState: upTo(endTxId), acceptedInEpoch }]

/** A journal that has promised epoch 3, and in which epoch 1 has left the txids 5 to 8 open. */
function journalWith(stored = {}) {
  const left = { promisedEpoch: 3, writerEpoch: 1, segments: [OPEN] }
  const world = new JournalWorld({ ...FORMATTED, ...left, ...stored })
  world.scans.set(5, OPEN)
  return world
}

const writer = (epoch = 3, committed = undefined) => Object.assign(new Writer(epoch), { committed })
const refusal = (kind, text) =>
  expect.objectContaining({ kind, message: expect.stringContaining(text) })

test('an epoch is promised only once, and locks out older writers', () => {
  const world = journalWith()
  expect(world.call(writer(3).newEpoch())).toEqual(refusal('io', 'Proposed epoch 3'))
  expect(world.call(writer(4).newEpoch())).toEqual({ lastSegmentTxId: 5 })
  for (const call of [writer(3).prepare(5), writer(3).accept(5, 8)]) {
    expect(world.call(call)).toEqual(refusal('io', 'less than the last promised epoch 4'))
  }
  expect(world.kinds).toEqual(['savePromisedEpoch', 'listDirectory'])
})

test.each([
  [undefined, 6, {}],
  [6, 6, {}],
  [7, 7, {}],
  [5, 6, refusal('illegalArgument', 'backward')],
])('a call with the committed txid %s moves it from 6 to %i', (sent, kept, answer) => {
  const world = journalWith({ committedTxid: 6 })
  expect(world.call(writer(3, sent).heartbeat())).toEqual(answer)
  expect(world.journal.state.committedTxid).toBe(kept)
  expect(world.effects.filter(({ kind }) => kind === 'saveCommitted')).toHaveLength(kept - 6)
})

test.each([
  ['no such segment', { segments: [] }, {}],
  ['an open segment', { committedTxid: 6 }, { segmentState: upTo(8), lastCommittedTxId: 6 }],
  ['a segment of unknown length', { segments: [UNSCANNED] }, { segmentState: upTo(8) }],
  ['an earlier decision', { accepted: decided(8, 2) }, decided(8, 2)[0]],
  [
    'a finalized segment, whatever was decided before',
    { segments: [FINALIZED], accepted: decided(7, 2) },
    { segmentState: upTo(8, false) },
  ],
])('prepareRecovery reports %s', (_, stored, answer) => {
  expect(journalWith(stored).call(writer().prepare(5))).toEqual({ lastWriterEpoch: 1, ...answer })
})

test.each([
  ['5-8 (in progress)', [OPEN]],
  ['nothing', []],
])('prepareRecovery offers no decision for txids 5-9 if the disk has %s', (found, segments) => {
  const world = journalWith({ segments, accepted: decided(9, 2) })
  expect(world.call(writer().prepare(5))).toEqual(refusal('assertion', `the disk has ${found}`))
})

test.each([
  ['drops only uncommitted edits', 6, { committedTxid: 6 }],
  ['keeps a single edit', 5, { committedTxid: 4 }],
  ['concerns a segment before the committed txid', 6, { committedTxid: 9 }],
  ['follows a decision of an older epoch', 9, { accepted: decided(8, 2) }],
  ['is repeated', 8, { accepted: decided(8, 3) }],
  ['agrees with the finalized segment', 8, { segments: [FINALIZED] }],
])('a recovery is accepted if it %s', (_, endTxid, stored) => {
  const world = journalWith(stored)
  expect(world.call(writer().accept(5, endTxid))).toEqual({})
  expect(world.done).toContainEqual({ kind: 'saveAccepted', data: decided(endTxid, 3)[0] })
  expect(world.journal.state.segments).toMatchObject([{ firstTxid: 5, lastTxid: endTxid }])
})

test.each([
  [5, 4, 'bad recovery state', 'illegalArgument', {}],
  [0, 0, 'bad recovery state', 'illegalArgument', {}],
  [5, 8, 'out-of-order epochs', 'assertion', { accepted: decided(8, 4) }],
  [5, 6, 'already-committed txn 7', 'assertion', { committedTxid: 7 }],
  [5, 7, 'already-committed txn 8', 'assertion', { committedTxid: 8, segments: [UNSCANNED] }],
  [5, 9, 'already-finalized segment 5-8 ;', 'assertion', { segments: [FINALIZED] }],
])('a recovery to the txids %i-%i is refused, and changes nothing: %s', (...row) => {
  const [startTxid, endTxid, text, kind, stored] = row
  const world = journalWith(stored)
  expect(world.call(writer().accept(startTxid, endTxid))).toEqual(refusal(kind, text))
  expect(world.kinds.filter(done => done !== 'scanSegment')).toEqual([])
  expect(world.journal.state.proposed).toBeUndefined()
})

test.each(['newEpoch', 'prepare', 'accept'])("%s closes the old writer's open segment", method => {
  const [world, old] = [new JournalWorld(), new Writer(1)]
  for (const call of [old.newEpoch(), old.start(5), old.journal(5, 5, 4)]) world.call(call)
  world.call(writer()[method](5, 8))
  expect(world.kinds).toContain('abandonSegment')
})

test('the recovery of a segment that was already finalized leaves no decision behind', () => {
  const world = journalWith({ segments: [FINALIZED], accepted: decided(8, 3) })
  expect(world.call(writer().finalize(5, 8))).toEqual({})
  expect(world.kinds).toEqual(['deleteAccepted'])
})

const nextWriter = committed => Object.assign(new Writer(2), { committed })

/** Writes the txids 1 to 5. The writer reports `committedTxid` afterwards. */
function writeSegment(committedTxid) {
  const world = new JournalWorld()
  const writer = new Writer(1)
  for (const call of [writer.newEpoch(), writer.start(1), writer.journal(1, 1, 5)]) world.call(call)
  writer.committed = committedTxid
  world.call(writer.heartbeat())
  return world
}

test('a JournalNode that lags behind its writer lets no recovery shorten its segment', () => {
  expect(writeSegment(9).call(nextWriter(undefined).accept(1, 4))).toMatchObject({
    message: expect.stringContaining('would discard already-committed txn 5'),
  })
})

test("a later writer's committed txid does not make abandoned edits committed", () => {
  const next = nextWriter(9)
  const world = writeSegment(3)
  expect(world.call(next.accept(1, 4))).toEqual({})
})

test('an overwritten segment is named to a new writer, but is neither described nor kept', () => {
  const world = writeSegment(3)
  world.outcomes = ({ kind }) => {
    if (kind === 'abandonSegment') return { kind: 'overwritten' }
    // The file has no edit left.
    const listed = { kind: 'listed', deleted: [], added: [], rivals: [], overwrittenTxid: 1 }
    return kind === 'listDirectory' ? listed : undefined
  }
  const next = nextWriter(undefined)
  expect(world.call(next.newEpoch())).toEqual({ lastSegmentTxId: 1 })
  for (const call of [next.prepare(1), next.finalize(1, 5)])
    expect(world.call(call)).toMatchObject({ message: expect.stringContaining('overwritten') })
  expect(world.call(next.accept(1, 5))).toEqual({})
  expect(world.kinds.slice(-3)).toEqual(['fetchSegment', 'saveAccepted', 'installSegment'])
  expect(world.call(next.finalize(1, 5))).toEqual({})
})
