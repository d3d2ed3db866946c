import fc from 'fast-check'

/**
 * `npm test` gives each property test the same values in every run. `npm run test:full` tries fresh
 * values for a few seconds. A failure prints a seed and a path; pass them to the property to repeat
 * it.
 */
fc.configureGlobal(
  import.meta.env.MODE === 'full'
    ? { numRuns: 1_000_000, interruptAfterTimeLimit: 3_000 }
    : { numRuns: 40, seed: 1 },
)
