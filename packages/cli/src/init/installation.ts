/** Finds out where Hadoop is installed on this host, and which account runs it. */
import { existsSync, realpathSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { execa } from 'execa'
import { list } from '../check/readable-files.ts'
import { InputError } from '../shared/command-line/errors.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'

export interface Installation {
  readonly confDirectory: string
  readonly hadoopHome: string | undefined
  /** The path of Hadoop's command, or only `hdfs` if it must be looked up in the PATH. */
  readonly hdfs: string
  readonly javaHome: string | undefined
  /** The running NameNode's heap and paths, which may come from a shell instead of hadoop-env.sh. */
  readonly variables: readonly string[]
  readonly account: string
  readonly accountHome: string | undefined
}

interface RunningNameNode {
  readonly uid: string
  readonly env: Readonly<Record<string, string | undefined>>
}

const INHERITED = ['HADOOP_HEAPSIZE_MAX', 'HADOOP_CLASSPATH', 'HADOOP_LOG_DIR', 'HADOOP_PID_DIR']

/** These words go into systemd units and `sed` commands, which have their own rules for quotes. */
const PLAIN_WORD = /^[\w/][\w./+@-]*$/

/** The command line counts most, then the NameNode that runs here, and then the environment. */
export async function findInstallation({
  io,
  runtime,
  conf,
  options,
}: Invocation<{ readonly user?: string }>): Promise<Installation> {
  const named = conf ?? (io.env['HADOOP_CONF_DIR'] || undefined)
  if (named !== undefined && (await runtime.disk.stat(named))?.isDirectory !== true) {
    throw new InputError(`${named} is not a directory: name that of the site files with --conf DIR`)
  }
  const confOf = ({ HADOOP_CONF_DIR, HADOOP_HOME }: RunningNameNode['env']): string =>
    [HADOOP_CONF_DIR, HADOOP_HOME && join(HADOOP_HOME, 'etc/hadoop')].find(
      path => path && existsSync(path),
    ) ?? io.defaultConfDirectory
  const running = (await runningNameNodes()).find(
    ({ env }) => named === undefined || isSameFile(confOf(env), named),
  )
  const env = { ...io.env, ...running?.env }
  const confDirectory = resolve(named ?? confOf(env))
  const hadoopHome = [env['HADOOP_HOME'], resolve(confDirectory, '../..')].find(
    path => path && existsSync(join(path, 'bin/hdfs')),
  )
  const hdfs = hadoopHome === undefined ? 'hdfs' : resolve(hadoopHome, 'bin/hdfs')
  const user = options.user ?? running?.uid ?? 'hdfs'
  const odd = [confDirectory, hdfs, user].find(word => !PLAIN_WORD.test(word))
  if (odd !== undefined) {
    throw new InputError(
      `"${odd}" cannot be written into a systemd unit: use a name with only letters, digits and . _ - /`,
    )
  }
  const { stdout = '' } = await execa('getent', ['passwd', user], { cwd: '/', reject: false })
  const [name, , , , , accountHome] = stdout.split(':')
  const javaHome = env['JAVA_HOME']
  const variables = INHERITED.filter(one => running?.env[one]).map(one => `${one}=${env[one]}`)
  return {
    confDirectory,
    hadoopHome,
    hdfs,
    javaHome,
    variables,
    account: name || user,
    accountHome,
  }
}

function isSameFile(one: string, other: string): boolean {
  return existsSync(one) && realpathSync(one) === realpathSync(other)
}

async function runningNameNodes(): Promise<readonly RunningNameNode[]> {
  const found: RunningNameNode[] = []
  for (const pid of (await list('/proc')).filter(name => /^\d+$/.test(name))) {
    const args = (await readOfProcess(pid, 'cmdline')).split('\0')
    if (!args.includes('-Dproc_namenode')) continue
    const status = await readOfProcess(pid, 'status')
    const [, uid] = /^Uid:\t(\d+)/m.exec(status) ?? []
    const isInContainer = /^NSpid:\t\d+\t/m.test(status)
    if (uid === undefined || isInContainer) continue
    const variables = (await readOfProcess(pid, 'environ')).matchAll(/([^=\0]+)=([^\0]*)/g)
    const env = Object.fromEntries([...variables].map(match => match.slice(1)))
    const heap = args.findLast(arg => arg.startsWith('-Xmx'))?.slice('-Xmx'.length)
    found.push({ uid, env: { ...env, HADOOP_HEAPSIZE_MAX: heap } })
  }
  return found
}

/** Returns an empty text if the process has ended, or belongs to another user. */
function readOfProcess(pid: string, name: string): Promise<string> {
  return readFile(`/proc/${pid}/${name}`, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(error.code ?? '')) return ''
    throw error
  })
}
