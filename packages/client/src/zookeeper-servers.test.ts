/** Tests the choice of server: changed server lists, read-only servers and changed DNS names. */
import { ErrorCode, EventType } from '@baton/jute'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { FakeServer } from '../test/fake-server.ts'
import { event, reply } from '../test/wire.ts'
import { ZooKeeper } from './index.ts'

/** Runs `program` against the servers `zk1`, `zk2`, …, which answer every request with ok. */
async function run(count, program, options = {}, seed = 1) {
  const sim = new Simulation({ seed, failOnCrash: true })
  const servers = Array.from({ length: count }, () => new FakeServer())
  for (const [at, server] of servers.entries()) {
    server.onRequest = ({ xid, link }) => link.send(reply(xid))
    const host = `zk${at + 1}`
    sim.host(host).spawn('server', async ({ network }) => {
      await server.listen(network, { host, port: 2181 })
    })
  }
  let isDone = false
  sim.schedule(10, () =>
    sim.host('client').spawn('client', async runtime => {
      const zk = new ZooKeeper({ runtime, connectString: 'zk1', ...options })
      const until = async check => {
        while (!check()) await new Promise(resolve => runtime.clock.after(10, resolve))
      }
      await until(() => zk.state === 'connected')
      await program({ zk, servers, until, sim })
      isDone = true
    }),
  )
  await sim.runUntil(() => isDone, { limitMs: 300_000 })
}

test('after updateServerList, the client moves to a new server without losing a reply', () =>
  run(3, async ({ zk, servers, until }) => {
    const id = zk.session.id
    const asked = Array.from({ length: 20 }, () => zk.delete('/a'))
    zk.updateServerList('zk2:2181,zk3:2181')
    await Promise.all(asked)
    await until(() => zk.server === 'zk2:2181' || zk.server === 'zk3:2181')
    expect([zk.session.id, servers[0].links.size]).toEqual([id, 0])
    expect(() => zk.updateServerList('zk1/app')).toThrow('must not change the chroot ""')
  }))

test('when updateServerList adds servers, some but not all clients move to them', async () => {
  let movedCount = 0
  const program = async ({ zk, until }) => {
    zk.updateServerList('zk1,zk2,zk3,zk4')
    await until(() => zk.server !== '')
    if (zk.server !== 'zk1:2181') movedCount += 1
  }
  for (let seed = 1; seed <= 40; seed += 1) await run(4, program, {}, seed)
  expect(movedCount).toBeGreaterThan(20)
  expect(movedCount).toBeLessThan(40)
})

test('a client with the readOnly option uses a read-only server until a server with a quorum is available', () =>
  run(
    2,
    async ({ zk, servers, until }) => {
      servers[0].isReadOnly = true
      servers[1].isReadOnly = true
      zk.updateServerList('zk1,zk2')
      servers[0].cut()
      servers[1].cut()
      await until(() => zk.isReadOnly)
      const answeredMs = zk.lastAcknowledgedSendMs
      await zk.ping()
      expect(zk.lastAcknowledgedSendMs).toBe(answeredMs)
      servers[1].isReadOnly = false
      await until(() => !zk.isReadOnly && zk.server === 'zk2:2181')
    },
    { readOnly: true },
  ))

test('the client resolves the host name again for each connection', () =>
  run(2, async ({ zk, servers, until, sim }) => {
    sim.network.alias('moving', 'zk1')
    zk.updateServerList('moving')
    await until(() => zk.server === 'moving:2181')
    sim.network.alias('moving', 'zk2')
    servers[0].cut()
    await until(() => servers[1].links.size === 1 && zk.server === 'moving:2181')
  }))

test('events() delivers znode changes, and an event of type none whenever changes may have been missed', () =>
  run(1, async ({ zk, servers: [server], until }) => {
    const seen = []
    const stop = new AbortController()
    const reading = (async () => {
      for await (const { type, path } of zk.events('/a', { signal: stop.signal })) {
        seen.push([type, path])
        if (type === EventType.nodeDeleted) break
      }
    })()
    await until(() => seen.length === 1)
    for (const link of server.links) link.send(event(EventType.nodeDataChanged, '/a'))
    await until(() => seen.length === 2)
    server.cut()
    await until(() => seen.length === 3)
    for (const link of server.links) link.send(event(EventType.nodeDeleted, '/a'))
    await reading
    const { none, nodeDataChanged, nodeDeleted } = EventType
    expect(seen.map(([type]) => type)).toEqual([none, nodeDataChanged, none, nodeDeleted])
    await until(() => server.log.includes('removeWatches {"path":"/a","type":4}'))
    stop.abort('enough')
    const next = zk.events('/a', { signal: stop.signal }).next()
    await expect(next).rejects.toMatchObject({ name: 'AbortError', code: ErrorCode.requestTimeout })
  }))

test('the timeoutMs option of events() limits only the wait for the first event', () =>
  run(1, async ({ zk, servers: [server] }) => {
    const events = zk.events('/a', { timeoutMs: 100 })
    expect((await events.next()).value.type).toBe(EventType.none)
    await new Promise(resolve => zk.runtime.clock.after(200, resolve))
    for (const link of server.links) link.send(event(EventType.nodeDeleted, '/a'))
    expect((await events.next()).value.type).toBe(EventType.nodeDeleted)
    // The server cuts every connection, so the client keeps trying to set the watch.
    server.onRequest = () => server.cut()
    const unanswered = zk.events('/b', { timeoutMs: 3_000 }).next()
    await expect(unanswered).rejects.toMatchObject({ code: ErrorCode.requestTimeout })
  }))

test.each([
  ['its timeoutMs has passed', () => ({ timeoutMs: 100 })],
  ['its abort signal has fired', () => ({ signal: AbortSignal.abort() })],
])('close stops waiting for a silent server after %s', (_, options) =>
  run(1, async ({ zk, servers: [server], sim }) => {
    server.onRequest = () => {}
    server.answersClose = false
    const startedMs = sim.now
    await zk.close(options())
    expect(sim.now - startedMs).toBeLessThan(200)
    expect([zk.state, zk.closeAcknowledged]).toEqual(['closed', false])
  }),
)
