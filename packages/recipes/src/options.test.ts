import { expect, test } from 'vitest'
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
