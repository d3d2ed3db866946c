import { watchFirstConnection, ZooKeeper } from '@baton/client'
import { expect, test, vi } from 'vitest'
import { World } from '../test/world.ts'
import {
  GroupMember,
  InterProcessMutex,
  InterProcessReadWriteLock,
  InterProcessSemaphoreV2,
  LeaderLatch,
  LeaderSelector,
  LiveConfiguration,
  NodeCache,
  PathChildrenCache,
  PersistentNode,
  ServiceDiscovery,
  SharedCount,
  SharedValue,
  TreeCache,
} from './index.ts'
import * as recipes from './index.ts'

/** Each recipe with its constructor arguments between the path and the options. */
const RECIPES = [
  [InterProcessMutex],
  [InterProcessReadWriteLock],
  [InterProcessSemaphoreV2, 1],
  [LeaderLatch],
  [LeaderSelector, () => {}],
  [PersistentNode, null],
  [GroupMember, 'me'],
  [TreeCache],
  [LiveConfiguration],
]

test('a recipe rejects an unknown option and names it in the error', async () => {
  const world = new World()
  const wrong = { timeout: 500 }
  world.run('a', async zk => {
    for (const [Recipe, ...between] of RECIPES) {
      expect(() => new Recipe(zk, '/a', ...between, wrong)).toThrow(
        `${Recipe.name} /a: there is no option "timeout"; expected one of: `,
      )
    }
    expect(() => new NodeCache(zk, '/a', wrong)).toThrow('expected a function')
    const asked = new InterProcessMutex(zk, '/a').acquire(wrong)
    await expect(asked).rejects.toThrow('acquire /a: there is no option "timeout"')
    const registered = new ServiceDiscovery(zk, '/s').register({ name: 'search', host: '10.0.0.7' })
    await expect(registered).rejects.toThrow('the instance of search: there is no option "host"')
  })
  await world.end()
})

test('while no server answers, starting a recipe rejects when timeoutMs passes or its signal aborts', async () => {
  const world = new World()
  world.run('a', async zk => {
    world.killServers(['zk'])
    const calls = [
      options => new TreeCache(zk, '/a').start(options),
      options => new NodeCache(zk, '/a').start(options),
      options => new PathChildrenCache(zk, '/a').start(options),
      options => new LiveConfiguration(zk, '/a', { initial: 1 }).start(options),
      options => new SharedValue(zk, '/a', null).start(options),
      options => new SharedCount(zk, '/a', 1).start(options),
      options => new ServiceDiscovery(zk, '/s').find('search', undefined, options),
    ]
    for (const call of calls) {
      await expect(call({ timeoutMs: 50 })).rejects.toMatchObject({ codeName: 'requestTimeout' })
      const signal = AbortSignal.abort()
      await expect(call({ signal })).rejects.toMatchObject({ name: 'AbortError' })
    }
  })
  await world.end()
})

async function inWorld(program) {
  const world = new World()
  world.run('a', async (zk, wait) => {
    await zk.exists('/')
    const { calls } = vi.spyOn(zk.runtime.logger, 'error').mock
    return program(zk, wait, () => calls.splice(0).map(([, text]) => text))
  })
  await world.end()
}

const CLASSES = Object.entries(recipes).filter(([name]) => !name.endsWith('Error'))

test.each(CLASSES)('%s says that its client is missing', (name, Recipe) => {
  expect(() => new Recipe('/a')).toThrow(`${name}: the first argument is the text "/a"; expected a`)
})

test('a wrong value is named, with its type', () =>
  inWorld(async zk => {
    const { runtime } = zk
    expect(() => new ZooKeeper({ runtime })).toThrow('the connect string is undefined; expected')
    expect(() => new ZooKeeper({ runtime, connectString: 'zk', sessionTimeoutMs: '5000' })).toThrow(
      'sessionTimeoutMs is the text "5000"; expected a number',
    )
    expect(() => new InterProcessSemaphoreV2(zk, '/a', '3')).toThrow('leasesMax is the text "3"')
    expect(() => new recipes.DistributedDoubleBarrier(zk, '/a')).toThrow('memberCount is undefined')
    expect(() => new LeaderLatch(zk)).toThrow('LeaderLatch: the path is undefined')
    const mutex = new InterProcessMutex(zk, '/a')
    await expect(mutex.acquire({ timeoutMs: '5s' })).rejects.toThrow('timeoutMs is the text "5s"')
    const signal = new AbortController()
    await expect(zk.create('/c', null, { signal })).rejects.toThrow('expected an AbortSignal')
    expect(await zk.exists('/c')).toBeUndefined()
    expect(await zk.create('/b/c', null, { parents: true, timeoutMs: '500' })).toBe('/b/c')
  }))

test('a missing chroot is named in a warning, and in the error of a write', () =>
  inWorld(async ({ runtime }, _, logged) => {
    const options = { connectString: 'zk/missing' }
    const zk = new ZooKeeper({ ...options, runtime })
    watchFirstConnection(zk, options)
    const text = 'the chroot /missing of the connect string does not exist'
    await expect(zk.create('/a/b', null, { parents: true })).rejects.toThrow(text)
    await expect(new InterProcessMutex(zk, '/a').acquire()).rejects.toThrow(text)
    await expect(zk.getChildren('/')).rejects.toThrow(text)
    await expect(zk.getData('/a')).rejects.toThrow('there is no such znode')
    expect(logged()).toEqual([expect.stringContaining(text)])
    await zk.close()
  }))

