import { describe, expect, test } from 'vitest'
import { NetworkError, silentLogger } from '@baton/runtime'
import type { Address, ConnectOptions, Network } from '@baton/runtime'
import { IpcClient, type IpcClientOptions } from './index.ts'
import { HAServiceProtocol } from '../protocol/index.ts'
import { FakeLink, fromHex, ManualClock, settled } from '../../test/ipc/fake-link.ts'

const ADDRESS: Address = { host: 'nn1', port: 8020 }
const STATUS = HAServiceProtocol.getServiceStatus

type Outcome = 'link' | 'never' | 'ECONNREFUSED' | 'ETIMEDOUT' | 'ENOTFOUND' | 'EHOSTUNREACH'

/** Creates a client whose connection attempts have the given outcomes, in order. */
function world(outcomes: Outcome[], options: Partial<IpcClientOptions> = {}) {
  const links: FakeLink[] = []
  const connects: ConnectOptions[] = []
  const clock = new ManualClock()
  const network: Network = {
    listen: () => Promise.reject(new Error('a client does not listen')),
    connect: (address, connectOptions) => {
      connects.push(connectOptions)
      const outcome = outcomes.shift() ?? 'link'
      if (outcome === 'link') {
        const link = new FakeLink()
        links.push(link)
        return Promise.resolve(link)
      }
      if (outcome !== 'never') {
        return Promise.reject(new NetworkError(outcome, address, `could not connect: ${outcome}`))
      }
      return new Promise((_, reject) => {
        connectOptions.signal?.addEventListener('abort', () =>
          reject(new NetworkError('ABORTED', address, 'aborted')),
        )
      })
    },
    resolve: async host => [host],
    reverse: async ip => ip,
  }
  const random = { int: () => 0, bytes: (count: number) => new Uint8Array(count) }
  const client = new IpcClient(
    { clock, random, network, logger: silentLogger },
    { user: 'hdfs', ...options },
  )
  return { client, clock, links, connects }
}

function answer(link: FakeLink | undefined, callId: number): void {
  const id = callId.toString(16).padStart(2, '0')
  const body = `0a08${id}100018093a0040000408021001`
  link?.onData(fromHex((body.length / 2).toString(16).padStart(8, '0') + body))
}

const code = (error: unknown): unknown => (error as { code?: unknown }).code

