import { expect, test } from 'vitest'
import { captured } from '../../test/stalls/captured.ts'
import { findHeapWarning, findStall } from './causes.ts'
import { measureHandlers, withCollection, withNamespace } from './evidence.ts'
import { parseJvmCounters } from './jvm-counters.ts'
import { readThreads } from './threads.ts'

const WAITS = { call: { sinceMs: 0, isRejected: false } }
const LOCK = '9 of 10 handlers wait for the namespace lock, '
const PLUG_IN = /StallingAttributes.rest/g

/** Judges 12 s of readings. `read` gets the second. */
function judge(evidence, read = _ => ({})) {
  for (let second = 0; second <= 12; second += 2) {
    const reading = { atMs: second * 1000, txid: 1, waitingCount: 0, pausedMs: 0, ...read(second) }
    evidence = withCollection(withNamespace(evidence, reading), reading)
  }
  return findStall(evidence, 12_000)
}

test.each([
  ['groups.stacks', 'all 10 handlers wait for group lookups'],
  ['groups.jstack', 'all 10 handlers wait for group lookups'],
  ['audit.stacks', 'all 10 handlers wait for logging'],
  ['lock.jstack', `${LOCK}which the operation delete holds`],
  ['rlock.stacks', `${LOCK}which the operation getContentSummary holds`],
  [
    'lock.stacks',
    `${LOCK}and the operation delete holds it while it waits for logging`,
    PLUG_IN,
    'org.apache.log4j.Category.log',
  ],
  [
    'lock.stacks',
    `${LOCK}which an unknown operation holds`,
    /Monitor\.run/g,
    '.hdfs.server.x.BlockManager.work',
  ],
  [
    'lock.stacks',
    'the cause is unknown; 9 of 10 handlers wait in Plugin.doLock',
    /FSNamesystem(Lock)?/g,
    'Plugin',
  ],
  ['idle.stacks', 'the cause is unknown'],
])('the dump %s shows that %s', (name, why, ...[from = '', to = '']) => {
  const threads = readThreads(String(captured(name)).replace(from, to), 8020)
  expect(judge({ ...WAITS, threads }).why).toBe(why)
})

test.each([
  ['is idle', () => ({})],
  ['writes, with a queue at its lock', s => ({ waitingCount: 9, txid: s })],
  ['reads, with a queue at its lock', s => ({ waitingCount: 9, callCount: s })],
  [
    'has a queue at its lock that shrinks once',
    s => ({ waitingCount: s === 6 ? 8 : 9, callCount: 5 }),
  ],
  ['has a constant queue at its lock, and no NNTop', () => ({ waitingCount: 9 })],
  ['always has an edit on its way', s => ({ txid: s + 1, confirmedTxid: s })],
  ['has made one collection of 7 s', s => ({ pausedMs: 1000 * Math.max(0, s - 5) })],
])('a NameNode that %s does not stall, whatever its cached metrics say', (_, read) => {
  expect(judge({ metrics: { queueLength: 1000, busyCount: 10 } }, read)).toBeUndefined()
})

test.each([
  ['namespaceLock', {}, s => ({ waitingCount: 1 + s, callCount: 5 })],
  ['editLogSync', {}, s => ({ txid: 2 + s, confirmedTxid: 1 })],
  ['callQueue', WAITS, s => ({ callCount: s, waitingCount: 9 })],
  ['garbageCollection', {}, s => ({ pausedMs: 850 * s })],
  ['fullHeap', WAITS, s => ({ pausedMs: 600 * s, oldShare: 0.99, oldEndTicks: s })],
  // One long collection has not yet shown how much of the heap is garbage.
  ['garbageCollection', WAITS, s => ({ pausedMs: 1000 * s, oldShare: 0.99, oldEndTicks: 1 })],
])('the cause %s needs no dump', (cause, evidence, read) => {
  expect(judge(evidence, read).cause).toBe(cause)
})

test.each([
  'namenode.FSNamesystem.getPermissionChecker',
  'namenode.FSNamesystem.writeUnlock',
  'blockmanagement.BlockManager.runBlockOp',
])('a thread in %s is not taken for the holder of the lock', method => {
  const thread = `\nThread 999 (other):\n    org.apache.hadoop.hdfs.server.${method}(A.java:1)\n`
  const holderIn = name => readThreads(captured(name) + thread, 8020).holder?.operation
  expect(['idle.stacks', 'lock.stacks'].map(holderIn)).toEqual([undefined, 'delete'])
})

test.each([
  ['"%" #1', '- waiting to lock <0x1>', '- locked <0x1>'],
  ['Thread 7 (%):', 'Blocked by 8 (owner)', ''],
])('a handler %s waits for what the owner of its monitor does', (head, waits, owns) => {
  const dump = [
    `${head.replace('%', 'IPC Server handler 0 on 8020')}\n  ${waits}\n  a.Plugin.call(A)`,
    '"sleeper"\n  - waiting on <0x1>\n  - locked <0x1>',
    `${head.replace('7', '8')}\n  org.apache.log4j.Category.log(A)\n  ${owns}`,
  ]
  expect(readThreads(dump.join('\n'), 8020).most.activity).toBe('logging')
})

test('the counters of a JVM that collects in vain show a full heap', () => {
  const read = s => parseJvmCounters(captured(s < 6 ? 'heap.perf' : 'gc.perf'))
  expect(judge({}, s => ({ ...read(s), pausedMs: 900 * s })).cause).toBe('fullHeap')
})

test('two stuck handlers are a stall even while others are free, and an old dump is dated', () => {
  const threads = { handlerCount: 64, most: { activity: 'logging', count: 2 } }
  const stuck = startsMs => ({
    threads,
    stuckAtDumpCount: 2,
    handlers: measureHandlers(startsMs, 12_000),
  })
  const still = () => ({ callCount: 5 })
  expect(judge(stuck([0, 2000]), still).why).toBe('2 of 64 handlers wait for logging')
  expect(judge({ ...stuck([0, 0]), dumpedAtMs: -60_000 }, still).why).toMatch(/dump .* earlier/)
  expect(judge(stuck([0, 8000]), still)).toBeUndefined()
  // The handlers are those of the service port: clients are served, or none of them calls.
  expect(judge(stuck([0, 0]), s => ({ callCount: s }))).toBeUndefined()
  expect(judge({ ...stuck([0, 0]), threads: { handlerCount: 64 } }, still)).toBeUndefined()
  const stopped = { ...stuck([0, 0]), namespace: [still()], aliveAtMs: 0 }
  expect(findStall(stopped, 12_000)).toBeUndefined()
})

test('a process without any sign of life is no stall', () => {
  expect(findStall({ ...WAITS, aliveAtMs: 0 }, 30_000)).toBeUndefined()
})

test('only a heap that stays nearly full gets a warning', () => {
  expect(findHeapWarning({ heapShares: [0.5, 0.95] }, 0)).toBeUndefined()
  expect(findHeapWarning({ heapShares: [0.92, 0.95] }, 0)).toContain('92 % full')
})

test("the JVM's counters include a running collection, and a cut file gives none", () => {
  expect(parseJvmCounters(captured('heap.perf')).pausedMs).toBeCloseTo(2827, 0)
  expect(parseJvmCounters(captured('gc.perf'))).toMatchObject({
    pausedMs: expect.closeTo(4989 + 717, 0),
    oldShare: expect.closeTo(0.92),
  })
  for (const length of [0, 40, 1001]) {
    expect(parseJvmCounters(captured('gc.perf').subarray(0, length))).toBeUndefined()
  }
})
