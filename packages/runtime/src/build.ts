/** Identifies this build of Baton, for `baton --version` and the servers' status output. */
export interface Build {
  /** The version in the root package.json. */
  readonly version: string
  /** The full commit hash, followed by `-dirty` if the sources had uncommitted changes. */
  readonly commit?: string
  /** The time of the commit from which Baton was built, in the form `2025-03-10 12:53 UTC`. */
  readonly commitDate?: string
}

/**
 * The hash and date of the commit from which Baton was built. The bundler
 * (`packages/cli/bundle.mjs`) defines this constant, so it is undefined when Baton runs directly
 * from its sources.
 */
declare const BATON_COMMIT: Omit<Build, 'version'> | undefined

export const BUILD: Build = {
  version: '0.2.0',
  ...(typeof BATON_COMMIT === 'undefined' ? {} : BATON_COMMIT),
}
