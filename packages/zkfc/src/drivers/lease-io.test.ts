import { silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import { LeaseIo } from './lease-io.ts'

const IDENTITY = { pid: 7, startTicks: '1', bootId: 'b' }

/** Time goes on only with `run`. */
function virtualClock() {
  let now = 0
  let timers = []
  const after = (delayMs, run) => {
    const timer = { atMs: now + delayMs, run }
    timers.push(timer)
    return () => (timers = timers.filter(other => other !== timer))
  }
  const run = async durationMs => {
    const endMs = now + durationMs
    for (;;) {
      await new Promise(resolve => setImmediate(resolve))
      const [next] = timers.toSorted((a, b) => a.atMs - b.atMs)
      if (next === undefined || next.atMs > endMs) return
      now = Math.max(now, next.atMs)
      timers = timers.filter(other => other !== next)
      next.run()
    }
  }
  return { clock: { now: () => now, wallTime: () => now, after }, run }
}

test.each([
  ['standby and ready', { state: 'standby', readyToBecomeActive: true }, ['kill']],
  ['active', { state: 'active', readyToBecomeActive: true }, ['kill']],
  ['in safe mode', { state: 'standby', readyToBecomeActive: false }, []],
])('a frozen NameNode beside one that is %s', async (_, status, signals) => {
  const { clock, run } = virtualClock()
  const sent = []
  const record = new TextEncoder().encode(JSON.stringify({ identity: IDENTITY, epochs: [5, 5, 5] }))
  const file = { read: async () => record, close: async () => {} }
  const disk = {
    stat: async () => ({ size: record.length }),
    open: async () => file,
    remove: async () => {},
  }
  const io = new LeaseIo({
    runtime: { clock, disk, logger: silentLogger },
    ...{ leaseMs: 4000, namenodeId: 'nn1', path: '/state/x.lease', own: {}, others: [{}] },
    quorum: { journalNodes: [{}, {}, {}], name: 'q', ask: () => {} },
    znode: {},
    processes: {
      isStopped: () => true,
      whyCannotFreeze: () => undefined,
      signal: (_identity, signal) => {
        if (signal !== 'probe') sent.push(signal)
        return 'done'
      },
    },
    ipc: { call: async () => status },
    events: { send: () => {} },
  })
  await io.load()
  await run(30_000)
  await io.close()
  expect(sent).toEqual(signals)
})
