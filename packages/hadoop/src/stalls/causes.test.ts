import { expect, test } from 'vitest'
import { captured } from '../../test/stalls/captured.ts'
import { findHeapWarning, findStall } from './causes.ts'
import { measureHandlers, withCollection, withFairQueue, withNamespace } from './evidence.ts'
import { explain } from './explanation.ts'
import { parseJvmCounters } from './jvm-counters.ts'
import { readThreads } from './threads.ts'

const WAITS = { call: { sinceMs: 0, isRejected: false } }
const LOCK = '9 of 10 handlers wait for the namespace lock, which'
const PLUG_IN = /StallingAttributes\.\w+/g
const SCRIPT = 'org.apache.hadoop.net.ScriptBasedMapping.resolve'
const threadsIn = (name, from = '', to = '') =>
  readThreads(String(captured(name)).replace(from, to), 8020)

/** Judges 12 s of readings. `read` gets the second. */
function judge(evidence, read = _ => ({})) {
  for (let second = 0; second <= 12; second += 2) {
    const reading = { atMs: second * 1000, txid: 1, waitingCount: 0, pausedMs: 0, ...read(second) }
    evidence = withCollection(withNamespace(evidence, reading), reading)
  }
  return findStall(evidence, 12_000)
}

test.each([
  ['groups.stacks', 'groupLookups', 'all 10 handlers wait for group lookups in '],
  ['groups.jstack', 'groupLookups', 'all 10 handlers wait for group lookups in LdapGroupsMapping.'],
  ['audit.stacks', 'logging', 'all 10 handlers wait for logging in QuietWriter.flush'],
  ['plug-in.stacks', 'plugIn', '7 of 10 handlers wait in SlowAuthorizer$Enforcer.checkPermission'],
  [
    'lock.jstack',
    'plugIn',
    `${LOCK} the operation delete holds while it waits in StallingAttributes.`,
  ],
  [
    'rlock.stacks',
    'namespaceLock',
    `${LOCK} the operation getContentSummary holds while it waits in ScriptBasedMapping.resolve`,
    PLUG_IN,
    SCRIPT,
  ],
  [
    'lock.stacks',
    'logging',
    `${LOCK} the operation delete holds while it waits for logging`,
    PLUG_IN,
    'org.apache.log4j.Category.log',
  ],
  [
    'lock.stacks',
    'namespaceLock',
    'may hold while it waits in',
    /(org\.apache\S*)Monitor\.run/g,
    'org.apache.hadoop.hdfs.server.x.BlockManager.work',
  ],
  [
    'plug-in.stacks',
    'unknown',
    '7 of 10 handlers wait in ScriptBasedMapping.resolve',
    /SlowAuthorizer[\w$.]+/g,
    SCRIPT,
  ],
  ['idle.stacks', 'unknown', 'the cause is unknown; all 10 handlers are idle'],
  [
    'idle.stacks',
    'groupLookups',
    'idle, and the thread that reads calls waits for group lookups in Groups.getGroups',
    /ipc\.Server\$Listener\$Reader\.doRunLoop/g,
    'security.Groups.getGroups',
  ],
])('the dump %s shows the cause %s: %s', (name, cause, why, ...change) => {
  const stall = judge({ ...WAITS, threads: threadsIn(name, ...change) })
  expect(stall).toMatchObject({ cause, why: expect.stringContaining(why) })
  expect(stall.advice).not.toMatch(/^wait|does not help/)
})

