import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Parts of the paths of the test files that start first, in this order. */
const FIRST = [
  'scenarios.test',
  'worlds/simulation.slow.test',
  'steps/faults.slow',
  'adopt/accidents.slow',
  'status/consistency.slow',
  'switchover/catch-up.slow',
  'recipes/src/together.slow',
  'package-systemd',
  'package-install',
  'public-surface.full',
  'peers/hadoop/',
  'journal-upgrade',
  'mixed-controllers',
  'kerberos-cluster',
  'controller/chaos',
  'controller/applications',
  'server-differential-random',
  'peers/clients/',
  'peers/console/',
]

function rankOf({ moduleId }: TestSpecification): number {
  const index = FIRST.findIndex(part => moduleId.includes(part))
  return index === -1 ? FIRST.length : index
}

/**
 * Starts the long test files first, so that none is left to run alone at the end. In a new checkout,
 * Vitest guesses a file's duration from its size, but the longest tests have very short files.
 */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((a, b) => rankOf(a) - rankOf(b))
  }
}
