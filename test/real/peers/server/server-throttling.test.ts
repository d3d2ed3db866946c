/**
 * Floods Baton and Apache ZooKeeper with writes. A throttled write must not happen, and the server
 * must keep serving.
 */
import type { ZooKeeperError } from '@baton/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { startPair, type Pair } from './differential/pair.ts'
import { clientOf } from '../ensemble/stage.ts'

const CLIENTS_COUNT = 20
const WRITES_COUNT = 30

const teardown = new Teardown()
let pair: Pair

beforeAll(async () => {
  pair = await startPair('throttling', [
    'request_throttle_max_requests=1',
    'throttled_op_wait_time=20',
  ])
})

afterAll(async () => {
  await teardown.run()
  await pair.stop()
})

test.each(['apache', 'baton'] as const)(
  'the %s server refuses requests that have waited too long',
  async kind => {
    const clients = Array.from({ length: CLIENTS_COUNT }, () => clientOf(teardown, pair[kind]))
    // Java also throttles reads, so even an idle server may refuse the first ones.
    const names = async (client = clients[0]) => {
      const found = await client?.getChildren('/').catch(() => undefined)
      return found?.children.map(name => `/${name}`).sort()
    }
    // Every client opens its session before the flood.
    for (const client of clients) await expect.poll(() => names(client)).toBeDefined()
    const write = async (at: number, n: number): Promise<string | undefined> => {
      const path = `/${at}-${n}`
      try {
        await clients[at]?.create(path, Buffer.alloc(100))
        return path
      } catch (error) {
        expect((error as ZooKeeperError).codeName).toBe('throttledOp')
        return undefined
      }
    }
    const writes = clients.flatMap((_client, at) =>
      Array.from({ length: WRITES_COUNT }, (_write, n) => write(at, n)),
    )
    const made = (await Promise.all(writes)).filter(path => path !== undefined)
    expect(made.length).toBeGreaterThan(0)
    expect(made.length).toBeLessThan(writes.length)
    await expect.poll(() => names()).toEqual([...made, '/zookeeper'].sort())
  },
)
