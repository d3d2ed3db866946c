import { describe, expect, test } from 'vitest'
import { JournalError } from './journal-error.ts'
import type { StorageOutcome } from './inputs-and-effects.ts'
import { manifestOf } from './journal-state.ts'
import { putSegment } from './segment-list.ts'
import { FORMATTED, JournalWorld, NAMESPACE, Writer } from '../../../test/journal-world.ts'

const NO_ROOM: StorageOutcome = { kind: 'failed', error: 'io', message: 'ENOSPC: no room' }

function writing(): { world: JournalWorld; writer: Writer } {
  const world = new JournalWorld()
  const writer = new Writer(1)
  world.call(writer.newEpoch())
  world.call(writer.start(1))
  world.call(writer.journal(1, 1, 2))
  world.done.length = 0
  return { world, writer }
}

function refused(answer: object): string {
  expect(answer).toBeInstanceOf(JournalError)
  const { className, message } = answer as JournalError
  return `${className.split('.').at(-1)}: ${message}`
}

describe('a journal answers only after its state is durable', () => {
  test('a JournalNode saves the promised epoch before it answers newEpoch', () => {
    const world = new JournalWorld()
    const ticket = world.send(new Writer(3).newEpoch())
    expect(world.pending).toEqual({ kind: 'savePromisedEpoch', epoch: 3 })
    expect(world.journal.state.promisedEpoch).toBe(0)
    expect(world.answers.has(ticket)).toBe(false)
    while (world.pending) world.settle()
    expect(world.answers.get(ticket)).toEqual({})
    expect(world.journal.state.promisedEpoch).toBe(3)
  })

  test('a JournalNode refuses newEpoch if the promised epoch cannot be saved', () => {
    const world = new JournalWorld()
    world.outcomes = () => NO_ROOM
    expect(refused(world.call(new Writer(3).newEpoch()))).toBe(
      'IOException: ENOSPC: no room ; journal id: j',
    )
    expect(world.journal.state.promisedEpoch).toBe(0)
  })

  test('a JournalNode raises its promised epoch when any call carries a newer epoch', () => {
    const { world } = writing()
    const newer = new Writer(5)
    expect(world.call(newer.heartbeat())).toEqual({})
    expect(world.kinds).toEqual(['savePromisedEpoch'])
    expect(world.journal.state.promisedEpoch).toBe(5)
  })

  test('a JournalNode acknowledges a batch of edits only after appending it', () => {
    const { world, writer } = writing()
    const ticket = world.send(writer.journal(1, 3))
    expect(world.pending).toMatchObject({ kind: 'append', isSynced: true })
    expect(world.answers.has(ticket)).toBe(false)
    world.settle()
    expect(world.answers.get(ticket)).toEqual({})
  })

  test('a lagging JournalNode skips the disk sync for a batch of edits that is already committed', () => {
    const { world, writer } = writing()
    writer.committed = 3
    world.call(writer.journal(1, 3))
    expect(world.done).toMatchObject([{ kind: 'append', isSynced: false }])
    expect(world.effects).toContainEqual({ kind: 'saveCommitted', txid: 3 })
    expect(world.journal.state.counts.batchesWrittenWhileLagging).toBe(1)
  })

  test('a JournalNode saves the writer epoch before it creates the segment', () => {
    const world = new JournalWorld()
    const writer = new Writer(1)
    world.call(writer.newEpoch())
    world.call(writer.start(1))
    expect(world.kinds.slice(-2)).toEqual(['saveWriterEpoch', 'createSegment'])
  })

  test('acceptRecovery downloads the segment, saves the decision, then installs the segment', () => {
    const { world } = writing()
    const next = new Writer(2)
    world.call(next.newEpoch())
    world.done.length = 0
    expect(world.call(next.accept(1, 5))).toEqual({})
    expect(world.kinds).toEqual(['fetchSegment', 'saveAccepted', 'installSegment'])
    expect(world.journal.state.segments).toEqual([
      { firstTxid: 1, lastTxid: 5, isInProgress: true },
    ])
  })

  test('if the local segment already is the chosen copy, acceptRecovery syncs it before saving the recovery decision', () => {
    const { world } = writing()
    const next = new Writer(2)
    world.call(next.newEpoch())
    world.done.length = 0
    expect(world.call(next.accept(1, 2))).toEqual({})
    expect(world.kinds).toEqual(['settleSegment', 'saveAccepted'])
  })

  test('if a disk error kept a recovered segment from being installed, prepareRecovery installs it first', () => {
    const { world } = writing()
    const next = new Writer(2)
    world.call(next.newEpoch())
    world.outcomes = ({ kind }) => (kind === 'installSegment' ? NO_ROOM : undefined)
    expect(refused(world.call(next.accept(1, 5)))).toContain('ENOSPC')
    world.outcomes = () => undefined
    world.done.length = 0
    expect(world.call(next.prepare(1))).toEqual({
      acceptedInEpoch: 2,
      lastWriterEpoch: 1,
      segmentState: { startTxId: 1, endTxId: 5, isInProgress: true },
    })
    expect(world.kinds).toEqual(['installSegment'])
  })

  test('if a disk error kept a recovered segment from being installed, newEpoch installs it first', () => {
    const world = new JournalWorld()
    world.outcomes = ({ kind }) => (kind === 'installSegment' ? NO_ROOM : undefined)
    expect(refused(world.call(new Writer(2).accept(1, 5)))).toContain('ENOSPC')
    const third = new Writer(3)
    expect(refused(world.call(third.newEpoch()))).toContain('ENOSPC')
    world.outcomes = () => undefined
    expect(world.call(third.newEpoch())).toEqual({ lastSegmentTxId: 1 })
    expect(refused(world.call(third.start(1)))).toContain('from 1 to 5 seems to contain valid')
  })

  test('if a disk error kept a recovered segment from being installed, addFinalized installs it first', () => {
    const { world } = writing()
    const next = new Writer(2)
    next.committed = 5
    world.outcomes = ({ kind }) => (kind === 'installSegment' ? NO_ROOM : undefined)
    expect(refused(world.call(next.accept(1, 5)))).toContain('ENOSPC')
    world.outcomes = () => undefined
    world.done.length = 0
    world.call({ method: 'addFinalized', request: { startTxId: 1, endTxId: 5 } })
    expect(world.kinds).toEqual(['installSegment', 'addFinalized', 'deleteAccepted'])
    world.done.length = 0
    world.call(next.prepare(1))
    expect(world.kinds).toEqual([])
  })
})

