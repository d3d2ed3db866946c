/** Identifies this build of Baton, for `baton --version` and the servers' status output. */
export interface Build {
  /** The version in the root package.json. */
  readonly version: string
  /** The full commit hash, followed by `-dirty` if the sources had uncommitted changes. */
  readonly commit?: string
  /** The time of the commit from which Baton was built, in the form `2025-03-10 12:53 UTC`. */
  readonly commitDate?: string
}

/** The bundler (`packages/cli/bundle.mjs`) defines this constant. */
declare const BATON_BUILD: Build | undefined

/** Code that runs directly from its sources, as in the tests, is no release and has version 0.0.0. */
export const BUILD: Build = typeof BATON_BUILD === 'undefined' ? { version: '0.0.0' } : BATON_BUILD
