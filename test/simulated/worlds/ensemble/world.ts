import { sampleKinds, sampleScale } from '../inject-faults.ts'
import { ENSEMBLE_FAULTS } from './ensemble-faults.ts'
import { Ensemble } from './ensemble.ts'
import { settle } from './settle.ts'
import { EnsembleStory } from './story.ts'

const KINDS_MAX = 5

/** The simulation of an ensemble, with clients that write, read, watch and lock. */
export const ensemble = {
  faults: ENSEMBLE_FAULTS,
  sample: random => ({
    kinds: sampleKinds(random, Object.keys(ENSEMBLE_FAULTS), KINDS_MAX),
    voterCount: random.chance(0.7) ? 3 : 5,
    observerCount: random.chance(0.25) ? 1 : 0,
    clientCount: 2 + random.int(3),
    meanPauseMs: sampleScale(random, 250, 3000),
    durationMs: random.between(3_000, 10_000),
    /** The longest pause of a client between two calls. */
    pauseMsMax: sampleScale(random, 25, 300),
    isBusy: random.fork('busy').chance(1 / 3),
  }),
  open: options => new Ensemble(options),
  settle,
  story: EnsembleStory,
}
