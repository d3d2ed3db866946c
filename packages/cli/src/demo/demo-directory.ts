import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Configuration } from '@baton/hadoop'
import { parentDirectory } from '@baton/runtime'

/** The name prefix of a demo's temporary directory, by which `baton drill` finds it. */
export const DIRECTORY_PREFIX = 'baton-demo-'
/** The subdirectory of a demo's directory that holds the Hadoop configuration files. */
export const CONFIGURATION = 'conf'

/**
 * If `conf` is the configuration of a `baton demo` cluster, returns a function that builds the
 * command line for starting one of the demo's NameNodes. Otherwise returns undefined.
 */
export function startInDemo(conf: Configuration): ((namenodeId: string) => string) | undefined {
  const file = conf.sourceOf('dfs.nameservices')
  if (!file.startsWith(join(tmpdir(), DIRECTORY_PREFIX))) return undefined
  const directory = parentDirectory(file)
  return id => `baton --conf ${directory} reference-namenode --id ${id}`
}