describe('how an RPC client connects', () => {
  test.each([
    ['ECONNREFUSED', 'refused'],
    ['ETIMEDOUT', 'connectTimeout'],
    ['ENOTFOUND', 'unknownHost'],
    ['EHOSTUNREACH', 'unreachable'],
  ] as const)(
    'the connection error %s is reported at once with the code %s, without a retry',
    async (found, expected) => {
      const { client, connects, clock } = world([found])
      const call = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 0 })
      await expect(call).rejects.toMatchObject({ code: expected, address: ADDRESS })
      expect(connects.length).toBe(1)
      expect(clock.timerCount).toBe(0)
    },
  )

  test('after a connect timeout, the client retries the requested number of times, one second apart', async () => {
    const { client, clock, connects } = world(Array.from({ length: 5 }, () => 'ETIMEDOUT'))
    const options = { rpcTimeoutMs: 0, connectRetriesOnTimeouts: 4, connectTimeoutMs: 77 }
    const call = client.call(ADDRESS, STATUS, {}, options).catch(code)
    for (let tries = 1; tries <= 5; tries += 1) {
      await settled()
      expect(connects.length).toBe(tries)
      clock.advance(999)
      await settled()
      expect(connects.length).toBe(tries)
      clock.advance(1)
    }
    expect(await call).toBe('connectTimeout')
    expect(connects.map(({ timeoutMs }) => timeoutMs)).toEqual([77, 77, 77, 77, 77])
  })

  test("the client does not retry a connection attempt if the server's host name does not resolve", async () => {
    const { client, connects } = world(['ENOTFOUND'])
    const options = { rpcTimeoutMs: 0, connectRetriesOnTimeouts: 5 }
    expect(await client.call(ADDRESS, STATUS, {}, options).catch(code)).toBe('unknownHost')
    expect(connects.length).toBe(1)
  })

  test('concurrent calls share one connection attempt, which is cancelled only when all of them have been aborted', async () => {
    const { client, connects } = world(['never'])
    const aborts = [new AbortController(), new AbortController()]
    const calls = aborts.map(({ signal }) =>
      client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 0, signal }).catch(code),
    )
    await settled()
    expect(connects.length).toBe(1)
    aborts[0]?.abort()
    expect(await calls[0]).toBe('aborted')
    expect(connects[0]?.signal?.aborted).toBe(false)
    aborts[1]?.abort()
    expect(await calls[1]).toBe('aborted')
    await settled()
    expect(connects[0]?.signal?.aborted).toBe(true)
  })

  test('an urgent call does not wait for the connection attempt of an earlier call', async () => {
    const { client, links } = world(['never', 'link'])
    void client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 0 })
    const urgent = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 0, isUrgent: true })
    await settled()
    answer(links[0], 0)
    await expect(urgent).resolves.toHaveProperty('state')
  })

  test('a call via a dedicated connection opens another only when that one ends', async () => {
    const { client, links } = world([])
    const via = await client.open(ADDRESS, STATUS.protocol, { connectTimeoutMs: 1000 })
    const call = client.call(via.remote, STATUS, {}, { rpcTimeoutMs: 0, via })
    await settled()
    expect(links).toHaveLength(1)
    links[0].onClose({ kind: 'reset' })
    await settled()
    answer(links[1], 1)
    await expect(call).resolves.toHaveProperty('state')
  })

  test('a call does not go via a connection to another port, and its answer is reported', async () => {
    const answered = []
    const { client, links } = world([], { onAnswer: address => answered.push(address) })
    const via = await client.open(ADDRESS, STATUS.protocol, { connectTimeoutMs: 1000 })
    const other = { ...via.remote, port: 8021 }
    const call = client.call(other, STATUS, {}, { rpcTimeoutMs: 0, via })
    await settled()
    answer(links[1], 0)
    await call
    expect(answered).toEqual([other])
  })

  test('aborting a call while the client waits to retry the connection ends that wait immediately', async () => {
    const { client, clock, connects } = world(['ETIMEDOUT'])
    const { signal, abort } = abortable()
    const options = { rpcTimeoutMs: 0, connectRetriesOnTimeouts: 9, signal }
    const call = client.call(ADDRESS, STATUS, {}, options).catch(code)
    await settled()
    abort()
    expect(await call).toBe('aborted')
    await settled()
    expect(clock.timerCount).toBe(0)
    expect(connects.length).toBe(1)
  })
})

function abortable() {
  const controller = new AbortController()
  return { signal: controller.signal, abort: () => controller.abort() }
}

