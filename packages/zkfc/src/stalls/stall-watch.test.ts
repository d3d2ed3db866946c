import {
  ClientProtocol,
  Configuration,
  implement,
  IpcClient,
  IpcServer,
  NameNodeSampler,
} from '@baton/hadoop'
import { NetworkError, silentLogger as logger, sleep } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test, vi } from 'vitest'
import { listStalls } from '../reports/stalls.ts'
import { carryOut } from '../daemon/effects.ts'
import { StallWatch } from './stall-watch.ts'

// An ordinary close would stay unread in a frozen NameNode's socket, like that of a client that gave up.
test.each([
  ['the watch sees the freeze', sampler => sampler.suspend()],
  ['the sockets are checked', sampler => carryOut({ sampler }, { kind: 'checkFreeze' })],
  ['the controller stops', sampler => new StallWatch({ sampler }).stop()],
])("the idle connection to the clients' port is reset when %s", async (_, act) => {
  const runtime = createNodeRuntime()
  const server = new IpcServer(runtime, { address: { host: '127.0.0.1', port: 0 } })
  const getServerDefaults = implement(ClientProtocol.getServerDefaults, async () => ({}))
  server.register(ClientProtocol.name, { getServerDefaults })
  const address = await server.listen()
  onTestFinished(() => server.close())
  const ends = []
  const connect = async (...args) => {
    const link = await runtime.network.connect(...args)
    return Object.assign(link, {
      close: () => ends.push('close'),
      destroy: () => ends.push('reset'),
    })
  }
  const sampler = new NameNodeSampler({
    runtime,
    ipc: new IpcClient({ ...runtime, network: { connect } }, { user: 'hdfs' }),
    target: { conf: Configuration.fromEntries([]), address },
    web: { access: runtime, url: '' },
  })
  await sampler.observe({ isActive: true })
  act(sampler)
  expect(ends).toEqual(['reset'])
})

const clock = {
  now: () => Date.now(),
  wallTime: () => Date.now(),
  after(ms, run) {
    const timer = setTimeout(run, ms)
    return () => clearTimeout(timer)
  },
}

// The stall begins at 0 s, and the interruption lasts from 21 s to 41 s.
test.each([
  ['a step-down', { transition: {} }, 'standby', 71, 40],
  ['a failed step-down', { transition: {} }, 'active', 71, 71],
  ['a failed step-down, during which it ends', { transition: {} }, 'active', 41, 40],
  ['a freeze', { isFrozen: true }, 'active', 71, 71],
  ['a freeze, after which calls stay slow', { isFrozen: true, slowMs: 1500 }, 'active', 41, 21],
])('a stall is one entry in spite of %s', async (_, interruption, role, endsAt, seconds) => {
  vi.useFakeTimers({ now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const usual = { reported: 'active', isFrozen: false, transition: null }
  const [state, events] = [{ ...usual, slowMs: 0 }, []]
  const call = (_method, _request, { signal }) =>
    sleep(clock, Math.max(state.slowMs, endsAt * 1000 + 500 - clock.now()), signal)
  const connect = () => Promise.reject(new NetworkError('ECONNREFUSED', ''))
  const runtime = { clock, logger }
  const sampler = new NameNodeSampler({
    runtime,
    ipc: { open: async () => ({ call, close() {}, destroy() {} }) },
    target: { conf: Configuration.fromEntries([]), address: { port: 8020 } },
    web: { access: { clock, network: { connect } }, url: 'http://nn1' },
    isLocal: true,
  })
  const readCounters = async () => ({ ticks: clock.now(), pausedMs: 0 })
  const health = { watch: { transitionAt: () => state.transition }, leftMsAt: () => null }
  const stalls = new StallWatch({
    runtime,
    sampler,
    core: { nameNode: state, lease: state, health },
    events: { send: event => events.push(event) },
    process: { host: { readCounters, readProcess: async () => {}, readResources: async () => {} } },
  })
  onTestFinished(() => stalls.stop())
  void stalls.run()
  await vi.advanceTimersByTimeAsync(21_000)
  Object.assign(state, interruption)
  await vi.advanceTimersByTimeAsync(20_000)
  expect(listStalls(events)).toMatchObject([{ end: 'open' }])
  Object.assign(state, usual, { reported: role })
  await vi.advanceTimersByTimeAsync(40_000)
  expect(listStalls(events)).toMatchObject([{ atMs: 0, end: 'seen', durationMs: seconds * 1000 }])
})
