import { describe, expect, test } from 'vitest'
import { isComputing, isStuck, judgeSilence } from './hang-verdict.ts'
import type { HangVerdict, NameNodeSample } from './hang-verdict.ts'

const LIMIT_MS = 12_000
const DISK = { name: '8:0', finishedCount: 5, waitingCount: 1 }
const IDLE: NameNodeSample = {
  ...{ atMs: 0, isStopped: false, cpuMs: 100, readBytes: 0 },
  ...{ diskWaits: [], handlerWaits: ['8/2'], disks: [DISK] },
}

type Change = (secondsSilent: number) => Partial<NameNodeSample>

/**
 * Returns the verdict on a NameNode that has been silent for `seconds`, with one sample per second.
 */
function judged(seconds: number, change: Change, isSeen = (_second: number) => true): HangVerdict {
  const all = Array.from({ length: seconds }, (_, at) => at + 1).filter(isSeen)
  const samples = all.map(at => ({ ...IDLE, atMs: at * 1000, ...change(at) }))
  return judgeSilence(samples, { nowMs: seconds * 1000, sinceMs: 0, limitMs: LIMIT_MS })
}

const stopped: Change = () => ({ isStopped: true })
const stuck: Change = () => ({ diskWaits: ['7/30'] })
const frozen: Change = at => ({ ...stuck(at), disks: [{ ...DISK, waitingCount: 0 }] })
const dump = (second: number, ...deadlock: string[]): Partial<NameNodeSample> =>
  second % 4 === 0 ? { deadlock } : {}

describe('process samples that prove a hang', () => {
  const rows: readonly (readonly [string, Change, string])[] = [
    ['is stopped', stopped, 'stopped'],
    ['waits for a dead disk', stuck, 'disk'],
    ['is deadlocked', at => dump(at, 'a', 'b'), 'deadlock'],
    [
      'is deadlocked while its other threads work',
      at => ({ ...dump(at, 'a'), cpuMs: at * 900 }),
      'deadlock',
    ],
    ['waits for a frozen file system', frozen, 'disk'],
    [
      'has two disks, of which one is dead,',
      at => ({ ...stuck(at), disks: [DISK, { ...DISK, name: 'b', finishedCount: at }] }),
      'disk',
    ],
  ]
  test.each(rows)(
    'a NameNode that %s counts as hung, but only after the time limit',
    (_name, change, how) => {
      expect(judged(12, change)).toMatchObject({ kind: 'hung', how })
      expect(judged(11, change).kind).not.toBe('hung')
    },
  )

  test.each([
    ['is stopped', stopped, { how: 'stopped', heldSinceMs: 27_000 }],
    ['waits for a frozen file system', frozen, { how: 'disk', heldSinceMs: 27_000 }],
    ['waits for a dead disk', stuck, { how: 'disk' }],
  ])('if a busy NameNode %s, the time counts from then', (_name, change, verdict) => {
    const busyUntil = second => at => (at < second ? { cpuMs: at * 900 } : change(at))
    expect(judged(40, busyUntil(28))).toEqual({ kind: 'hung', ...verdict })
    expect(judged(40, busyUntil(29)).kind).not.toBe('hung')
  })
})

test('late in a silence, a long garbage collection counts as work, but a short one does not', () => {
  const collectsFor = ms => at => ({ cpuMs: at * 20 + Math.min(ms, Math.max(0, at - 37) * 1000) })
  expect(judged(40, collectsFor(60_000)).kind).toBe('busy')
  expect(judged(40, collectsFor(300)).kind).toBe('idle')
})

