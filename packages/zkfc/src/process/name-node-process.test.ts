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
    listener: { pid: 8 },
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
      listener: () => Promise.resolve(host.listener),
      sampler: { sample: async () => host.sample, lacksAttachSocket: async () => false },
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
  ['no process is found at its ports there', { isShared: false, listener: undefined }],
  ['cannot prove that it is translated (NAT) to process 8', { isShared: false }],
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

test('each attach to the JVM is recorded, also if it gives no dump', async () => {
  const [events, dumps] = [[], [{ text: '' }, { problem: 'it did not answer' }]]
  const process = new NameNodeProcess({
    runtime: { clock: {} },
    localProcesses: { sampler: { dumpThreads: async () => dumps.shift() } },
    sampler: { sample: async host => void (await host.attach()) },
    events: { send: ({ text, isAttach }) => events.push([text.split(': ')[1], isAttach]) },
    step() {},
  })
  for (let count = 0; count < 3; count++) await process.sample({ identity: { pid: 7 } })
  expect(events).toEqual([
    ['it shows no deadlock', true],
    ['it did not answer', true],
  ])
})
