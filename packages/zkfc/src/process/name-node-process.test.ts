import { expect, test } from 'vitest'
import { FREEZE_PROBLEMS } from './freeze-problems.ts'
import { NameNodeProcess } from './name-node-process.ts'

const FOUND = { identity: { pid: 7 } }
const HIDDEN = { problem: FREEZE_PROBLEMS.otherPidNamespace }

function setUp(changes: object = {}) {
  const host = {
    nowMs: 0,
    inspection: FOUND,
    sample: {},
    isShared: true,
    searchCount: 0,
    ...changes,
  }
  const warnings: string[] = []
  const recordedPids: number[] = []
  const process = new NameNodeProcess({
    runtime: {
      clock: { now: () => host.nowMs },
      logger: { warn: (_, text) => warnings.push(text) },
    },
    localProcesses: {
      inspect: () => {
        host.searchCount += 1
        return Promise.resolve(host.inspection)
      },
      listener: () => Promise.resolve({ pid: 8 }),
      sample: () => Promise.resolve(host.sample),
    },
    nameNode: { sharesHost: () => Promise.resolve(host.isShared) },
    ports: [8020],
    step: ({ identity }) => recordedPids.push(identity.pid),
    config: { leaseMs: 4000, hungLimitMs: 12_000, healthTimeoutMs: 45_000 },
  })
  const reply = async (count: number): Promise<void> => {
    for (let done = 0; done < count; done += 1) await process.checkAccess()
  }
  return { host, warnings, recordedPids, process, reply }
}

test.each([
  ['the NameNode runs on another host. To fix this, run', { isShared: false }],
  ['another PID namespace than the controller. To fix this, run', { inspection: HIDDEN }],
  ['the statistics in /proc/7 are not readable', { sample: undefined }],
])('a problem with access to the NameNode process is logged once: %s', async (text, changes) => {
  const { host, warnings, reply } = setUp(changes)
  await reply(3)
  host.nowMs += 60_000
  await reply(3)
  expect(warnings).toEqual([expect.stringContaining(text)])
})

test('after a successful check that it could send SIGSTOP to its NameNode, the controller does not check again until it reconnects', async () => {
  const { host, warnings, process, reply } = setUp()
  await reply(3)
  host.nowMs += 60_000
  await reply(3)
  expect([host.searchCount, warnings, process.freezeProblem]).toEqual([1, [], undefined])
  host.inspection = HIDDEN
  process.onConnected()
  await reply(2)
  expect(process.freezeProblem).toBe(HIDDEN.problem)
})

test('an activation reuses the NameNode process that was already found on the current health check connection', async () => {
  const { recordedPids, process, reply } = setUp()
  await reply(2)
  await process.record(1)
  process.onConnected()
  await process.record(2)
  expect(recordedPids).toEqual([7, 8])
})

test('the controller stops reporting that it cannot send SIGSTOP to its NameNode once a later check succeeds', async () => {
  const { host, process, reply } = setUp({ inspection: HIDDEN })
  await reply(4)
  expect([host.searchCount, process.freezeProblem]).toEqual([1, HIDDEN.problem])
  host.inspection = FOUND
  host.nowMs += 30_000
  await reply(2)
  expect(process.freezeProblem).toBeUndefined()
})

test('no warning is logged if the NameNode exits while the controller searches for its process', async () => {
  const { host, warnings, process, reply } = setUp({ inspection: HIDDEN })
  await reply(1)
  host.inspection = FOUND
  process.onConnected()
  await reply(2)
  expect(warnings).toEqual([])
})

test('a slow thread dump is not repeated meanwhile, is recorded, and counts in the next sample', async () => {
  const [answers, samples, events] = [[], [], []]
  const after = (_, run) => (setImmediate(run), () => {})
  const process = new NameNodeProcess({
    runtime: { clock: { after } },
    localProcesses: {
      sample: () => Promise.resolve({}),
      dumpThreads: () => new Promise(resolve => answers.push(resolve)),
    },
    events: { send: event => events.push(event) },
    step: ({ sample }) => samples.push(sample),
  })
  await process.sample({ withThreads: true })
  await process.sample({ withThreads: true })
  for (const answer of answers) answer({ text: '' })
  await process.sample({})
  await process.sample({})
  expect(samples.map(one => one.deadlock)).toEqual([undefined, undefined, [], undefined])
  expect(events).toMatchObject([{ isAttach: true }])
})

test('the samples leave out the CPU time of a dump for a stall, but no other work', async () => {
  let [cpuMs, nowMs] = [0, 0]
  const seen = []
  const process = new NameNodeProcess({
    runtime: { clock: { now: () => nowMs } },
    localProcesses: { sample: async () => ({ cpuMs }) },
    step: ({ sample }) => seen.push(sample.cpuMs),
  })
  const use = (ms, tookMs = 0) => {
    nowMs += tookMs
    cpuMs += ms
    return process.sample({})
  }
  await use(100)
  await process.runUncounted({}, () => use(1500))
  await use(100)
  await process.runUncounted({}, () => use(9000))
  await process.runUncounted({}, () => use(1900, 3000))
  await process.runUncounted({}, () => use(110, 2000))
  expect(seen).toEqual([100, 100, 200, 9200, 11_100, 11_210])
})
