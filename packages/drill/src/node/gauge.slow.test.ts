import type { IpcClient } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { Gauge, type Fault } from './gauge.ts'
import { StateWatch } from '../state-watch.ts'
import { Writer } from './writer.ts'

const IDS = ['nn1', 'nn2', 'nn3']

/** Fakes three NameNodes with one shared namespace. The test decides which one is active. */
function open(events = async () => []) {
  const cluster = { active: 'nn1', names: new Set<string>() }
  const call = async ({ host }: { host: string }) => ({
    state: host === cluster.active ? 'active' : 'standby',
  })
  const watch = new StateWatch({
    clock: createNodeRuntime().clock,
    client: { call, close() {} } as unknown as IpcClient,
    nameNodes: new Map(IDS.map(id => [id, { host: id, port: 1 }])),
    onActive() {},
  })
  const namespace = {
    makeDirectory: async (id: string, path: string) =>
      id === cluster.active && cluster.names.add(path.slice(1)).size > 0,
    list: async () => cluster.names,
    close() {},
  }
  const writer = new Writer({ namespace, nameNodes: IDS, directory: '/' })
  onTestFinished(() => {
    writer.close()
    watch.close()
  })
  const gauge = new Gauge({
    watch,
    writer,
    events,
    over: new AbortController().signal,
  })
  const measure = (fault: Partial<Fault>) => {
    const prepare = async (): Promise<Fault> => {
      await gauge.untilWritesFlow()
      const from = await gauge.active()
      return { name: 'it', from, next: 'nn2', async begin() {}, afterwards() {}, ...fault }
    }
    return gauge.measure([prepare], performance.now())
  }
  const moveTo = async (id: string): Promise<void> => {
    cluster.active = id
    await gauge.until(`${id} is active`, () => watch.active === id)
  }
  return { cluster, gauge, measure, moveTo }
}

test('baton drill accepts any standby as the new active NameNode, and measures the outage until that NameNode accepts writes', async () => {
  const { gauge, measure, moveTo, cluster } = open()
  const begin = async (): Promise<void> => {
    cluster.active = 'none'
    await gauge.quietFor(300)
    await moveTo('nn3')
  }
  const { rows, broken } = await measure({ begin })
  expect(broken).toEqual([])
  expect(rows).toMatchObject([{ from: 'nn1', to: 'nn3', falseFailoverCount: 0 }])
  expect(rows[0]?.writeOutageMs).toBeGreaterThan(290)
})

test('a drill reports an unexpected second failover and lost writes as violated guarantees', async () => {
  const { measure, moveTo, cluster } = open()
  const afterwards = async (): Promise<void> => {
    await moveTo('nn1')
    cluster.names.clear()
  }
  const { broken } = await measure({ begin: () => moveTo('nn2'), afterwards })
  expect(broken).toEqual([
    'it: unnecessary failovers: 1',
    expect.stringContaining('acknowledged writes are lost'),
  ])
})

test('a drill undoes the fault that it caused even if no NameNode takes over', async () => {
  let isEnded = false
  const measured = open().measure({ withinMs: 1, end: () => (isEnded = true) })
  await expect(measured).rejects.toThrow('another NameNode is active')
  expect(isEnded).toBe(true)
})

test('a failover during a restart is a violation only if the restart was quick enough', async () => {
  const brokenWith = async (mayMoveAfterMs: number) => {
    const { measure, moveTo } = open()
    return (await measure({ next: 'nn1', mayMoveAfterMs, begin: () => moveTo('nn2') })).broken
  }
  const [slow, quick] = await Promise.all([brokenWith(0), brokenWith(600_000)])
  expect(slow).toEqual([])
  expect(quick).toContain('it: nn2 is active instead of nn1')
})

test('a drill waits for a controller that records the end of its failover late', async () => {
  const steps = []
  let readCount = 0
  const { measure, moveTo } = open(async () => (++readCount < 3 ? steps.slice(0, 1) : steps))
  const begin = async (): Promise<void> => {
    const base = { at: Date.now(), nameserviceId: 'ns', namenodeId: 'nn2' }
    steps.push(
      { ...base, kind: 'lockAcquired' },
      { ...base, at: base.at + 40, kind: 'activationEnded', outcome: 'active' },
      { ...base, at: base.at + 41, kind: 'failoverEnded', ok: true, steps: [] },
    )
    await moveTo('nn2')
  }
  expect((await measure({ begin })).rows).toMatchObject([{ activationMs: 40 }])
})
