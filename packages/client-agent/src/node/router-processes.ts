/**
 * Finds the sockets of the HDFS Routers on this host. A Router often runs under the account of the
 * NameNodes, so a socket's user does not tell whose it is.
 *
 * Every user may read a process's command line and control group, and since Linux 5.8 the kernel names
 * the control group of each socket. That identifies the sockets of a Router that is alone in its group,
 * as in a systemd unit. Otherwise only its descriptors tell, which the agent's unit may not read.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { parseCgroups } from '@baton/runtime/proc/process-files'
import { openFiles, type ListedSocket } from './socket-table.ts'

const ROUTER_CLASS = 'org.apache.hadoop.hdfs.server.federation.router.DFSRouter'
/** The places of the unified hierarchy: on its own, and beside the hierarchies of version 1. */
const CGROUP_ROOTS = ['/sys/fs/cgroup', '/sys/fs/cgroup/unified']
/** With these errors, the process has exited or is hidden from the agent. */
const UNSEEN: ReadonlySet<string | undefined> = new Set(['ENOENT', 'ESRCH', 'EACCES', 'EPERM'])

/** Returns the cookies of those sockets that provably belong to a Router. */
export async function findRouterSockets(
  sockets: readonly ListedSocket[],
): Promise<ReadonlySet<bigint>> {
  const uids = new Set(sockets.map(({ uid }) => uid))
  const found = new Set<bigint>()
  for (const pid of readdirSync('/proc').filter(name => /^\d+$/.test(name))) {
    try {
      if (!uids.has(statSync(`/proc/${pid}`).uid) || !(await isRouter(pid))) continue
      for (const { cookie } of selectOwned(pid, sockets)) found.add(cookie)
    } catch (error) {
      if (!UNSEEN.has((error as NodeJS.ErrnoException).code)) throw error
    }
  }
  return found
}

/** This read can block while the process waits for a disk, so it alone is asynchronous. */
async function isRouter(pid: string): Promise<boolean> {
  return (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0').includes(ROUTER_CLASS)
}

function selectOwned(pid: string, sockets: readonly ListedSocket[]): readonly ListedSocket[] {
  const hasGroups = sockets.some(({ cgroupId }) => cgroupId !== undefined)
  const group = hasGroups ? exclusiveGroupOf(pid) : undefined
  if (group !== undefined) return sockets.filter(({ cgroupId }) => cgroupId === group)
  const files = openFiles(pid)
  return sockets.filter(({ inode }) => files.has(`socket:[${inode}]`))
}

/** Returns the id of the process's control group, unless another process is in that group. */
function exclusiveGroupOf(pid: string): bigint | undefined {
  const path = parseCgroups(readFileSync(`/proc/${pid}/cgroup`, 'utf8')).get('')
  const root = CGROUP_ROOTS.find(one => statSync(`${one}/cgroup.procs`, { throwIfNoEntry: false }))
  if (path === undefined || root === undefined) return undefined
  const group = statSync(root + path, { bigint: true, throwIfNoEntry: false })
  const isAlone = group && readFileSync(`${root}${path}/cgroup.procs`, 'utf8') === `${pid}\n`
  return isAlone ? group.ino : undefined
}
