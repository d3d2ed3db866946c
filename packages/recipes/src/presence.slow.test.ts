/** Tests for PersistentNode, GroupMember and ServiceDiscovery. */
import { Perms } from '@baton/client'
import { expect, test } from 'vitest'
import { cutting, SESSION_TIMEOUT_MS, World } from '../test/world.ts'
import { GroupMember, LeaderLatch, PersistentNode, ServiceDiscovery } from './index.ts'

const text = data => data && String(data)

test('after the server loses its data, all group members rejoin and exactly one leader is elected', async () => {
  const world = new World()
  const leaders = new Set()
  const member = name => async (zk, wait) => {
    const latch = new LeaderLatch(zk, '/master', {
      id: name,
      isLeader: () => leaders.add(name),
      notLeader: () => leaders.delete(name),
    })
    latch.start()
    const group = new GroupMember(zk, '/group', name)
    await group.start()
    // Raise the zxid, so that the empty server will be behind what this client has seen.
    for (let n = 0; n < 50; n += 1) await zk.setData(`/group/${name}`, null)
    await wait(10 * SESSION_TIMEOUT_MS)
    expect([...group.members.keys()].toSorted()).toEqual(['a', 'b'])
    expect(leaders.size).toBe(1)
    await wait(SESSION_TIMEOUT_MS)
    await latch.close()
    await group.close()
  }
  world.run('a', member('a'))
  world.run('b', member('b'))
  world.sim.schedule(5_000, () => world.loseData())
  await world.end()
})

test('a PersistentNode has its znode with the latest data again after a deletion, a session expiry or a disconnect', async () => {
  for (const nth of [1, 2, 3, 4]) {
    const world = new World(nth)
    const keep = async (zk, wait) => {
      const node = new PersistentNode(zk, '/there/me', Buffer.from('1'))
      await node.start()
      await node.setData(Buffer.from('2'))
      await wait(60_000)
      await node.close()
      expect(await zk.exists('/there/me')).toBeUndefined()
    }
    world.run('a', keep, { network: cutting(nth + 1, nth % 2 === 0 ? 'after' : 'before') })
    world.run('b', async (zk, wait) => {
      const look = async () => {
        await wait(1_000)
        return text((await zk.getData('/there/me')).data)
      }
      expect(await look()).toBe('2')
      await zk.delete('/there/me')
      expect(await look()).toBe('2')
      world.sim.network.cut('a', 'zk')
      await wait(2 * SESSION_TIMEOUT_MS)
      expect(await zk.exists('/there/me')).toBeUndefined()
      world.sim.network.healAll()
      await wait(SESSION_TIMEOUT_MS)
      expect(await look()).toBe('2')
    })
    await world.end()
    expect(await world.tree()).toEqual(['/there'])
  }
})

test('if setData is called while a PersistentNode is creating its parent znodes, the znode gets the new data', async () => {
  const world = new World()
  world.run('a', async zk => {
    const node = new PersistentNode(zk, '/not/yet/there', Buffer.from('1'))
    const starting = node.start()
    await node.setData(Buffer.from('2'))
    await starting
    expect(text((await zk.getData('/not/yet/there')).data)).toBe('2')
    await node.close()
  })
  await world.end()
})

test("after a program restarts, its PersistentNode recreates the znode when the program's previous session expires", async () => {
  const world = new World()
  const keep = async (zk, wait) => {
    const node = new PersistentNode(zk, '/me', null)
    await node.start()
    await wait(30_000)
    expect((await zk.exists('/me')).ephemeralOwner).toBe(zk.session.id)
    await node.close()
  }
  const first = world.run('a', keep)
  world.sim.schedule(500, () => first.kill())
  world.sim.schedule(600, () => world.run('a', keep))
  await world.sim.runFor(1_000)
  await world.end()
  expect(await world.tree()).toEqual([])
})

test("a group's member list drops members that leave or die", async () => {
  const world = new World()
  const seen = []
  const member = stay => async (zk, wait, self) => {
    const data = Buffer.from(`data of ${self.name}`)
    const group = new GroupMember(zk, '/group', self.name, { data })
    await group.start()
    await wait(stay)
    await group.close()
  }
  world.run('a', async (zk, wait) => {
    const onChange = members => seen.push([...members.keys()].toSorted().join(''))
    const group = new GroupMember(zk, '/group', 'a', { onChange })
    await group.start()
    await wait(1_000)
    expect(text(group.members.get('b'))).toBe('data of b')
    await wait(20_000)
    expect([...group.members.keys()]).toEqual(['a'])
    await group.close()
  })
  world.run('b', member(3_000))
  const dying = world.run('c', member(60_000))
  world.sim.schedule(6_000, () => dying.kill())
  await world.end()
  expect([...new Set(seen)].slice(-3)).toEqual(['abc', 'ac', 'a'])
})

