/** A careless operator, who leaves changes half done, so that running daemons have differing lists. */
import { NEW_HOSTS, plainServers, seatsOf, shuffle, withRandomRule } from './layout.ts'
import { restart, stop } from './steps.ts'

const STEP_COUNT = 4
const LINK_COUNT = 3
/** By this time, the elections that a blocked link causes are over. */
const SETTLES_MS = 15_000

function otherJournalNodes({ journalNodes }, random) {
  const replaced = journalNodes.with(random.int(journalNodes.length), NEW_HOSTS[0])
  return { journalNodes: random.pick([replaced, [...journalNodes, ...NEW_HOSTS]]) }
}

function fewerNameNodes({ nameNodes }, random, own) {
  return { nameNodes: [own, random.pick(nameNodes.filter(host => host !== own))] }
}

function shorterQuorum({ quorum }, random) {
  return { quorum: shuffle(random, quorum).slice(0, 1 + random.int(2)) }
}

function otherServers({ servers }, random, own) {
  const seats = seatsOf(servers)
  const others = seats.filter(seat => seat !== own)
  const fewer = [own, ...shuffle(random, others).slice(0, 2)]
  return { servers: withRandomRule(random, random.pick([seats, fewer, [...seats, ...NEW_HOSTS]])) }
}

/** The changes of the files that matter to each kind of daemon. */
const CHANGES = {
  namenode: [otherJournalNodes],
  zkfc: [otherJournalNodes, fewerNameNodes, shorterQuorum],
  server: [otherServers],
  journalnode: [() => ({})],
}

export const CARELESS_CHANGES = {
  drift: { steps: drift },
  'block links': { steps: blockLinks, blocksLinks: true },
  'retire servers too early': {
    steps: retireServersFirst,
    needs: plainServers(['h1', 'h2', 'h3', 'h4', 'h5']),
  },
}

/** Blocks the links between any two hosts, some of them in only one direction. */
async function* blockLinks(site, random) {
  const { hosts, sim } = site
  const pairs = hosts.flatMap((one, at) => hosts.slice(at + 1).map(other => [one, other]))
  for (const pair of shuffle(random, pairs).slice(0, LINK_COUNT)) {
    const [from, to] = shuffle(random, pair)
    const [oneWay, isAlone] = [random.chance(0.25), random.chance(0.7)]
    if (isAlone) sim.network.healAll()
    sim.network.cut(from, to, { oneWay })
    await sim.runFor(SETTLES_MS)
    const link = oneWay ? `from ${from} to ${to}` : `between ${from} and ${to}`
    yield `${isAlone ? 'only' : 'also'} the link ${link} is blocked`
  }
}

/** Stops two followers before any server has the short list. The leader goes on counting them. */
async function* retireServersFirst(site, random) {
  const followers = []
  for (const seat of shuffle(random, site.files.quorum))
    if ((await site.modeOf(seat)) === 'follower') followers.push(seat)
  const retired = followers.splice(0, 2)
  for (const seat of retired) yield* stop(site, seat, 'server')
  site.edit(plainServers(site.files.quorum.filter(seat => !retired.includes(seat))))
  for (const seat of followers) yield* restart(site, seat, 'server')
}

/** Stops random daemons, or restarts them with other lists. */
async function* drift(site, random) {
  const { files } = site
  for (let count = 0; count < STEP_COUNT; count++) {
    const { seat, part } = random.pick(site.daemons)
    if (random.chance(0.2)) {
      yield* stop(site, seat, part)
      continue
    }
    const changes = random.pick(CHANGES[part])(files, random, seat)
    site.files = { ...files, ...changes }
    site.start(seat, part)
    await site.sim.runFor(random.between(500, 5_000))
    // A command may run on a host that has the changed files, or on one that has the old ones.
    const hasOld = random.chance(0.5)
    if (hasOld) site.files = files
    yield `${part} ${seat} has restarted with ${JSON.stringify(changes)}${hasOld ? '' : ', as in the files'}`
  }
}
