import type { PeerJournal } from '../journal-node/sync/journal-peers.ts'
import { expect, test } from 'vitest'
import { compareSegmentLists, findDifferences } from './journal-differences.ts'

type Log = readonly [firstTxid: number, lastTxid: number, state?: 'open']

function peer(host: string, committedTxid: number, ...logs: readonly Log[]): PeerJournal {
  return {
    address: { host, port: 8485 },
    info: { layoutVersion: -67, namespceID: 7, clusterID: 'c1', cTime: 0 },
    web: { httpPort: 8480 },
    promisedEpoch: 1,
    writerEpoch: 1,
    committedTxid,
    logs: logs.map(([startTxId, endTxId, state]) => {
      return { startTxId, endTxId, isInProgress: state === 'open' }
    }),
  }
}

const all = (committedTxid: number, ...logs: readonly Log[]): readonly PeerJournal[] =>
  ['a', 'b', 'c'].map(host => peer(host, committedTxid, ...logs))

test.each<[what: string, told: readonly PeerJournal[], missing: readonly string[]]>([
  ['no gap', all(9, [1, 4], [5, 9, 'open']), []],
  ['a gap between two segments', all(9, [1, 2], [5, 9, 'open']), ['3-4']],
  ['a last segment that ends before the committed txid', all(9, [1, 4]), ['5-9']],
  [
    'a gap between two segments and another before the committed txid',
    all(12, [1, 2], [5, 9]),
    ['3-4', '10-12'],
  ],
  [
    'an old segment that all but one JournalNode have purged',
    [peer('a', 9, [1, 2], [7, 9]), ...all(9, [5, 6], [7, 9]).slice(1)],
    [],
  ],
  ['no segments, as after formatting', all(-12345), []],
])(
  'if the segment lists show %s, exactly the txids that no JournalNode has and that were not purged are reported as missing',
  (_, told, missing) => {
    const { problems } = compareSegmentLists({ answered: told, size: 3 })
    const onNone = problems.filter(({ journalNode }) => journalNode === 'all that answered')
    expect(onNone.map(({ segment }) => segment)).toEqual(missing)
  },
)

test('a damaged copy is to be replaced if the only other copy is intact', () => {
  const parts = [
    { journalNode: 'a:8485', digest: 'x', problem: 'is intact only up to txid 0' },
    { journalNode: 'b:8485', digest: 'y' },
  ]
  const problems = findDifferences([{ firstTxid: 1, lastTxid: 4, isInProgress: false, parts }], 3)
  const advice = expect.stringContaining('it then fetches the segment from the others')
  expect(problems).toMatchObject([{ journalNode: 'a:8485', advice }])
})
