import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { pipeline } from 'node:stream'
import { createServer } from 'node:tls'
import {
  createRedisEventSink,
  createSharedEventReader,
  readSharedEvents,
} from '@baton/notifications'
import type { RedisEventSink } from '@baton/notifications'
import type { Logger } from '@baton/runtime'
import { createNodeRuntime, nodeClock } from '@baton/runtime/node'
import { Redis } from 'ioredis'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { run } from '../../../../packages/cli/test/test-io.ts'
import { CLIENT_TLS } from '../../../support/certificates.ts'
import { until } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { RedisServer } from '../../../support/redis.ts'

const runtime = createNodeRuntime()

/**
 * Tests the event sink against a real Redis that is killed, stopped and restarted while events
 * arrive.
 */

const PASSWORD = 'not-to-be-logged'
const KEY = 'baton:events:mycluster'
const STREAM_LENGTH_MAX = 20_000

let place: ReturnType<typeof temporaryDirectory>
let redis: RedisServer
let sink: RedisEventSink | undefined
let lines: string[] = []

const logger: Logger = {
  debug: (fields, message) => lines.push(JSON.stringify(fields) + message),
  info: (fields, message) => lines.push(JSON.stringify(fields) + message),
  warn: (fields, message) => lines.push(JSON.stringify(fields) + message),
  error: (fields, message) => lines.push(JSON.stringify(fields) + message),
  child: () => logger,
}

beforeEach(async () => {
  lines = []
  place = temporaryDirectory('redis-events')
  redis = await RedisServer.start(place.path, PASSWORD)
})

afterEach(async () => {
  await sink?.close()
  await redis.stop()
  place.remove()
})

const pause = (ms: number): Promise<void> =>
  new Promise(resolve => nodeClock.after(ms, () => resolve()))

function makeSink(entries: Record<string, string> = {}): RedisEventSink {
  const conf: Record<string, string> = {
    'baton.events.redis.url': redis.url,
    'baton.events.redis.stream-length-max': String(STREAM_LENGTH_MAX),
    ...entries,
  }
  const made = createRedisEventSink({ getTrimmed: key => conf[key] }, { ...runtime, logger })
  if (made === undefined) throw new Error('the sink is configured and must be there')
  sink = made
  return made
}

/** Sends an event every 2 ms until it is stopped, and records the longest call of the listener. */
class EventSource {
  count = 0
  longestMs = 0
  readonly #listener: RedisEventSink['listener']
  readonly #stop: () => void

  constructor(listener: RedisEventSink['listener']) {
    this.#listener = listener
    this.#stop = nodeClock.every(2, () => this.send())
  }

  send(): void {
    this.count += 1
    const before = nodeClock.now()
    const text = `decision ${this.count}`
    const base = { at: nodeClock.wallTime(), nameserviceId: 'mycluster', namenodeId: 'nn1' }
    this.#listener({ ...base, kind: 'decision', text })
    this.longestMs = Math.max(this.longestMs, nodeClock.now() - before)
  }

  /** Resolves after this many more events. */
  async pass(count: number): Promise<void> {
    const goal = this.count + count
    while (this.count < goal) await pause(5)
  }

  stop(): void {
    this.#stop()
  }
}

interface Entry {
  readonly kind: string
  readonly sequence: number
  readonly event: { readonly count?: number }
}

async function readStream(): Promise<readonly Entry[]> {
  return (await redis.stream(KEY)).map(fields => {
    const event = JSON.parse(fields.get('event') ?? '') as Entry['event']
    return { kind: fields.get('kind') ?? '', sequence: Number(fields.get('sequence')), event }
  })
}

/** Returns the sequence numbers in the order of their first appearance. */
const firstSeen = (entries: readonly Entry[]): readonly number[] => [
  ...new Set(entries.filter(entry => entry.kind === 'decision').map(entry => entry.sequence)),
]

async function drained(made: RedisEventSink): Promise<void> {
  while (made.queuedCount > 0) await pause(10)
}

const range = (to: number): readonly number[] => Array.from({ length: to }, (_, at) => at + 1)

test('all controller events reach Redis in the end, although Redis was stopped, killed and restarted', async () => {
  const made = makeSink({
    'baton.events.redis.queue-max': '10000',
    'baton.events.redis.command-timeout.ms': '200',
  })
  const source = new EventSource(made.listener)
  await source.pass(50)
  redis.signal('SIGSTOP')
  await source.pass(300)
  redis.signal('SIGCONT')
  await source.pass(100)
  await redis.kill()
  await source.pass(100)
  await redis.start()
  await source.pass(100)
  source.stop()
  await drained(made)
  expect(firstSeen(await readStream())).toEqual(range(source.count))
  // Reads the events as `baton history` does.
  const conf = { getTrimmed: key => ({ 'baton.events.redis.url': redis.url })[key] }
  const texts = new Set(
    (await readSharedEvents(conf, runtime, 'mycluster')).map(({ text }) => text),
  )
  expect(texts.size).toBe(source.count)
  expect(await readSharedEvents(conf, runtime, 'unknown')).toEqual([])
})

