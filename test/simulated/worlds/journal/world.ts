import { sampleKinds, sampleScale } from '../inject-faults.ts'
import { falseConflict, forks } from './finalized-files.ts'
import { JOURNAL_FAULTS } from './journal-faults.ts'
import { JournalStory } from './story.ts'
import { JournalWorldSim } from './journal-world.ts'

const KINDS_MAX = 5

/**
 * The simulation of the journal: JournalNodes, and writers that take the journal over from each
 * other.
 */
export const journal = {
  faults: JOURNAL_FAULTS,
  sample: random => {
    const usual = Object.keys(JOURNAL_FAULTS).filter(kind => !/^(overwrite|missMount)/.test(kind))
    const kinds = sampleKinds(random, usual, KINDS_MAX)
    // This fault often finds no open segment, so it is drawn more often than the others.
    if (random.fork('overwrites').chance(0.3)) kinds.push('overwriteSegment', 'overwriteSegment')
    if (random.fork('mounts').chance(0.2)) kinds.push('missMount')
    // Make the run longer if disks can be lost, hang or be overwritten. A JournalNode needs seconds to restore its
    // journal or to notice the hang, and should get that far while faults are still being injected.
    const moreMs = kinds.some(kind => /^(wipe|hang|overwrite|missMount)/.test(kind)) ? 6_000 : 0
    return {
      kinds,
      nodeCount: random.chance(0.8) ? 3 : 5,
      writerCount: 2 + random.int(2),
      /** How long a writer writes before it stops voluntarily. */
      reignMs: sampleScale(random, 250, 5000),
      tailing: sampleTailing(random.fork('tailing')),
      meanPauseMs: sampleScale(random, 250, 3000),
      durationMs: moreMs + random.between(2_000, 6_000),
    }
  },
  open: options => new JournalWorldSim(options),
  settle,
  story: JournalStory,
}

/** Chooses the tailing readers and their settings at random. */
function sampleTailing(random) {
  return {
    readerCount: random.chance(0.6) ? 1 : 0,
    updateCommittedTxid: random.chance(0.4),
    inMemory: random.chance(0.4),
  }
}

/**
 * Ends a run and checks that the journal still works: a new writer must obtain an epoch, recover
 * and write, and another writer must then read all edits back.
 */
async function settle(world) {
  world.isLoadOver = true
  await world.quieten()
  await world.run('last', writer => writer.reign(1_000))
  await world.run('reader', writer => writer.recover(1))
  const found = forks(world) ?? falseConflict(world)
  if (found !== undefined) throw world.sim.failure(found)
}
