/** Tests the order and the limits under bursts. `bursts.full.test.ts` measures real servers. */
import * as jute from '@baton/jute'
import { decode, encode, ErrorCode, OpCode, Xid } from '@baton/jute'
import { expect, test } from 'vitest'
import { aFollower, withEnsemble } from '../test/support/ensemble-world.ts'
import { create, path, read, remove, setData } from '../test/support/pipeline-world.ts'
import { requestFrame } from '../test/support/raw-client.ts'
import { withServer } from '../test/support/server-world.ts'

const EPHEMERAL = 1
const MEGABYTE = 'x'.repeat(1_000_000)
/** Each turn of these servers takes 20 ms, and has time for one job of each kind. */
const BUSY = {
  clock: clock => ({ ...clock, shareMs: 0, afterTurn: run => void clock.after(20, run) }),
}

const times = (count, make) => Array.from({ length: count }, (_, at) => make(at))

function sendAll(client, requests): void {
  client.raw(Buffer.concat(requests.map(([type, body], at) => requestFrame(type, body, at + 1))))
}

test('a ping and a single request overtake the bursts of other clients, and each client gets its turn', () =>
  withEnsemble(async world => {
    const { leader } = await aFollower(world)
    const [bystander, ...clients] = await Promise.all(times(11, () => world.session(leader)))
    for (const client of clients)
      sendAll(
        client,
        times(10, () => [OpCode.getChildren, read('/')]),
      )
    await world.sleep(10)
    await bystander.call(OpCode.ping)
    expect(clients.filter(client => client.pendingCount > 0).length).toBeLessThan(2)
    await bystander.call(OpCode.getData, read('/'))
    expect(clients.filter(client => client.pendingCount > 0).length).toBeLessThan(4)
    await world.sleep(20 * clients.length)
    for (const client of clients) expect([1, 2]).toContain(client.pendingCount)
  }, BUSY))

test.each(['leader', 'follower'])(
  'commits that wait for longer than syncLimit end no role, and keep the order of events, syncs and reads on a %s',
  role =>
    withEnsemble(async world => {
      const client = await world.session((await aFollower(world))[role], { timeoutMs: 20_000 })
      const others = await Promise.all(
        world.sids.map(sid => world.session(sid, { timeoutMs: 20_000 })),
      )
      await client.call(OpCode.create, create('/a'))
      await client.call(OpCode.addWatch, encode(jute.AddWatchRequest, { path: '/a', mode: 0 }))
      const beganMs = world.sim.now
      for (const other of others)
        sendAll(
          other,
          times(100, () => [OpCode.setData, setData('/', 'x')]),
        )
      const round = at => [
        [OpCode.setData, setData('/a', `${at}`)],
        [OpCode.sync, path('/a')],
        [OpCode.getData, read('/a')],
      ]
      sendAll(client, times(40, round).flat())
      for (let at = 0; at < 40; at++) {
        for (const xid of [Xid.notification, 3 * at + 1, 3 * at + 2]) {
          expect(await client.reply()).toMatchObject({ xid, err: 0 })
        }
        const { data } = decode(jute.GetDataResponse, (await client.reply()).body)
        expect(Buffer.from(data).toString()).toBe(`${at}`)
      }
      expect(world.sim.now - beganMs).toBeGreaterThan(10_000)
      expect(others.filter(other => other.closed)).toEqual([])
    }, BUSY),
)

test('a session that moves to a follower with waiting commits sees its own writes, and can write', () =>
  withEnsemble(
    async world => {
      const { leader, follower } = await aFollower(world)
      expect(follower).toBe(1)
      const old = await world.session(leader)
      sendAll(
        old,
        times(50, at => [OpCode.create, create(`/${at}`)]),
      )
      await world.until('the writes are answered', 1000, async () => old.pendingCount === 50)
      const { sessionId, password } = old
      const moved = await world.session(follower, { sessionId, password })
      expect((await moved.call(OpCode.exists, read('/49'))).err).toBe(ErrorCode.ok)
      expect((await moved.call(OpCode.create, create('/next'))).err).toBe(ErrorCode.ok)
    },
    { clock: (clock, sid) => (sid === 1 ? BUSY.clock(clock) : clock) },
  ))

