/**
 * Adapts each recipe to the tests of the common contract. A row builds the recipe below `/app`, and
 * returns those of these functions that apply to it:
 *
 * - `start(options)` starts or acquires it, and `close()` ends it.
 * - `lease()` returns the lease that it holds.
 * - `write(number)` and `read()` change and show its state.
 * - `onError(listener)` exists if it works in the background.
 *
 * The row calls `told` from the recipe's callback. `isView` marks those that follow other writers.
 * `needsNewStart` marks those that do nothing in the background after `start` has failed.
 */
import * as recipes from '../src/index.ts'

const PATH = '/app/it'

function lock(make) {
  return (zk, told) => {
    const ends = new AbortController()
    let lease
    return {
      async start() {
        lease = await make(zk).acquire({ signal: ends.signal })
        await told()
      },
      lease: () => lease.leases?.[0] ?? lease,
      async close() {
        ends.abort()
        await lease?.release()
      },
    }
  }
}

/** A recipe that has no `close`, because it works only during a call, which a signal ends. */
function calls(start, more = {}) {
  const ends = new AbortController()
  return { start: () => start({ signal: ends.signal }), close: () => ends.abort(), ...more }
}

function background(recipe, more) {
  return {
    start: () => recipe.start(),
    close: () => recipe.close(),
    onError: listener => recipe.onError(listener),
    ...more,
  }
}

const view = (recipe, more) => background(recipe, { isView: true, ...more })

function cache(zk, recipe, path, node) {
  return view(recipe, {
    async write(number) {
      await zk
        .setData(path, `${number}`)
        .catch(() => zk.create(path, `${number}`, { parents: true }))
      await recipe.settled()
    },
    read: () => Number(node()?.data),
  })
}

export const LOCKS = {
  InterProcessMutex: zk => new recipes.InterProcessMutex(zk, PATH),
  InterProcessReadWriteLock: zk => new recipes.InterProcessReadWriteLock(zk, PATH).writeLock,
  InterProcessSemaphoreV2: zk => new recipes.InterProcessSemaphoreV2(zk, PATH, 1),
  InterProcessMultiLock: zk => new recipes.InterProcessMultiLock(zk, [PATH, '/app/other']),
}

export const TABLE = {
  ...Object.fromEntries(Object.entries(LOCKS).map(([name, make]) => [name, lock(make)])),
  LeaderLatch(zk, told) {
    const leases = []
    const latch = new recipes.LeaderLatch(zk, PATH, { isLeader: one => leases.push(one) && told() })
    let started
    return background(latch, {
      needsNewStart: true,
      start: () => (started ??= latch.start()).untilLeader(),
      lease: () => leases.at(-1),
    })
  },
  LeaderSelector(zk, told) {
    let lease, onLead
    const selector = new recipes.LeaderSelector(
      zk,
      PATH,
      async given => {
        const aborted = new Promise(resolve => given.signal.addEventListener('abort', resolve))
        lease = given
        onLead()
        await zk.exists('/')
        await told()
        await aborted
      },
      { autoRequeue: true },
    )
    const start = () =>
      new Promise((resolve, reject) => {
        onLead = resolve
        selector.start().onError(reject)
      })
    return background(selector, { start, lease: () => lease })
  },
  PersistentNode(zk) {
    const node = new recipes.PersistentNode(zk, `${PATH}/node`, '0')
    const read = async () => Number(await zk.getText(node.path))
    return background(node, {
      needsNewStart: true,
      write: number => node.setData(`${number}`),
      read,
    })
  },
  GroupMember(zk, onChange, id) {
    const member = new recipes.GroupMember(zk, PATH, id, { data: '0', onChange })
    const read = () => Math.max(...[...member.members.values()].map(Number))
    return view(member, { needsNewStart: true, write: number => member.setData(`${number}`), read })
  },
  ServiceDiscovery(zk, told, id) {
    const discovery = new recipes.ServiceDiscovery(zk, '/app')
    let found
    return view(discovery, {
      needsNewStart: true,
      start: async () => (found = await discovery.find('it', told)),
      write: payload => discovery.register({ name: 'it', id, payload }),
      read: () => Math.max(...found.instances.map(({ payload }) => payload)),
    })
  },
  LiveConfiguration(zk, onChange) {
    const live = new recipes.LiveConfiguration(zk, PATH, { initial: 0, onChange })
    return view(live, { write: number => live.set(number), read: () => live.value })
  },
  SharedValue(zk, told) {
    const shared = new recipes.SharedValue(zk, PATH, '0', told)
    return view(shared, { write: to => shared.setValue(`${to}`), read: () => Number(shared.value) })
  },
  SharedCount(zk, told) {
    const shared = new recipes.SharedCount(zk, PATH, 0, told)
    return view(shared, {
      write: to => shared.trySetCount(shared.versioned, to),
      read: () => shared.count,
    })
  },
  NodeCache(zk, told) {
    const one = new recipes.NodeCache(zk, PATH, told)
    return cache(zk, one, PATH, () => one.node)
  },
  PathChildrenCache(zk, told) {
    const one = new recipes.PathChildrenCache(zk, PATH, told)
    return cache(zk, one, `${PATH}/a`, () => one.children.get('a'))
  },
  TreeCache(zk, onChange) {
    const one = new recipes.TreeCache(zk, PATH, { onChange })
    return cache(zk, one, `${PATH}/a/b`, () => one.get(`${PATH}/a/b`))
  },
  DistributedAtomicLong(zk) {
    const counter = new recipes.DistributedAtomicLong(zk, PATH)
    const read = async () => Number(await counter.get())
    return calls(options => counter.increment(options), { write: to => counter.set(to), read })
  },
  SimpleDistributedQueue(zk) {
    const queue = new recipes.SimpleDistributedQueue(zk, PATH)
    const start = options => Promise.all([queue.take(options), queue.offer('0', options)])
    const read = async () => Number((await queue.poll()).data)
    return calls(start, { write: number => queue.offer(`${number}`), read })
  },
  DistributedBarrier(zk) {
    const barrier = new recipes.DistributedBarrier(zk, `${PATH}/barrier`)
    return calls(async options => {
      await barrier.setBarrier(options)
      await Promise.all([barrier.waitOnBarrier(options), barrier.removeBarrier(options)])
    })
  },
  DistributedDoubleBarrier(zk) {
    const members = [1, 2].map(() => new recipes.DistributedDoubleBarrier(zk, PATH, 2))
    return calls(async options => {
      await Promise.all(members.map(member => member.enter(options)))
      await Promise.all(members.map(member => member.leave(options)))
    })
  },
}

