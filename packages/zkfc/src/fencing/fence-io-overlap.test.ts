import type { IpcClient } from '@baton/hadoop'
import type { ExecOptions, ExecResult } from '@baton/runtime'
import { nodeClock } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import type { InputBody, NodeRef } from '../core/inputs-and-effects.ts'
import { FenceIo } from './fence-io.ts'
import { NodeFencer } from './index.ts'
import { configuration, FakeExec, fencingRuntime } from '../../test/fencing/fake-exec.ts'

/*
 * These tests start a new fence while a canceled one is still finishing. That happens because a
 * killed program needs a moment to exit.
 */
const NN2: NodeRef = {
  nameserviceId: 'ns',
  namenodeId: 'nn2',
  host: 'nn2',
  port: 8020,
  zkfcPort: 8019,
}
const KILLED: Partial<ExecResult> = { exitCode: 137 }

interface Bench {
  readonly io: FenceIo
  readonly exec: FakeExec
  readonly inputs: InputBody[]
  /** Lets the oldest running program exit. */
  readonly endFirst: (result: Partial<ExecResult>) => void
}

function bench(): Bench {
  const inputs: InputBody[] = []
  const ends: ((result: Partial<ExecResult>) => void)[] = []
  const exec = new FakeExec(() => new Promise(resolve => void ends.push(resolve)))
  const conf = configuration({ 'dfs.ha.fencing.methods': 'shell(first)\nshell(second)' })
  const fencer = NodeFencer.create(conf, fencingRuntime(exec))
  const io = new FenceIo({
    runtime: { clock: nodeClock, network: { resolve: () => Promise.resolve([]) } as never },
    // On a slow machine, fencing lasts long enough to ask the old NameNode, which never answers.
    ipc: { call: () => new Promise(() => {}) } as IpcClient,
    connectTimeoutMs: 1,
    whyLockedOut: () => undefined,
    targets: [],
    others: [],
    rehearsalIntervalMs: 0,
    fencers: { get: () => fencer, refresh: () => undefined },
    lease: undefined,
    step: input => void inputs.push(input),
    events: { send: () => {} },
  })
  return { io, exec, inputs, endFirst: result => ends.shift()?.(result) }
}

const turns = async (): Promise<void> => {
  for (let at = 0; at < 5; at += 1) await new Promise(resolve => setImmediate(resolve))
}

function signalOf(exec: FakeExec, at: number): ExecOptions['signal'] {
  return exec.runs[at]?.options.signal
}

test('a new fencing attempt starts its methods only after a canceled earlier attempt has finished', async () => {
  const { io, exec, inputs, endFirst } = bench()
  io.methods(1, NN2)
  await turns()
  expect(exec.runs.length).toBe(1)
  io.abort(1)
  io.methods(2, NN2)
  await turns()
  expect(signalOf(exec, 0)?.aborted).toBe(true)
  expect(exec.runs.length).toBe(1)
  endFirst(KILLED)
  await turns()
  expect(exec.runs.length).toBe(2)
  expect(signalOf(exec, 1)?.aborted).toBe(false)
  endFirst({ exitCode: 0 })
  await turns()
  expect(inputs).toMatchObject([
    { kind: 'fenced', id: 1, ok: false },
    { kind: 'fenced', id: 2, ok: true },
  ])
})

test('a fencing attempt that is canceled while it waits for an earlier attempt runs no fencing method', async () => {
  const { io, exec, inputs, endFirst } = bench()
  io.methods(1, NN2)
  await turns()
  io.methods(2, NN2)
  io.stop()
  endFirst({ exitCode: 0 })
  await turns()
  expect(exec.runs.length).toBe(1)
  expect(inputs).toMatchObject([
    { id: 1, ok: false },
    { id: 2, ok: false, text: 'the failover was called off' },
  ])
})