describe('the connection pool of an RPC client', () => {
  test('calls reuse one pooled connection until it has been idle for longer than the idle timeout', async () => {
    const { client, clock, links } = world([], { maxIdleMs: 1_000 })
    for (let callId = 0; callId < 3; callId += 1) {
      const call = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 5_000 })
      await settled()
      answer(links[0], callId)
      expect(await call).toEqual({ state: 'standby', readyToBecomeActive: true })
      clock.advance(999)
    }
    expect(links[0]?.closed).toBeUndefined()
    clock.advance(1)
    expect(links[0]?.closed).toBeDefined()
    expect(clock.timerCount).toBe(0)
    const again = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 5_000 })
    await settled()
    answer(links[1], 3)
    expect((await again).state).toBe('standby')
  })

  test('a connection with a pending call is never closed as idle', async () => {
    const { client, clock, links } = world([], { maxIdleMs: 1_000 })
    const call = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 0 })
    await settled()
    clock.advance(50_000)
    answer(links[0], 0)
    expect((await call).state).toBe('standby')
  })

  test('after a pooled connection has closed, the next call opens a new connection', async () => {
    const { client, links } = world([])
    const first = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 0 }).catch(code)
    await settled()
    links[0]?.end({ kind: 'reset' })
    expect(await first).toBe('reset')
    const second = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 0 })
    await settled()
    answer(links[1], 1)
    expect((await second).state).toBe('standby')
  })

  test('after one call times out, new calls use a new connection, and calls on the old connection can still complete', async () => {
    const { client, clock, links } = world([])
    const patient = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 60_000 })
    const hasty = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 100 }).catch(code)
    await settled()
    clock.advance(100)
    expect(await hasty).toBe('timeout')
    const next = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 60_000 })
    await settled()
    answer(links[1], 2)
    expect((await next).state).toBe('standby')
    answer(links[0], 0)
    expect((await patient).state).toBe('standby')
    await settled()
    expect(links[0]?.closed).toBeDefined()
    expect(links[1]?.closed).toBeUndefined()
  })

  test('a dedicated connection from open() is never closed for being idle, and reports when the server disconnects', async () => {
    const { client, clock, links } = world([], { maxIdleMs: 10 })
    const connection = await client.open(ADDRESS, HAServiceProtocol.name, {
      connectTimeoutMs: 1_000,
    })
    const seen: string[] = []
    connection.onClose = cause => seen.push(cause.kind)
    clock.advance(100_000)
    expect(links[0]?.closed).toBeUndefined()
    expect(links[0]?.sent).toEqual([])
    links[0]?.end({ kind: 'end' })
    expect(seen).toEqual(['end'])
  })

  test('closing the client ends all connections, pending calls, connection attempts and timers', async () => {
    const { client, clock, links, connects } = world(['link', 'link', 'never'])
    const dedicated = await client.open(ADDRESS, HAServiceProtocol.name, { connectTimeoutMs: 1 })
    const pooled = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 5_000 }).catch(code)
    await settled()
    const other = { host: 'nn2', port: 8020 }
    const connecting = client.call(other, STATUS, {}, { rpcTimeoutMs: 5_000 }).catch(code)
    await settled()
    expect(connects.length).toBe(3)
    client.close()
    expect(await pooled).toBe('closed')
    expect(await connecting).toBe('aborted')
    expect(links.map(link => link.closed?.kind)).toEqual(['local', 'local'])
    expect(dedicated.remote).toEqual({ host: '127.0.0.1', port: 18031 })
    const late = client.call(ADDRESS, STATUS, {}, { rpcTimeoutMs: 0 }).catch(code)
    expect(await late).toBe('closed')
    expect(clock.timerCount).toBe(0)
  })
})

describe('polling a server that is slow to answer', () => {
  const LIMITS = { rpcTimeoutMs: 2000 }
  const timeOut = async (clock, ...calls) => {
    const codes = Promise.all(calls.map(call => call.catch(code)))
    await settled()
    clock.advance(2000)
    expect(await codes).toEqual(calls.map(() => 'timeout'))
  }

  test('a question is not sent again until the server has answered it', async () => {
    const { client, clock, links } = world([])
    const poll = () => client.poll(ADDRESS, STATUS, {}, LIMITS)
    for (let count = 0; count < 20; count++) await timeOut(clock, poll())
    for (const callId of [0, 1]) {
      const polled = poll()
      await settled()
      answer(links[0], callId)
      await expect(polled).resolves.toMatchObject({ state: 'standby' })
    }
    expect(links).toHaveLength(1)
  })

  test('the question moves to a new connection if other calls get no answer either', async () => {
    const { client, clock, links } = world([])
    const poll = () => client.poll(ADDRESS, STATUS, {}, LIMITS)
    await timeOut(clock, client.call(ADDRESS, STATUS, {}, LIMITS), poll())
    await settled()
    expect(clock.timerCount).toBe(0)
    const polled = poll()
    await settled()
    answer(links[1], 2)
    await expect(polled).resolves.toMatchObject({ state: 'standby' })
  })
})
