import { expect, test } from 'vitest'
import { FORMATTED, JournalWorld, Writer } from '../../../test/journal-world.ts'
import { parseSegments, showSegments } from '../../../test/segment-notation.ts'

/** A journal that was last written in epoch 1. Its next listing finds the intact files `unused`. */
function open(used, unused = '', { accepted = [], ...listing } = {}) {
  const segments = parseSegments(used)
  const world = new JournalWorld({
    ...FORMATTED,
    promisedEpoch: 1,
    writerEpoch: 1,
    segments,
    accepted,
  })
  world.outcomes = ({ kind, segment }) =>
    ({
      listDirectory: { kind: 'listed', deleted: [], unused: parseSegments(unused), ...listing },
      verifyCopy: { kind: 'segment', segment },
    })[kind]
  const of = kind => showSegments(world.done.filter(op => op.kind === kind).map(op => op.segment))
  return { world, of, inUse: () => showSegments(world.journal.state.segments) }
}
const row = (first, count) =>
  Array.from({ length: count }, (_, at) => `${first + at}-${first + at}`).join(' ')
const decided = (startTxId, endTxId) => ({
  accepted: [{ segmentState: { startTxId, endTxId }, acceptedInEpoch: 1 }],
})

test.each([
  ['', '1-3 4-6', '1-3 4-6'],
  ['1-3 4-3+', '4-6 7-8+', '1-3 4-6 7-8+'],
  ['4-7+', '4-6', '4-7+'],
  ['4-7+', '7-8 9-9+', '7-8 9-9+'],
  ['4-7+', '7-8+', '4-7+ 7-8+'],
  ['4-6', '4-5+', '4-6'],
])('with "%s" and the copies "%s", a new writer recovers "%s"', (used, copies, result) => {
  const { world, inUse } = open(used, copies)
  const { firstTxid, lastTxid } = parseSegments(result).at(-1)
  expect(world.call(new Writer(2).newEpoch())).toEqual({ lastSegmentTxId: firstTxid })
  expect(inUse()).toBe(result)
  expect(world.journal.state.highestWrittenTxid).toBe(lastTxid)
})

test('a new writer learns of deleted and overwritten files, and a controller does not wait for that', () => {
  const { world, inUse } = open('1-3 4-6 7-9+', '', { deleted: [4], overwrittenTxid: 7 })
  world.scans.set(7, parseSegments('7-12+')[0])
  const { method, request } = new Writer(2).newEpoch()
  world.call({ method, request: { ...request, wantsLeaseProbeAge: true } })
  expect(world.kinds).toEqual(['savePromisedEpoch'])
  world.call(new Writer(3).newEpoch())
  expect(inUse()).toBe('1-3 7-12+')
})

test('a failover waits for all copies that continue the log, but only for a few older ones', () => {
  const { world, of } = open('1-1 100-100', `${row(2, 98)} ${row(101, 30)} 131-131+`)
  world.call(new Writer(2).newEpoch())
  expect(of('verifyCopy')).toBe(`131-131+ ${row(80, 20)} ${row(101, 30)}`)
})

test('the files that a purge is still removing are not adopted', () => {
  const { world, inUse } = open('5-9', '1-3 4-4')
  world.call(new Writer(1).purge(4))
  world.call(new Writer(2).newEpoch())
  expect(inUse()).toBe('4-4 5-9')
})

test('a writer that continues after a restart goes on beside foreign files, and a new one is refused', () => {
  const rolled = open('1-6 20-29', '1-9')
  expect(rolled.world.call(new Writer(1).start(7))).toEqual({})
  expect([rolled.of('keepAside'), rolled.inUse()]).toEqual(['20-29 1-9', '1-6 7-6+'])
  const { world } = open('1-6', '1-9')
  const writer = new Writer(2)
  for (const call of [writer.start(7), writer.start(7)])
    expect(world.call(call).message).toMatch(/over the finalized segment 1-9 in .*move it away/)
})

test('a roll does not wait for the renaming of a whole foreign journal', () => {
  const { world, of } = open('1-6', row(10, 300))
  world.call(new Writer(1).start(7))
  expect(of('keepAside')).toBe(row(10, 100))
})

test('no segment is recovered or finalized over a finalized one', () => {
  const { world, inUse } = open('1-3 4-8+ 8-9')
  const writer = new Writer(2)
  for (const call of [writer.accept(3, 5), writer.accept(4, 8), writer.finalize(4, 8)])
    expect(world.call(call).message).toContain('would write over')
  expect(world.call(writer.accept(8, 9))).toEqual({})
  expect(inUse()).toBe('1-3 4-8+ 8-9')
})

test('abandoned edits are moved aside before their txids are finalized, so no crash leaves both', () => {
  const { world, inUse } = open('1-3+ 4-7+ 7-9+', '', decided(4, 7))
  world.call(new Writer(1).finalize(7, 9))
  expect(world.kinds).toEqual(['deleteAccepted', 'supersede', 'finalizeSegment'])
  expect(inUse()).toBe('1-3+ 7-9')
})

test.each([
  [1, 3, 4, ['supersede', 'addFinalized']],
  [1, 7, 9, []],
  [2, 7, 9, ['abandonSegment', 'supersede', 'addFinalized']],
])(
  "in epoch %i, a peer's %i-%i replaces only abandoned edits",
  (epoch, startTxId, endTxId, kinds) => {
    const { world } = open('1-3+')
    const writer = new Writer(1)
    world.call(writer.start(5))
    world.call(writer.journal(5, 5, 3))
    world.call(Object.assign(writer, { epoch, committed: 9 }).heartbeat())
    world.done.length = 0
    world.call({ method: 'addFinalized', request: { startTxId, endTxId } })
    expect(world.kinds).toEqual(kinds)
  },
)