describe('an old writer is refused', () => {
  test('a JournalNode refuses an old epoch with the same message as Hadoop', () => {
    const { world, writer } = writing()
    world.call(new Writer(6).newEpoch())
    expect(refused(world.call(writer.journal(1, 3)))).toBe(
      "IOException: IPC's epoch 1 is less than the last promised epoch 6 ; journal id: j",
    )
    expect(refused(world.call(new Writer(6).newEpoch()))).toBe(
      'IOException: Proposed epoch 6 <= last promise 6 ; journal id: j',
    )
  })

  test('a JournalNode refuses edits from a writer that has an epoch but has not started a segment', () => {
    const { world } = writing()
    const next = new Writer(2)
    world.call(next.newEpoch())
    expect(refused(world.call(next.journal(1, 3)))).toBe(
      "IOException: IPC's epoch 2 is not the current writer epoch  1 ; journal id: j",
    )
  })

  test('a JournalNode refuses a call whose IPC serial number is repeated or out of order', () => {
    const { world, writer } = writing()
    const call = writer.journal(1, 3)
    world.call(call)
    expect(refused(world.call(call))).toBe(
      'JournalOutOfSyncException: IPC serial 2 from client /127.0.0.1 was not higher than prior' +
        ' highest IPC serial 2 ; journal id: j',
    )
  })

  test('a JournalNode aborts the download for a recovery when a writer with a newer epoch calls', () => {
    const { world } = writing()
    const second = new Writer(2)
    world.call(second.newEpoch())
    const ticket = world.send(second.accept(1, 9))
    expect(world.pending?.kind).toBe('fetchSegment')
    world.send(new Writer(3).newEpoch())
    expect(world.effects.at(-1)).toEqual({ kind: 'abortFetch', why: 'a writer of epoch 3 came' })
    world.settle({ kind: 'failed', error: 'io', message: 'a writer of epoch 3 came' })
    expect(refused(world.answers.get(ticket) ?? {})).toContain('epoch 3 came')
    expect(world.pending).toEqual({ kind: 'savePromisedEpoch', epoch: 3 })
  })

  test('acceptRecovery skips its download if a newer writer called while the segment was being scanned', () => {
    const unknown = { firstTxid: 1, lastTxid: undefined, isInProgress: true }
    const world = new JournalWorld({ ...FORMATTED, promisedEpoch: 2, segments: [unknown] })
    world.scans.set(1, { ...unknown, lastTxid: 5 })
    const ticket = world.send(new Writer(2).accept(1, 9))
    expect(world.pending?.kind).toBe('scanSegment')
    world.send(new Writer(3).newEpoch())
    world.settle()
    expect(refused(world.answers.get(ticket) ?? {})).toContain('a writer of epoch 3 came')
    expect(world.pending).toEqual({ kind: 'savePromisedEpoch', epoch: 3 })
  })

  test.each([{ namespceID: 8 }, { clusterID: 'c2' }])(
    'a JournalNode does not abort a recovery download when a NameNode of another namespace or cluster calls: %o',
    changed => {
      const { world } = writing()
      const second = new Writer(2)
      world.call(second.newEpoch())
      world.send(second.accept(1, 9))
      const storageInfo = { ...NAMESPACE.storageInfo, ...changed }
      const nsInfo = { ...NAMESPACE, storageInfo }
      const request = { jid: { identifier: 'j' }, nsInfo, epoch: 3 }
      world.send({ method: 'newEpoch', request })
      expect(world.effects.map(({ kind }) => kind)).not.toContain('abortFetch')
      expect(world.pending?.kind).toBe('fetchSegment')
    },
  )
})

