import { RPC_PORT, ZKFC_PORT, ZOOKEEPER_PORT } from '../controllers/cluster-conf.ts'
import { checkAftermath, findStandingRules } from '../routines/aftermath.ts'
import { Operator } from '../routines/operator.ts'
import { install } from '../routines/rebuilds.ts'
import { unitsOf } from '../routines/restarts.ts'
import { Site } from '../routines/site.ts'
import { JOURNAL_PORT } from '../routines/site-files.ts'
import { METHODS } from '../routines/world.ts'
import { ABSENCES, Order } from './order.ts'
import { LONG_MS, STORIES } from './stories.ts'

/** Few stories have more steps than this. */
const STEPS_MAX = 40
const HOWS = Object.keys(ABSENCES)

const CONTROLLER = { hows: ['starts', 'answers'], ports: [ZOOKEEPER_PORT, ZKFC_PORT] }
const NAME_NODE = { hows: HOWS, ports: [RPC_PORT] }
const JOURNAL_NODE = { hows: HOWS, ports: [JOURNAL_PORT] }
const ALL_PORTS = [ZOOKEEPER_PORT, ZKFC_PORT, RPC_PORT, JOURNAL_PORT]

/**
 * For each party, the ways in which it can be absent, and the ports at which others meet it. A
 * controller returns with its NameNode's host.
 */
const PARTIES = {
  server: { hows: HOWS, ports: [ZOOKEEPER_PORT] },
  activeNameNode: NAME_NODE,
  activeController: CONTROLLER,
  standbyNameNode: NAME_NODE,
  standbyController: CONTROLLER,
  firstJournalNode: JOURNAL_NODE,
  twoJournalNodes: JOURNAL_NODE,
  lastJournalNode: JOURNAL_NODE,
  dataNodes: { hows: ['starts'], ports: [] },
}

function daemonsOfParties({ site, active, standbyIds: [standbyId] }) {
  const journalNodes = unitsOf(site, 'journalNodes')
  return {
    server: unitsOf(site, 'servers'),
    activeNameNode: [site.nameNodes.get(active.id)],
    activeController: [site.controllers.get(active.id)],
    standbyNameNode: [site.nameNodes.get(standbyId)],
    standbyController: [site.controllers.get(standbyId)],
    firstJournalNode: journalNodes.slice(0, 1),
    twoJournalNodes: journalNodes.slice(0, 2),
    lastJournalNode: journalNodes.slice(-1),
    dataNodes: site.dataNodes,
  }
}

export function absencesOf(story) {
  return Object.entries(PARTIES)
    .filter(([party]) => STORIES[story].parties.test(party))
    .flatMap(([party, { hows }]) => hows.map(how => ({ party, how })))
}

/** The options of the site that the search uses. A seed varies them. */
export const USUAL_SITE = {
  nodes: ['h1', 'h2'],
  methods: ['sshfence'],
  tailsInProgress: false,
  isLong: false,
}

class OrderedSite extends Site {
  order = new Order(this)

  /** The places to which the search can move the last entry of `late`. */
  get points() {
    const { party, how } = this.options.late.at(-1) ?? {}
    const isHost = how === 'returns' && PARTIES[party] === NAME_NODE
    return this.order.listPlaces(party === undefined || isHost ? ALL_PORTS : PARTIES[party].ports)
  }

  wrap(runtime, unit) {
    return this.order.wrap(runtime, unit)
  }

  observe(seen) {
    const { kind, node = '', target = '', signal = '' } = seen
    this.order.pass([kind, node, target, signal].filter(Boolean).join(' '))
    super.observe(seen)
  }
}

/**
 * The simulation of orders. It plays a story on the site of the routines, and one party starts,
 * answers or returns late. A seed moves that party and the story's events to random steps, and
 * `search.ts` tries every step.
 */
export const orders = {
  faults: {},
  sample: random => {
    const story = random.pick(Object.keys(STORIES))
    const { event } = STORIES[story]
    const late = [random.pick(absencesOf(story)), ...(event ? [{ event }] : [])]
    const pickPlace = () => ({ [random.pick(['before', 'after'])]: 1 + random.int(STEPS_MAX) })
    return {
      story,
      late: late.map(entry => ({ ...entry, ...pickPlace() })),
      /** If true, the delay can be long even in a story of short outages. */
      isLong: random.pick([false, true]),
      nodes: random.chance(0.75) ? ['h1', 'h2'] : ['h1', 'h2', 'h3'],
      methods: random.pick(METHODS),
      tailsInProgress: random.chance(0.3),
    }
  },
  open: options =>
    new OrderedSite({
      quorumHosts: ['j1', 'j2', 'j3'],
      extensionMs: 0,
      controller: 'baton',
      ...STORIES[options.story],
      ...(options.isLong && { limitMs: LONG_MS }),
      ...options,
    }),
  async settle(site) {
    const { story, play, random } = site.options
    const operator = new Operator(site, random.fork('operator'))
    operator.routine = story
    await install(operator)
    const standingRules = await findStandingRules(operator)
    await play({ site, operator, order: site.order, parties: daemonsOfParties(operator) })
    if (site.differsFromHadoop) return
    for (const unit of site.units) operator.start(unit)
    await checkAftermath(operator, standingRules)
    site.count(`story ${story}`)
  },
}
