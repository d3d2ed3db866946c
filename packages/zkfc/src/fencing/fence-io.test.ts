import { HAServiceProtocol, IpcError, RemoteException, type IpcClient } from '@baton/hadoop'
import { NetworkError, type Clock } from '@baton/runtime'
import { nodeClock } from '@baton/runtime/node'
import { describe, expect, test } from 'vitest'
import type { InputBody, NodeRef } from '../core/inputs-and-effects.ts'
import { FenceIo } from './fence-io.ts'
import { NodeFencer } from './index.ts'
import { configuration, FakeExec, fencingRuntime } from '../../test/fencing/fake-exec.ts'

const NN2: NodeRef = {
  nameserviceId: 'ns',
  namenodeId: 'nn2',
  host: 'nn2.example',
  port: 8020,
  zkfcPort: 8019,
}

interface Bench {
  readonly io: FenceIo
  readonly exec: FakeExec
  readonly inputs: InputBody[]
  /** The pending timers, by their delay. */
  readonly timers: Map<number, () => void>
}

type Resolve = () => Promise<readonly string[]>

const refuse = () => Promise.reject(new NetworkError('ECONNREFUSED', NN2, 'refused'))

/** Asks a NameNode to step down. `call` gives its answers. */
async function ask(call: unknown, resolve: Resolve, whyLockedOut?: string): Promise<Bench> {
  const inputs: InputBody[] = []
  const timers = new Map<number, () => void>()
  const arm: Clock['after'] = (delayMs, run) => {
    timers.set(delayMs, run)
    return () => void timers.delete(delayMs)
  }
  const clock: Clock = { ...nodeClock, now: () => 0, after: arm, every: arm }
  const exec = new FakeExec()
  const conf = configuration({ 'dfs.ha.fencing.methods': 'shell(fence)' })
  const fencer = NodeFencer.create(conf, fencingRuntime(exec))
  const io = new FenceIo({
    runtime: {
      ...fencingRuntime(exec),
      clock,
      network: { resolve, connect: refuse, slowLookups: () => [] } as never,
    },
    ipc: { call } as IpcClient,
    connectTimeoutMs: 1,
    stepDownLimitMs: 5000,
    whyLockedOut: () => whyLockedOut,
    targets: [{ ref: NN2, address: NN2 } as never],
    others: [],
    rehearsalIntervalMs: 0,
    fencers: { get: () => fencer, refresh: () => undefined },
    lease: undefined,
    step: input => void inputs.push(input),
    events: { send: () => {} },
  })
  io.step({ kind: 'gracefulFence', id: 0, node: NN2, limitMs: 5000 })
  await turns()
  return { io, exec, inputs, timers }
}

/** Begins to fence a NameNode that refuses connections. */
async function bench(resolve: Resolve, whyLockedOut?: string): Promise<Bench> {
  const call = () => Promise.reject(new IpcError('refused', NN2, 'refused'))
  const b = await ask(call, resolve, whyLockedOut)
  b.inputs.length = 0
  b.io.step({ kind: 'runFencing', id: 1, node: NN2 })
  await turns()
  return b
}

const turns = async (): Promise<void> => {
  for (let at = 0; at < 5; at += 1) await new Promise(resolve => setImmediate(resolve))
}

const never = (): Promise<never> => new Promise(() => {})

test('a controller does not fence another NameNode if it cannot log in to its own', async () => {
  const b = await bench(never, 'the tickets ended')
  const text = 'the tickets ended, so no NameNode could take over. nn2 is not fenced'
  expect(b.inputs).toEqual([{ kind: 'fenced', id: 1, ok: false, text, lacksTickets: true }])
  expect(b.exec.runs).toEqual([])
})

test.each([
  ['needs no fencing if it is an observer', 'observer', true],
  ['needs no fencing if it is a standby', 'standby', true],
  ['must be fenced if it is active', 'active', false],
  ['must be fenced if it does not tell its state', undefined, false],
])('a NameNode that denies the request to step down %s', async (_what, state, ok) => {
  const denial = new RemoteException(
    'org.apache.hadoop.security.AccessControlException',
    'denied',
    { errorDetail: undefined, fatal: false },
  )
  const call = (_address: unknown, method: unknown) =>
    state !== undefined && method === HAServiceProtocol.getServiceStatus
      ? Promise.resolve({ state })
      : Promise.reject(denial)
  expect((await ask(call, never)).inputs).toMatchObject([{ kind: 'fenced', id: 0, ok }])
})