describe('a writer that is out of sync gets an error', () => {
  test.each([
    ['a gap before its first txid', 1, 4, "Can't write txid 4 expecting nextTxId=3"],
    ['txids that were already written', 1, 2, "Can't write txid 2 expecting nextTxId=3"],
    [
      'the txid of another segment',
      7,
      7,
      'Writer out of sync: it thinks it is writing segment 7 but current segment is 1',
    ],
  ])(
    'a JournalNode throws JournalOutOfSyncException for a batch with %s',
    (_, segment, txid, text) => {
      const { world, writer } = writing()
      expect(refused(world.call(writer.journal(segment, txid)))).toBe(
        `JournalOutOfSyncException: ${text} ; journal id: j`,
      )
    },
  )

  test('a JournalNode refuses edits when no segment is open', () => {
    const { world, writer } = writing()
    world.call(writer.finalize(1, 2))
    expect(refused(world.call(writer.journal(1, 3)))).toBe(
      "JournalOutOfSyncException: Can't write, no segment open ; journal id: j",
    )
  })

  test('a JournalNode refuses a batch with a wrong checksum and writes nothing', () => {
    const { world, writer } = writing()
    const call = writer.journal(1, 3)
    if (call.method !== 'journal') throw new Error('another call')
    call.request.records[14] = 1
    expect(refused(world.call(call))).toBe(
      'IOException: The batch from txid 3 has a wrong checksum at txid 3 ; journal id: j',
    )
    expect(world.done).toEqual([])
  })

  test('a JournalNode refuses to lower its committed txid or to accept a recovery that ends below it', () => {
    const { world, writer } = writing()
    writer.committed = 2
    world.call(writer.heartbeat())
    writer.committed = 1
    expect(refused(world.call(writer.heartbeat()))).toBe(
      'IllegalArgumentException: Client trying to move committed txid backward from 2 to 1' +
        ' ; journal id: j',
    )
    const next = new Writer(2)
    next.committed = 2
    world.call(next.newEpoch())
    expect(refused(world.call(next.accept(1, 1)))).toContain(
      'AssertionError: Cannot replace segment 1-2 (in progress) with new segment to 1: would' +
        ' discard already-committed txn 2',
    )
  })

  test('a JournalNode refuses to rewrite a finalized segment or to change its last txid', () => {
    const { world, writer } = writing()
    world.call(writer.finalize(1, 2))
    expect(world.kinds).toEqual(['closeSegment', 'finalizeSegment'])
    expect(world.call(writer.finalize(1, 2))).toEqual({})
    expect(refused(world.call(writer.finalize(1, 3)))).toContain('already finalized log 1-2')
    expect(refused(world.call(writer.start(1)))).toContain('Already have a finalized segment 1-2')
    expect(refused(world.call(writer.accept(1, 9)))).toContain('already-finalized segment 1-2')
  })
})

