import { once } from 'node:events'
import { createServer } from 'node:http'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { AnswerCache } from '../answer-cache.ts'
import { addDifferences } from './standby-comparison.ts'

const { network } = createNodeRuntime()
/** No request times out, and the comparison's own pause ends at once. */
const stopped = { now: () => 0, after: () => () => {} }
const clock = {
  now: () => 0,
  after: (_, run) => {
    const timer = setImmediate(run)
    return () => clearImmediate(timer)
  },
}

async function nameNode(state, dataNodes, uptimeSeconds, safeMode = '') {
  const bean = {
    InputArguments: [],
    Uptime: uptimeSeconds * 1000,
    HeapMemoryUsage: { max: 1 },
    LiveNodes: JSON.stringify(dataNodes),
  }
  const answer = JSON.stringify({ beans: [bean], properties: [] })
  const server = createServer((_, response) => response.end(answer))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return {
    id: state,
    status: { kind: 'answered', value: { state } },
    safeMode: { kind: 'answered', value: safeMode },
    software: { implementation: 'java' },
    webUrl: `http://127.0.0.1:${server.address().port}`,
  }
}

test.each([
  [5, '', 'other'],
  [60, '', 'dataNodes'],
  [60, 'Safe mode is ON', 'other'],
  [7200, 'Safe mode is ON', 'dataNodes'],
])(
  'a DataNode that a standby lacks after %i s, with the safe mode "%s", counts as %s',
  async (uptimeSeconds, safeMode, kind) => {
    const tools = { clock, web: { clock: stopped, network }, cache: new AnswerCache(stopped) }
    const [, standby] = await addDifferences({ ...tools, conf: Configuration.fromEntries([]) }, [
      await nameNode('active', { 'forgotten:9866': { lastContact: 1 } }, uptimeSeconds),
      await nameNode('standby', {}, uptimeSeconds, safeMode),
    ])
    const isPending = kind === 'other' || undefined
    const text = expect.stringContaining('forgotten')
    expect(standby.differences).toEqual([{ kind, text, isPending }])
  },
)

test.each([
  [['Decommission In Progress', 'Decommissioned', 'In Maintenance'], true],
  [['Decommissioned', 'In Service'], undefined],
  [[], undefined],
])('DataNodes in the states %j are all withdrawn: %s', async (states, expected) => {
  const tools = { clock, web: { clock: stopped, network }, cache: new AnswerCache(stopped) }
  const dataNodes = Object.fromEntries(
    states.map((adminState, n) => [`dn${n}:9866`, { lastContact: 1, adminState }]),
  )
  const [active] = await addDifferences({ ...tools, conf: Configuration.fromEntries([]) }, [
    await nameNode('active', dataNodes, 60),
    await nameNode('standby', dataNodes, 60),
  ])
  expect(active.hasOnlyWithdrawnDataNodes).toBe(expected)
})
