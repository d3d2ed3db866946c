import { USUAL_LATENCY } from '../inject-faults.ts'

/*
 * A fault in which requests from an abandoned connection arrive late. First, the link between a
 * client and its server is cut, so the client moves to another server. Then the leader is killed
 * and the link is repaired. The old requests therefore arrive during an election, when the servers
 * queue requests for the next leader. The disks are slowed down to make that election long enough.
 */

const LOOKS_EVERY_MS = 50
/**
 * How long the fault waits for the client to move to another server. A client gives up a silent
 * connection after two thirds of the session timeout.
 */
const MOVES_WITHIN_MS = 4_000
/**
 * After the client has moved to another server, the fault waits for a random time in this range
 * (minimum and maximum), and then kills the leader.
 */
const AFTER_MS = [50, 400]
/**
 * After killing the leader, the fault waits for a random time in this range, and then repairs the
 * network link between the client and its old server.
 */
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