describe('a NameNode that refuses to step down because automatic failover is off', () => {
  const reject = (className, text) => Promise.reject(new RemoteException(className, text, {}))
  const answering = (state, health) => (_address, method) => {
    if (method === HAServiceProtocol.getServiceStatus) return state()
    if (method === HAServiceProtocol.monitorHealth) return health()
    return reject('AccessControlException', 'denied since automatic HA is not enabled')
  }
  const healthy = async () => ({})
  const unhealthy = () => reject('org.apache.hadoop.ha.HealthCheckFailedException', 'no resources')

  test.each([
    ['is spared if it is active and healthy', 'active', healthy, [false, true]],
    ['may be fenced if it is unhealthy', 'active', unhealthy, [false, undefined]],
    ['needs no fencing if it is a standby', 'standby', unhealthy, [true, undefined]],
    ['needs no fencing if it is an observer', 'observer', healthy, [true, undefined]],
  ])('%s', async (_what, state, health, expected) => {
    const { inputs } = await ask(
      answering(async () => ({ state }), health),
      never,
    )
    expect(inputs.map(({ ok, isManual }) => [ok, isManual])).toEqual([expected])
  })

  test('is spared if the further questions would exceed the time limit', async () => {
    const b = await ask(answering(never, never), never)
    b.timers.get(4000)()
    await turns()
    expect(b.inputs).toMatchObject([{ ok: false, isManual: true }])
  })
})

describe('resolving the IP address of the NameNode to fence', () => {
  const addressOf = ({ exec }: Bench): string | undefined =>
    exec.runs[0]?.options.env?.['target_address']

  test('the first fencing method is delayed by only 200 ms if DNS does not answer', async () => {
    const b = await bench(never)
    expect(b.exec.runs).toEqual([])
    b.timers.get(200)?.()
    await turns()
    expect(addressOf(b)).toContain('nn2.example')
    expect(b.inputs).toMatchObject([{ kind: 'fenced', id: 1, ok: true }])
  })

  test('a fencing that is canceled during the DNS lookup runs no method', async () => {
    const b = await bench(never)
    b.io.step({ kind: 'abortFencing', id: 1 })
    b.timers.get(200)?.()
    await turns()
    expect(b.exec.runs).toEqual([])
    expect(b.inputs).toEqual([])
  })

  test.each([
    ['known', () => Promise.resolve(['10.0.0.2'])],
    ['unknown', () => Promise.reject(new NetworkError('ENOTFOUND', NN2, 'no such name'))],
  ])(
    'the DNS lookup causes no delay and leaves no timer if the host name is %s',
    async (_what, resolve) => {
      const b = await bench(resolve)
      expect(addressOf(b)).toContain('nn2.example')
      expect(b.timers.size).toBe(0)
      expect(b.inputs).toMatchObject([{ id: 1, ok: true }])
    },
  )
})

test('a fault that a rehearsal reads in a script is reported, but does not hold up a takeover', async () => {
  const exec = new FakeExec(({ command }) => ({ exitCode: command.at(-1) === '/opt/off' ? 3 : 0 }))
  const conf = configuration({
    'dfs.ha.fencing.methods': 'shell(sudo /opt/off)',
    'baton.fencing.shell.checks': 'shell(sudo /opt/off) => /opt/check',
  })
  const runtime = fencingRuntime(exec)
  const fencer = NodeFencer.create(conf, runtime)
  const io = new FenceIo({
    runtime,
    targets: [],
    others: [NN2],
    rehearsalIntervalMs: 0,
    fencers: { get: () => fencer, refresh: () => undefined },
    events: { send: () => {} },
  })
  io.start()
  await expect.poll(() => io.proofs()).toMatchObject([{ outcome: 'failed' }])
  expect(await io.survey()).toEqual({ nn2: 'proven' })
  io.stop()
})
