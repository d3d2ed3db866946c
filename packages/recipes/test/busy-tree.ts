import { expect } from 'vitest'
import { TreeCache } from '../src/index.ts'
import { keepTrying } from '../src/keep-trying.ts'
import { SESSION_TIMEOUT_MS, World } from './world.ts'

/** Makes random changes below `/t`: creates, updates, deletes and quick re-creations. */
async function changeTree(zk, wait, random, count) {
  const names = ['a', 'b', 'c']
  const sample = depth => {
    const parts = Array.from({ length: 1 + random.int(depth) }, () => random.pick(names))
    return `/t/${parts.join('/')}`
  }
  const quietly = asked => asked.catch(() => {})
  await quietly(zk.create('/t', Buffer.from('root')))
  for (let at = 0; at < count; at += 1) {
    const path = sample(3)
    const data = Buffer.from(`${at}`)
    const kind = random.int(10)
    if (kind < 5) void quietly(zk.create(path, data))
    else if (kind < 7) void quietly(zk.setData(path, data))
    else if (kind < 9) void quietly(zk.delete(path))
    else void quietly(zk.deleteRecursive(random.chance(0.2) ? '/t' : path))
    if (random.chance(0.1)) void quietly(zk.create('/t', Buffer.from(`root ${at}`)))
    if (random.chance(0.5)) await wait(random.int(30))
  }
  for (let isDone = false; !isDone;)
    isDone = await zk.sync('/').then(
      () => true,
      () => false,
    )
}

/** Reads the actual tree from the server, down to `depthMax`, as a map from path to data. */
async function readTree(zk, path, depthMax) {
  const found = {}
  const visit = async (at, depth) => {
    const { data } = await zk.getData(at)
    found[at] = String(data)
    if (depth === depthMax) return
    for (const name of (await zk.getChildren(at)).children) await visit(`${at}/${name}`, depth + 1)
  }
  if ((await zk.exists(path)) !== undefined) await visit(path, 0)
  return found
}
/**
 * Returns a cache listener that applies each event to the map `believed`. The map then shows the
 * tree as a program would know it from the events alone.
 */
function heard(believed) {
  return ({ type, node, previous }) => {
    expect(believed.has(node.path)).toBe(type !== 'created')
    if (type === 'changed') expect(String(previous.data)).toBe(believed.get(node.path))
    if (type === 'deleted') believed.delete(node.path)
    else believed.set(node.path, String(node.data))
  }
}

export const OUTAGES = {
  'no outage': () => {},
  'links that break': world => {
    for (const atMs of [300, 500, 900]) {
      world.sim.schedule(atMs, () => world.sim.network.reset('reader', 'zk'))
    }
  },
  'an outage longer than the session': world => {
    world.sim.schedule(300, () => world.sim.network.cut('reader', 'zk'))
    world.sim.schedule(300 + 3 * SESSION_TIMEOUT_MS, () => world.sim.network.healAll())
  },
  'a server that restarts': world => world.sim.schedule(300, () => world.restartServer(2_000)),
}

/**
 * Makes random changes to a tree of znodes while a `TreeCache` suffers the given outage. Then
 * checks that the cache has the same content as the server.
 */
export async function cacheThrough(outage, { depthMax, seed }) {
  const world = new World(seed)
  const random = world.sim.random.fork('tree')
  let isOver = false
  world.run('writer', async (zk, wait) => {
    await changeTree(zk, wait, random, 120)
    isOver = true
  })
  world.run('reader', async (zk, wait) => {
    const believed = new Map()
    const cache = new TreeCache(zk, '/t', { depthMax, onChange: heard(believed) })
    await cache.start()
    while (!isOver) await wait(100)
    await wait(4 * SESSION_TIMEOUT_MS)
    await keepTrying(zk, () => zk.sync('/'))
    await cache.settled()
    const entries = [...cache.entries()].map(([path, { data }]) => [path, String(data)])
    expect(Object.fromEntries(entries)).toEqual(await readTree(zk, '/t', depthMax))
    expect(Object.fromEntries(believed)).toEqual(Object.fromEntries(entries))
    cache.close()
  })
  OUTAGES[outage](world)
  await world.end()
}
