import { Ensemble } from './ensemble.ts'
import { settle } from './settle.ts'

/*
 * Runs one `reconfig` while server 3 leads, and injects faults just before a server handles a given
 * event, such as a timer or a packet. Each story is one membership change:
 *
 * | grows         | 4 and 5 join                                          |
 * | observersJoin | 4 and 5 join, though their zoo.cfg says `observer`    |
 * | promoted      | the observer 4 becomes a voter                        |
 * | leaves        | 4 takes the place of 3                                |
 * | replaced      | 4 takes the place of 1                                |
 * | demoted       | 3 becomes an observer, and so has to give up the lead |
 * | followerMoves | 1 gets other ports for the quorum and for elections   |
 * | leaderMoves   | 3 gets other ports for the quorum and for elections   |
 */
const STORIES = {
  grows: { voters: [1, 2, 3, 4, 5], observers: [] },
  observersJoin: { voters: [1, 2, 3, 4, 5], observers: [], joinersObserve: true },
  promoted: { voters: [1, 2, 3, 4], observers: [], initialObserverCount: 1 },
  leaves: { voters: [1, 2, 4], observers: [] },
  replaced: { voters: [2, 3, 4], observers: [] },
  demoted: { voters: [1, 2], observers: [3] },
  followerMoves: { voters: [1, 2, 3], observers: [], moved: [1] },
  leaderMoves: { voters: [1, 2, 3], observers: [], moved: [3] },
}

/** The faults of a server: its process is killed, its host loses power, or it is cut off. */
const FAULTS = {
  kill: (world, sid) => {
    const slot = world.servers.get(sid)
    slot.restartAfterMs = BACK_MS
    slot.process?.kill()
  },
  crash: (world, sid) => world.crashHost(world.host(sid), BACK_MS),
  cut: (world, sid) => {
    const { network } = world.sim
    const others = world.sids.filter(other => other !== sid)
    for (const other of others) network.cut(`s${sid}`, `s${other}`)
    world.sim.schedule(world.sim.now + CUT_MS, () => {
      for (const other of others) network.heal(`s${sid}`, `s${other}`)
    })
  },
}
const BACK_MS = 400
const CUT_MS = 3_000
/**
 * Faults can be injected during this many milliseconds after the `reconfig` request. That is how
 * long a reconfig takes in the simulation.
 */
const WATCHED_MS = 12

/**
 * Without new servers there can be no second ensemble. A server that sees one recovers in the next
 * epoch, so only its log shows the mistake.
 */
function forbidOtherEnsemble(sim) {
  const { onLog } = sim
  sim.onLog = entry => {
    onLog(entry)
    const reason = String(entry.fields?.reason)
    if (reason.includes("formed without this server's data")) sim.fail(entry.process.label, reason)
  }
}

export class EnsembleStory {
  points = []
  hitCount = 0
  #faults

  constructor(faults) {
    this.#faults = new Map(faults.map(({ turn, how }) => [turn, how]))
  }

  async tell(story) {
    const world = new Ensemble({
      seed: 'story',
      voterCount: 3,
      observerCount: STORIES[story].initialObserverCount ?? 0,
      clientCount: 1,
      kinds: ['reconfigure'],
      pauseMsMax: 100,
      traceMax: 300,
    })
    try {
      await world.start()
      const { sim, operator } = world
      operator.onReconfigure = () => this.#watch(world)
      const { voters, observers } = STORIES[story]
      if ([...voters, ...observers].every(sid => sid <= 3)) forbidOtherEnsemble(sim)
      operator.reconfigureTo(STORIES[story])
      await sim.runUntil(() => operator.isDue === undefined, { limitMs: 60_000 })
      await settle(world)
    } finally {
      world.dispose()
    }
  }

  #watch(world) {
    const { sim, operator } = world
    operator.onReconfigure = () => {}
    const endMs = sim.now + WATCHED_MS
    sim.beforeTurn = ({ label }, kind) => {
      const [, digits] = /^s(\d+)\/server/.exec(label) ?? []
      if (digits === undefined || sim.now > endMs) return
      const turn = this.points.length
      this.points.push({ turn, label: `${label} ${kind}`, hows: Object.keys(FAULTS) })
      const how = this.#faults.get(turn)
      if (how === undefined) return
      this.hitCount += 1
      sim.note('fault', `${how} ${label}`)
      FAULTS[how](world, Number(digits))
    }
  }
}
