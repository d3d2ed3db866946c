/**
 * Keeps the tests and the demo away from a real cluster on the same host.
 *
 * Both set the variable `BATON_HOST_ROOT` to a temporary directory, and their child processes inherit
 * it. Baton then looks for the cluster's files and programs only below that directory. Without the
 * variable, nothing here has an effect.
 */
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { Disk } from '../disk/disk.ts'

type Environment = Readonly<Record<string, string | undefined>>

export const HOST_ROOT = 'BATON_HOST_ROOT'

/** The places in which Baton looks by itself for the settings, units, state and logs of daemons. */
const CLUSTER_PATHS = [
  /^\/etc\/(?:baton|hadoop|zookeeper|default|init\.d)(?:\/|$)/,
  /^\/(?:etc|run|lib|usr\/lib|usr\/local\/lib)\/systemd(?:\/|$)/,
  /^\/(?:run|var\/lib)\/baton/,
  /^\/var\/log(?:\/|$)/,
  /^\/tmp\/hadoop(?:-[^/]+)?(?:\/(?:dfs|baton)(?:\/|$)|\/?$)/,
]
const CLUSTER_PROGRAMS = ['systemctl', 'journalctl', 'hdfs', 'hadoop']
/** These variables name a cluster's files or logins, or come from the manager of its daemons. */
const CLUSTER_VARIABLE =
  /^(?:HADOOP_(?!USER_NAME$)|HDFS_|ZOO|KRB5|KUBERNETES_|POD_NAMESPACE$|CLASSPATH$|JAVA_OPTS$|BATON_READY_FILE$|\w*JVMFLAGS$)/

/** Returns the directory that stands for the host, or undefined on a real host. */
export function hostRoot(): string | undefined {
  return process.env[HOST_ROOT] || undefined
}

/** Returns false for a path that belongs to the real host while another directory stands for it. */
export function isOnHost(path: string, root = hostRoot()): boolean {
  return root === undefined || path === root || path.startsWith(join(root, '/'))
}

/** Returns the place of a file. Only the places of a cluster's files move below the root. */
export function hostPath(path: string, root = hostRoot()): string {
  if (root === undefined || isOnHost(path, root)) return path
  return CLUSTER_PATHS.some(place => place.test(path)) ? join(root, path) : path
}

/** Returns the command to run. A program that knows the cluster is sought only below the root. */
export function hostCommand(
  command: readonly string[],
  env: Environment | undefined,
  root = hostRoot(),
): readonly string[] {
  const [program = '', ...args] = command
  if (root === undefined || !CLUSTER_PROGRAMS.includes(program)) return command
  const folders = (env?.['PATH'] ?? '').split(delimiter).filter(one => isOnHost(one, root))
  const found = folders.map(folder => join(folder, program)).find(isProgram)
  return [found ?? join(root, 'usr/bin', program), ...args]
}

/** Lists the variables that a test or a demo must not inherit. */
export function clusterVariablesIn(env: Environment): readonly string[] {
  return Object.keys(env).filter(name => CLUSTER_VARIABLE.test(name))
}

/** Returns a disk that applies `hostPath` to every path. */
export function hostDisk(disk: Disk, root = hostRoot()): Disk {
  if (root === undefined) return disk
  const at = (path: string): string => hostPath(path, root)
  return {
    open: (path, mode) => disk.open(at(path), mode),
    rename: (from, to) => disk.rename(at(from), at(to)),
    link: (from, to) => disk.link(at(from), at(to)),
    remove: path => disk.remove(at(path)),
    removeMany: (first, more) => disk.removeMany(at(first), more.map(at)),
    removeDirectory: path => disk.removeDirectory(at(path)),
    list: path => disk.list(at(path)),
    makeDirectory: path => disk.makeDirectory(at(path)),
    syncDirectory: path => disk.syncDirectory(at(path)),
    stat: path => disk.stat(at(path)),
    isFull: path => disk.isFull(at(path)),
    realPath: path => disk.realPath(at(path)),
    copyAccess: (from, to) => disk.copyAccess(at(from), at(to)),
    lock: path => disk.lock(at(path)),
  }
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false // As in a shell, the search continues in the next folder.
  }
}