test('GroupMember and LeaderLatch report invalid data, IDs and paths instead of waiting forever', async () => {
  const world = new World()
  world.run('a', async zk => {
    const member = new GroupMember(zk, '/group', 'a', { data: 7 })
    await expect(member.start()).rejects.toThrow('give bytes, null, or text')
    expect(() => new GroupMember(zk, '/group', 'host/1')).toThrow('must not contain a slash')
    const latch = new LeaderLatch(zk, 'no/path').start()
    await expect(latch.untilLeader()).rejects.toThrow('does not begin with /')
    await expect(latch.untilLeader()).rejects.toThrow('does not begin with /')
    await Promise.all([member.close(), latch.close()])
  })
  await world.end()
})

test("ServiceDiscovery writes and reads instances in Curator's JSON format", async () => {
  const world = new World()
  world.run('a', async zk => {
    const discovery = new ServiceDiscovery(zk, '/services')
    await discovery.register({ name: 'web', id: 'ours', payload: ['a', 'b'] })
    const { data } = await zk.getData('/services/web/ours')
    expect(JSON.parse(text(data)).payload).toEqual(['java.util.ArrayList', ['a', 'b']])
    const byJava = { name: 'web', id: 'java', payload: ['java.lang.Long', 5], enabled: false }
    await zk.create('/services/web/java', Buffer.from(JSON.stringify(byJava)))
    const found = await discovery.find('web')
    const payloads = found.instances.map(({ id, payload }) => [id, payload])
    expect(Object.fromEntries(payloads)).toEqual({ ours: ['a', 'b'], java: 5 })
    expect([found.next().id, found.next().id]).toEqual(['ours', 'ours'])
    found.close()
    await discovery.close()
  })
  await world.end()
})

test('a service instance can be registered again after its registration failed', async () => {
  const world = new World()
  world.run('a', async zk => {
    const mayAll = perms => zk.setACL('/', [{ perms, id: { scheme: 'world', id: 'anyone' } }])
    const discovery = new ServiceDiscovery(zk, '/services')
    const web = { name: 'web', id: 'one' }
    await mayAll(Perms.read | Perms.admin)
    await expect(discovery.register(web)).rejects.toMatchObject({ codeName: 'noAuth' })
    await mayAll(Perms.all)
    await discovery.register(web)
    expect(await zk.exists('/services/web/one')).toBeDefined()
    await discovery.close()
  })
  await world.end()
})

test('ServiceDiscovery finds instances by service name, and picks them in round-robin order', async () => {
  const world = new World()
  const errors = []
  world.sim.onLog = line => line.level === 'error' && errors.push(line.message.split('\n')[0])
  world.run('a', async (zk, wait) => {
    const discovery = new ServiceDiscovery(zk, '/services')
    const web = { name: 'web', address: '10.0.0.1', port: 80, payload: { zone: 'x' } }
    const id = await discovery.register(web)
    await discovery.register({ name: 'web', id: 'second', port: 81 })
    expect(await discovery.names()).toEqual(['web'])
    const told = []
    const found = await discovery.find('web', instances => told.push(instances.length))
    expect(found.instances.find(one => one.id === id)).toMatchObject({ ...web, sslPort: null })
    expect(new Set([found.next().port, found.next().port])).toEqual(new Set([80, 81]))
    await discovery.register({ ...web, id, port: 82 })
    await zk.create('/services/web/broken', Buffer.from('{'))
    await wait(50)
    expect(found.instances.map(one => one.port).toSorted()).toEqual([81, 82])
    await discovery.unregister({ name: 'web', id })
    await discovery.close()
    await wait(50)
    expect(found.next()).toBeUndefined()
    expect(told.at(-1)).toBe(0)
    found.close()
  })
  await world.end()
  expect(errors[0]).toContain(
    'reading the service instance /services/web/broken failed: SyntaxError',
  )
})
