import { expect, test } from 'vitest'
import { judgeJournalNodes } from './journal-faults.ts'
import { faultsOf } from '../../standing/journal-node.ts'

const OURS = { clusterId: 'c1', namespaceId: 7 }
const told = value => ({ kind: 'answered', value })

function sample({
  lastTxid = 9,
  epoch = 2,
  committedTxid = 0,
  isInProgress = true,
  isDiskHung = false,
  ...beans
} = {}) {
  const usual = { namespaces: [OURS], lastWrittenTxid: lastTxid, batchCount: 4, writerEpoch: 2 }
  const jmx = told({ ...usual, isDiskFull: false, ...beans })
  return told({ lastTxid, epoch, committedTxid, isInProgress, isDiskHung, beans: jmx })
}

const AT_START = { batchCount: 0, lastWrittenTxid: 0, lagCount: 6, committedTxid: 6 }
const OTHER = { namespaces: [{ clusterId: 'c2', namespaceId: 7 }], lastTxid: 500 }

test.each([
  ['is like the others', {}, {}, []],
  ['has another cluster id and more edits', OTHER, {}, ['otherCluster']],
  [
    'differs from the majority, and no NameNode tells',
    OTHER,
    { namespace: undefined },
    ['otherCluster'],
  ],
  ['has another namespace id', { namespaces: [{ ...OURS, namespaceId: 8 }] }, {}, ['otherCluster']],
  ['also serves another cluster', { namespaces: [...OTHER.namespaces, OURS] }, {}, []],
  ['reports only its cluster id', { namespaces: [{ clusterId: 'c1' }] }, {}, []],
  ['reports no namespace', { namespaces: [] }, {}, []],
  ['has a hung disk', { isDiskHung: true, lastTxid: 8 }, {}, ['diskHung', 'outOfSync']],
  ['has a full disk', { isDiskFull: true }, { isActive: false }, ['diskFull']],
  ['has written nothing since its start', { batchCount: 0 }, {}, ['restarted']],
  ['was restarted while no NameNode is active', { batchCount: 0 }, { isActive: false }, []],
  ['was restarted between two segments', { batchCount: 0, isInProgress: false }, {}, []],
  ['has written since it cached its metrics', { batchCount: 0, lastWrittenTxid: 7 }, {}, []],
  ['cached its metrics at its start', AT_START, {}, ['restarted']],
  ['has begun a new segment since then', { ...AT_START, committedTxid: 8 }, {}, []],
  ['got a new writer since then', { ...AT_START, epoch: 3 }, {}, []],
  [
    'has an overwritten segment',
    { hasLeftSegment: true, isOverwritten: true },
    {},
    ['overwritten'],
  ],
  ['has repaired that segment', { hasLeftSegment: true }, {}, ['leftSegment']],
  ['has repaired it without a writer', { hasLeftSegment: true }, { isActive: false }, []],
  ['writes the segment after an overwritten one', { isOverwritten: true }, {}, []],
  ['has promised a newer epoch', { epoch: 3 }, {}, ['newerEpoch']],
  ['lacks committed edits', { lastTxid: 8 }, {}, ['outOfSync']],
  ['has an edit that is not committed yet', { lastTxid: 10 }, {}, []],
])('the faults are found of a JournalNode that %s', (_, differs, writer, faults) => {
  const nodes = [sample(differs), sample(), sample()].map((first, at) => {
    return { address: `jn${at}`, first, last: first }
  })
  const judged = judgeJournalNodes(nodes, { namespace: OURS, isActive: true, ...writer })
  expect(judged.map(faultsOf)).toEqual([faults, [], []])
})

test('a JournalNode that lags but still takes edits counts for the majority', () => {
  const slow = { address: 'jn0', first: sample({ lastTxid: 5 }), last: sample({ lastTxid: 6 }) }
  const others = ['jn1', 'jn2'].map(address => ({ address, first: sample(), last: sample() }))
  const [judged] = judgeJournalNodes([slow, ...others], { namespace: OURS, isActive: true })
  expect(judged?.answer).toMatchObject({ value: { isBehind: true, faults: [] } })
})