test('the holder of the lock is placed even if its stack is too deep to show its operation', () => {
  const threads = threadsIn(
    'lock.stacks',
    /org\S+\.(FSDir|INode|FSPermission|FSNamesystem\.delete)\w*(?=.*\()/g,
    'java.a.B',
  )
  expect(judge({ ...WAITS, threads }).why).toContain(
    'an unknown operation may hold while it waits in StallingAttributes.',
  )
})

/** Returns the readings of a JVM that uses `cpu` processors, while `queued` threads wait for one. */
const uses = (cpu, queued, more = _ => ({})) =>
  [4000, 8000, 12_000].map(atMs => ({
    atMs,
    cpuMs: cpu * atMs,
    queuedMs: queued && queued * atMs,
    ...more(atMs),
  }))
const LISTING = {
  activity: 'other',
  isRunning: true,
  operation: 'getListing',
  place: 'A.b',
  count: 10,
}
const FLOOD = {
  threads: { handlerCount: 10, waiterCount: 0, most: LISTING },
  rises: [
    { operation: 'getfileinfo', user: 'victim' },
    { operation: 'listStatus', user: 'etl\u001b' },
  ],
  resources: uses(2, 8),
}
const SWAPS = atMs => ({ faultCount: atMs / 10, swapBytes: 2 ** 30, blocked: ['java'] })

test.each([
  ['callQueue', 'works on the new load of one user', {}, '"etl\\u001b" calls listStatus far more'],
  ['unknown', 'works on a load that has not risen', { rises: [] }, 'run the operation getListing'],
  [
    'processor',
    'works on costly calls with half a processor',
    { rises: [], resources: uses(0.45, 9) },
    'only 45 %',
  ],
  [
    'unknown',
    'has a full queue, and no dump',
    { threads: undefined, resources: uses(0.68, 9) },
    'unknown',
  ],
  ['plugIn', 'waits in a plug-in', { threads: threadsIn('plug-in.stacks') }, 'SlowAuthorizer'],
  [
    'plugIn',
    'waits in a plug-in on a busy host',
    { threads: threadsIn('plug-in.stacks'), resources: uses(0.2, 5) },
    'only 20 %',
  ],
  [
    'groupLookups',
    'needs little processor time on a busy host, because it waits for LDAP',
    { threads: threadsIn('groups.jstack'), resources: uses(0.05, 1.5) },
    'LdapGroupsMapping',
  ],
  [
    'plugIn',
    'needs little processor time on a busy host, because it waits in a plug-in',
    { threads: threadsIn('plug-in.stacks'), resources: uses(0.05, 1.5) },
    'SlowAuthorizer',
  ],
  [
    'logging',
    'waits for its log on a crowded host',
    { threads: threadsIn('audit.stacks'), resources: uses(0.03, 1.5) },
    'QuietWriter',
  ],
  [
    'plugIn',
    'computes in a plug-in on a crowded host',
    {
      threads: { ...FLOOD.threads, most: { ...LISTING, isPlugIn: true } },
      resources: uses(0.3, 10),
    },
    'run in A.b',
  ],
  [
    'callQueue',
    'reads back pages without waiting for them',
    { resources: uses(2, 8, atMs => ({ ...SWAPS(atMs), blocked: [] })) },
    'listStatus',
  ],
  ['processor', 'has a CPU limit', { resources: uses(0.03, 10) }, 'only 3 % of a processor'],
  [
    'processor',
    'has a CPU limit, and no dump',
    { resources: uses(0.2, 10), threads: undefined },
    'only 20 %',
  ],
  ['processor', 'has a CPU limit, seen from another host', { resources: uses(0.03) }, 'only 3 %'],
  [
    'swapping',
    'is swapped out',
    { resources: uses(0.05, 0.1, SWAPS) },
    '1024 MiB of it, and reads back 100 pages',
  ],
])('the cause is %s if a NameNode completes calls and %s', (cause, _, evidence, why) => {
  const stall = judge({ ...WAITS, ...FLOOD, ...evidence }, s => ({ callCount: s }))
  expect(stall).toMatchObject({ cause, why: expect.stringContaining(why) })
  expect(stall.why.includes('etl')).toBe(cause === 'callQueue')
})

test('readings and a dump from before a stall prove nothing about it', () => {
  const namespace = [-5000, -3000, -1000].map(atMs => ({ atMs, txid: atMs }))
  const evidence = { ...WAITS, ...FLOOD, namespace, aliveAtMs: 12_000 }
  expect(findStall(evidence, 12_000)).toMatchObject({
    cause: 'unknown',
    symptom: 'served no client',
  })
  expect(findStall({ ...evidence, dumpedAtMs: -1 }, 12_000).why).toBe('the cause is unknown')
})

test.each([
  ['two users take turns at the lowest priority', [['a'], ['b'], ['a'], ['b']], ['a', 'b'], true],
  ['two users send a short burst', [['a', 'b']], ['a', 'b'], false],
  ['a second user is late once', [['a'], ['a', 'b'], ['a'], ['a']], ['a', 'b'], false],
  ['the only user waits', [['a'], ['a'], ['a']], ['a'], true],
  ['a heavy user waits in favor of another', [['a'], ['a'], ['a']], ['a', 'b'], false],
  ['one user waits, and NNTop is off', [['a'], ['a'], ['a']], undefined, false],
])('behind FairCallQueue, %s', (_, turns, callers, isStall) => {
  const fairQueue = turns.reduce(
    (before, lateUsers, at) =>
      withFairQueue(before, { waitMs: 15_000, periodMs: 5000, lateUsers, callers }, at * 5000),
    undefined,
  )
  expect(judge({ fairQueue })?.symptom).toBe(isStall ? 'kept clients waiting' : undefined)
  expect(withFairQueue(fairQueue, { waitMs: 0, lateUsers: [] }, 14_000)).toBeUndefined()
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
])('a NameNode that %s does not stall', (_, read) => {
  expect(judge({}, read)).toBeUndefined()
})

test.each([
  ['namespaceLock', {}, s => ({ waitingCount: 1 + s, callCount: 5 })],
  ['editLogSync', {}, s => ({ txid: 2 + s, confirmedTxid: 1 })],
  ['garbageCollection', {}, s => ({ pausedMs: 850 * s })],
  ['fullHeap', WAITS, s => ({ pausedMs: 600 * s, oldShare: 0.99, oldEndTicks: s })],
  // One long collection has not yet shown how much of the heap is garbage.
  ['garbageCollection', WAITS, s => ({ pausedMs: 1000 * s, oldShare: 0.99, oldEndTicks: 1 })],
])('the cause %s needs no dump', (cause, evidence, read) => {
  expect(judge(evidence, read).cause).toBe(cause)
})

const syncsIn = place => ({ threads: { syncer: { activity: 'editLog', place } } })

test.each([
  ['no dump', {}, 'it is unknown at which disk', /^run jstack(?!.*(JournalNodes|edits.dir))/],
  ['a file', syncsIn('EditLogFileOutputStream.flushAndSync'), 'own host', /^check.*edits.dir/],
  ['a quorum', syncsIn('QuorumCall.waitFor'), 'at the JournalNodes', /^check.*JournalNodes/],
])('a slow sync names a suspect only with evidence: %s', (_, evidence, why, advice) => {
  const stall = judge(evidence, second => ({ txid: 2 + second, confirmedTxid: 1 }))
  expect(stall.why).toContain(why)
  expect(stall.advice).toMatch(advice)
})

test.each([
  'namenode.FSNamesystem.getPermissionChecker',
  'namenode.FSNamesystem.writeUnlock',
  'namenode.FSNamesystem.getTopUserOpCounts',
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
  const most = { activity: 'logging', place: 'A.b', count: 2 }
  const threads = { handlerCount: 64, waiterCount: 0, most }
  const stuck = startsMs => ({
    threads,
    stuckAtDumpCount: 2,
    handlers: measureHandlers(startsMs, 12_000),
  })
  const still = () => ({ callCount: 5 })
  expect(judge(stuck([0, 2000]), still).why).toBe('2 of 64 handlers wait for logging in A.b')
  expect(judge({ ...stuck([-70_000, -70_000]), dumpedAtMs: -60_000 }, still).why).toMatch(
    /dump .* earlier/,
  )
  expect(judge(stuck([0, 8000]), still)).toBeUndefined()
  // The handlers are those of the service port: clients are served, or none of them calls.
  expect(judge(stuck([0, 0]), s => ({ callCount: s }))).toBeUndefined()
  expect(judge({ ...stuck([0, 0]), threads: threadsIn('idle.stacks') }, still)).toBeUndefined()
  // Others are served, but the dump shows that the stuck handlers are those of clients.
  const inPlugIn = { ...stuck([0, 0]), threads: threadsIn('plug-in.stacks') }
  expect(judge(inPlugIn, s => ({ callCount: s })).symptom).toBe('kept clients waiting')
  const stopped = { ...stuck([0, 0]), namespace: [still()], aliveAtMs: 0 }
  expect(findStall(stopped, 12_000)).toBeUndefined()
})

test('a sync that waits for a local disk does not blame the JournalNodes', () => {
  const frames = 'EditsDoubleBuffer.flushTo()\n  org.apache.hadoop.EditLogFileOutputStream.flush'
  const threads = threadsIn('idle.stacks', 'FSEditLogAsync.dequeueEdit', frames)
  const { why, advice } = judge({ threads }, () => ({ txid: 2, confirmedTxid: 1 }))
  expect(why).toContain('slow on a disk or mount of its own host')
  expect(why + advice).not.toContain('JournalNodes')
})

test.each([
  [[], /who calls getListing.* CPU limit/],
  [FLOOD.rises, /jobs of that user.* CPU limit/],
])('costly calls on half a processor get advice on both', (rises, both) => {
  const evidence = { ...WAITS, ...FLOOD, rises, resources: uses(0.45, 9) }
  expect(judge(evidence, s => ({ callCount: s })).advice).toMatch(both)
})

test('a plug-in is not blamed for a check that it hands back to Hadoop', () => {
  const check = 'org.apache.hadoop.hdfs.server.namenode.FSPermissionChecker.checkSubAccess'
  const { most } = threadsIn('plug-in.stacks', /SlowAuthorizer\.askPolicyServer/g, check)
  expect(most).toMatchObject({ isPlugIn: false, place: 'FSPermissionChecker.checkSubAccess' })
})

test.each([
  [false, 'its thread "VM Thread" is blocked in the kernel'],
  [true, 'as in a paused container'],
])('without a dump, the kernel shows the place (all threads blocked: %s)', (isPaused, place) => {
  const resources = uses(0, 0, () => ({ blocked: ['VM Thread'], isPaused }))
  expect(judge({ ...WAITS, resources }).why).toContain(place)
})

test('a late dump corrects the cause processor at once', () => {
  const evidence = { ...WAITS, aliveAtMs: 12_000, resources: uses(0.2, 9) }
  const first = explain({}, evidence, 12_000)
  const dumped = { ...evidence, threads: threadsIn('plug-in.stacks'), dumpedAtMs: 13_000 }
  const second = explain(first, dumped, 14_000)
  expect([first.stall.cause, second.stall.cause]).toEqual(['processor', 'plugIn'])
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
