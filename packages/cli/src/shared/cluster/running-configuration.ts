/** Finds the site files with which Hadoop's scripts have started the NameNode of this host. */
import { readlink, stat } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import type { CliIo } from '../io/cli-io.ts'
import { notReadable, read } from '../io/readable-files.ts'
import { listHadoopProcesses, type HadoopProcess } from '../processes/hadoop-processes.ts'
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
  io: CliIo,
  proc = '/proc',
): Promise<RunningConfiguration | undefined> {
  const processes = await listHadoopProcesses(['namenode', 'zkfc'], proc)
  const all = (await Promise.all(processes.map(one => examine(io, one, proc)))).flat()
  const found = all.some(({ isTrusted }) => isTrusted) ? all.filter(one => one.isTrusted) : all
  return found.every(({ directory }) => directory === found[0]?.directory) ? found[0] : undefined
}

async function examine(
  io: CliIo,
  { pid, words }: HadoopProcess,
  proc: string,
): Promise<readonly RunningConfiguration[]> {
  const uid = (await stat(`${proc}/${pid}`).catch(notReadable))?.uid
  if (uid === undefined || (await isInContainer(proc, pid))) return []
  const variables = (await read(`${proc}/${pid}/environ`)).split('\0')
  const after = (list: readonly string[], start: string): string | undefined =>
    list.findLast(one => one.startsWith(start))?.slice(start.length)
  const home = after(words, '-Dhadoop.home.dir=')
  // Hadoop reads the first site files on its class path. Other users can see only the command line.
  const candidates = [
    after(variables, 'CLASSPATH=')?.split(':')[0],
    after(variables, 'HADOOP_CONF_DIR='),
    home && join(home, 'etc/hadoop'),
  ]
  for (const directory of candidates) {
    if (!directory || !isAbsolute(directory) || !(await hasSettings(directory))) continue
    const { exec } = await io.runtime()
    const options = { env: { PATH: '/usr/bin:/bin' }, timeoutMs: 2_000 }
    const account = (await exec.run(['id', '-nu', `${uid}`], options)).stdout.trim()
    const isKnown = uid === process.getuid?.() || TRUSTED_ACCOUNTS.includes(account)
    const isTrusted = isKnown && !(await mayBeSetUid(`${proc}/${pid}`, uid))
    return [{ directory, account, isTrusted }]
  }
  return []
}

/**
 * A program such as `su` runs as root, with the arguments of whoever has started it. Only root can
 * see which program a process of root runs.
 */
async function mayBeSetUid(directory: string, uid: number): Promise<boolean> {
  const program = await stat(`${directory}/exe`).catch(notReadable)
  return program === undefined ? uid === 0 : (program.mode & SET_UID) !== 0
}

/** The paths and addresses of a process in a container mean something else here. */
async function isInContainer(proc: string, pid: string): Promise<boolean> {
  const [own, other] = await Promise.all(
    ['self', pid].map(name => readlink(`${proc}/${name}/ns/net`).catch(notReadable)),
  )
  const isNested = /^NSpid:\t\d+\t/m.test(await read(`${proc}/${pid}/status`))
  return isNested || (other !== undefined && other !== own)
}
