import fc from 'fast-check'
import { expect, test } from 'vitest'
import { CacheMissError, JournaledEditsCache } from './journaled-edits-cache.ts'
import { encodeHeader } from '../edit-log/edit-log-ops.ts'
import { op, ops } from '../../../test/journal-world.ts'

const LAYOUT = -67
const OP_BYTES = op(1).length

/** Returns the content of a segment file with these edits. */
function file(firstTxid: number, count: number): Buffer {
  return Buffer.concat([encodeHeader(LAYOUT), ops(firstTxid, count)])
}

function put(cache: JournaledEditsCache, firstTxid: number, count: number): void {
  cache.store({
    records: ops(firstTxid, count),
    firstTxid,
    lastTxid: firstTxid + count - 1,
    layoutVersion: LAYOUT,
  })
}

function missOf(cache: JournaledEditsCache, sinceTxid: number): CacheMissError {
  try {
    cache.retrieve(sinceTxid, 100)
  } catch (error) {
    if (error instanceof CacheMissError) return error
    throw error
  }
  throw new Error(`${sinceTxid} was not missed`)
}

test('the edits cache estimates the size of a tail across its chunks', () => {
  const cache = new JournaledEditsCache(100_000)
  for (let txid = 1; txid <= 1000; txid += 100) put(cache, txid, 100)
  expect(cache.estimateBytes(250, 500)).toBe(500 * OP_BYTES)
  expect(cache.estimateBytes(991, 500)).toBe(10 * OP_BYTES)
  expect(cache.estimateBytes(1001, 500)).toBe(0)
})

test('the edits cache returns an edit log header and the requested number of edits, starting at any cached txid', () => {
  const cache = new JournaledEditsCache(100_000)
  put(cache, 10, 3)
  put(cache, 13, 1)
  put(cache, 14, 6)
  const all = cache.retrieve(10, 100)
  expect(all.txnCount).toBe(10)
  expect(file(10, 10).equals(Buffer.concat(all.editLog))).toBe(true)
  const some = cache.retrieve(12, 4)
  expect(some.txnCount).toBe(4)
  expect(file(12, 4).equals(Buffer.concat(some.editLog))).toBe(true)
})

test('the edits cache returns no edits for a future txid or a limit of zero', () => {
  const cache = new JournaledEditsCache(100_000)
  put(cache, 1, 3)
  expect(cache.retrieve(4, 10)).toEqual({ txnCount: 0, editLog: [] })
  expect(cache.retrieve(40, 10).txnCount).toBe(0)
  expect(cache.retrieve(2, 0).txnCount).toBe(0)
})

test('an empty cache reports a cache miss', () => {
  const cache = new JournaledEditsCache(OP_BYTES * 32)
  const why = 'either it was never written to or the last write overflowed the cache capacity.'
  const words = `Cache is empty; ${why}`
  expect(missOf(cache, 1)).toMatchObject({ message: words, missedTxnCount: 0, kind: 'cacheMiss' })
  put(cache, 1, 4)
  put(cache, 5, 33)
  expect(missOf(cache, 5).message).toBe(words)
})

test('a cache miss reports how many txns lie between the requested txid and the start of the cache', () => {
  const cache = new JournaledEditsCache(100_000)
  put(cache, 50, 3)
  const miss = missOf(cache, 48)
  expect(miss.message).toBe('Cache started at txn ID 50 but requested txns starting at 48.')
  expect(miss.missedTxnCount).toBe(2)
})

test('a full cache evicts its oldest edits', () => {
  const capacity = OP_BYTES * 32
  const cache = new JournaledEditsCache(capacity)
  for (let txid = 1; txid <= 100; txid += 1) put(cache, txid, 1)
  const miss = missOf(cache, 5)
  expect(miss.message).toMatch(
    new RegExp(
      `^Oldest txn ID available in the cache is 69, but requested txns starting at 5\\. .*` +
        `\\(currently ${capacity} bytes containing 32 transactions\\)$`,
    ),
  )
  expect(miss.missedTxnCount).toBe(64)
  expect(file(69, 32).equals(Buffer.concat(cache.retrieve(69, 100).editLog))).toBe(true)
})

test('retrieved edits stay unchanged while the cache is overwritten and emptied', () => {
  const cache = new JournaledEditsCache(OP_BYTES * 64)
  put(cache, 1, 2)
  const { editLog } = cache.retrieve(1, 100)
  cache.empty()
  for (let txid = 2; txid <= 200; txid += 1) put(cache, txid, 1)
  expect(Buffer.concat(editLog)).toEqual(file(1, 2))
})

test('the edits cache is cleared by a gap in the txids or by a new layout version', () => {
  const cache = new JournaledEditsCache(100_000)
  put(cache, 1, 3)
  put(cache, 7, 2)
  expect(missOf(cache, 3).message).toContain('Cache started at txn ID 7')
  cache.store({ records: ops(9, 1), firstTxid: 9, lastTxid: 9, layoutVersion: LAYOUT - 1 })
  expect(missOf(cache, 8).message).toContain('Cache started at txn ID 9')
  expect(Buffer.concat(cache.retrieve(9, 1).editLog).readInt32BE(0)).toBe(LAYOUT - 1)
})

test('the edits cache drops its old edits when a txid that it already holds is stored again', () => {
  const cache = new JournaledEditsCache(100_000)
  put(cache, 1, 5)
  put(cache, 4, 1)
  expect(missOf(cache, 3).message).toContain('Cache started at txn ID 4')
})

test('the edits cache returns the most recently stored edits for any sequence of stores and reads', () => {
  const batches = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 60 })
  const capacities = fc.integer({ min: OP_BYTES * 16, max: OP_BYTES * 200 })
  const asked = fc.tuple(fc.integer({ min: 1, max: 500 }), fc.integer({ min: 1, max: 300 }))
  fc.assert(
    fc.property(batches, capacities, asked, (counts, capacity, [sinceTxid, txnsMax]) => {
      const cache = new JournaledEditsCache(capacity)
      let nextTxid = 1
      for (const count of counts) {
        put(cache, nextTxid, count)
        nextTxid += count
      }
      let found
      try {
        found = cache.retrieve(sinceTxid, txnsMax)
      } catch (error) {
        expect(error).toBeInstanceOf(CacheMissError)
        expect(missOf(cache, sinceTxid).missedTxnCount).toBeGreaterThan(0)
        return
      }
      const count = Math.max(0, Math.min(txnsMax, nextTxid - sinceTxid))
      expect(found.txnCount).toBe(count)
      if (count > 0) expect(file(sinceTxid, count).equals(Buffer.concat(found.editLog))).toBe(true)
    }),
  )
})