describe('after a disk error', () => {
  test('after a failed append, a JournalNode rescans the segment and reports the edits that remain', () => {
    const { world, writer } = writing()
    world.outcomes = ({ kind }) => (kind === 'append' ? NO_ROOM : undefined)
    const left = { firstTxid: 1, lastTxid: 2, isInProgress: true }
    world.scans.set(1, left)
    expect(refused(world.call(writer.journal(1, 3)))).toContain('ENOSPC')
    expect(world.kinds).toEqual(['append', 'abandonSegment', 'scanSegment'])
    expect(world.journal.state.segments).toEqual([left])
    expect(refused(world.call(writer.journal(1, 3)))).toContain('no segment open')
    const next = new Writer(2)
    expect(world.call(next.newEpoch())).toEqual({ lastSegmentTxId: 1 })
    expect(world.call(next.prepare(1))).toEqual({
      lastWriterEpoch: 1,
      segmentState: { startTxId: 1, endTxId: 2, isInProgress: true },
    })
  })

  test('newEpoch does not report a segment that was started but has no edits', () => {
    const world = new JournalWorld()
    const writer = new Writer(1)
    world.call(writer.newEpoch())
    world.call(writer.start(1))
    expect(world.call(new Writer(2).newEpoch())).toEqual({})
    expect(world.kinds).toContain('scanSegment')
    expect(world.journal.state.segments).toEqual([])
  })
})

test('a manifest lists finalized segments, and in-progress segments on request', () => {
  const { world, writer } = writing()
  world.call(writer.finalize(1, 2))
  world.call(writer.start(3))
  world.call(writer.journal(3, 3, 4))
  const { state } = world.journal
  const finalized = { startTxId: 1, endTxId: 2, isInProgress: false }
  const open = { startTxId: 3, endTxId: 6, isInProgress: true }
  expect(manifestOf(state, { sinceTxId: 0, inProgressOk: false }).logs).toEqual([finalized])
  expect(manifestOf(state, { sinceTxId: 0, inProgressOk: true }).logs).toEqual([finalized, open])
  expect(manifestOf(state, { sinceTxId: 0, inProgressOk: true, newestCount: 1 }).logs).toEqual([
    open,
  ])
  expect(manifestOf(state, { sinceTxId: 5, inProgressOk: true }).logs).toEqual([open])
})

test('a manifest reports an in-progress segment as ending just before the next segment if the two overlap', () => {
  const { world, writer } = writing()
  world.call(writer.journal(1, 3, 5))
  putSegment(world.journal.state.segments, { firstTxid: 4, lastTxid: 9, isInProgress: false })
  const { logs } = manifestOf(world.journal.state, { sinceTxId: 0, inProgressOk: true })
  expect(logs).toEqual([
    { startTxId: 1, endTxId: 3, isInProgress: true },
    { startTxId: 4, endTxId: 9, isInProgress: false },
  ])
})

