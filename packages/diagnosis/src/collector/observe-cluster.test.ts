import { once } from 'node:events'
import { createServer } from 'node:http'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { askMetrics } from './journal-nodes/journal-metrics.ts'
import { listDataNodes } from './observe-cluster.ts'

const runtime = createNodeRuntime()
/** No request times out. */
const web = { network: runtime.network, clock: { now: () => 0, after: () => () => {} } }
const tools = { runtime, web, conf: Configuration.fromEntries([]), localAddresses: ['127.0.0.1'] }

async function serve(beansAt) {
  const server = createServer(({ url }, response) =>
    response.end(JSON.stringify({ beans: beansAt(url) })),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `http://127.0.0.1:${server.address().port}`
}

test.each([
  ['In Service', 9, 1],
  ['In Service', 10, 0],
  ['Decommissioned', 0, 0],
])(
  'a DataNode that is %s and silent for %i s counts as %i',
  async (adminState, lastContact, count) => {
    const LiveNodes = JSON.stringify({ '127.0.0.1:9866': { adminState, lastContact } })
    const webUrl = await serve(() => [{ LiveNodes }])
    expect(await listDataNodes(tools, { webUrl })).toHaveLength(count)
  },
)

test.each([
  ['has opened no journal', [{}], { value: { journals: [] } }],
  ['publishes no metrics', [], { kind: 'withheld', why: expect.stringContaining('start_mbeans') }],
])("the collector recognizes that Hadoop's JournalNode %s", async (_, ofJvm, expected) => {
  const info = { name: 'Hadoop:service=JournalNode,name=JournalNodeInfo' }
  const knownUrl = await serve(url => (url.includes('JvmMetrics') ? ofJvm : [info]))
  expect(await askMetrics(tools, { address: '127.0.0.1:8485', knownUrl })).toMatchObject(expected)
})
