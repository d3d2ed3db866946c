/** Identifies this build of Baton, for `baton --version` and the servers' status output. */
export interface Build {
  /** The version in the root package.json. */
  readonly version: string
  /** The full commit hash, followed by `-dirty` if the sources had uncommitted changes. */
  readonly commit?: string
  /** When that commit was made, as `2025-03-10 12:53 UTC`. */
  readonly commitDate?: string
}

/** Set by `packages/cli/bundle.mjs`. Undefined when Baton runs directly from its sources. */
declare const BATON_COMMIT: Omit<Build, 'version'> | undefined

export const BUILD: Build = {
  version: '0.2.0',
  ...(typeof BATON_COMMIT === 'undefined' ? {} : BATON_COMMIT),
}
