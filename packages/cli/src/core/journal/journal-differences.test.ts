import type { PeerJournal } from '@baton/journal'
import { expect, test } from 'vitest'
import { compareSegmentLists } from './journal-differences.ts'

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
  ['whole edits', all(9, [1, 4], [5, 9, 'open']), []],
  ['a hole between segments', all(9, [1, 2], [5, 9, 'open']), ['3-4']],
  ['an end below what is committed', all(9, [1, 4]), ['5-9']],
  ['both', all(12, [1, 2], [5, 9]), ['3-4', '10-12']],
  [
    'purged ones, but for a JournalNode that was away',
    [peer('a', 9, [1, 2], [7, 9]), ...all(9, [5, 6], [7, 9]).slice(1)],
    [],
  ],
  ['nothing at all, as after a format', all(-12345), []],
])(
  'if the segment lists show %s, the txid ranges reported as missing on all JournalNodes are %s',
  (_, told, missing) => {
    const { problems } = compareSegmentLists({ answered: told, size: 3 })
    const onNone = problems.filter(({ journalNode }) => journalNode === 'all that answered')
    expect(onNone.map(({ segment }) => segment)).toEqual(missing)
  },
)
