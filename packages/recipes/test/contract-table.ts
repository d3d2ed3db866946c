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
    const selector = new recipes.LeaderSelector(zk, PATH, async given => {
      const aborted = new Promise(resolve => given.signal.addEventListener('abort', resolve))
      lease = given
      onLead()
      await zk.exists('/')
      await told()
      await aborted
    })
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
