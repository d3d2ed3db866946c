import { createServer } from 'node:http'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { captured } from '../../test/stalls/captured.ts'
import { Configuration } from '../conf/index.ts'
import { fetchFairQueue, fetchTop } from './stall-beans.ts'

const NO_KEYS = Configuration.fromEntries([])

/** Serves the beans of a NameNode whose user etl waited about 15 s, while app waited under 2 s. */
async function serve(from = '', to = '') {
  const server = createServer(({ url }, response) => {
    const name = url.includes('ipc.8020') ? 'fair-queue.json' : 'top.json'
    response.end(String(captured(name)).replace(from, to))
  })
  await new Promise(resolve => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  return { access: createNodeRuntime(), url: `http://127.0.0.1:${server.address().port}` }
}

test('the beans of FairCallQueue show who waits, but only while calls are queued', async () => {
  expect(await fetchFairQueue(await serve(), 8020, NO_KEYS)).toEqual({
    waitMs: expect.closeTo(13_612, 0),
    lateUsers: ['etl'],
    callers: ['etl', 'app'],
  })
  const drained = await serve('[ 2, 1, 0, 191 ]', '[ 0, 0, 0, 0 ]')
  expect(await fetchFairQueue(drained, 8020, NO_KEYS)).toEqual({ waitMs: 0, lateUsers: [] })
  expect(await fetchFairQueue(drained, 9000, NO_KEYS)).toBeUndefined()
})

test('NNTop shows a rise only if a user calls far more often than in its longest window', async () => {
  const rise = { operation: 'getfileinfo', user: 'etl' }
  expect((await fetchTop(await serve())).rises).toContainEqual(rise)
  expect((await fetchTop(await serve(/7755/g, String(25 * 5403)))).rises).toEqual([])
})

test('waits of 14 ms are no stall if the site measures them in microseconds', async () => {
  const conf = Configuration.fromEntries([['rpc.metrics.timeunit', 'MICROSECONDS']])
  const expected = { waitMs: expect.closeTo(14, -1), lateUsers: [] }
  expect(await fetchFairQueue(await serve(), 8020, conf)).toEqual(expected)
})

test("NNTop's Kerberos principals match the short names in FairCallQueue", async () => {
  const web = await serve(/(?<=user\\":\\")etl/g, 'etl/host@EXAMPLE.COM')
  expect((await fetchFairQueue(web, 8020, NO_KEYS)).callers).toEqual(['etl', 'app'])
})
