import fc from 'fast-check'

/**
 * Configures fast-check. `npm test` gives each property test the same values in every run. `npm run
 * test:full` tries new random values for a few seconds. A failing test prints a seed and a path. To
 * repeat the failure, pass both to that test's `fc.assert`.
 */
fc.configureGlobal(
  import.meta.env.MODE === 'full'
    ? { numRuns: 1_000_000, interruptAfterTimeLimit: 3_000 }
    : { numRuns: 40, seed: 1 },
)