test('a learner that joins while commits wait on the leader does not get ahead of the leader', () =>
  withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const writers = await Promise.all(times(50, () => world.session(leader)))
    world.kill(follower)
    // One sync of the leader's log completes the quorum for almost all of these writes.
    const { disk } = world.sim.host(`s${leader}`)
    disk.setLatency({ syncMinMs: 2000, syncMaxMs: 2000 })
    for (const [at, writer] of writers.entries()) writer.send(OpCode.create, create(`/${at}`))
    await world.sleep(500)
    disk.setLatency({ syncMinMs: 1, syncMaxMs: 1 })
    await world.until('a write is answered', 5000, async () =>
      writers.some(one => one.pendingCount > 0),
    )
    world.start(follower)
    await aFollower(world)
    const countOn = async sid => /Node count: (\d+)/.exec(await world.word(sid, 'srvr'))[1]
    expect(await countOn(follower)).toBe(await countOn(leader))
  }, BUSY))

test('a follower with so many waiting commits that it stops reading keeps its sessions alive', () =>
  withEnsemble(
    async world => {
      const { leader, follower } = await aFollower(world)
      expect(follower).toBe(1)
      const writer = await world.session(leader, { timeoutMs: 20_000 })
      const owner = await world.session(follower, { timeoutMs: 2000 })
      await owner.call(OpCode.create, create('/lock', EPHEMERAL))
      const writes = times(17_000, () => [OpCode.setData, setData('/', 'x')])
      sendAll(writer, writes)
      for (let count = 0; count < 8; count++) {
        await owner.call(OpCode.ping)
        await world.sleep(600)
      }
      expect(writer.pendingCount).toBe(writes.length)
      const rival = await world.session(leader)
      expect((await rival.call(OpCode.create, create('/lock'))).err).toBe(ErrorCode.nodeExists)
    },
    { clock: (clock, sid) => (sid === 1 ? BUSY.clock(clock) : clock) },
  ))

test('a burst of large reads waits for slow readers instead of disconnecting them, also behind writes', () =>
  withServer(
    async world => {
      const [writer, ...readers] = await Promise.all(times(31, () => world.session()))
      // Each reply has another value, so that the replies share no memory.
      for (let at = 0; at < 3 * readers.length; at++) {
        await writer.call(OpCode.create, create(`/value-${at}`))
        await writer.call(OpCode.setData, setData(`/value-${at}`, MEGABYTE))
      }
      for (const [at, reader] of readers.entries()) {
        reader.connection.pause()
        sendAll(reader, [
          [OpCode.create, create(`/${at}`)],
          ...times(3, nth => [OpCode.getData, read(`/value-${3 * at + nth}`)]),
        ])
      }
      await world.sleep(1000)
      expect((await writer.call(OpCode.exists, read('/'))).err).toBe(ErrorCode.ok)
      for (const reader of readers) reader.connection.resume()
      for (const reader of readers) {
        for (const xid of [1, 2, 3, 4]) expect((await reader.reply()).xid).toBe(xid)
      }
    },
    { config: 'baton.server.outputQueueBytesMax=4500000' },
  ))

test('a follower forwards only a limited amount of large writes to a leader that does not answer', () =>
  withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const clients = await Promise.all(times(20, () => world.session(follower)))
    world.process(leader).pause()
    for (const client of clients) client.send(OpCode.setData, setData('/none', MEGABYTE))
    await world.sleep(1000)
    expect(await world.word(follower, 'srvr')).toContain('Outstanding: 9\n')
    world.process(leader).resume()
    for (const client of clients) expect((await client.reply()).err).toBe(ErrorCode.noNode)
  }))

