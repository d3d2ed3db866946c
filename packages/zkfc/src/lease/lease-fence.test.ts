import { sleep, succeed } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { LeaseFence } from './lease-fence.ts'
import { checkOldHost } from './old-host.ts'

const NN1 = { nameserviceId: 'ns', namenodeId: 'nn1', host: 'h1', port: 8020, zkfcPort: 8019 }

/** Ten seconds ago, the host of nn1 lost its power. Its lease time is four seconds. */
const POWER_LOSS = {
  marksProbes: true,
  probeAgesMs: [10_000, 10_000],
  renewalAgeMs: 10_000,
  answersAfterMs: Infinity,
  ports: [],
}

/** Runs a takeover in which the request to step down fails after 2 s, and the methods 30 s later. */
async function run(changes) {
  const world = { ...POWER_LOSS, ...changes }
  const { marksProbes, probeAgesMs, renewalAgeMs, answersAfterMs, wasUnreachable } = world
  const sim = new Simulation({ seed: 1 })
  const [oldHost, ownHost] = [sim.host('h1'), sim.host('h2')]
  if (answersAfterMs > 0) sim.network.cut(oldHost, ownHost)
  if (answersAfterMs < Infinity) sim.schedule(answersAfterMs, () => sim.network.healAll())
  oldHost.spawn('listeners', ({ network }) => {
    for (const port of world.ports) void network.listen({ host: 'h1', port }, () => {})
  })
  const outcome = { raisedMs: undefined }
  ownHost.spawn('zkfc', async runtime => {
    const { clock } = runtime
    const startedMs = clock.now()
    const tenths = () => Math.round((clock.now() - startedMs) / 100) * 100
    const abortAfter = ms => {
      const abort = new AbortController()
      void sleep(clock, ms).then(() => abort.abort())
      return abort.signal
    }
    const checkHost = async (node, signal) =>
      world.answer === undefined
        ? checkOldHost(runtime, node, signal)
        : { atMs: clock.now(), nameNodePort: 'accepts', controllerPort: 'accepts', ...world.answer }
    const fence = new LeaseFence({
      clock,
      readLease: async () =>
        succeed({ offer: { leaseMs: 4000, quorum: 'q', marksProbes }, zxid: 1 }),
      firstSeenMs: () => (renewalAgeMs === undefined ? undefined : startedMs - renewalAgeMs),
      namespace: async () => succeed({}),
      quorumName: 'q',
      readProbeAges: async () => succeed({ probeAgesMs }),
      raise: async () => succeed({ epoch: 2, probeAgesMs }),
      checkHost,
    })
    const stepDown = abortAfter(2000)
    if (!(await fence.isGone(NN1, stepDown))) await sleep(clock, 2000, stepDown)
    const { ok } = await fence.tryFence(NN1, {
      signal: new AbortController().signal,
      methodsEnded: world.hasScriptSucceeded ? AbortSignal.abort(true) : abortAfter(30_000),
      wasUnreachable,
      onRaise: () => (outcome.raisedMs = tenths()),
    })
    Object.assign(outcome, { ok, endedMs: tenths() })
  })
  await sim.runUntil(() => outcome.ok !== undefined)
  return outcome
}

const BOTH = { answersAfterMs: 0, answer: {} }
const ALIVE = { answersAfterMs: 0, probeAgesMs: [0, 0] }
const SCRIPT = { ...ALIVE, hasScriptSucceeded: true }

test.each([
  ['is silent for longer than its lease', {}, 200, 200],
  ['is silent, but renewed its lease 4 s ago', { renewalAgeMs: 4000 }, 1000, 1000],
  ['is silent, but probed a JournalNode 2 s ago', { probeAgesMs: [10_000, 2000] }, 2000, 5000],
  ["is silent, and a JournalNode is Hadoop's", { probeAgesMs: [10_000, undefined] }, 2000, 7000],
  ['is silent, and does not mark its probes', { marksProbes: false }, 2000, 7000],
  ['is silent, and its last renewal was not seen', { renewalAgeMs: undefined }, 2000, 7000],
  ['confirms the freeze', { ...ALIVE, answer: { controller: 'hasFrozen' } }, 2000, 7000],
  [
    'has not frozen its NameNode',
    { ...ALIVE, answer: { controller: 'hasNotFrozen' } },
    2000,
    32_000,
  ],
  [
    'is reachable again after a script has succeeded',
    { ...SCRIPT, wasUnreachable: true, answer: {} },
    2000,
    7000,
  ],
  ['rejects all connections after a script has succeeded', SCRIPT, 2000, 7000],
  ['has a stalled controller', BOTH, 32_000, 32_000],
  ['refuses connections, after a few lost packets', { answersAfterMs: 100 }, 32_100, 32_100],
])('the lease counts in due time if the old host %s', async (_, changes, raisedMs, endedMs) => {
  expect(await run(changes)).toEqual({ ok: true, raisedMs, endedMs })
})

test.each([
  ['has a NameNode and no controller', { answersAfterMs: 0, ports: [NN1.port] }],
  ['has lost its NameNode to a script', { ...SCRIPT, answer: { nameNodePort: 'refuses' } }],
  ["runs Hadoop's controller", { answer: { controller: 'hasNoLease' } }],
  ['is reachable again', { wasUnreachable: true, answer: { controller: 'hasNotFrozen' } }],
])('the epoch stays and the lease does not count if the old host %s', async (_, changes) => {
  expect(await run(changes)).toMatchObject({ ok: false, raisedMs: undefined })
})