test("if a controller's event queue overflows during a Redis outage, the Redis stream later records how many events were dropped", async () => {
  const made = makeSink({ 'baton.events.redis.queue-max': '20' })
  const source = new EventSource(made.listener)
  await source.pass(10)
  await redis.kill()
  await source.pass(200)
  await redis.start()
  await source.pass(10)
  source.stop()
  await drained(made)
  const entries = await readStream()
  const dropped = entries.filter(entry => entry.kind === 'eventsDropped')
  const droppedCount = dropped.reduce((sum, entry) => sum + (entry.event.count ?? 0), 0)
  const seen = firstSeen(entries)
  expect(seen).toEqual([...seen].sort((a, b) => a - b))
  expect(droppedCount).toBeGreaterThan(100)
  // An entry that was written may also be counted as dropped, if the kill lost its reply.
  expect(seen.length + droppedCount).toBeGreaterThanOrEqual(source.count)
})

test('closing the Redis event sink does not block while Redis hangs', async () => {
  const made = makeSink({ 'baton.events.redis.close-timeout.ms': '100' })
  const source = new EventSource(made.listener)
  await source.pass(5)
  redis.signal('SIGSTOP')
  await source.pass(5)
  source.stop()
  await made.close()
  expect(lines.join('\n')).toContain('not written')
})

test('a wrong Redis password is reported, but never printed', async () => {
  const wrong = redis.url.replace(PASSWORD, `${PASSWORD}-wrong`)
  const made = makeSink({ 'baton.events.redis.url': wrong })
  new EventSource(made.listener).stop()
  made.listener({
    at: 1,
    nameserviceId: 'mycluster',
    namenodeId: 'nn1',
    kind: 'lockAcquired',
  })
  while (lines.length === 0) await pause(5)
  expect(lines[0]).toMatch(/WRONGPASS|NOAUTH/)
  expect(lines.join('\n')).not.toContain(PASSWORD)
})

test('baton history shows the events of all controllers from Redis, even on a host without a controller', async () => {
  const made = makeSink()
  const tell = (namenodeId, kind, more = {}) =>
    made.listener({
      at: nodeClock.wallTime(),
      nameserviceId: 'mycluster',
      namenodeId,
      kind,
      ...more,
    })
  tell('nn1', 'lockAcquired')
  tell('nn1', 'failoverEnded', { ok: true, steps: [] })
  tell('nn1', 'healthChanged', { from: 'healthy', to: 'notResponding', cause: 'refused' })
  tell('nn2', 'lockAcquired')
  tell('nn2', 'failoverEnded', { ok: true, steps: [] })
  await drained(made)
  const keys = {
    'dfs.nameservices': 'mycluster',
    'baton.events.redis.url': redis.url,
    'baton.zkfc.state-dir': place.path,
  }
  const args = Object.entries(keys).flatMap(([key, value]) => ['-D', `${key}=${value}`])
  const { rc, stdout } = await run([...args, 'history'])
  expect(stdout).toMatch(/^1 .* nn1 -> nn2 .*nn1 did not respond: refused\n2 .* none -> nn1 /m)
  expect(rc).toBe(0)
  await redis.kill()
  const without = await run([...args, 'history'])
  expect(without.stderr).toMatch(
    /^the events of all controllers cannot be read from Redis: .*ECONNREF/,
  )
  expect(without.stderr).not.toContain(PASSWORD)
  expect(without.rc).toBe(1)
})

test('the Redis stream of events is trimmed to about its configured length', async () => {
  const made = makeSink({
    'baton.events.redis.stream-length-max': '200',
    'baton.events.redis.queue-max': '5000',
  })
  const source = new EventSource(made.listener)
  for (let number = 0; number < 2_000; number += 1) source.send()
  source.stop()
  await drained(made)
  const entries = await readStream()
  expect(entries.length).toBeLessThan(400)
  expect(entries.at(-1)?.sequence).toBe(source.count)
})