test('a follower with a slow disk accepts large writes only as fast as it logs them, and keeps its role', () =>
  withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const client = await world.session(follower, { timeoutMs: 20_000 })
    world.sim.host(`s${follower}`).disk.setLatency({ maxMs: 1, syncMaxMs: 400 })
    const writes = times(40, () => [OpCode.setData, setData('/', MEGABYTE)])
    for (const write of writes) expect((await client.call(...write)).err).toBe(ErrorCode.ok)
    for (let count = 0; count < 80; count++) {
      await world.sleep(100)
      expect(await world.word(leader, 'mntr')).toContain('zk_synced_followers\t2')
    }
  }))

test('a multiRead that asks for too much fails, and its connection goes on', () =>
  withServer(async world => {
    const client = await world.session()
    await client.call(OpCode.setData, setData('/', MEGABYTE))
    for (const [count, path] of [
      [1000, '/'],
      [1001, '/zookeeper'],
    ]) {
      const parts = times(count, () => ({ type: OpCode.getData, body: { path, watch: false } }))
      const { err } = await client.call(OpCode.multiRead, encode(jute.MultiRequest, parts))
      expect(err).toBe(ErrorCode.badArguments)
    }
    expect((await client.call(OpCode.exists, read('/'))).err).toBe(ErrorCode.ok)
  }))

test('a long list shows every change, also when it is read repeatedly', () =>
  withServer(async world => {
    const client = await world.session()
    const [a, b, c] = ['a', 'b', 'ç'].map(letter => letter.repeat(5000))
    await client.call(OpCode.create, create('/list'))
    for (const [type, body, expected] of [
      [OpCode.create, create(`/list/${a}`), [a]],
      [OpCode.create, create(`/list/${b}`), [a, b]],
      [OpCode.delete, remove(`/list/${a}`), [b]],
      [OpCode.delete, remove(`/list/${b}`), []],
      [OpCode.create, create(`/list/${c}`), [c]],
    ]) {
      await client.call(type, body)
      for (const list of [OpCode.getChildren, OpCode.getChildren2]) {
        const reply = await client.call(list, read('/list'))
        expect(decode(jute.GetChildrenResponse, reply.body).children).toEqual(expected)
      }
    }
  }))

test('when hundreds of sessions expire together, a write waits only for a part of them, and all end', () =>
  withServer(
    async world => {
      const writer = await world.session({ timeoutMs: 20_000 })
      const owners = await Promise.all(times(600, () => world.session({ timeoutMs: 4000 })))
      await Promise.all(
        owners.map((owner, at) => owner.call(OpCode.create, create(`/${at}`, EPHEMERAL))),
      )
      await writer.call(OpCode.getChildren, read('/', true))
      expect(await writer.reply()).toMatchObject({ xid: Xid.notification })
      const countOwners = async () => {
        const { body } = await writer.call(OpCode.setData, setData('/', 'x'))
        return decode(jute.StatResponse, body).stat.numChildren - 1
      }
      expect(await countOwners()).toBeGreaterThan(0)
      await world.sleep(200)
      expect(await countOwners()).toBe(0)
    },
    { config: 'maxClientCnxns=0' },
  ))

test('amid a mass expiry, a client that is told of its own can create its ephemeral znode again', () =>
  withServer(
    async world => {
      const watcher = await world.session({ timeoutMs: 20_000 })
      const owners = await Promise.all(times(2000, () => world.session({ timeoutMs: 4000 })))
      await Promise.all(
        owners.map((owner, at) => owner.call(OpCode.create, create(`/${at}`, EPHEMERAL))),
      )
      await watcher.call(OpCode.getChildren, read('/', true))
      await watcher.reply()
      const returnOwner = async at => {
        const { sessionId, password } = owners[at]
        if ((await world.session({ sessionId, password })).sessionId !== 0n) return 'resumed'
        const fresh = await world.session()
        return (await fresh.call(OpCode.create, create(`/${at}`, EPHEMERAL))).err
      }
      const outcomes = await Promise.all(times(40, nth => returnOwner(50 * nth)))
      expect(new Set(outcomes.filter(one => one !== 'resumed'))).toEqual(new Set([ErrorCode.ok]))
    },
    { config: 'maxClientCnxns=0' },
  ))
