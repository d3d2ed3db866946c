import * as jute from '@baton/jute'
import { AddWatchMode, encode, EventType, OpCode } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { DataTree } from '../core/tree/data-tree.ts'
import { settled, taken } from '../../test/support/held-client.ts'
import {
  createRecord,
  readBody,
  withServing,
  type ServingWorld,
} from '../../test/support/serving-world.ts'

test('a watch that a client restores after reconnecting reports no missed change of a znode that the client may not read', () =>
  withServing(async world => {
    const { client } = await settled(world)
    const since = world.server.tree.lastProcessedZxid
    const acl = [{ perms: 31, id: { scheme: 'digest', id: 'bob:x' } }]
    world.elsewhere(OpCode.create, { ...createRecord('/secret'), acl })
    const body = encode(jute.SetWatches, {
      relativeZxid: since,
      dataWatches: ['/secret'],
      existWatches: ['/secret'],
      childWatches: ['/secret'],
    })
    client.send(OpCode.setWatches, body, -8)
    expect(await taken(world, client)).toEqual(['-8:0'])
  }))

describe('watches during an election', () => {
  test('watch events for changes during an election are sent before the replies to requests that waited', () =>
    withServing(async world => {
      const { client } = await settled(world)
      client.send(OpCode.exists, readBody('/a', true), 1)
      client.send(OpCode.getChildren, readBody('/', true), 2)
      expect(await taken(world, client)).toEqual(['1:-101', '2:0'])
      world.server.suspend('the leader is gone')
      client.send(OpCode.exists, readBody('/a'), 3)
      await world.sleep(100)
      world.elsewhere(OpCode.create, createRecord('/a'))
      expect(await taken(world, client)).toEqual([])
      const next = world.follow()
      expect(next.revalidated).toEqual([client.sessionId])
      const { nodeCreated, nodeChildrenChanged } = EventType
      const events = [`event ${nodeCreated} /a`, `event ${nodeChildrenChanged} /`]
      expect(await taken(world, client)).toEqual([...events, '3:0'])
    }))

  test('after a snapshot transfer, the watches on changed znodes fire, as they do after a reconnect', () =>
    withServing(async world => {
      const { client } = await settled(world)
      for (const path of ['/gone', '/same', '/set']) {
        world.elsewhere(OpCode.create, createRecord(path))
      }
      let xid = 0
      for (const path of ['/gone', '/same', '/set']) {
        client.send(OpCode.getData, readBody(path, true), ++xid)
        client.send(OpCode.getChildren, readBody(path, true), ++xid)
      }
      for (const path of ['/come', '/never'])
        client.send(OpCode.exists, readBody(path, true), ++xid)
      expect(await taken(world, client)).toHaveLength(8)
      world.server.suspend('the leader is gone')
      const sessions = world.server.sessions.timeouts()
      world.server.replaceState(laterTree(world), sessions)
      expect(world.server.tree.watchCount).toBe(3)
      world.follow()
      const { nodeDeleted, nodeDataChanged, nodeCreated, nodeChildrenChanged } = EventType
      expect(await taken(world, client)).toEqual([
        `event ${nodeDeleted} /gone`,
        `event ${nodeDataChanged} /set`,
        `event ${nodeCreated} /come`,
        `event ${nodeChildrenChanged} /set`,
        // A snapshot does not show whether the client has moved to another server.
        'closed',
      ])
    }))

  test('a client with a persistent watch is disconnected after a snapshot transfer', () =>
    withServing(async world => {
      const { client } = await settled(world)
      const body = encode(jute.AddWatchRequest, { path: '/', mode: AddWatchMode.persistent })
      client.send(OpCode.addWatch, body, 1)
      expect(await taken(world, client)).toEqual(['1:0'])
      world.server.suspend('the leader is gone')
      world.server.replaceState(laterTree(world), world.server.sessions.timeouts())
      expect(await taken(world, client)).toEqual(['closed'])
      expect(world.server.tree.watchCount).toBe(0)
    }))

  test("a client is disconnected if the leader's snapshot lacks its session or is older than the last zxid that the client saw", () =>
    withServing(async world => {
      const { client } = await settled(world)
      world.server.suspend('the leader is gone')
      const tree = laterTree(world)
      world.server.replaceState(tree, new Map([[5n, 4000]]))
      expect(await taken(world, client)).toEqual(['closed'])
      expect([...world.server.sessions.timeouts()]).toEqual([[5n, 4000]])
      world.follow({ auto: true })
      const other = await world.session()
      world.server.suspend('the leader is gone')
      const older = new DataTree()
      world.server.replaceState(older, world.server.sessions.timeouts())
      expect(await taken(world, other)).toEqual(['closed'])
    }))
})

/** Returns a later tree: `/gone` is deleted, `/same` unchanged, `/set` modified, `/come` new. */
function laterTree(world: ServingWorld): DataTree {
  const tree = new DataTree()
  const old = world.server.tree.get('/same')
  const since = world.server.tree.lastProcessedZxid
  const acl = jute.OPEN_ACL_UNSAFE
  const make = (path: string, zxid: number): void => {
    const header = { clientId: 1n, cxid: 1, zxid, time: 0, type: OpCode.create }
    const body = { path, data: null, acl, ephemeral: false, parentCVersion: -1 }
    tree.processTxn(header, { type: OpCode.create, body })
  }
  make('/same', old?.czxid ?? 1)
  make('/set', since)
  make('/set/child', since + 1)
  make('/come', since + 3)
  const header = { clientId: 1n, cxid: 1, zxid: since + 4, time: 0, type: OpCode.setData }
  tree.processTxn(header, { type: OpCode.setData, body: { path: '/set', data: null, version: 1 } })
  return tree
}
