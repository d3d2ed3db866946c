import { OpCode, Xid } from '@baton/jute'
import { expect, onTestFinished, test, vi } from 'vitest'
import { FileTxnSnapLog } from '../storage/file-txn-snap-log.ts'
import { aFollower, serveAlone, withEnsemble } from '../../test/support/ensemble-world.ts'
import { createBody, readBody } from '../../test/support/serving-world.ts'

test('a client of a follower keeps its connection when the leader is killed', () =>
  withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const client = await world.session(follower)
    expect(await client.call(OpCode.create, createBody('/a', 1))).toMatchObject({ err: 0 })
    world.kill(leader)
    // By now the server knows that its leader is gone.
    await world.sleep(20)
    client.send(OpCode.ping, undefined, Xid.ping)
    client.send(OpCode.create, createBody('/b'), 101)
    client.send(OpCode.exists, readBody('/a'), 102)
    expect(await client.reply()).toMatchObject({ xid: Xid.ping, err: 0 })
    expect(await client.reply()).toMatchObject({ xid: 101, err: 0 })
    expect(await client.reply()).toMatchObject({ xid: 102, err: 0 })
  }))

/** Counts how often any server reloads its whole tree from disk, as it does after a TRUNC. */
function countReloads(): () => number {
  const reload = vi.spyOn(FileTxnSnapLog.prototype, 'reload')
  onTestFinished(() => reload.mockRestore())
  return () => reload.mock.calls.length
}

test('after the leader is killed during writes, no surviving server reloads its tree from disk', () =>
  withEnsemble(async world => {
    const reloadCount = countReloads()
    const { leader, follower } = await aFollower(world)
    const survivors = world.sids.filter(sid => sid !== leader)
    const client = await world.session(follower)
    expect(await client.call(OpCode.create, createBody('/a'))).toMatchObject({ err: 0 })
    for (let xid = 1; xid <= 50; xid++) client.send(OpCode.create, createBody(`/${xid}`), xid)
    expect(await client.reply()).toMatchObject({ xid: 1, err: 0 })
    world.kill(leader)
    await serveAlone(world, survivors)
    expect(reloadCount()).toBe(0)
  }))

test('a leader that is killed with an uncommitted txn reloads its tree exactly once after it restarts', () =>
  withEnsemble(async world => {
    const reloadCount = countReloads()
    const { leader } = await aFollower(world)
    const client = await world.session(leader)
    const others = world.sids.filter(sid => sid !== leader)
    for (const sid of others) world.sim.network.cut(`s${leader}`, `s${sid}`)
    client.send(OpCode.create, createBody('/lost'))
    await serveAlone(world, others)
    world.kill(leader)
    world.sim.network.healAll()
    world.start(leader)
    await world.until('it follows', 20_000, async () => (await world.mode(leader)) === 'follower')
    expect(reloadCount()).toBe(1)
  }))

test('after a session moves to another server, its old connection can no longer write', () =>
  withEnsemble(async world => {
    const { leader, follower } = await aFollower(world)
    const first = await world.session(follower)
    const { sessionId, password } = first
    const third = world.sids.find(sid => sid !== leader && sid !== follower) ?? 0
    const moved = await world.session(third, { sessionId, password })
    expect(moved.sessionId).toBe(sessionId)
    first.send(OpCode.create, createBody('/old'))
    // A reply would let the client keep using the old connection (ZOOKEEPER-710).
    expect(await first.next()).toBeUndefined()
    expect(await moved.call(OpCode.create, createBody('/new'))).toMatchObject({ err: 0 })
    const atLeader = await world.session(leader, { sessionId, password })
    expect(await atLeader.call(OpCode.create, createBody('/leader'))).toMatchObject({ err: 0 })
    const back = await world.session(follower, { sessionId, password })
    await atLeader.whenClosed()
    expect(await back.call(OpCode.exists, readBody('/leader'))).toMatchObject({ err: 0 })
    expect(await back.call(OpCode.exists, readBody('/old'))).toMatchObject({ err: -101 })
  }))

test('the leader expires the session of a silent client of a follower, but not the session of an active client', () =>
  withEnsemble(async world => {
    const { follower } = await aFollower(world)
    const silent = await world.session(follower, { timeoutMs: 4000 })
    const client = await world.session(follower, { timeoutMs: 4000 })
    expect(await silent.call(OpCode.create, createBody('/silent', 1))).toMatchObject({ err: 0 })
    for (let waited = 0; waited < 8; waited++) {
      await world.sleep(1000)
      await client.call(OpCode.ping, undefined, Xid.ping)
    }
    expect(silent.closed).toBe(true)
    expect(await client.call(OpCode.exists, readBody('/silent'))).toMatchObject({ err: -101 })
  }))

test('a server without a quorum serves only read-only clients, and serves all clients again once it has a quorum', () =>
  withEnsemble(
    async world => {
      const { leader, follower } = await aFollower(world)
      const third = world.sids.find(sid => sid !== leader && sid !== follower) ?? 0
      const client = await world.session(follower)
      expect(await client.call(OpCode.create, createBody('/a'))).toMatchObject({ err: 0 })
      world.kill(leader)
      world.kill(third)
      await world.until('it only reads', 20_000, async () => {
        return (await world.mode(follower)) === 'read-only'
      })
      const reader = await world.session(follower, { readOnly: true })
      expect(reader.readOnly).toBe(true)
      expect(await reader.call(OpCode.exists, readBody('/a'))).toMatchObject({ err: 0 })
      expect(await reader.call(OpCode.create, createBody('/b'))).toMatchObject({ err: -119 })
      world.start(third)
      await world.leader()
      await reader.whenClosed()
      const { sessionId, password } = client
      const back = await world.session(follower, { sessionId, password })
      expect(back.sessionId).toBe(sessionId)
    },
    { config: 'readonlymode.enabled=true' },
  ))
