import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { readJournalNodeConfig, type SegmentFetch } from '../../index.ts'
import { throttledFetch, throttledFile, TransferThrottle } from './transfer-throttle.ts'

/** A clock that advances only while the code under test sleeps. */
class PatientClock {
  #nowMs = 5_000
  now(): number {
    return this.#nowMs
  }
  after(delayMs: number, run: () => void): () => void {
    this.pass(delayMs)
    queueMicrotask(run)
    return () => {}
  }
  pass(ms: number): void {
    this.#nowMs += ms
  }
}

const content = Uint8Array.from({ length: 1_000 }, (_, at) => at % 251)

function fileOf(bytes: Uint8Array) {
  const read = async (at: number, length: number): Promise<Uint8Array> =>
    bytes.subarray(at, at + length)
  return { path: '/f', read, close: async () => {} }
}

test('the throttle sends a whole file at the configured rate', async () => {
  const clock = new PatientClock()
  const file = throttledFile(fileOf(content), new TransferThrottle(clock, 100))
  const sinceMs = clock.now()
  const pieces: Uint8Array[] = []
  for (let at = 0; at < content.length;) {
    const piece = await file.read(at, 512)
    pieces.push(piece)
    at += piece.length
  }
  expect(Buffer.concat(pieces).equals(content)).toBe(true)
  // The file is sent in 40 pieces, and the first piece is sent without a wait.
  expect(clock.now() - sinceMs).toBeCloseTo(9_750)
})

test('after an idle period, a throttled transfer may catch up on at most half a second of unused bandwidth', async () => {
  const clock = new PatientClock()
  const throttle = new TransferThrottle(clock, 100)
  clock.pass(60_000)
  const sinceMs = clock.now()
  await throttle.admit(50)
  await throttle.admit(50)
  expect(clock.now() - sinceMs).toBe(0)
  await throttle.admit(50)
  expect(clock.now() - sinceMs).toBeCloseTo(500)
})

test('a download is limited to the configured rate, and is not throttled if no rate is set', async () => {
  const clock = new PatientClock()
  const source: SegmentFetch = async (_url, _limits, onBytes) => {
    for (let at = 0; at < 1_000; at += 100) await onBytes(content.subarray(at, at + 100))
  }
  const limits = { timeoutMs: 1, bytesMax: 1_000, signal: new AbortController().signal }
  const sinceMs = clock.now()
  let count = 0
  await throttledFetch(source, clock, 100)('http://j', limits, async bytes => {
    count += bytes.length
  })
  expect([count, clock.now() - sinceMs]).toEqual([1_000, 9_000])
  expect(throttledFetch(source, clock, undefined)).toBe(source)
})

test.each([
  ['52428800', 52_428_800],
  ['50m', 52_428_800],
  ['1K', 1_024],
  ['2g', 2_147_483_648],
  ['0', undefined],
  ['-1', undefined],
  ['', undefined],
])('a configured bandwidth limit of "%s" is read as %s bytes a second', (text, rate) => {
  const keys = ['dfs.image.transfer.bandwidthPerSec', 'dfs.edit.log.transfer.bandwidthPerSec']
  const conf = Configuration.fromEntries(keys.map(key => [key, text] as const))
  const { sentBytesPerSecMax, syncedBytesPerSecMax } = readJournalNodeConfig(conf)
  expect([sentBytesPerSecMax, syncedBytesPerSecMax]).toEqual([rate, rate])
})

test.each(['fast', '1.5m', '50 m', '9999999e'])(
  'a configured bandwidth limit of "%s" is refused as invalid',
  text => {
    const conf = Configuration.fromEntries([['dfs.image.transfer.bandwidthPerSec', text]])
    expect(() => readJournalNodeConfig(conf)).toThrow(/bandwidthPerSec.*bytes per second/)
  },
)
