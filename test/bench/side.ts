import { join } from 'node:path'
import { BATON } from '../support/paths.ts'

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

/** Returns a command in which another build of Baton, if there is one, replaces this checkout's. */
export function withBuild(command: readonly string[], build: string | undefined): string[] {
  if (build === undefined) return [...command]
  const program = join(build, 'packages/cli/dist/program/bin.js')
  return command.map(word => (word === BATON[1] ? program : word))
}
