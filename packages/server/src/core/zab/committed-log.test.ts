import assert from 'node:assert/strict'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { CommittedLog } from './committed-log.ts'
import type { CommittedTxn } from './committed-log.ts'

const allOf = (log: CommittedLog) => log.range(-1, Number.MAX_SAFE_INTEGER)
const countOf = (log: CommittedLog): number => allOf(log).length
const bytesOf = (log: CommittedLog): number =>
  allOf(log).reduce((sum, { bytes }) => sum + bytes.length, 0)

const EVERYTHING = Number.MAX_SAFE_INTEGER

/** A simple reference implementation with one array. */
class Twin {
  entries: CommittedTxn[] = []
  readonly countMax: number
  readonly bytesMax: number

  constructor(countMax: number, bytesMax: number) {
    this.countMax = countMax
    this.bytesMax = bytesMax
  }

  get bytes(): number {
    return this.entries.reduce((sum, { bytes }) => sum + bytes.length, 0)
  }

  append(zxid: number, bytes: Uint8Array): void {
    this.entries.push({ zxid, bytes })
    const isTooMuch = (): boolean =>
      this.entries.length > this.countMax || this.bytes > this.bytesMax
    while (this.entries.length > 1 && isTooMuch()) this.entries.shift()
  }
}

test('the committed log gives the same results as an array that drops its oldest entries', () => {
  const step = fc.oneof(
    { weight: 8, arbitrary: fc.record({ gap: fc.integer({ min: 1, max: 3 }), size: fc.nat(40) }) },
    { weight: 1, arbitrary: fc.record({ cut: fc.nat(60) }) },
  )
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 12 }),
      fc.integer({ min: 1, max: 200 }),
      fc.array(step, { maxLength: 60 }),
      (countMax, bytesMax, steps) => {
        const log = new CommittedLog(countMax, bytesMax)
        const twin = new Twin(countMax, bytesMax)
        let last = 0
        for (const one of steps) {
          if ('cut' in one) {
            log.truncate(one.cut)
            twin.entries = twin.entries.filter(({ zxid }) => zxid <= one.cut)
          } else {
            last += one.gap
            log.append(last, Buffer.alloc(one.size))
            twin.append(last, Buffer.alloc(one.size))
          }
          const zxids = twin.entries.map(({ zxid }) => zxid)
          expect(log.range(-1, EVERYTHING).map(({ zxid }) => zxid)).toEqual(zxids)
          expect([countOf(log), bytesOf(log)]).toEqual([zxids.length, twin.bytes])
          expect([log.minZxid, log.maxZxid]).toEqual([zxids[0], zxids.at(-1)])
          for (let zxid = last - 8; zxid <= last + 1; zxid++) {
            assert.equal(
              log.floorOf(zxid),
              zxids.findLast(other => other <= zxid),
            )
            assert.equal(
              log.nextOf(zxid),
              zxids.find(other => other > zxid),
            )
          }
        }
      },
    ),
  )
})

describe('the committed log', () => {
  test('a range of txns from the committed log excludes its start zxid and includes its end zxid', () => {
    const log = new CommittedLog(10)
    for (let zxid = 1; zxid <= 6; zxid++) log.append(zxid, Buffer.from([zxid]))
    const range = log.range(2, 5)
    log.append(7, Buffer.alloc(0))
    expect(range.map(({ bytes }) => bytes[0])).toEqual([3, 4, 5])
    expect(log.range(7, EVERYTHING)).toEqual([])
  })

  test('the committed log stores the bytes of a txn without copying them', () => {
    const log = new CommittedLog(1)
    const bytes = Buffer.from('a txn among others')
    log.append(1, bytes, 2, 5)
    bytes[2] = 0x54
    expect(log.range(0, 1)[0]?.bytes.toString()).toBe('Txn')
    expect(bytesOf(log)).toBe(3)
  })

  test('the committed log keeps the newest txn even if that txn exceeds the byte limit', () => {
    const log = new CommittedLog(10, 100)
    log.append(1, Buffer.alloc(10))
    log.append(2, Buffer.alloc(1000))
    expect([log.minZxid, countOf(log)]).toEqual([2, 1])
  })

  test('the committed log refuses a txn whose zxid is not higher than the last one', () => {
    const log = new CommittedLog(10)
    log.append(5, Buffer.alloc(1))
    expect(() => log.append(5, Buffer.alloc(1))).toThrow('zxids must increase')
    log.clear()
    expect([countOf(log), bytesOf(log), log.minZxid]).toEqual([0, 0, undefined])
    log.append(1, Buffer.alloc(1))
  })
})
