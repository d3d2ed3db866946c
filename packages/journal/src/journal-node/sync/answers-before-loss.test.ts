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

test('the last txid is the highest of any peer, including the start of an empty segment', () => {
  expect(lastTxidOf([witness({ promised: 1 }, [1, 9]), witness({ promised: 1 }, [1, 4])])).toBe(9)
  expect(lastTxidOf([witness({ promised: 1 }, [1, 4], [5, 4])])).toBe(5)
  expect(lastTxidOf([witness({ promised: 1 })])).toBe(4)
})

const NEW: Log = [10, 12]
const BEGUN_BY_3 = witness({ promised: 3 }, NEW)

test.each<[string, boolean, readonly Witness[]]>([
  ['a majority has begun a new segment', true, [BEGUN_BY_3, BEGUN_BY_3]],
  ['one of them has not', false, [BEGUN_BY_3, witness({ promised: 3 }, [1, 9])]],
  [
    'the new one of one of them has no op yet',
    false,
    [BEGUN_BY_3, witness({ promised: 3 }, [10, 9])],
  ],
  ['one has promised a newer epoch', false, [BEGUN_BY_3, witness({ promised: 4, writer: 3 }, NEW)]],
  ['two writers have begun it', false, [BEGUN_BY_3, witness({ promised: 4 }, NEW)]],
  [
    'a majority has, and one more writer is there',
    true,
    [BEGUN_BY_3, witness({ promised: 4 }, NEW), BEGUN_BY_3],
  ],
])('whether answers from before the loss have expired if %s: %s', (_, isOver, told) => {
  expect(areAnswersOver(told, 2, 9)).toBe(isOver)
})
