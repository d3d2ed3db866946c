/** Tests what all calls have in common: timeouts, abort signals and error details. */
import { ErrorCode, EventType, GetDataResponse, OpCode, StatResponse } from '@baton/jute'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { CreateMode, OPEN_ACL_UNSAFE, ZooKeeper } from './index.ts'
import { FakeServer } from '../test/fake-server.ts'
import { event, reply, STAT } from '../test/wire.ts'

const LIMIT = { limitMs: 120_000 }
const data = [GetDataResponse, { data: Buffer.from('hi'), stat: STAT }]

/** Runs `program` on a simulated host against one scripted server. */
async function run(server, program, options = {}) {
  const sim = new Simulation({ seed: 1 })
  sim.host('zk').spawn('server', async ({ network }) => {
    await server.listen(network, { host: 'zk', port: 2181 })
  })
  let done = false
  sim.schedule(10, () =>
    sim.host('client').spawn('client', async runtime => {
      const zk = new ZooKeeper({ runtime, connectString: 'zk', ...options })
      await program(zk, runtime.clock, sim)
      done = true
    }),
  )
  await sim.runUntil(() => done, LIMIT)
}

const failure = asked => asked.then(() => expect.fail('it should have failed')).catch(e => e)
const fields = ({ name, codeName, path, mayRetry, mayHaveHappened }) => ({
  name,
  codeName,
  path,
  mayRetry,
  mayHaveHappened,
})

test('a call that times out or is aborted reports whether it may have taken effect', async () => {
  const server = new FakeServer()
  await run(server, async zk => {
    const late = { name: 'ZooKeeperError', codeName: 'requestTimeout', path: '/a', mayRetry: true }
    const early = await failure(zk.delete('/a', { timeoutMs: 0 }))
    expect(fields(early)).toEqual({ ...late, mayHaveHappened: false })
    await zk.exists('/', { timeoutMs: 1_000 }).catch(() => {})
    expect(server.log).not.toContain('delete {"path":"/a","version":-1}')
    const sent = await failure(zk.delete('/a', { timeoutMs: 50 }))
    expect(fields(sent)).toEqual({ ...late, mayHaveHappened: true })
    expect(sent.message).toBe('delete /a: there was no answer within 50 ms (requestTimeout)')
    const abort = new AbortController()
    const aborted = failure(zk.setData('/a', null, { signal: abort.signal }))
    abort.abort('my reason')
    expect(await aborted).toMatchObject({ name: 'AbortError', cause: 'my reason' })
    expect((await failure(zk.ping({ signal: abort.signal }))).name).toBe('AbortError')
  })
})

test('an error shows whether the request was refused, unanswered or never sent', async () => {
  const server = new FakeServer()
  await run(server, async (zk, clock) => {
    server.onRequest = ({ xid, link }) => link.send(reply(xid, { err: ErrorCode.noNode }))
    const refused = { codeName: 'noNode', mayRetry: false, mayHaveHappened: false }
    expect(await failure(zk.delete('/a'))).toMatchObject(refused)
    server.onRequest = () => server.cut()
    const lost = { codeName: 'connectionLoss', mayRetry: true, mayHaveHappened: true }
    expect(await failure(zk.delete('/a'))).toMatchObject(lost)
    await server.stop()
    await new Promise(resolve => clock.after(1_000, resolve))
    expect(await failure(zk.delete('/a'))).toMatchObject({ ...lost, mayHaveHappened: false })
  })
})

test('with renewSession, the client fails the calls of an expired session, opens a new session and sets its watches again', async () => {
  const server = new FakeServer()
  const states = []
  const options = { renewSession: true, onState: state => states.push(state) }
  await run(
    server,
    async (zk, clock) => {
      server.onRequest = ({ xid, link, type }) => {
        const known =
          type === OpCode.getData ? { body: data } : { body: [StatResponse, { stat: STAT }] }
        link.send(reply(xid, { ...known, zxid: 7 }))
      }
      const events = []
      await zk.getData('/a', seen => events.push(seen.type))
      server.knowsSession = false
      server.cut()
      await new Promise(resolve => clock.after(1, resolve))
      const asked = failure(zk.setData('/a', null))
      expect(await asked).toMatchObject({ codeName: 'sessionExpired', mayHaveHappened: false })
      await zk.exists('/a')
      expect(states).toEqual(['connected', 'disconnected', 'expired', 'connected'])
      expect(server.log.filter(line => line.startsWith('setWatches'))).toEqual([
        'setWatches {"relativeZxid":7,"dataWatches":["/a"],"existWatches":[],"childWatches":[]}',
      ])
      for (const link of server.links) link.send(event(EventType.nodeDataChanged, '/a', 8))
      await new Promise(resolve => clock.after(100, resolve))
      expect(events).toEqual([EventType.nodeDataChanged])
    },
    options,
  )
})