test('after a purge, the journal lists only the segments that do not end before its txid, and takes no purged one back', () => {
  const { world, writer } = writing()
  world.call(writer.finalize(1, 2))
  world.call(writer.start(3))
  world.call(writer.purge(2))
  expect(world.journal.state.segments.map(({ firstTxid }) => firstTxid)).toEqual([1, 3])
  world.call(writer.purge(100))
  expect(world.journal.state.segments.map(({ firstTxid }) => firstTxid)).toEqual([3])
  world.call({ method: 'addFinalized', request: { startTxId: 1, endTxId: 1 } })
  expect(world.journal.state.segments).toHaveLength(1)
})

test('a journal with 200,000 segments accepts a recovery and purges them', () => {
  const segments = Array.from({ length: 200_000 }, (_, at) => {
    return { firstTxid: at + 1, lastTxid: at + 1, isInProgress: false }
  })
  const world = new JournalWorld({ ...FORMATTED, segments })
  const writer = new Writer(9)
  world.call(writer.newEpoch())
  world.call(writer.accept(200_001, 200_005))
  expect(world.journal.state.highestWrittenTxid).toBe(200_005)
  world.call(writer.purge(200_000))
  expect(world.journal.state.segments.map(({ firstTxid }) => firstTxid)).toEqual([200_000, 200_001])
})

describe('a journal that is not formatted', () => {
  test('an unformatted journal refuses writers with the same exception and message as Hadoop', () => {
    const world = new JournalWorld({ ...FORMATTED, info: undefined })
    expect(refused(world.call(new Writer(1).newEpoch()))).toBe(
      'JournalNotFormattedException: Journal Storage Directory root= /data/j; location= null' +
        ' not formatted ; journal id: j',
    )
  })

  test('after a format, the in-memory state of the journal is that of the newly formatted directory', () => {
    const world = new JournalWorld({ ...FORMATTED, info: undefined })
    world.outcomes = () => ({ kind: 'stored', stored: FORMATTED })
    const request = { jid: { identifier: 'j' }, nsInfo: NAMESPACE }
    expect(world.call({ method: 'format', request })).toEqual({})
    expect(world.journal.state.info).toEqual(NAMESPACE.storageInfo)
  })

  test('a JournalNode refuses NameNodes of another cluster or namespace', () => {
    const world = new JournalWorld({
      ...FORMATTED,
      info: { ...NAMESPACE.storageInfo, clusterID: 'c2' },
    })
    expect(refused(world.call(new Writer(1).newEpoch()))).toContain(
      "NameNode has clusterId 'c1' but storage has clusterId 'c2'",
    )
  })
})

test('a downloaded segment replaces an open, empty segment with the same first txid', () => {
  const { world, writer } = writing()
  world.call(writer.finalize(1, 2))
  writer.committed = 5
  world.call(writer.start(3))
  world.done.length = 0
  const request = { startTxId: 3, endTxId: 5 }
  expect(world.call({ method: 'addFinalized', request })).toEqual({})
  expect(world.kinds).toEqual(['abandonSegment', 'scanSegment', 'addFinalized'])
  expect(world.journal.state.segments.at(-1)).toEqual({
    firstTxid: 3,
    lastTxid: 5,
    isInProgress: false,
  })
})

test('a journal refuses calls beyond the queue limit and answers the queued calls in order', () => {
  const { world, writer } = writing()
  world.send(writer.journal(1, 3))
  const waiting = Array.from({ length: 1_000 }, () => world.send(writer.heartbeat()))
  const refusedTicket = world.send(writer.heartbeat())
  expect(refused(world.answers.get(refusedTicket) ?? {})).toContain('1000 calls are already queued')
  world.settle()
  expect(waiting.every(ticket => world.answers.get(ticket) !== undefined)).toBe(true)
})
