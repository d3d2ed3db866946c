/** Finds the cluster that `baton demo --playground` has left running on this machine. */
import { readdir } from 'node:fs/promises'
import { createConnection, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join, resolve as resolvePath } from 'node:path'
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

/** Connects to the demo in the directory `named`, or else to any. Returns undefined if none runs. */
export async function connectToDemo(named?: string): Promise<DemoConnection | undefined> {
  const paths = named ? [named] : (await readdir(tmpdir())).map(name => join(tmpdir(), name))
  for (const directory of paths.filter(path => basename(path).startsWith(DIRECTORY_PREFIX))) {
    const socket = await connect(join(directory, SOCKET))
    if (socket !== undefined) return { socket, configuration: join(directory, CONFIGURATION) }
  }
  return undefined
}

/** Returns the directory of the demo whose site files are in `configuration`, if it is a demo's. */
export function demoOf(configuration: string | undefined): string | undefined {
  if (configuration === undefined) return undefined
  const directory = resolvePath(configuration, '..')
  return basename(directory).startsWith(DIRECTORY_PREFIX) ? directory : undefined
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
