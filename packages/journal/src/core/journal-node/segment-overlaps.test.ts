import { expect, test } from 'vitest'
import { FORMATTED, JournalWorld, Writer } from '../../../test/journal-world.ts'
import { parseSegments, showSegments } from '../../../test/segment-notation.ts'
import { manifestOf, toJournalState } from './journal-state.ts'
import { findConflicting, needsFromPeer } from './segment-overlaps.ts'

const REFUSED = /More than one segment file holds txid 4.*baton journal verify/

function storedWith(segments, rivals) {
  const files = { segments: parseSegments(segments), rivals: parseSegments(rivals) }
  return { ...FORMATTED, promisedEpoch: 1, writerEpoch: 1, ...files }
}

/** A journal that was last written in epoch 1. Each listing finds the changes in `listing`. */
function open(segments, rivals = '') {
  const world = new JournalWorld(storedWith(segments, rivals))
  const listing = { kind: 'listed', deleted: [], added: [], rivals: parseSegments(rivals) }
  world.outcomes = ({ kind }) => (kind === 'listDirectory' ? listing : undefined)
  const kept = () => showSegments(world.done.flatMap(({ segment }) => segment ?? []))
  return { world, listing, kept, inUse: () => showSegments(world.journal.state.segments) }
}

test('a new writer learns of changed files, and a controller does not wait for that', () => {
  const { world, listing, inUse } = open('1-3 4-6 7-9+')
  Object.assign(listing, { deleted: [4], added: parseSegments('5-6 13-14'), overwrittenTxid: 7 })
  world.scans.set(7, parseSegments('7-12+')[0])
  const { method, request } = new Writer(2).newEpoch()
  world.call({ method, request: { ...request, wantsLeaseProbeAge: true } })
  expect(world.kinds).toEqual(['savePromisedEpoch'])
  expect(world.call(new Writer(3).newEpoch())).toEqual({ lastSegmentTxId: 13 })
  expect(inUse()).toBe('1-3 5-6 7-12+ 13-14')
  expect(world.journal.state.highestWrittenTxid).toBe(14)
})

test('a new writer learns of the rival of an empty segment', () => {
  const { world, listing } = open('1-3 4+', '4-6')
  const listings = [listing, { ...listing, added: listing.rivals, rivals: [] }]
  world.outcomes = ({ kind }) => (kind === 'listDirectory' ? listings.shift() : undefined)
  expect(world.call(new Writer(2).newEpoch())).toEqual({ lastSegmentTxId: 4 })
})

test('only the calls that would have to choose between two files are refused', () => {
  const { world } = open('1-3 4-4+ 7-9+', '4-6')
  const writer = new Writer(2)
  for (const call of [writer.prepare(4), writer.start(4), writer.finalize(4, 4)])
    expect(world.call(call).message).toMatch(REFUSED)
  for (const call of [writer.prepare(7), writer.accept(7, 9), writer.finalize(7, 9)])
    expect(world.call(call)).not.toBeInstanceOf(Error)
  expect(world.kinds).not.toContain('keepAside')
  expect(world.call(writer.start(10))).toEqual({})
})

test.each(['4-6+', '4-6'])('a recovery downloads its segment, even if %s ends alike', own => {
  const { world, kept } = open(own, '4-9')
  const writer = new Writer(1)
  expect(world.call(writer.accept(4, 6))).toEqual({})
  expect(world.kinds).toEqual(['fetchSegment', 'saveAccepted', 'installSegment'])
  world.done.length = 0
  expect(world.call(writer.finalize(4, 6))).toEqual({})
  expect(world.kinds.join(' ')).toBe(
    'finalizeSegment deleteAccepted listDirectory keepAside listDirectory',
  )
  expect(kept()).toBe('4-9')
})

test("an earlier writer's recovery does not choose a file for the next writer", () => {
  const { world } = open('4-6+', '4-9')
  world.call(new Writer(1).accept(4, 6))
  expect(world.call(new Writer(2).finalize(4, 6)).message).toMatch(REFUSED)
})

test('a writer finalizes its open segment beside a copy, without a further listing otherwise', () => {
  const { world, listing, kept } = open('')
  const writer = new Writer(1)
  for (const call of [writer.start(1), writer.journal(1, 1, 3), writer.finalize(1, 3)])
    world.call(call)
  expect(world.kinds.at(-1)).toBe('finalizeSegment')
  for (const call of [writer.start(4), writer.journal(4, 4, 3)]) world.call(call)
  listing.rivals = parseSegments('4-9')
  world.call({ method: 'listDirectory', request: {} })
  expect(world.call(writer.finalize(4, 6))).toEqual({})
  expect(kept()).toBe('4-9')
})

