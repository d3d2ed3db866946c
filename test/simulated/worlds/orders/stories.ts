/** The activations, stops and cold starts whose order the search varies. */
import { copyOf, replaceFiles } from '../controllers/journal-files.ts'
import { startWithNewSharedEdits } from '../routines/rebuilds.ts'
import { unitsOf } from '../routines/restarts.ts'

/** The manual promises that an outage of up to about 6 s causes no failover. */
const SHORT_MS = 5500
/** Longer than a session timeout, and than a NameNode waits for its JournalNodes. */
export const LONG_MS = 18_000
/** The mark may miss the edits of the last 10 s. After this time, it has some later than a backup. */
const MARKED_MS = 12_000
/** A session has expired, and a controller has tried an activation after this time. */
const TRIED_MS = 12_000

const isUp = ({ host }) => host.up

/** The active NameNode is stopped, and is started again once another one serves. */
async function failover({ operator, order, parties }) {
  const [nameNode] = parties.activeNameNode
  order.begin(parties)
  operator.signal(nameNode)
  await order.end()
  await operator.untilServing()
}

/** The host of the active NameNode loses its power, so that the takeover needs the lease. */
async function lostHost({ operator, order, parties }, meanwhile = () => {}) {
  const [{ host }] = parties.activeNameNode
  for (const unit of operator.unitsOn(host)) unit.supervised = false
  host.crash()
  meanwhile()
  order.begin(parties)
  await order.end()
  if (operator.site.oldCopies === undefined) await operator.untilServing()
}

/** The active NameNode's controller is stopped, and stays so until another NameNode has the role. */
async function stop({ operator, order, parties, site }) {
  const [controller] = parties.activeController
  order.begin(parties)
  order.happen('stop', () => operator.signal(controller))
  await order.end()
  await operator.until(() => {
    if (controller.process !== undefined) return 'the controller does not stop'
    const frozen = operator.nameNodes.find(({ process }) => process.frozen)
    if (frozen) return `${frozen.id} is left frozen`
    return site.activeNameNodes().includes(controller.host.name) && 'no NameNode takes over'
  })
  await operator.untilServing()
}

/** Both NameNodes are stopped after `saveNamespace`, and one of them fills an empty journal. */
async function newSharedEdits({ operator, order, parties, site }) {
  const { active } = operator
  operator.enterSafeMode(operator.nameNodes)
  await operator.saveNamespace()
  order.begin(parties)
  operator.signal(parties.activeNameNode[0])
  order.happen('last stop', () => {
    for (const id of site.options.nodes)
      if (id !== active.id) operator.signal(site.nameNodes.get(id))
  })
  await order.end()
  await operator.stop(...unitsOf(site, 'nameNodes'))
  await operator.untilQuorums()
  await startWithNewSharedEdits(operator, active)
}

/** All daemons are stopped, and start at the same time. */
async function coldStart({ operator, order, parties, site }, meanwhile = () => {}) {
  await operator.stop(...site.units)
  meanwhile()
  for (const unit of site.units) operator.start(unit)
  order.begin(parties)
  await order.end()
}

/**
 * Plays a story in which the first `count` JournalNodes return with the files of a backup. `play`
 * gets the function that replaces the files. In the end, the operator puts the right files back.
 */
const withOldCopies = (count, play) => async context => {
  const { operator, site } = context
  const { sim } = site
  const units = unitsOf(site, 'journalNodes').slice(0, count)
  const copyAll = () => units.map(({ host }) => copyOf(host))
  const putBack = copies => {
    for (const [at, unit] of units.entries()) {
      unit.process?.kill()
      replaceFiles(unit.host, copies[at])
      unit.start()
    }
  }
  const old = copyAll()
  let right
  await sim.runFor(MARKED_MS)
  await play(context, () => {
    right = copyAll()
    site.oldCopies = { units, atMs: sim.now }
    putBack(old)
  })
  const endMs = sim.now + TRIED_MS
  await sim.runUntil(() => site.oldCopies === undefined || sim.now > endMs)
  if (site.oldCopies === undefined || site.differsFromHadoop) return
  site.count('a wait for missing edits')
  await operator.stop(...unitsOf(site, 'nameNodes').filter(isUp))
  putBack(right)
}

const SURVIVORS = /^(?!active|last)/

/**
 * Each story has the function that plays it, and perhaps these:
 *
 * - `event` is the event that it can play late.
 * - `parties` matches the parties that can be absent. JournalNodes with the same files can stand for
 *   each other, so by default the last one is left out.
 * - `limitMs` is the longest delay.
 * - `onStop` is the value of `baton.zkfc.on-stop`.
 */
const PLOTS = {
  failover: { play: failover },
  lostHost: { play: lostHost, parties: SURVIVORS },
  stop: { play: stop, event: 'stop', limitMs: SHORT_MS },
  handOver: { play: stop, event: 'stop', limitMs: SHORT_MS, onStop: 'hand-over' },
  newSharedEdits: { play: newSharedEdits, event: 'last stop', parties: /Controller/ },
  coldStart: { play: coldStart },
  oldColdStart: { play: withOldCopies(3, coldStart) },
  mixedColdStart: { play: withOldCopies(2, coldStart), parties: /JournalNode/ },
  oldTakeover: { play: withOldCopies(3, lostHost), parties: SURVIVORS },
}
const DEFAULTS = { parties: /^(?!last)/, limitMs: LONG_MS, onStop: 'keep' }

export const STORIES = Object.fromEntries(
  Object.entries(PLOTS).map(([name, plot]) => [name, { ...DEFAULTS, ...plot }]),
)
