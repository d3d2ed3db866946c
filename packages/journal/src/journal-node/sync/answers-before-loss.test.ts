import { expect, test } from 'vitest'
import { areAnswersOver, lastTxidOf } from './answers-before-loss.ts'
import type { Witness } from './answers-before-loss.ts'

type Log = readonly [firstTxid: number, lastTxid: number]

function witness(
  { promised, writer = promised }: { readonly promised: number; readonly writer?: number },
  ...logs: readonly Log[]
): Witness {
  return {
    promisedEpoch: promised,
    writerEpoch: writer,
    committedTxid: 4,
    logs: logs.map(([startTxId, endTxId]) => ({ startTxId, endTxId })),
  }
}

test('lastTxidOf returns the highest txid of any peer, counting the first txid of an empty segment', () => {
  expect(lastTxidOf([witness({ promised: 1 }, [1, 9]), witness({ promised: 1 }, [1, 4])])).toBe(9)
  expect(lastTxidOf([witness({ promised: 1 }, [1, 4], [5, 4])])).toBe(5)
  expect(lastTxidOf([witness({ promised: 1 })])).toBe(4)
})

const NEW: Log = [10, 12]
const BEGUN_BY_3 = witness({ promised: 3 }, NEW)

test.each<[string, boolean, readonly Witness[]]>([
  ['a majority has begun a new segment', true, [BEGUN_BY_3, BEGUN_BY_3]],
  [
    'only one of two peers has begun a new segment',
    false,
    [BEGUN_BY_3, witness({ promised: 3 }, [1, 9])],
  ],
  [
    'the new segment of one peer is still empty',
    false,
    [BEGUN_BY_3, witness({ promised: 3 }, [10, 9])],
  ],
  [
    'one peer has promised a newer epoch',
    false,
    [BEGUN_BY_3, witness({ promised: 4, writer: 3 }, NEW)],
  ],
  [
    'different writers began the new segment on the two peers',
    false,
    [BEGUN_BY_3, witness({ promised: 4 }, NEW)],
  ],
  [
    'a majority has the new segment of one writer, and one peer that of another',
    true,
    [BEGUN_BY_3, witness({ promised: 4 }, NEW), BEGUN_BY_3],
  ],
])(
  'when %s, the check whether a JournalNode that lost its disk may be restored returns %s',
  (_, isOver, told) => {
    expect(areAnswersOver(told, 2, 9)).toBe(isOver)
  },
)
