import { USUAL_LATENCY } from '../inject-faults.ts'

/*
 * A connection that its client gave up and its server knows nothing of: the link between the two is
 * cut. The client goes on elsewhere under the same leader; then that leader dies, and what was sent
 * over the old connection arrives while servers hold what comes until the next one leads. Their
 * disks are slow then, so that it has the time.
 */

const LOOKS_EVERY_MS = 50
/** A client gives up after two thirds of its session's time-out. */
const MOVES_WITHIN_MS = 4_000
/** The leader dies so long after the move, and the link heals so long after that. */
const AFTER_MS = [50, 400]
const HEALS_MS = [0, 100]
const SLOW = { syncMinMs: 20, syncMaxMs: 60 }
const SLOW_FOR_MS = 1_000
const DOWN_MS = [1_000, 4_000]

export function lateBytes(context) {
  const { world, random } = context
  const client = random.pick([...world.clients.keys()])
  const leader = world.leader()
  const old = serversOf(world, client).find(sid => sid !== leader)
  if (old === undefined || leader === undefined) return false
  const { sim } = world
  sim.network.cut(client, `s${old}`)
  const heal = () => sim.network.heal(client, `s${old}`)
  context.undoAfter(2 * MOVES_WITHIN_MS, heal)
  const endMs = sim.now + MOVES_WITHIN_MS
  const look = () => {
    if (sim.now > endMs) return
    const hasMoved = serversOf(world, client).some(sid => sid !== old)
    if (!hasMoved) return void sim.schedule(sim.now + LOOKS_EVERY_MS, look)
    const killMs = sim.now + random.between(...AFTER_MS)
    sim.schedule(killMs, () => {
      slowDisks(context)
      killLeader(world, old, random.between(...DOWN_MS))
    })
    sim.schedule(killMs + random.between(...HEALS_MS), heal)
  }
  look()
  return true
}

function serversOf(world, client) {
  const { ip } = world.sim.host(client)
  return world.sids.filter(sid =>
    world.running
      .get(sid)
      ?.view()
      .cnxns.some(({ remote }) => remote.host === ip),
  )
}

function slowDisks({ world, undoAfter }) {
  for (const sid of world.sids) {
    const { disk } = world.host(sid)
    disk.setLatency(SLOW)
    undoAfter(SLOW_FOR_MS, () => disk.setLatency(USUAL_LATENCY))
  }
}

function killLeader(world, old, downMs) {
  const leader = world.leader()
  const slot = leader === undefined || leader === old ? undefined : world.servers.get(leader)
  if (slot?.process === undefined) return
  slot.restartAfterMs = downMs
  slot.process.kill({ sockets: 'end' })
}
