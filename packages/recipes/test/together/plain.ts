/** The workloads in which plain calls of the client share znodes with the recipes. */
import { isLoss } from './locks.ts'

/** Resolves with undefined if an outage or the loss of a lock has ended the call. */
function unlessCutOff(calling) {
  return calling.catch(error => {
    const isOutage = ['connectionLoss', 'sessionExpired'].includes(error.codeName)
    if (!isOutage && !isLoss(error)) throw error
  })
}

/** Programs append to a list, without a version, under a lock whose znode is below the list's. */
export function account({ world, random, anyPath, stays, check }) {
  const path = stays(`${anyPath()}/account`)
  const confirmed = []
  let depositCount = 0
  /** One holder is suspended between its read and its write, until its session has ended. */
  const suspendedAt = 2 + random.int(4)

  async function work({ zk, wait, self, repeat, recipes }) {
    const lock = new recipes.InterProcessMutex(zk, `${path}/lock`)
    const deposit = async () => {
      const entry = `${(depositCount += 1)};`
      const [, before] = await Promise.all([zk.sync(path), zk.getText(path)])
      if (entry === `${suspendedAt};`) {
        const { id } = zk.session
        world.sim.schedule(world.sim.now, () => self.stall(1.5 * zk.negotiatedTimeoutMs))
        for (let left = 30; left > 0 && (zk.session?.id ?? id) === id; left -= 1) await wait(100)
      }
      await zk.setData(path, before + entry)
      confirmed.push(entry)
    }
    await repeat(2_000, () => unlessCutOff(lock.run(deposit)))
  }
  async function inspect({ zk }) {
    await zk.sync(path)
    const exists = (await zk.exists(path)) !== undefined
    check('data above a lock stays', exists || confirmed.length === 0)
    if (!exists) return
    const entries = (await zk.getText(path)).split(/(?<=;)/)
    for (const entry of confirmed)
      check('no holder overwrites its successor', entries.includes(entry))
  }
  return { work, inspect }
}

/** An operator has made znodes with a worker below each. Recipes read all, and write to one. */
export function workers({ stays, check }) {
  const DATA = { '/own/read': '1', '/own/blank': '', '/own/written': '1' }
  const before = {}
  const describe = async (zk, path) => {
    const { children, stat } = await zk.getChildren(path)
    return JSON.stringify([children, stat.cversion, path === '/own/written' || stat.version])
  }
  async function prepare({ zk }) {
    for (const [path, data] of Object.entries(DATA)) {
      await zk.create(path, data, { parents: true })
      await zk.create(stays(`${path}/worker`), '')
      before[path] = await describe(zk, path)
    }
  }
  async function work({ zk, repeat, recipes }) {
    await repeat(8_000, async () => {
      for (const path of ['/own/read', '/own/blank']) {
        const shared = new recipes.SharedValue(zk, path, 'seed')
        await shared.start()
        shared.close()
        await new recipes.SimpleDistributedQueue(zk, path).poll()
      }
      await new recipes.LiveConfiguration(zk, '/own/written', { initial: 0 }).set(2)
    })
  }
  async function inspect({ zk }) {
    await zk.sync('/')
    for (const path of Object.keys(DATA))
      check(
        'a recipe changes only what it was asked to',
        (await describe(zk, path)) === before[path],
      )
  }
  return { prepare, work, inspect }
}