test('unwatch removes one watch, and sends removeWatches when no persistent watch is left', async () => {
  const server = new FakeServer()
  await run(server, async zk => {
    server.onRequest = ({ xid, link, type }) => {
      link.send(reply(xid, type === OpCode.getData ? { body: data } : {}))
    }
    const heard = []
    const [one, two, once] = [1, 2, 3].map(name => () => heard.push(name))
    await zk.addWatch('/a', 'persistent', one)
    await zk.addWatch('/a', 'persistent', two)
    await zk.getData('/a', once)
    zk.unwatch('/a', one)
    zk.unwatch('/a', once)
    await zk.getData('/a')
    expect(server.log.filter(line => line.startsWith('remove'))).toEqual([])
    for (const link of server.links) link.send(event(EventType.nodeDataChanged, '/a'))
    await zk.getData('/a')
    expect(heard).toEqual([2])
    zk.unwatch('/a', two)
    await zk.getData('/a')
    expect(server.log).toContain('removeWatches {"path":"/a","type":4}')
  })
})

test('every call rejects an unknown option and names it', async () => {
  const server = new FakeServer()
  await run(server, async (zk, clock) => {
    const wrong = { ephemeral: true }
    const calls = {
      create: () => zk.create('/a', null, wrong),
      create2: () => zk.create2('/a', null, wrong),
      delete: () => zk.delete('/a', wrong),
      exists: () => zk.exists('/a', wrong),
      getData: () => zk.getData('/a', wrong),
      setData: () => zk.setData('/a', null, wrong),
      getACL: () => zk.getACL('/a', wrong),
      setACL: () => zk.setACL('/a', [], wrong),
      getChildren: () => zk.getChildren('/a', wrong),
      sync: () => zk.sync('/a', wrong),
      multi: () => zk.multi([], wrong),
      'multi, a part': () => zk.multi([{ type: OpCode.create, body: { path: '/a', ...wrong } }]),
      multiRead: () => zk.multiRead([], wrong),
      addWatch: () => zk.addWatch('/a', 'persistent', () => {}, wrong),
      removeWatches: () => zk.removeWatches('/a', 'any', wrong),
      events: () => zk.events('/a', wrong).next(),
      getEphemerals: () => zk.getEphemerals('/', wrong),
      getAllChildrenNumber: () => zk.getAllChildrenNumber('/a', wrong),
      whoAmI: () => zk.whoAmI(wrong),
      getConfig: () => zk.getConfig(wrong),
      reconfig: () => zk.reconfig(wrong),
      deleteRecursive: () => zk.deleteRecursive('/a', wrong),
      addAuth: () => zk.addAuth('digest', Buffer.from('a:b'), wrong),
      ping: () => zk.ping(wrong),
    }
    const refused = { codeName: 'badArguments', message: expect.stringContaining('"ephemeral"') }
    for (const [name, call] of Object.entries(calls)) {
      expect(await failure(call()), name).toMatchObject(refused)
    }
    expect(() => new ZooKeeper({ runtime: zk.runtime, connectString: 'zk', ...wrong })).toThrow(
      'ZooKeeper: there is no option "ephemeral"; expected one of: sessionTimeoutMs,',
    )
    for (const options of [true, [], () => {}]) {
      expect((await failure(zk.create('/a', null, options))).codeName).toBe('badArguments')
    }
    expect((await failure(zk.getData('/a', { watch: true }))).message).toContain('give a function')
    await new Promise(resolve => clock.after(100, resolve))
    expect(server.log).toHaveLength(1) // Only the handshake reached the server.
  })
})

test('create accepts a mode as a number or a name, alone or in the options', async () => {
  const server = new FakeServer()
  server.onRequest = ({ xid, link }) => link.send(reply(xid, { err: ErrorCode.nodeExists }))
  await run(server, async zk => {
    const { EPHEMERAL } = CreateMode
    const modes = [EPHEMERAL, 'ephemeral', 'EPHEMERAL'].flatMap(mode => [mode, { mode }])
    for (const mode of modes) await failure(zk.create('/a', null, mode))
    const body = { path: '/a', data: null, acl: OPEN_ACL_UNSAFE, flags: 'EPHEMERAL' }
    await failure(zk.multi([{ type: OpCode.create, body }]))
    const asked = server.log.slice(1)
    expect(asked).toHaveLength(7)
    for (const line of asked) expect(line).toContain('"flags":1')
    expect((await failure(zk.create('/a', null, 'ephemral'))).message).toBe(
      'create /a: there is no mode "ephemral"; expected one of: ' +
        `${Object.keys(CreateMode).join(', ')} (badArguments)`,
    )
  })
})