describe('process samples that prove no hang', () => {
  const rows: readonly (readonly [string, Change, string])[] = [
    ['holds a lock and works', at => ({ cpuMs: at * 990 }), 'busy'],
    [
      'is reading its memory back from swap',
      at => ({ readBytes: at * 5e6, diskWaits: ['7/30'], disks: [{ ...DISK, finishedCount: at }] }),
      'busy',
    ],
    ['writes edits through slow JournalNodes', at => ({ txid: at }), 'busy'],
    ['has a deadlock, but writes edits', at => ({ ...dump(at, 'a'), txid: at }), 'busy'],
    ['waits for something unknown', at => ({ cpuMs: at * 10, txid: 7 }), 'idle'],
    ['was stopped and has continued', at => ({ isStopped: at < 12 }), 'idle'],
    [
      'waits for a slow disk',
      at => ({ ...stuck(at), disks: [{ ...DISK, finishedCount: at }] }),
      'idle',
    ],
    ['waits for a disk again and again', at => ({ diskWaits: [`7/${at}`] }), 'idle'],
    [
      'has finished one long wait for a disk',
      at => ({ diskWaits: [at < 9 ? '7/1' : '7/2'] }),
      'idle',
    ],
    [
      'waits for a slow disk beside an unused one',
      at => ({
        ...stuck(at),
        disks: [
          { ...DISK, waitingCount: 0 },
          { ...DISK, name: 'b', finishedCount: 4 + at },
        ],
      }),
      'idle',
    ],
    [
      'waits for a disk whose statistics vanish',
      at => ({ ...stuck(at), disks: at < 5 ? [DISK] : [] }),
      'idle',
    ],
    ['has no deadlock in any thread dump', at => dump(at), 'idle'],
    ['has read much, but now reads little', at => ({ readBytes: 1e9 + at * 4096 }), 'idle'],
    ['uses a twentieth of a CPU', at => ({ cpuMs: at * 50 }), 'busy'],
    ['reads a megabyte per second', at => ({ readBytes: at * 1e6 }), 'busy'],
    ['has a dead disk for which no thread waits', () => ({}), 'idle'],
    ['has no disk with I/O statistics', at => ({ ...stuck(at), disks: [] }), 'idle'],
    [
      'was deadlocked only until a lock timed out',
      at => dump(at, ...(at === 4 ? ['a', 'b'] : [])),
      'idle',
    ],
  ]
  test.each(rows)('a NameNode that %s does not count as hung', (_name, change, kind) => {
    expect(judged(12, change)).toEqual({ kind })
  })
})

test('a deadlock in a single thread dump is not enough for a NameNode to count as hung', () => {
  expect(judged(12, at => (at === 12 ? { deadlock: ['a'] } : {}))).toEqual({ kind: 'idle' })
})

test('a NameNode does not count as hung if samples of its process are missing', () => {
  expect(judged(20, stopped, at => at < 6 || at > 15).kind).toBe('idle')
  expect(judged(20, stopped, at => at < 6)).toEqual({ kind: 'unknown' })
  expect(judged(20, stopped, () => false)).toEqual({ kind: 'unknown' })
  expect(judged(20, stopped, at => at > 10).kind).toBe('idle')
})

test('samples may be three seconds apart or old, but a single one shows nothing', () => {
  expect(judged(12, stopped, at => at % 3 === 0).kind).toBe('hung')
  expect(judged(8, stopped, at => at <= 5).kind).toBe('idle')
  expect(judged(1, stopped)).toEqual({ kind: 'unknown' })
})

test('a disk that has had a request only for a moment is not taken for dead', () => {
  expect(judged(12, at => (at < 12 ? frozen(at) : stuck(at)))).toHaveProperty('heldSinceMs', 0)
})

const everySecond = changes =>
  changes.map((change, at) => ({ ...IDLE, atMs: at * 1000, ...change }))

test.each([
  [[], false],
  [[9000, 9499], false],
  [[9000, 9500], true],
])('the CPU times %j, a second apart, may explain stuck requests: %s', (times, explains) => {
  expect(isComputing(everySecond(times.map(cpuMs => ({ cpuMs }))))).toBe(explains)
})

test.each([
  [[{ txid: 7 }, {}, { txid: 7 }], true],
  [[{}, {}, { handlerWaits: undefined }, {}], true],
  [[{ txid: 7 }, {}, { txid: 8 }], false],
  [[{}, {}, { handlerWaits: ['8/3'] }], false],
  [[{}, {}], false],
])('three samples of one wait and no new edit show stuck requests: %j is %s', (changes, shows) => {
  expect(isStuck(everySecond(changes))).toBe(shows)
})
