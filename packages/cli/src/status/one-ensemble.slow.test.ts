import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { freePorts } from '@baton/runtime/node/free-ports'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../../test/support/paths.ts'
import { run } from '../../test/test-io.ts'
import { AnswerCache } from '../../../diagnosis/src/collector/answer-cache.ts'
import { askCoordinationServer } from '../../../diagnosis/src/collector/servers/ask-coordination-server.ts'
import { isForeignServer } from '../../../diagnosis/src/collector/servers/ensemble-comparison.ts'
import { TestEnsemble } from '../../../demo/src/node/testing/test-ensemble.ts'

const { path: root, remove } = temporaryDirectory('one-ensemble')
const started = []
/** The client ports of each ensemble, the leader's first. */
const ports = {}

beforeAll(async () => {
  for (const name of ['core', 'hdfs'])
    writeFileSync(join(root, `${name}-site.xml`), '<configuration/>')
  const starts = Object.entries({ a: 3, b: 3, x: 1, y: 1 }).map(async ([name, count]) => {
    const ensemble = new TestEnsemble(join(root, name))
    const all = await ensemble.start({ count })
    started.push(() => ensemble.stop(all))
    ports[name] = [...new Set([await ensemble.findLeader(), ...all])]
  })
  await Promise.all(starts)
}, 60_000)
afterAll(async () => {
  await Promise.all(started.map(stop => stop()))
  await remove()
})

test.each([
  ['one ensemble', ({ a }) => a, undefined],
  ['one leader twice', ({ a }) => [...a, a[0]], undefined],
  ['one standalone server twice', ({ x }) => [...x, ...x], undefined],
  ['two standalone servers', ({ x, y }) => [...x, ...y], 'run standalone'],
  ['a standalone server beside an ensemble', ({ a, x }) => [...a, ...x], 'runs standalone'],
  ['only followers of two ensembles', ({ a, b }) => [a[1], b[1]], 'separate ensembles'],
  ['two ensembles', ({ a, b }) => [...a, ...b], 'separate ensembles'],
])('baton status and baton check judge a list that names %s', async (_, choose, why) => {
  const [nn1, nn2, zkfc, web] = await freePorts(4)
  const keys = Object.entries({
    'dfs.nameservices': 'c',
    'dfs.ha.namenodes.c': 'nn1,nn2',
    'dfs.ha.automatic-failover.enabled': 'true',
    'dfs.ha.fencing.methods': 'shell(false)',
    'dfs.ha.zkfc.port': zkfc,
    'dfs.namenode.rpc-address.c.nn1': `127.0.0.1:${nn1}`,
    'dfs.namenode.rpc-address.c.nn2': `127.0.0.1:${nn2}`,
    'dfs.namenode.http-address': `127.0.0.1:${web}`,
    'ha.zookeeper.quorum': choose(ports).map(port => `127.0.0.1:${port}`),
  }).flatMap(([key, value]) => ['-D', `${key}=${value}`])
  const ask = async command =>
    JSON.parse((await run([...keys, '--conf', root, command, '--json'])).stdout)
  const expected = why ? [{ severity: 'error', why: expect.stringContaining(why) }] : []
  for (const { findings } of [(await ask('status')).nameservices[0], await ask('check')]) {
    expect(findings.filter(({ rule }) => /one-ensemble|standalone/.test(rule))).toMatchObject(
      expected,
    )
  }
})

test('a server that only the server lines name counts only if it follows the same leader', async () => {
  const runtime = createNodeRuntime()
  const ask = port => askCoordinationServer(runtime, { host: '127.0.0.1', port })
  const tools = { runtime, access: { quorum: '', auth: [] }, cache: new AnswerCache(runtime.clock) }
  const isForeign = async port => isForeignServer(tools, await ask(port), await ask(ports.a[1]))
  expect([await isForeign(ports.a[0]), await isForeign(ports.b[1])]).toEqual([false, true])
})
