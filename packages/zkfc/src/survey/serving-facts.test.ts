import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { fetchServingFacts } from './serving-facts.ts'
import type { FactSource } from './serving-facts.ts'

const COUNT = 300
const STALE_MS = 30_000
const { network } = createNodeRuntime()
/** The clock stands still, so that no request times out on a busy machine. */
const clock = {
  now: () => 0,
  after(delayMs: number, run: () => void) {
    if (delayMs === 0) setImmediate(run)
    return () => {}
  },
}

/** Serves the beans of a NameNode whose DataNodes have all been silent for two minutes. */
async function nameNode(id: string, countedStale: number, more: object = {}): Promise<FactSource> {
  const nodes = Array.from({ length: COUNT }, (_, at) => [`dn${at}:9866`, { lastContact: 120 }])
  const bean = {
    Safemode: '',
    NumLiveDataNodes: COUNT,
    NumStaleDataNodes: countedStale,
    LiveNodes: JSON.stringify(Object.fromEntries(nodes)),
    ...more,
  }
  const server = createServer((_, response) => response.end(JSON.stringify({ beans: [bean] })))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { id, web: { access: { clock, network }, url }, fetchStatus: async () => undefined }
}

test('if all DataNodes of a large cluster are down, a standby that has not counted them yet looks no better than the active NameNode', async () => {
  const [active, standby] = await Promise.all([nameNode('nn1', COUNT), nameNode('nn2', 0)])
  const { own, others } = await fetchServingFacts(active, [standby], STALE_MS)
  expect([own, ...others].map(({ dataNodes }) => dataNodes?.heardCount)).toEqual([0, 0])
})

test('the DataNodes that a NameNode has lost include the dead ones, unless they died long before the others', async () => {
  const active = await nameNode('nn1', 1, {
    NumLiveDataNodes: 1,
    LiveNodes: JSON.stringify({ stale: { lastContact: 500 } }),
    DeadNodes: JSON.stringify({ dead: { lastContact: 700 }, retired: { lastContact: 86_400 } }),
  })
  const { own } = await fetchServingFacts(active, [], STALE_MS)
  expect(own.dataNodes?.lostNames).toEqual(['stale', 'dead'])
})

test('a list of thousands of DataNodes is read completely, whatever their fields contain', async () => {
  const names = Array.from({ length: 2000 }, (_, at) => `dn${at}:9866`)
  const node = { lastContact: 1, location: '},"rack:1":{'.repeat(20), disks: { a: {}, b: {} } }
  const LiveNodes = JSON.stringify(Object.fromEntries(names.map(name => [name, node])))
  const { own } = await fetchServingFacts(await nameNode('nn1', COUNT, { LiveNodes }), [], STALE_MS)
  expect(own.dataNodes?.heardNames).toEqual(names)
})

test.each([
  ['died shortly before the fault', { lastContact: 120 }, []],
  ['is decommissioned', { adminState: 'Decommissioned' }, []],
  ['is in maintenance', { adminState: 'In Maintenance' }, []],
  ['is still being decommissioned', { adminState: 'Decommission In Progress' }, ['dn3']],
])('whether a DataNode that %s counts as lost', async (_, more, names) => {
  const nodes = {
    dn1: { lastContact: 90 },
    dn2: { lastContact: 93 },
    dn3: { lastContact: 90, ...more },
  }
  const beans = { NumLiveDataNodes: 3, LiveNodes: JSON.stringify(nodes), DeadNodes: '{}' }
  const { own } = await fetchServingFacts(await nameNode('nn1', 3, beans), [], STALE_MS)
  expect(own.dataNodes?.lostNames).toEqual(['dn1', 'dn2', ...names])
})
