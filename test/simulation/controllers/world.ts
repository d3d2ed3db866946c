import { Cluster } from './cluster.ts'
import { CONTROLLER_FAULTS, LONG_OUTAGE_MS, longOutage } from './controller-faults.ts'
import { FENCE_MODES } from './fences.ts'
import { sampleKinds } from '../inject-faults.ts'
import { ControllerStory, FILE_EDITS } from './story.ts'

const KINDS_MAX = 6
const FENCES = [
  ['really'],
  ['really'],
  ['really', 'fails', 'hangs'],
  ['really', 'halfDone', 'hangs'],
  ['lies'],
  FENCE_MODES,
]

function withLongOutage(random, sampled) {
  if (!sampled.lease || !random.chance(0.5)) return sampled
  const kinds = [...sampled.kinds, 'longOutage']
  return { ...sampled, kinds, durationMs: sampled.durationMs + LONG_OUTAGE_MS }
}

/**
 * The simulation of failovers: NameNodes with their controllers, JournalNodes, one coordination
 * server, and one client that writes.
 */
export const controllers = {
  faults: { ...CONTROLLER_FAULTS, longOutage },
  sample: random =>
    withLongOutage(random.fork('long outage'), {
      kinds: sampleKinds(random, Object.keys(CONTROLLER_FAULTS), KINDS_MAX),
      nodes: random.chance(0.65) ? ['nn1', 'nn2'] : ['nn1', 'nn2', 'nn3'],
      meanPauseMs: random.pick([600, 1500, 4000]),
      durationMs: random.between(10_000, 25_000),
      /**
       * The possible behaviors of the fencing command in this run, such as failing or hanging. Each
       * call of the command picks one of them with equal probability.
       */
      fences: random.pick(FENCES),
      journal: random.chance(0.6),
      /**
       * If true, the NameNodes send the committed txid to the JournalNodes in separate calls. Only
       * some runs do that, because it doubles the number of calls and so the duration of the run.
       */
      updateCommittedTxid: random.chance(0.3),
      /**
       * If true, the controllers offer leases and fencing always fails. The standby can then take
       * over only by waiting until the active controller's lease has expired.
       */
      lease: random.chance(0.25),
      /**
       * If true, a controller cannot inspect its NameNode's process. It then cannot detect a hang
       * and kill that NameNode, so the other controller has to fence it.
       */
      isBlind: random.chance(0.5),
    }),
  /**
   * Creates the cluster. Some runs tell the controllers that the shared edits are in a file, so
   * that they fence a NameNode even if its process is proven gone.
   */
  open: ({ fences, journal, lease, random, ...options }) =>
    new Cluster({
      ...options,
      lease,
      entries: journal || lease ? [] : FILE_EDITS,
      fenceMode: () => (lease ? 'fails' : random.pick(fences)),
      mayLie: !lease && fences.includes('lies'),
    }),
  settle: cluster => cluster.settle(),
  story: ControllerStory,
}