const started = async recipe => (await recipe.start(), recipe)

/**
 * Every call of a recipe that takes options. A row prepares the recipe, and returns the call. Calls
 * that wait for another program are prepared so that they need not wait.
 */
export const CALLS = {
  ...Object.fromEntries(
    Object.entries(LOCKS).map(([name, make]) => [
      `${name}.acquire`,
      zk => options => make(zk).acquire(options),
    ]),
  ),
  'LeaderLatch.untilLeader': zk => options =>
    new recipes.LeaderLatch(zk, PATH).start().untilLeader(options),
  async 'LeaderLatch.participants'(zk) {
    const latch = new recipes.LeaderLatch(zk, PATH).start()
    await latch.untilLeader()
    return options => latch.participants(options)
  },
  'LeaderSelector.participants': zk => options =>
    new recipes.LeaderSelector(zk, PATH, () => {}).participants(options),
  'PersistentNode.start': zk => options => new recipes.PersistentNode(zk, PATH, '0').start(options),
  async 'PersistentNode.setData'(zk) {
    const node = await started(new recipes.PersistentNode(zk, PATH, '0'))
    return options => node.setData('1', options)
  },
  'GroupMember.start': zk => options => new recipes.GroupMember(zk, PATH, 'a').start(options),
  async 'GroupMember.setData'(zk) {
    const member = await started(new recipes.GroupMember(zk, PATH, 'a'))
    return options => member.setData('1', options)
  },
  'ServiceDiscovery.register': zk => options =>
    new recipes.ServiceDiscovery(zk, PATH).register({ name: 'web' }, options),
  'ServiceDiscovery.find': zk => options =>
    new recipes.ServiceDiscovery(zk, PATH).find('web', undefined, options),
  'ServiceDiscovery.names': zk => options => new recipes.ServiceDiscovery(zk, PATH).names(options),
  async 'LiveConfiguration.set'(zk) {
    const live = await started(new recipes.LiveConfiguration(zk, PATH, { initial: 0 }))
    return options => live.set(1, options)
  },
  'SharedValue.start': zk => options => new recipes.SharedValue(zk, PATH, '0').start(options),
  async 'SharedValue.setValue'(zk) {
    const shared = await started(new recipes.SharedValue(zk, PATH, '0'))
    return options => shared.setValue('1', options)
  },
  async 'SharedCount.trySetCount'(zk) {
    const shared = await started(new recipes.SharedCount(zk, PATH, 0))
    return options => shared.trySetCount(shared.versioned, 1, options)
  },
  ...Object.fromEntries(
    [recipes.NodeCache, recipes.PathChildrenCache, recipes.TreeCache].map(Cache => [
      `${Cache.name}.start`,
      zk => options => new Cache(zk, PATH).start(options),
    ]),
  ),
  'DistributedAtomicLong.increment': zk => options =>
    new recipes.DistributedAtomicLong(zk, PATH).increment(options),
  ...Object.fromEntries(
    ['take', 'poll', 'peek', 'offer'].map(method => [
      `SimpleDistributedQueue.${method}`,
      async zk => {
        const queue = new recipes.SimpleDistributedQueue(zk, PATH)
        await queue.offer('0')
        return options => (method === 'offer' ? queue.offer('1', options) : queue[method](options))
      },
    ]),
  ),
  ...Object.fromEntries(
    ['setBarrier', 'removeBarrier', 'waitOnBarrier'].map(method => [
      `DistributedBarrier.${method}`,
      async zk => {
        const barrier = new recipes.DistributedBarrier(zk, PATH)
        if (method === 'removeBarrier') await barrier.setBarrier()
        return options => barrier[method](options)
      },
    ]),
  ),
  'DistributedDoubleBarrier.enter': zk => options =>
    new recipes.DistributedDoubleBarrier(zk, PATH, 1).enter(options),
  async 'DistributedDoubleBarrier.leave'(zk) {
    const barrier = new recipes.DistributedDoubleBarrier(zk, PATH, 1)
    await barrier.enter()
    return options => barrier.leave(options)
  },
}