test.each([
  ['1-6 8-9', '', ''],
  ['4-9+', '', ''],
  ['1-3 4-7', '', '4-7'],
  ['1-9 4-6', '', '1-9'],
  ['4-6', '4-9', '4-9'],
])('with "%s" and the rivals "%s", segment 7 would start inside "%s"', (own, rivals, inside) => {
  const rolled = open(own, rivals)
  expect(rolled.world.call(new Writer(1).start(7))).toEqual({})
  expect(rolled.kept()).toBe(inside)
  const { world, kept } = open(own, rivals)
  const { message = '' } = world.call(new Writer(2).start(7))
  expect(/over the finalized segment (\S+) in .*move it away/.exec(message)?.[1] ?? '').toBe(inside)
  expect(kept()).toBe('')
})

test.each([
  ['1-3 4-8+ 7-9', '', 1, '1-3 7-9', '1-3 4-6+ 7-9'],
  ['1-3 4-6+ 10-11', '4-9', 1, '1-3 10-11', REFUSED],
  ['1-3 4-6+ 10-11', '4-9', 10, '10-11', '10-11'],
  ['4-6', '4-9', 1, REFUSED, REFUSED],
  ['1-4 4-6 7-9', '', 1, REFUSED, REFUSED],
  ['1-4 4-6 7-9', '', 5, '4-6 7-9', '4-6 7-9'],
  ['1-9 4-4+', '', 1, '1-9', REFUSED],
  ['1-9 4-6', '', 8, '1-9', '1-9'],
])('the manifest of "%s" and "%s" since txid %i has no overlap', (own, rivals, since, ...lists) => {
  const state = toJournalState(storedWith(own, rivals))
  for (const [at, expected] of lists.entries()) {
    const list = () =>
      manifestOf(state, { sinceTxId: since, inProgressOk: at === 1 })
        .logs.map(log => `${log.startTxId}-${log.endTxId}${log.isInProgress ? '+' : ''}`)
        .join(' ')
    if (expected === REFUSED) expect(list).toThrow(REFUSED)
    else expect(list()).toBe(expected)
  }
})

test.each([
  ['4-6+', '4-9', [9]],
  ['4-9', '4-6+', [9]],
  ['4-6+', '', []],
])(
  'of "%s" and the rival "%s", a syncer is offered only the finalized file',
  (own, rival, ends) => {
    const state = toJournalState(storedWith(own, rival))
    const { logs } = manifestOf(state, { sinceTxId: 1, isForSyncer: true })
    expect(logs.map(log => log.endTxId)).toEqual(ends)
  },
)

test.each([
  // A final `!` says that the last segment is being written.
  ['1-3 7-9', '', 1, '4-6', true],
  ['4-6', '', 1, '4-6', false],
  ['4-6', '4-9', 1, '4-6', true],
  ['1-4', '', 1, '4-6', false],
  ['6-9', '', 1, '4-6', false],
  ['4-6+', '', 2, '1-4', false],
  ['1-5+', '', 1, '4-6', true],
  ['4-6+', '', 1, '4-5', true],
  ['4-6+!', '', 1, '4-6', true],
  ['4-6+!', '', 1, '4-5', false],
  ['4-6+!', '', 1, '6-9', false],
  ['4-6+!', '', 1, '7-9', true],
  ['4-6+!', '', 2, '4-5', true],
  ['4-6+ 6-7+!', '', 1, '4-5', true],
])(
  'with "%s", the rivals "%s" and epoch %i promised, a peer\'s %s is fetched: %s',
  (own, rivals, promisedEpoch, offered, isNeeded) => {
    const state = { ...toJournalState(storedWith(own, rivals)), promisedEpoch }
    const newest = state.segments.at(-1)
    if (own.endsWith('!')) state.current = { ...newest, nextTxid: newest.lastTxid + 1 }
    const [{ firstTxid, lastTxid }] = parseSegments(offered)
    expect(needsFromPeer(state, firstTxid, lastTxid)).toBe(isNeeded)
  },
)

test("a peer's segment is installed before its rivals are renamed, and only if it is needed", () => {
  const { world, kept, inUse } = open('1-3 4-6+', '4-9')
  world.call(Object.assign(new Writer(1), { committed: 9 }).heartbeat())
  for (const [startTxId, endTxId] of [
    [1, 2],
    [4, 7],
  ])
    world.call({ method: 'addFinalized', request: { startTxId, endTxId } })
  expect(world.kinds).toEqual(['addFinalized', 'listDirectory', 'keepAside', 'listDirectory'])
  expect([inUse(), kept()]).toEqual(['1-3 4-7', '4-9'])
})

test.each([
  [4, 6, undefined],
  [1, 3, undefined],
  [7, 9, undefined],
  [12, 14, undefined],
  [4, 5, '4-6'],
  [4, 9, '4-6'],
  [6, 9, '4-6'],
  [2, 4, '4-6'],
])("a peer's finalized segment %i-%i conflicts with %s", (startTxId, endTxId, own) => {
  const segments = [
    { firstTxid: 4, lastTxid: 6, isInProgress: false },
    { firstTxid: 7, lastTxid: 13, isInProgress: true },
  ]
  expect(findConflicting({ segments, rivals: [] }, { startTxId, endTxId })?.own).toBe(own)
})
