/** Finds the site files with which Hadoop's scripts have started the NameNode of this host. */
import { isAbsolute, join } from 'node:path'
import type { HostReader, HostProcess } from '../access/host-reader.ts'
import { hadoopProcessesOf, propertyOf } from '../daemons/daemons.ts'
import type { HostIo } from '../access/host-io.ts'
import { hasSettings } from './installed-configuration.ts'

/**
 * The site files name programs that commands run, such as the checks of fencing methods. Any user can
 * start a process that looks like a NameNode, so only that of these accounts or of the caller counts.
 */
const TRUSTED_ACCOUNTS = ['root', 'hdfs', 'hadoop']
const SET_UID = 0o4000

export interface RunningConfiguration {
  readonly directory: string
  readonly account: string
  readonly isTrusted: boolean
}

/** While the NameNode is down, its controller has the same files. Undefined unless all agree. */
export async function findRunningConfiguration(
  io: HostIo,
): Promise<RunningConfiguration | undefined> {
  const host = await io.host()
  const processes = await hadoopProcessesOf(host, ['namenode', 'zkfc'])
  const all = (await Promise.all(processes.map(one => examine(io, host, one)))).flat()
  const found = all.some(({ isTrusted }) => isTrusted) ? all.filter(one => one.isTrusted) : all
  return found.every(({ directory }) => directory === found[0]?.directory) ? found[0] : undefined
}

async function examine(
  io: HostIo,
  host: HostReader,
  daemon: HostProcess,
): Promise<readonly RunningConfiguration[]> {
  const { uid, env, args } = daemon
  const home = propertyOf({ flags: args }, 'hadoop.home.dir')
  // Hadoop reads the first site files on its class path. Other users can see only the command line.
  const candidates = [
    env['CLASSPATH']?.split(':')[0],
    env['HADOOP_CONF_DIR'],
    home && join(home, 'etc/hadoop'),
  ]
  for (const directory of candidates) {
    if (!directory || !isAbsolute(directory) || !(await hasSettings(directory))) continue
    const { exec } = await io.runtime()
    const options = { env: { PATH: '/usr/bin:/bin' }, timeoutMs: 2_000 }
    const account = (await exec.run(['id', '-nu', `${uid}`], options)).stdout.trim()
    const isKnown = uid === process.getuid?.() || TRUSTED_ACCOUNTS.includes(account)
    const isTrusted = isKnown && !(await mayBeSetUid(host, daemon))
    return [{ directory, account, isTrusted }]
  }
  return []
}

/**
 * A program such as `su` runs as root, with the arguments of whoever has started it. Only root can
 * see which program a process of root runs.
 */
async function mayBeSetUid(host: HostReader, { pid, uid }: HostProcess): Promise<boolean> {
  const program = await host.stat(`/proc/${pid}/exe`)
  return program === undefined ? uid === 0 : (program.mode & SET_UID) !== 0
}