test('a reader of the Redis streams gets each event of every nameservice exactly once, even if Redis restarts', async () => {
  const listener = makeSink({ 'baton.events.redis.stream-prefix': 'a[b]*:' }).listener
  const tell = (nameserviceId: string, text: string): void =>
    listener({ at: 1, nameserviceId, namenodeId: 'nn1', kind: 'decision', text })
  tell('one', 'first')
  tell('two', 'first')
  const conf = {
    // A URL that is shared with other clients may ask for another version of the protocol.
    'baton.events.redis.url': `${redis.url}?protocol=3`,
    'baton.events.redis.stream-prefix': 'a[b]*:',
  }
  const reader = createSharedEventReader({ getTrimmed: key => conf[key] }, runtime)
  const read = async (): Promise<object> => {
    await reader?.follow().catch(() => {}) // It fails while Redis is down.
    const all = [...(reader?.events ?? [])].sort()
    return Object.fromEntries(all.map(([id, events]) => [id, events.map(({ text }) => text)]))
  }
  await until('both have come', async () => (await redis.keys()).length === 2)
  expect(await read()).toEqual({ one: ['first'], two: ['first'] })
  await redis.kill()
  expect(await read()).toEqual({ one: ['first'], two: ['first'] })
  await redis.start()
  tell('two', 'second')
  await expect.poll(read).toEqual({ one: ['first'], two: ['first', 'second'] })
  reader?.close()
})

test("rediss:// trusts an authority once it is in the host's certificate store", async () => {
  const { key, cert, ca } = CLIENT_TLS
  const proxy = createServer({ key, cert }, socket =>
    pipeline(socket, connect(redis.port, '127.0.0.1'), socket, () => socket.destroy()),
  )
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  const values = {
    'baton.events.redis.url': `rediss://:${PASSWORD}@localhost:${proxy.address().port}`,
    SSL_CERT_FILE: `${place.path}/store.pem`,
  }
  const conf = { getTrimmed: name => values[name], environment: name => values[name] }
  await expect(readSharedEvents(conf, runtime, 'mycluster')).rejects.toThrow('certificate')
  writeFileSync(values.SSL_CERT_FILE, ca)
  expect(await readSharedEvents(conf, runtime, 'mycluster')).toEqual([])
})

function openAdministrator() {
  const administrator = new Redis(redis.url, { protocol: 2 })
  onTestFinished(() => administrator.disconnect())
  return administrator
}

const decision = text => ({
  at: 1,
  nameserviceId: 'mycluster',
  namenodeId: 'nn1',
  kind: 'decision',
  text,
})

test('clusters with one nameservice name see only their own events and old ones, with the rights that the manual lists', async () => {
  const administrator = openAdministrator()
  const rights = ['+ping', '+xadd', '+xrange', '+xrevrange', '+xread', '+scan']
  await administrator.acl('SETUSER', 'baton', 'on', '>word', '~baton:events:*', ...rights)
  await administrator.xadd(KEY, '*', 'source', 'ab', 'event', JSON.stringify(decision('0.11')))
  const keysOf = host => ({
    'baton.events.redis.url': `redis://baton:word@127.0.0.1:${redis.port}`,
    ...(host && {
      'dfs.ha.namenodes.mycluster': 'nn1',
      'dfs.namenode.rpc-address.mycluster.nn1': `${host}:8020`,
    }),
  })
  const confOf = host => ({ getTrimmed: key => keysOf(host)[key] })
  for (const host of ['a.test', 'b.test']) {
    makeSink(keysOf(host)).listener(decision(host))
    await sink.close()
  }
  const texts = events => events.map(({ text }) => text)
  const shown = async host => {
    const reader = createSharedEventReader(confOf(host), runtime)
    await reader.follow().finally(() => reader.close())
    return Object.fromEntries([...reader.events].map(([id, events]) => [id, texts(events)]))
  }
  expect(texts(await readSharedEvents(confOf('a.test'), runtime, 'mycluster'))).toEqual([
    '0.11',
    'a.test',
  ])
  expect(await shown('b.test')).toEqual({ mycluster: ['0.11', 'b.test'] })
  expect(Object.keys(await shown(undefined))).toEqual(['mycluster@a.test', 'mycluster@b.test'])
  await administrator.xtrim(KEY, 'MAXLEN', 2)
  await expect(readSharedEvents(confOf('c.test'), runtime, 'mycluster')).rejects.toThrow(
    'only for NameNodes at a.test, b.test',
  )
})

test('a connection that Redis has closed for being idle causes no warning', async () => {
  const made = makeSink()
  made.listener(decision('first'))
  await drained(made)
  const administrator = openAdministrator()
  await administrator.config('SET', 'timeout', '1')
  const isAlone = async () =>
    (await administrator.info('clients')).includes('connected_clients:1\r')
  await until('Redis has closed the connection', isAlone)
  made.listener(decision('second'))
  await drained(made)
  expect([(await readStream()).length, lines]).toEqual([2, []])
})
