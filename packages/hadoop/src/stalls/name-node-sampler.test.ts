import { createServer } from 'node:http'
import { NetworkError } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test, vi } from 'vitest'
import { captured } from '../../test/stalls/captured.ts'
import { Configuration } from '../conf/index.ts'
import { IpcError, RemoteException } from '../ipc/index.ts'
import { NameNodeSampler } from './name-node-sampler.ts'

const runtime = createNodeRuntime()
const TOO_BUSY = new RemoteException('RetriableException', 'Server too busy', { fatal: false })
const DENIED = new RemoteException('AccessControlException', 'Access denied', { fatal: false })
const DUMP = String(captured('audit.stacks'))

/** Observes a NameNode that has no beans, with a clock that only `run` advances. */
async function start({ isWorkMeasured = false, ...options } = {}) {
  const node = {
    error: undefined,
    collectingShare: 0,
    dumpCount: 0,
    callCount: 0,
    readCount: 0,
    cpuMs: 0,
  }
  const server = createServer(({ url }, response) => {
    node.readCount += 1
    node.dumpCount += Number(url === '/stacks')
    if (node.isSilent) return response.destroy()
    if (node.bean) return response.end(JSON.stringify({ beans: [node.bean] }))
    response.writeHead(url === '/stacks' ? 200 : 403).end(url === '/stacks' ? DUMP : '')
  })
  await new Promise(resolve => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const call = async () => {
    node.callCount += 1
    if (node.error) throw node.error
  }
  let [nowMs, pausedMs] = [0, 0]
  const host = {
    readProcess: async () => ({ cpuMs: node.cpuMs }),
    readCounters: async () => ({ ticks: nowMs, pausedMs, oldShare: 0 }),
    readResources: async () => undefined,
    attach: async () => DUMP,
  }
  const sampler = new NameNodeSampler({
    runtime: { ...runtime, clock: { now: () => nowMs, after: () => () => {} } },
    ipc: { open: async () => ({ call, close() {}, destroy() {} }) },
    target: { conf: Configuration.fromEntries([]), address: { port: 8020 } },
    web: { access: runtime, url: `http://127.0.0.1:${server.address().port}` },
    mayDump: true,
    isLocal: true,
    ...options,
  })
  const skip = ms => {
    nowMs += ms
    pausedMs += ms * node.collectingShare
  }
  const run = async (seconds, error, isActive = true) => {
    node.error = error
    for (let left = seconds; left > 0; left -= 2) {
      skip(2000)
      await sampler.observe({ isActive, isWorkMeasured, host })
    }
    return sampler.report.stall?.cause
  }
  return { node, host, sampler, run, skip }
}

test('one write that waits for the name disk is a stall, but a series of short waits is none', async () => {
  const { host, sampler, run } = await start({ mayDump: false })
  let count = 0
  host.readProcess = async () => ({ cpuMs: 0, diskWaits: [`7/${count++}`] })
  expect(await run(30)).toBeUndefined()
  host.readProcess = async () => ({ cpuMs: 0, diskWaits: ['7/99'] })
  expect(await run(20)).toBe('editLogSync')
  expect(sampler.report.stall.why).toContain('on a disk or mount of its own host')
  host.readProcess = async () => ({ cpuMs: 0, diskWaits: [] })
  expect(await run(6)).toBeUndefined()
})

test.each([
  ['is a stall', async () => ({ eventsList: { syncTxid: 6 } }), 'editLogSync'],
  ['has ended if the NameNode has synced it', async () => ({ eventsList: { syncTxid: 7 } })],
  ['stays unseen if the NameNode denies the question', () => Promise.reject(DENIED)],
])(
  'from another host, one write that only the JournalNodes confirm %s',
  async (_, answer, cause?) => {
    const poll = vi.fn(answer)
    const open = async () => ({ call: async () => {}, close() {}, destroy() {} })
    const { node, sampler, skip } = await start({
      isLocal: false,
      mayDump: false,
      ipc: { open, poll },
    })
    node.bean = {
      JournalTransactionInfo: '{"LastAppliedOrWrittenTxId":"7"}',
      NameJournalStatus: 'Written txid 7',
    }
    for (let count = 0; count < 7; count++) {
      await sampler.observe({ isActive: true, isThorough: true, isSuperuser: true })
      skip(2000)
    }
    expect(sampler.report.stall?.cause).toBe(cause)
    expect(poll).toHaveBeenCalledTimes(cause ? 7 : 1)
  },
)

test('a dump on request names the place of the handlers without a stall, but not during a collection', async () => {
  const { node, sampler, run } = await start()
  await run(4)
  expect(await sampler.locateHandlers()).toMatch(/^all 10 handlers wait for logging in /)
  node.collectingShare = 0.4
  await run(8)
  expect(await sampler.locateHandlers()).toBeUndefined()
  expect(node.dumpCount).toBe(1)
})

test('each stall gets one dump, but an hour gets only ten', async () => {
  const { node, run, skip } = await start()
  for (let count = 1; count <= 11; count++) {
    expect(await run(14, TOO_BUSY)).toBe(count <= 10 ? 'logging' : 'unknown')
    expect([await run(2), node.dumpCount]).toEqual([undefined, Math.min(count, 10)])
  }
  skip(3_600_000)
  expect(await run(14, TOO_BUSY)).toBe('logging')
})

test('no dump is taken during garbage collection, or if there is one already', async () => {
  const { node, host, sampler, run } = await start()
  await run(8, TOO_BUSY)
  await sampler.sample(host, { withThreads: true })
  expect([await run(6, TOO_BUSY), await run(2)]).toEqual(['logging', undefined])
  node.collectingShare = 0.9
  expect([await run(20, TOO_BUSY), node.dumpCount]).toEqual(['garbageCollection', 0])
})

test('a JVM that wakes up for a step-down gets no request and no dump for a few seconds', async () => {
  const { node, host, sampler, run } = await start()
  await run(10, TOO_BUSY)
  node.readCount = 0
  await sampler.observe({ isActive: true, isStepDownNear: true, host })
  expect([await run(4, TOO_BUSY), node.readCount]).toEqual(['unknown', 0])
  expect([await run(2, TOO_BUSY), node.dumpCount]).toEqual(['logging', 1])
})

test('no dump is requested until the web port has answered during the stall', async () => {
  const { node, run } = await start()
  node.isSilent = true
  expect([await run(20, TOO_BUSY), node.dumpCount]).toEqual(['unknown', 0])
  node.isSilent = false
  expect([await run(4, TOO_BUSY), node.dumpCount]).toEqual(['logging', 1])
})

test('a standby is not called, a refused login is not repeated, and a firewall is no stall', async () => {
  const { node, run } = await start()
  expect([await run(20, TOO_BUSY, false), node.callCount]).toEqual([undefined, 0])
  expect([await run(58, new IpcError('login', {}, '')), node.callCount]).toEqual([undefined, 1])
  const cause = new NetworkError('ETIMEDOUT', '')
  expect(await run(30, new IpcError('connectTimeout', {}, '', { cause }))).toBeUndefined()
})

test('a stall goes on if the port has become too full to accept a new connection', async () => {
  const { run } = await start()
  expect(await run(14, new IpcError('timeout', {}, ''))).toBe('logging')
  const cause = new NetworkError('ETIMEDOUT', '')
  expect(await run(6, new IpcError('connectTimeout', {}, '', { cause }))).toBe('logging')
  expect(await run(2)).toBeUndefined()
})

test('a cause that has long been over gives way to the present one', async () => {
  const { node, run } = await start()
  node.collectingShare = 1
  expect(await run(14, TOO_BUSY)).toBe('garbageCollection')
  node.collectingShare = 0
  expect([await run(10, TOO_BUSY), await run(30, TOO_BUSY)]).toEqual([
    'garbageCollection',
    'logging',
  ])
})

test('a freeze in the middle of a collection is no stall', async () => {
  const { node, sampler, run, skip } = await start()
  await run(12)
  sampler.suspend()
  node.collectingShare = 1
  skip(30_000)
  node.collectingShare = 0
  expect(await run(2)).toBeUndefined()
})

test('once a dump has explained a stall, the beans are read only every 10 s', async () => {
  const { node, run } = await start()
  await run(14, TOO_BUSY)
  node.readCount = 0
  expect([await run(30, TOO_BUSY), node.readCount]).toEqual(['logging', 6])
})

test.each([
  ['a moment is the same stall, without a second dump', 0, 26_000, 1],
  ['an unobserved hour is a new stall', 3_600_000, 12_000, 2],
])('a stall that is found again after %s', async (_, gapMs, ...expected) => {
  const { node, sampler, run, skip } = await start()
  await run(14, TOO_BUSY)
  sampler.suspend()
  skip(gapMs)
  expect(await run(14, TOO_BUSY)).toBe('logging')
  expect([sampler.report.stall.durationMs, node.dumpCount]).toEqual(expected)
})

test.each([
  ['logging', true],
  ['unknown', false],
])(
  'a stall with the cause %s costs no request while the controller measures work',
  async (cause, mayDump) => {
    const { node, run } = await start({ mayDump, isWorkMeasured: true })
    await run(12, TOO_BUSY)
    node.readCount = 0
    expect([await run(80, TOO_BUSY), node.readCount]).toEqual([cause, 0])
    expect(await run(2)).toBeUndefined()
  },
)

test('a slow attach is not repeated meanwhile, and counts in the next sample of that process', async () => {
  const clock = { now: () => 0, after: (_, run) => (setImmediate(run), () => {}) }
  const { host, sampler } = await start({ runtime: { ...runtime, clock } })
  const answers = []
  host.attach = () => new Promise(resolve => answers.push(resolve))
  const deadlockOf = async (wanted, of = host) => (await sampler.sample(of, wanted)).deadlock
  const answer = () => (answers.shift()(''), new Promise(setImmediate))
  const attach = { withThreads: true }
  expect([await deadlockOf(attach), await deadlockOf(attach), answers.length]).toEqual([
    undefined,
    undefined,
    1,
  ])
  await answer()
  expect([await deadlockOf({}), await deadlockOf(attach)]).toEqual([[], undefined])
  await answer()
  expect(await deadlockOf({}, { ...host })).toBeUndefined()
})

test('the samples leave out the processor time of a dump, but no other work', async () => {
  const { node, host, sampler, skip } = await start()
  const use = async (cpuMs, tookMs) => {
    skip(tookMs)
    node.cpuMs += cpuMs
    return (await sampler.sample(host, {})).cpuMs
  }
  const seen = []
  host.attach = async () => {
    for (let second = 0; second < 3; second++) seen.push(await use(1000, 1000))
  }
  await use(100, 1000)
  await sampler.sample(host, { withThreads: true })
  expect([...seen, await use(500, 1000)]).toEqual([200, 300, 1300, 1800])
})

const IDLE = {
  JournalTransactionInfo: 'LastAppliedOrWrittenTxId: 8',
  NameJournalStatus: 'Written txid 8',
  TopUserOpCounts: '{"windows":[{"windowLenMs":1,"ops":[]}]}',
  FsLockQueueLength: 0,
}

test.each([
  [undefined, 'gets the lock', async () => {}],
  ['namespaceLock', 'gets only errors', () => Promise.reject(new IpcError('reset', {}, ''))],
])('a constant queue at the lock is the stall %s if the controller %s', async (cause, _, ask) => {
  const call = vi.fn(ask).mockResolvedValueOnce({})
  const open = async () => ({ call: async () => {}, close() {}, destroy() {} })
  const { node, sampler, run } = await start({ ipc: { call, open }, mayDump: false })
  node.bean = { ...IDLE, FsLockQueueLength: 13 }
  for (let count = 0; count < 14; count++) await sampler.awaitLock().then(() => run(2))
  expect(await run(2)).toBe(cause)
})

test('an idle NameNode gets few requests, and their processor time is no work', async () => {
  const open = async () => ({ call: async () => {}, close() {}, destroy() {} })
  const { node, host, sampler, run } = await start({ ipc: { call: async () => {}, open } })
  Object.defineProperty(node, 'cpuMs', { get: () => 4 * node.readCount })
  node.bean = IDLE
  const countPerMinute = async () => {
    const before = node.readCount
    for (let count = 0; count < 30; count++) {
      await Promise.all([sampler.awaitLock(), sampler.sample(host, {})])
      await run(2)
    }
    return node.readCount - before
  }
  await countPerMinute()
  expect([await countPerMinute(), (await sampler.sample(host, {})).cpuMs]).toEqual([6, 0])
})

test('a NameNode that completes calls is never said to serve no client', async () => {
  const { node, sampler, run } = await start({ isWorkMeasured: true })
  for (let txid = 10; txid < 50; txid++) {
    node.bean = {
      ...IDLE,
      JournalTransactionInfo: `LastAppliedOrWrittenTxId: ${txid}`,
      NameJournalStatus: `Written txid ${txid}`,
    }
    await run(2, TOO_BUSY)
  }
  expect(sampler.report.stall.symptom).toBe('kept clients waiting')
})