test('a program that waits for a recipe is warned only if it does not start that recipe', () =>
  inWorld(async (zk, wait, logged) => {
    const latch = new LeaderLatch(zk, '/a')
    const leading = latch.untilLeader()
    await wait(10)
    await latch.start().untilLeader()
    await leading
    expect(logged()).toEqual([])
    void Promise.allSettled([new LeaderLatch(zk, '/b').untilLeader()])
    await Promise.allSettled([new PersistentNode(zk, '/c', '').untilThere({ timeoutMs: 5 })])
    await wait(1)
    await new NodeCache(zk, '/d').settled()
    await wait(1_000)
    const waitedFor = logged().map(
      text => /waits for (.*), but has not called its start/.exec(text)[1],
    )
    expect(waitedFor).toEqual(['PersistentNode /c', 'the cache of /d', 'LeaderLatch /b'])
  }))

test('a call that times out says why its client has never connected', () =>
  inWorld(async ({ runtime }) => {
    const zk = new ZooKeeper({ runtime, connectString: 'zk:2999' })
    await expect(new InterProcessMutex(zk, '/a').acquire({ timeoutMs: 100 })).rejects.toThrow(
      /has never been connected \(zk:2999: .*refused/i,
    )
    await zk.close()
  }))

test('addAuth says whether the session may still get its credentials', () =>
  inWorld(async ({ runtime }) => {
    const zk = new ZooKeeper({ runtime, connectString: 'zk' })
    const add = (user, options) => zk.addAuth('digest', Buffer.from(`${user}:secret`), options)
    await expect(add('late', { timeoutMs: 0 })).rejects.toMatchObject({ mayHaveHappened: true })
    const signal = AbortSignal.abort()
    await expect(add('never', { signal })).rejects.toMatchObject({ mayHaveHappened: false })
    const users = (await zk.whoAmI()).filter(({ authScheme }) => authScheme === 'digest')
    expect(users.map(({ user }) => user)).toEqual(['late'])
    await zk.close()
  }))

test('credentials may be text, and invalid ones are not kept', () =>
  inWorld(async ({ runtime }) => {
    const options = { runtime, connectString: 'zk' }
    expect(() => new ZooKeeper({ ...options, auth: [{ scheme: 'digest' }] })).toThrow('credentials')
    const zk = new ZooKeeper({ ...options, auth: [{ scheme: 'digest', auth: 'a:secret' }] })
    await expect(zk.addAuth('b:secret')).rejects.toMatchObject({ codeName: 'badArguments' })
    await zk.addAuth('digest', 'c:secret')
    const users = (await zk.whoAmI()).filter(({ authScheme }) => authScheme === 'digest')
    expect(users.map(({ user }) => user).toSorted()).toEqual(['a', 'c'])
    await zk.close()
  }))

test('a call that can never work says what is wrong', () =>
  inWorld(async zk => {
    const discovery = new recipes.ServiceDiscovery(zk, '/d')
    const closed = new LeaderLatch(zk, '/l', { id: 5 }).start()
    await closed.close()
    const mistakes = [
      [() => zk.onState('expired', () => {}), 'the listener is the text "expired"'],
      [() => zk.addWatch('/a', () => {}), "a mode such as 'persistent', and a function"],
      [() => discovery.register({ port: 1 }), 'the name of a service is undefined'],
      [() => discovery.find({ name: 'web' }), 'the name of a service is an object'],
      [() => new recipes.InterProcessMultiLock(zk, ['/a', '/a']), '/a is named twice'],
      [() => new InterProcessMutex(zk, '/a').run(), 'the first argument of run is of type undef'],
      [() => new LeaderSelector(zk, '/a', {}), 'LeaderSelector /a: the third argument is of'],
      [() => new LiveConfiguration(zk, '/a'), 'expected the options { initial }'],
      [() => new LiveConfiguration(zk, '/a', { initial: 1 }).set(), 'JSON cannot hold'],
      [() => closed.start(), 'LeaderLatch /l was closed'],
    ]
    for (const [call, text] of mistakes) await expect(async () => call()).rejects.toThrow(text)
  }))

test('a wrong argument of unregister and a wrong parse function are logged', () =>
  inWorld(async (zk, _, logged) => {
    await new recipes.ServiceDiscovery(zk, '/d').unregister('an ID')
    expect(logged()).toEqual([expect.stringContaining('expected { name, id }')])
    for (const parse of [() => {}, () => Promise.reject(new Error('invalid'))]) {
      await new LiveConfiguration(zk, '/c', { initial: 1, parse }).set(2)
      expect(logged()).toContainEqual(expect.stringContaining('must return the valid value'))
    }
  }))

test('a configuration may begin with a byte order mark', () =>
  inWorld(async zk => {
    await zk.create('/c', '\uFEFF2')
    const live = new LiveConfiguration(zk, '/c', { initial: 1 })
    await live.start()
    expect(live.value).toBe(2)
  }))

test('a recursive deletion that times out halfway says that it may have happened', () =>
  inWorld(async zk => {
    await zk.create('/a/b/c', null, { parents: true })
    const abort = new AbortController()
    await zk.exists('/a/b/c', () => abort.abort())
    const options = { signal: abort.signal }
    await expect(zk.deleteRecursive('/a', options)).rejects.toMatchObject({ mayHaveHappened: true })
    await expect(zk.delete('/a/b', options)).rejects.toMatchObject({ mayHaveHappened: false })
    expect(await zk.exists('/a/b')).toBeDefined()
  }))
