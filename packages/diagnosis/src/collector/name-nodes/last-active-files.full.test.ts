import { expect, test } from 'vitest'
import { findLastActive, lastActiveReader } from './last-active.ts'

const NODES = { ns: ['nn1', 'nn2'] }
const DOWN = ['healthChanged', { from: 'healthy', to: 'notResponding', silentMs: 500 }]
const UP = ['healthChanged', { from: 'notResponding', to: 'healthy' }]
const TAKES_OVER = [
  ['lockAcquired'],
  ['activationEnded', { outcome: 'active' }],
  ['failoverEnded', { ok: true, steps: [] }],
]
const LEAVES = [DOWN, ['electionLeft']]
const WAITS = [UP, ['lockHeldByOther']]
const REFUSES = [['requestRefused', { request: 'pause', caller: 'zoë' }]]

const on = (namenodeId, rows) => rows.map(([kind, more]) => ({ namenodeId, kind, ...more }))
const repeat = (count, rows) => Array.from({ length: count }, () => rows).flat()
const failover = (from, to) => [...on(from, LEAVES), ...on(to, TAKES_OVER), ...on(from, WAITS)]

/** Stores the events as two controllers on one host do, and reads them as `baton status` does. */
async function readStored(rows) {
  const events = rows.map((row, index) => ({ at: 1000 * index, nameserviceId: 'ns', ...row }))
  const files = new Map()
  for (const id of NODES.ns) {
    const lines = events.filter(one => one.namenodeId === id).map(one => JSON.stringify(one))
    files.set(`${id}.events.old`, Buffer.from(lines.slice(0, lines.length / 2).join('\n')))
    files.set(`${id}.events`, Buffer.from(lines.slice(lines.length / 2).join('\n')))
  }
  const open = async path => {
    const bytes = files.get(path.slice('/state/'.length))
    const read = async (at, length) => bytes.subarray(at, at + length)
    return { size: async () => bytes.length, read, close: async () => {} }
  }
  const read = lastActiveReader({
    runtime: { clock: { now: () => 0 }, disk: { list: async () => [...files.keys()], open } },
    ...{ nameservice: 'ns', nodes: NODES.ns, directories: ['/state'], sessionTimeoutMs: 10_000 },
    askEvents: async () => [],
  })
  const parse = JSON.parse
  let parsedCount = 0
  JSON.parse = text => {
    parsedCount += 1
    return parse(text)
  }
  const found = await read([]).finally(() => (JSON.parse = parse))
  expect(found).toEqual(findLastActive(events, [], NODES, 10_000))
  return { found, parsedShare: parsedCount / events.length }
}

const ACTIVE = on('nn1', TAKES_OVER)
const FAILS = on('nn1', LEAVES)

test.each([
  [
    'failovers',
    [...repeat(6_000, [...failover('nn1', 'nn2'), ...failover('nn2', 'nn1')]), ...FAILS],
  ],
  [
    'returns of the standby',
    [...ACTIVE, ...repeat(20_000, on('nn2', [...LEAVES, ...WAITS])), ...FAILS],
  ],
  ['refused requests', [...ACTIVE, ...repeat(80_000, on('nn1', REFUSES)), ...FAILS]],
  [
    'health checks since the failure',
    [...ACTIVE, ...FAILS, ...repeat(40_000, on('nn1', [UP, DOWN]))],
  ],
])('the status parses only a part of a history that is full of %s', async (_, rows) => {
  const { found, parsedShare } = await readStored(rows)
  expect(found).toMatchObject({ namenodeId: 'nn1' })
  expect(parsedShare).toBeLessThan(0.2)
})

test('the status finds the start of an outage with megabytes of failed attempts', async () => {
  const attempt = on('nn2', [['lockAcquired'], ['retryScheduled', { delayMs: 1000 }]])
  const { found } = await readStored([...ACTIVE, ...FAILS, ...repeat(10_000, attempt)])
  expect(found).toEqual({ namenodeId: 'nn1', untilMs: 2_500, precision: 'most' })
})
