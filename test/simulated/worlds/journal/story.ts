import { forks, lastFinalized } from './finalized-files.ts'
import { JournalWorldSim, NO_TAILING } from './journal-world.ts'
import { NodeFaults } from './node-faults.ts'

/*
 * Fixed sequences of events on three JournalNodes, into which faults are injected at chosen points:
 *
 * | takeOver        | written to, rolled, written to; a second writer takes over, reads all and  |
 * |                 | writes, and the first one tries once more                                  |
 * | otherMajorities | the first segment begins at jn1 alone; then each writer reaches jn2 and    |
 * |                 | one other only, jn1 and jn3 in turn                                        |
 *
 * A fault may make a writer fail. It must not lose or fork acknowledged edits, or stop the last
 * writer, which starts after all faults, from recovering, reading and writing.
 *
 * The third JournalNode has a slow link, so the other two usually form the majority. A fault on
 * each of those two then exposes any bug that the third node would otherwise hide.
 */
const FORMATS_MAX = 5
/**
 * The pause between two attempts to format the journal. A JournalNode waits one second before it
 * uses a failed disk again, so the pause must be longer than that.
 */
const FORMAT_PAUSE_MS = 1_500
const NEAR = { minMs: 0.2, maxMs: 0.4, loss: 0 }
const FAR = { minMs: 4, maxMs: 5, loss: 0 }
const DISK = { minMs: 0.01, maxMs: 0.02, syncMinMs: 0.1, syncMaxMs: 0.2 }
const UP_MS_MAX = 2_000
/**
 * How long a test waits for a JournalNode that lost its disk to restore its journal. The
 * JournalNode attempts the restore every three seconds.
 */
const BACK_MS = 8_000
/**
 * How long a test waits so that the JournalNode with the slow link receives everything sent to it.
 */
const CATCH_UP_MS = 60

export class JournalStory {
  #faults

  constructor(faults) {
    this.#faults = new NodeFaults(faults)
  }

  get points() {
    return this.#faults.points
  }

  get hitCount() {
    return this.#faults.hitCount
  }

  async tell(story) {
    const faults = this.#faults
    const world = new JournalWorldSim({
      seed: 'story',
      nodeCount: 3,
      writerCount: 0,
      reignMs: 0,
      traceMax: 300,
      tailing: NO_TAILING,
      wrapWriter: runtime => faults.wrap(runtime),
    })
    faults.world = world
    try {
      return await this.#play(story, world)
    } finally {
      world.dispose()
    }
  }

  async #play(story, world) {
    const faults = this.#faults
    const { sim } = world
    setTheScene(world)
    await sim.runFor(10)
    faults.arm()
    await format(world)
    await STORIES[story](world)
    await sim.runFor(CATCH_UP_MS)
    faults.heal()
    sim.note('world', 'healed')
    await everyoneUp(world)
    await sim.runFor(BACK_MS)
    await world.run('heir', async writer => {
      await writer.recover(1)
      // Write two segments: a JournalNode that lost its disk is restored during the first and takes
      // part in the second.
      for (const pauseMs of [BACK_MS, 2 * CATCH_UP_MS]) {
        await writer.begin()
        await writer.write(1)
        await writer.finalize()
        await writer.sleep(pauseMs)
      }
    })
    const found = forks(world) ?? absentee(world)
    if (found !== undefined) throw sim.failure(found)
  }
}

const STORIES = {
  takeOver: async world => {
    const { sim, checker } = world
    const first = await world.hire('nn1')
    await first(writeFirst)
    await everyoneUp(world)
    await sim.runFor(CATCH_UP_MS)
    const second = await world.hire('nn2')
    const whyNot = await second(writeSecond)
    const before = checker.acknowledgedCount
    await first(writer => writer.write(1))
    if (whyNot === undefined && checker.acknowledgedCount > before) {
      throw sim.failure('the first writer was acknowledged after the second')
    }
  },
  otherMajorities: async world => {
    const { network } = world.sim
    const first = await world.hire('nn1')
    await first(async writer => {
      await writer.recover(1)
      await writer.begin(false, () => {
        for (const name of ['jn2', 'jn3']) network.cut('nn1', name)
      })
    })
    for (const [name, unreachable] of Object.entries({ nn2: 'jn3', nn3: 'jn1', nn4: 'jn3' })) {
      network.cut(name, unreachable)
      const next = await world.hire(name)
      await next(writeSecond)
      await everyoneUp(world)
    }
  },
}

/** Finds a JournalNode that has not rejoined the quorum after the faults have ended. */
function absentee(world) {
  const last = Math.max(...world.names.map(name => lastFinalized(world, name)))
  const absent = world.names.find(name => lastFinalized(world, name) < last)
  return absent === undefined ? undefined : `${absent} did not take the segment to ${last}`
}

function setTheScene(world) {
  const { network } = world.sim
  network.splitChance = 0
  network.setDefault(NEAR)
  const far = world.names.at(-1) ?? ''
  for (const writer of ['admin', 'nn1', 'nn2', 'heir']) network.setLink(writer, far, FAR)
  for (const name of world.names) world.host(name).disk.setLatency(DISK)
  for (const slot of world.nodes.values()) slot.start()
}

/** Formats the journal and retries on failure, as an administrator would before the first write. */
async function format(world) {
  for (let tries = 0; tries < FORMATS_MAX; tries += 1) {
    if (tries > 0) await world.sim.runFor(FORMAT_PAUSE_MS)
    const admin = await world.hire('admin')
    const why = await admin(writer => writer.format())
    await admin(writer => Promise.resolve(writer.close()))
    if (why === undefined) return
    await everyoneUp(world)
  }
}

async function writeFirst(writer) {
  await writer.recover(1)
  await writer.begin()
  await writer.write(1)
  await writer.write(2)
  await writer.finalize()
  await writer.begin()
  await writer.write(2)
  await writer.write(1)
}

async function writeSecond(writer) {
  await writer.recover(1)
  await writer.begin()
  await writer.write(2)
}

/** Waits until every JournalNode is running, whether or not its journal is usable. */
async function everyoneUp(world) {
  const { sim } = world
  const endMs = sim.now + UP_MS_MAX
  const isUp = name => world.host(name).up && world.nodes.get(name)?.process !== undefined
  await sim.runUntil(() => sim.now >= endMs || world.names.every(isUp))
}
