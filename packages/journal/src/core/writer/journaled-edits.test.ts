import { expect, test } from 'vitest'
import { encodeHeader } from '../edit-log/edit-log-ops.ts'
import { EditLogError } from '../edit-log/edit-log-reader.ts'
import { chooseEdits } from './journaled-edits.ts'
import { op, ops } from '../../../test/journal-world.ts'

const given = (txnCount: number, records = ops(11, txnCount)) => ({
  txnCount,
  editLog: Buffer.concat([encodeHeader(-67), records]),
})
const none = { txnCount: 0 }
/** Edits of another writer with the same txids. */
const foreign = Buffer.concat([op(11, Uint8Array.of(9)), op(12, Uint8Array.of(9))])

test('a reader that accepts uncommitted edits takes the longest getJournaledEdits answer', () => {
  expect(chooseEdits([given(2), given(5), none], 11, 2, false)?.lastTxid).toBe(15)
  expect(chooseEdits([none, none], 11, 2, false)).toBeUndefined()
})

test('a reader that needs durable edits takes only the edits that a majority returned', () => {
  const chunk = chooseEdits([given(2), given(5), given(3)], 11, 2, true)
  expect(chunk?.lastTxid).toBe(13)
  expect(Buffer.from(chunk?.records ?? [])).toEqual(ops(11, 3))
  expect(chooseEdits([given(5), none], 11, 2, true)).toBeUndefined()
})

test('a reader does not count the abandoned edits of an old writer toward a majority', () => {
  const old = given(2, foreign)
  expect(chooseEdits([old, given(3), given(1)], 11, 2, true)?.lastTxid).toBe(11)
  expect(() => chooseEdits([old, given(2)], 11, 2, true)).toThrow('hold different edits')
})

test('chooseEdits throws if a JournalNode sends fewer edits than it announced', () => {
  const short = given(3, ops(11, 2))
  expect(() => chooseEdits([short, short], 11, 2, true)).toThrow(EditLogError)
})
