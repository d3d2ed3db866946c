/** One of the two programs that a benchmark compares. */
export interface Side {
  readonly name: string
  readonly kind: 'java' | 'baton'
  /** The folder of another build of Baton. The default is this checkout. */
  readonly build?: string
}

export const JAVA: Side = { name: 'Java', kind: 'java' }
export const OURS: Side = { name: 'Baton', kind: 'baton' }

/** Returns the side that `--baseline` names, or Java without that option. */
export function baselineOf(build: string | undefined): Side {
  return build === undefined ? JAVA : { name: 'baseline', kind: 'baton', build }
}
