import { createServer } from 'node:http'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { captured } from '../../test/stalls/captured.ts'
import { Configuration } from '../conf/index.ts'
import { fetchFairQueue, fetchTop, fetchTraffic } from './stall-beans.ts'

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
    waitMs: expect.closeTo(21_222, 0),
    periodMs: 5000,
    lateUsers: ['etl'],
    callers: ['etl', 'app'],
  })
  const drained = await serve('[ 2, 1, 0, 191 ]', '[ 0, 0, 0, 0 ]')
  expect(await fetchFairQueue(drained, 8020, NO_KEYS)).toMatchObject({ waitMs: 0, lateUsers: [] })
  expect(await fetchFairQueue(drained, 9000, NO_KEYS)).toBeUndefined()
})

test.each([
  ['count behind a slow lowest level', 45, 135, 20_000],
  ['add nothing if the sockets are empty', 45, 0, 5000],
  ['do not count while that level is empty', 0, 135, 0],
])('the unread calls in the sockets %s', async (_, queuedCount, unreadCount, waitMs) => {
  const web = await serve('[ 2, 1, 0, 191 ]', `[ 0, 0, 0, ${queuedCount} ]`)
  expect((await fetchFairQueue(web, 8020, NO_KEYS, async () => unreadCount)).waitMs).toBe(waitMs)
})

test('only recent calls decide the size of a call, which is kept while the bean is cached', async () => {
  const web = await serve(/.*/s, '{"beans":[{"ReceivedBytes":170000,"RpcQueueTimeNumOps":1010}]}')
  expect((await fetchTraffic(web, 8020, undefined)).callBytes).toBeUndefined()
  const traffic = await fetchTraffic(web, 8020, { bytes: 150_000, callCount: 1000 })
  expect(traffic.callBytes).toBe(2000)
  expect(await fetchTraffic(web, 8020, traffic)).toEqual(traffic)
})

test.each([
  ['has just begun', [600, 600, 600], [100, 500, 2500], 1],
  ['is steady', [600, 3000, 15_000], [100, 500, 2500], 0],
  ['is steady since a failover two minutes ago', [600, 1200, 1200], [100, 200, 200], 0],
  ['is steady since then, and has no other user beside it', [600, 1200, 1200], [0, 0, 0], 0],
])('NNTop shows whether a load has risen that %s', async (_, own, others, riseCount) => {
  const windows = [1, 5, 25].map((minutes, at) => ({
    windowLenMs: minutes * 60_000,
    ops: [
      { opType: 'open', topUsers: [{ user: 'etl', count: own[at] }] },
      {
        opType: '*',
        topUsers: [{ user: 'etl', count: 2 * own[at] }],
        totalCount: 2 * own[at] + others[at],
      },
    ],
  }))
  const beans = [{ TopUserOpCounts: JSON.stringify({ windows }) }]
  const { rises } = await fetchTop(await serve(/.*/s, JSON.stringify({ beans })))
  expect(rises).toHaveLength(riseCount)
})

test("a light user's burst is no long wait, and the site's period counts", async () => {
  const web = await serve('[ 2, 1, 0, 191 ]', '[ 2, 30, 0, 191 ]')
  expect((await fetchFairQueue(web, 8020, NO_KEYS)).lateUsers).toEqual(['etl'])
  const conf = Configuration.fromEntries([['ipc.8020.decay-scheduler.period-ms', '1000']])
  expect((await fetchFairQueue(web, 8020, conf)).lateUsers).toEqual([])
})

test("NNTop's Kerberos principals match the short names in FairCallQueue", async () => {
  const web = await serve(/(?<=user\\":\\")etl/g, 'etl/host@EXAMPLE.COM')
  expect((await fetchFairQueue(web, 8020, NO_KEYS)).callers).toEqual(['etl', 'app'])
})
