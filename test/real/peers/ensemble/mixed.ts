import { CreateMode, EventType } from '@baton/client'
import type { WatchedEvent } from '@baton/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import type { Ensemble } from '../../../support/ensemble.ts'
import { Side } from '../server/differential/side.ts'
import { exists, setData } from '../server/differential/operations.ts'
import { clientOf, expectOneTree, startLedBy, treeOf } from './stage.ts'

/**
 * Defines the tests of the guarantees that clients get from an ensemble of Baton and Apache
 * ZooKeeper servers. `word` has one letter for each server: `b` for Baton and `j` for Apache
 * ZooKeeper. `leader` is the id of the first leader.
 */
export function testMixedEnsemble(word: string, leader: number): void {
  const teardown = new Teardown()
  let ensemble: Ensemble

  beforeAll(async () => {
    ensemble = await startLedBy(word, leader, teardown)
    await clientOf(teardown, ensemble).create('/mixed', Buffer.from('root'))
  })

  afterAll(() => teardown.run())

  test('each server has its expected role', async () => {
    const modes = await ensemble.serving()
    const expected = [...word].map((letter, at) => {
      if (at + 1 === leader) return 'leader'
      return letter === letter.toLowerCase() ? 'follower' : 'observer'
    })
    expect(modes).toEqual(expected)
  })

  test('writes through any server give the same tree on all servers', async () => {
    for (const server of ensemble.servers) {
      const client = clientOf(teardown, server)
      const path = `/mixed/by-${server.sid}`
      await client.create(path, Buffer.from('first'))
      for (let version = 0; version < 5; version++) {
        await client.setData(path, Buffer.from(`v${version}`), version)
      }
      await client.create(`${path}/n-`, null, { mode: CreateMode.persistentSequential })
      await client.create(`${path}/e`, Buffer.from('e'), { mode: CreateMode.ephemeral })
      await client.create(`${path}/gone`, null)
      await client.delete(`${path}/gone`)
      await expect(client.create(path, null)).rejects.toMatchObject({ codeName: 'nodeExists' })
      await expect(client.delete(path)).rejects.toMatchObject({ codeName: 'notEmpty' })
    }
    await expectOneTree(teardown, ensemble, '/mixed')
  })

  test('all servers count the same usage for a quota', async () => {
    const client = clientOf(teardown, ensemble)
    const quota = '/zookeeper/quota/mixed-quota'
    await client.create('/mixed-quota', Buffer.from('root'))
    await client.create(quota, null)
    await client.create(`${quota}/zookeeper_limits`, Buffer.from('count=99,bytes=99'))
    await client.create(`${quota}/zookeeper_stats`, Buffer.from('count=0,bytes=0'))
    for (const server of ensemble.servers) {
      const path = `/mixed-quota/by-${server.sid}`
      await clientOf(teardown, server).create(path, Buffer.from('first'))
      await clientOf(teardown, server).setData(path, null)
    }
    await client.delete(`/mixed-quota/by-1`)
    const { data } = await client.getData(`${quota}/zookeeper_stats`)
    expect(String(data)).toBe(`count=${ensemble.servers.length},bytes=4`)
    await expectOneTree(teardown, ensemble, '/zookeeper/quota')
  })

  test('a watch on any server fires for a write through any other', async () => {
    for (const watching of ensemble.servers) {
      for (const writing of ensemble.servers) {
        const path = `/mixed/watch-${watching.sid}-${writing.sid}`
        const watcher = clientOf(teardown, watching)
        const events: WatchedEvent[] = []
        await watcher.exists(path, event => events.push(event))
        await clientOf(teardown, writing).create(path, null)
        await until(`the event of ${path}`, () => events.length > 0)
        expect(events[0]).toMatchObject({ type: EventType.nodeCreated, path })
        await watcher.close()
      }
    }
  })

  test('a session keeps its ephemeral when it moves from server to server', async () => {
    const [first] = ensemble.servers
    if (first === undefined) throw new Error('no server')
    let client = clientOf(teardown, first)
    const path = '/mixed/moving'
    await client.create(path, Buffer.from('m'), { mode: CreateMode.ephemeral })
    const id = client.session?.id
    for (const server of [...ensemble.servers.slice(1), first]) {
      client = clientOf(teardown, server, client.detach())
      await client.setData(path, Buffer.from(`at ${server.sid}`))
      expect((await client.exists(path))?.ephemeralOwner).toBe(id)
    }
    await client.close()
    for (const server of ensemble.servers) {
      const tree = await treeOf(teardown, server, '/mixed')
      expect(Object.keys(tree)).not.toContain(path)
    }
  })

  test('a write on the old connection of a moved session is not applied', async () => {
    const ownSid = word.toLowerCase().indexOf('b') + 1
    const [other] = ensemble.others(ownSid)
    if (other === undefined) throw new Error('too few servers')
    const before = new Side(ensemble.server(ownSid).client.port)
    const old = await before.connect('old', { timeoutMs: 20_000 })
    // The stale write needs an xid that none of the four requests of `moved` has. As in ZooKeeper, a
    // learner that lags takes a txn with the same session and xid for the answer to its own request.
    for (let xid = 1; xid <= 4; xid++) await old.do(exists('/mixed'))
    const moved = clientOf(teardown, other, { id: old.sessionId, password: old.password })
    await moved.setData('/mixed', Buffer.from('moved'))
    expect(await old.do(setData('/mixed', 'stale'))).toBeUndefined()
    before.end()
    await moved.sync('/mixed')
    expect(Buffer.from((await moved.getData('/mixed')).data ?? []).toString()).toBe('moved')
    await moved.close()
  })

  test('when the leader is killed, the other servers elect a new one, and the old leader rejoins as a follower', async () => {
    const client = clientOf(teardown, ensemble)
    await client.create('/mixed/lives', null, { mode: CreateMode.ephemeral })
    const id = client.session?.id
    await ensemble.server(leader).kill()
    await until('a write after the leader died', () => wrote(client.setData('/mixed/lives', null)))
    ensemble.server(leader).start()
    const [mode] = await ensemble.serving([ensemble.server(leader)])
    expect(mode).toBe('follower')
    expect(client.state).toBe('connected')
    expect(client.session?.id).toBe(id)
    await expectOneTree(teardown, ensemble, '/mixed')
  })
}

/**
 * Returns true if the write succeeded. A failure is not an error here, because the write may have
 * been sent to the leader that the test has just killed.
 */
function wrote(write: Promise<unknown>): Promise<boolean> {
  return write.then(
    () => true,
    () => false,
  )
}
