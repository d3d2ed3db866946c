/*
 * Starts the servers of a new ensemble in different orders. Each order runs in its own simulation.
 */
import { EnsembleScenarioWorld } from './ensemble-scenario-world.ts'

/**
 * The approximate number of start orders that a scenario runs. If the servers can start in more
 * orders, only a sample is run. The model check of the election covers all orders.
 */
const SHOWN_MAX = 6
const SETTLED_MS = 200

/** Reports which server leads after each start order, and whether that is the expected one. */
export async function startOrders(count, everyMs) {
  const orders = permutations(Array.from({ length: count }, (_, at) => at + 1))
  // The number of servers that take part in the first election. If the servers start one by one,
  // the first majority elects a leader without waiting for the rest. All histories are equal, so
  // the highest id among them wins.
  const heard = everyMs === 0 ? count : Math.floor(count / 2) + 1
  const step = Math.max(1, Math.floor(orders.length / SHOWN_MAX))
  const shown = []
  const unlike = []
  for (const order of orders.filter((_, at) => at % step === 0)) {
    const { leader, roles } = await startIn(order, everyMs)
    const text = `${order.join(' ')}: ${roles}`
    shown.push(text)
    if (leader !== Math.max(...order.slice(0, heard))) unlike.push(text)
  }
  const whose = heard === count ? 'largest id' : `largest id of the first ${heard}`
  const all = `${orders.length} orders: in every one tried the ${whose} leads`
  return [...shown, unlike.length === 0 ? all : 'NOT SO:', ...unlike]
}

async function startIn(order, everyMs) {
  const options = { voterCount: order.length, observerCount: 0, config: '' }
  const world = new EnsembleScenarioWorld(options)
  try {
    for (const sid of order) {
      world.start(sid)
      await world.sim.runFor(everyMs)
    }
    await world.sim.runFor(SETTLED_MS)
    const leader = world.sids.find(sid => world.stateOf(sid) === 'leader') ?? 0
    const others = world.sids.filter(sid => sid !== leader)
    const follow = others.filter(sid => world.stateOf(sid) === 'follower')
    return { leader, roles: `${leader} leads, ${follow.join(' ')} follow` }
  } finally {
    world.dispose()
  }
}

function permutations(items) {
  if (items.length <= 1) return [items]
  return items.flatMap(first =>
    permutations(items.filter(item => item !== first)).map(rest => [first, ...rest]),
  )
}
