/** Finds the cluster that `baton demo --playground` has left running on this machine. */
import { readdir } from 'node:fs/promises'
import { createConnection, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Configuration } from '@baton/hadoop'
import { cmd, parentDirectory } from '@baton/runtime'

/** The name prefix of a demo's temporary directory, by which `baton drill` finds it. */
export const DIRECTORY_PREFIX = 'baton-demo-'
/** The subdirectory of a demo's directory that holds the Hadoop configuration files. */
export const CONFIGURATION = 'conf'
/** The control socket in a demo's directory. */
export const SOCKET = 'drill.sock'

/**
 * If `conf` is the configuration of a `baton demo` cluster, returns a function that builds the
 * command line for starting one of the demo's NameNodes. Otherwise returns undefined.
 */
export function startInDemo(conf: Configuration): ((namenodeId: string) => string) | undefined {
  const file = conf.sourceOf('dfs.nameservices')
  if (!file.startsWith(join(tmpdir(), DIRECTORY_PREFIX))) return undefined
  const directory = parentDirectory(file)
  return id => cmd`baton --conf ${directory} reference-namenode --id ${id}`
}

export interface DemoConnection {
  readonly socket: Socket
  /** The directory of the demo's site files. */
  readonly configuration: string
}

/** Connects to a demo that is running on this machine. Returns undefined if there is none. */
export async function connectToDemo(): Promise<DemoConnection | undefined> {
  const names = await readdir(tmpdir())
  for (const name of names.filter(one => one.startsWith(DIRECTORY_PREFIX))) {
    const directory = join(tmpdir(), name)
    const socket = await connect(join(directory, SOCKET))
    if (socket !== undefined) return { socket, configuration: join(directory, CONFIGURATION) }
  }
  return undefined
}

function connect(path: string): Promise<Socket | undefined> {
  return new Promise(resolve => {
    const socket = createConnection(path)
    // A failed connection means that this demo offers no drills: it runs without --keep, belongs to
    // another user, or was killed.
    socket.once('error', () => resolve(undefined))
    socket.once('connect', () => resolve(socket))
  })
}
