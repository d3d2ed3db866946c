/** The workloads of the recipes that store data. A lock is used on or below each one's path. */

/** Resolves with undefined if the outcome of a write is unknown. */
function unlessUnknown(writing) {
  return writing.catch(error => {
    if (!error.mayHaveHappened) throw error
  })
}

/** Returns a function that runs a write, at random under a lock on or below `path`. */
function lockingAround(random, path) {
  const lockPath = random.pick([path, `${path}/lock`])
  return async ({ zk, recipes }, write) => {
    if (random.chance(0.3)) return write()
    const lease = await new recipes.InterProcessMutex(zk, lockPath).acquire()
    return write().finally(() => lease.release())
  }
}

export function counter({ random, dataPath, check }) {
  const path = dataPath()
  const locked = lockingAround(random, path)
  const issued = []
  let triedCount = 0
  async function work(program) {
    const numbers = new program.recipes.DistributedAtomicLong(program.zk, path)
    await program.repeat(4_000, async () => {
      triedCount += 1
      const counted = await locked(program, () => unlessUnknown(numbers.increment()))
      if (counted === undefined) return
      check('a counter issues no number twice', !issued.includes(counted.after))
      issued.push(counted.after)
    })
  }
  async function inspect({ zk, recipes }) {
    const value = await new recipes.DistributedAtomicLong(zk, path).get()
    check('a counter keeps each change once', issued.length <= value && value <= triedCount)
  }
  return { work, inspect }
}

export function sharedCount({ random, dataPath, check }) {
  const path = dataPath()
  const locked = lockingAround(random, path)
  const SEED = 100
  const written = []
  /** Returns NaN if the znode holds no count. */
  const countOf = shared => {
    try {
      return shared.count
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      return Number.NaN
    }
  }
  async function work(program) {
    const shared = new program.recipes.SharedCount(program.zk, path, SEED)
    await program.wait(random.int(2_000))
    await locked(program, () => shared.start())
    await program.repeat(4_000, async () => {
      check('a shared count has its seed or a later value', countOf(shared) >= SEED)
      if (Number.isNaN(countOf(shared))) return
      const seen = shared.versioned
      if (!(await locked(program, () => unlessUnknown(shared.trySetCount(seen, seen.value + 1)))))
        return
      check('trySet replaces only the value that was seen', !written.includes(seen.value + 1))
      check('a started recipe shows its own write', countOf(shared) > seen.value)
      written.push(seen.value + 1)
    })
    shared.close()
  }
  async function inspect({ zk, recipes }) {
    const shared = new recipes.SharedCount(zk, path, written.length > 0 ? 0 : SEED)
    await shared.start()
    check('a shared count keeps its value', countOf(shared) >= SEED + written.length)
    shared.close()
  }
  return { work, inspect }
}

export function configuration({ random, dataPath, check }) {
  const path = dataPath()
  const locked = lockingAround(random, path)
  let confirmed = 0
  async function work(program) {
    const live = new program.recipes.LiveConfiguration(program.zk, path, { initial: 0 })
    let newest = 0
    live.onChange(value => {
      check('a configuration never goes back', value >= newest)
      newest = value
    })
    await live.start()
    await program.repeat(4_000, async () => {
      if (program.host !== 'p1') return
      await locked(program, () => live.set(confirmed + 1))
      confirmed += 1
    })
    live.close()
  }
  async function inspect({ zk, recipes }) {
    const live = new recipes.LiveConfiguration(zk, path, { initial: 0 })
    await live.start()
    check('a configuration keeps its value', live.value === confirmed)
    live.close()
  }
  return { work, inspect }
}

/** After each first read of an item, the next requests arrive late, and their replies never. */
function delayDeletions({ sim }, zk, host, servers) {
  const { network } = sim
  const read = zk.getData.bind(zk)
  let isDelaying = false
  const steps = [
    [0, server => network.cut(host, server, { oneWay: true })],
    [1_000, server => (network.heal(host, server), network.cut(server, host, { oneWay: true }))],
    [1_100, server => (network.reset(host, server), network.heal(host, server))],
    [1_500, () => (isDelaying = false)],
  ]
  zk.getData = async (...args) => {
    const found = await read(...args)
    if (isDelaying) return found
    isDelaying = true
    for (const [ms, step] of steps) sim.schedule(sim.now + ms, () => servers.forEach(step))
    return found
  }
}

export function queue({
  world,
  servers,
  random,
  libraryOf,
  isBusy,
  dataPath,
  anyPath,
  stores,
  check,
}) {
  const path = random.chance(0.3) ? dataPath() : stores(`${anyPath()}/jobs`)
  const [offered, taken] = [[], new Set()]
  let itemCount = 0
  const itemIn = ({ data }) => Number(String(data).split(' ')[1])
  world.run('consumer', async (zk, wait) => {
    const jobs = new (libraryOf('consumer').SimpleDistributedQueue)(zk, path)
    delayDeletions(world, zk, 'consumer', servers)
    for (await wait(1_000); isBusy(); await wait(50)) {
      const found = await jobs.poll()
      if (found !== undefined) taken.add(itemIn(found))
    }
  })
  async function work(program) {
    const { zk, wait, repeat, host, recipes } = program
    const jobs = new recipes.SimpleDistributedQueue(zk, path)
    // The queue's znode may begin as the container of a lock.
    await wait(random.int(500))
    if (random.chance(0.3)) await lockingAround(random, path)(program, async () => {})
    const offer = async () => {
      const item = (itemCount += 1)
      const isSure = await unlessUnknown(jobs.offer(`${host} ${item}`).then(() => true))
      if (isSure) offered.push(item)
    }
    const newest = {}
    const take = async () => {
      const found = await jobs.poll()
      if (found === undefined) return
      const [producer, item] = String(found.data).split(' ')
      if (offered.includes(Number(item)) && !taken.has(Number(item))) {
        check('the oldest item comes first', Number(item) > (newest[producer] ?? 0))
        newest[producer] = Number(item)
      }
      taken.add(Number(item))
    }
    await Promise.all([repeat(2_000, offer), repeat(1_000, take)])
  }
  async function inspect({ zk, recipes }) {
    const jobs = new recipes.SimpleDistributedQueue(zk, path)
    for (let found = await jobs.poll(); found !== undefined; found = await jobs.poll())
      taken.add(itemIn(found))
    for (const item of offered) check('a queue loses no item', taken.has(item))
  }
  return { work, inspect }
}
