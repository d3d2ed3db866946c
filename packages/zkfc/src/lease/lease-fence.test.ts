import { succeed } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { LeaseFence } from './lease-fence.ts'
import { isHostSilent } from './silent-host.ts'

const NN1 = { nameserviceId: 'ns', namenodeId: 'nn1', host: 'h1', port: 8020, zkfcPort: 8019 }

/** Ten seconds ago, the host of nn1 lost its power. Its lease time is four seconds. */
const POWER_LOSS = {
  marksProbes: true,
  probeAgesMs: [10_000, 10_000],
  renewalAgeMs: 10_000,
  answersAfterMs: Infinity,
}

/** Runs one method of the fence, and returns its result and how long it took. */
async function run(method, changes) {
  const { marksProbes, probeAgesMs, renewalAgeMs, answersAfterMs } = { ...POWER_LOSS, ...changes }
  const sim = new Simulation({ seed: 1 })
  const [oldHost, ownHost] = [sim.host('h1'), sim.host('h2')]
  if (answersAfterMs > 0) sim.network.cut(oldHost, ownHost)
  if (answersAfterMs < Infinity) sim.schedule(answersAfterMs, () => sim.network.healAll())
  let outcome
  ownHost.spawn('zkfc', async runtime => {
    const startedMs = runtime.clock.now()
    const offer = { leaseMs: 4000, quorum: 'q', marksProbes }
    const fence = new LeaseFence({
      clock: runtime.clock,
      readLease: async () => succeed({ offer, zxid: 1 }),
      firstSeenMs: () => (renewalAgeMs === undefined ? undefined : startedMs - renewalAgeMs),
      namespace: async () => succeed({}),
      quorumName: 'q',
      readProbeAges: async () => succeed({ probeAgesMs }),
      raise: async () => succeed({ epoch: 2, probeAgesMs }),
      isHostSilent: ({ host, port }, signal) => isHostSilent(runtime, host, [port], signal),
    })
    const result = await fence[method](NN1, new AbortController().signal)
    outcome = { result, tookMs: runtime.clock.now() - startedMs }
  })
  await sim.runUntil(() => outcome !== undefined)
  return outcome
}

const SHORTENED = [
  ['the old host has been silent for longer than its lease', {}, 240],
  ['one JournalNode answered a probe 2 s ago', { probeAgesMs: [10_000, 2000] }, 3000],
  ['the lease was renewed in ZooKeeper 1 s ago', { renewalAgeMs: 1000 }, 4000],
]
const NOT_SHORTENED = [
  ["one JournalNode is Hadoop's", { probeAgesMs: [10_000, undefined] }],
  ['the old controller does not mark its probes', { marksProbes: false }],
  ['this controller has not seen the last renewal', { renewalAgeMs: undefined }],
  ['the old host answers, so that its controller may have crashed', { answersAfterMs: 0 }],
  ['only the first packets to the old host are lost', { answersAfterMs: 100 }],
]

test.each(SHORTENED)(
  'a takeover waits only for the rest of the lease if %s',
  async (_, changes, ms) => {
    const { result, tookMs } = await run('tryFence', changes)
    expect(result.ok).toBe(true)
    expect(tookMs).toBeCloseTo(ms, -2)
    expect((await run('isGone', changes)).result).toBe(true)
  },
)

test.each(NOT_SHORTENED)(
  'a takeover waits for the whole lease and its margin if %s',
  async (_, changes) => {
    const { result, tookMs } = await run('tryFence', changes)
    expect(result.ok).toBe(true)
    expect(tookMs).toBeCloseTo(5000, -2)
    expect((await run('isGone', changes)).result).toBe(false)
  },
)
