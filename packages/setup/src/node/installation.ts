/** Finds out where Hadoop is installed on this host, and which account runs it. */
import { existsSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { unlessMissing, type Runtime } from '@baton/runtime'
import { execa } from 'execa'
import type { Installation, RunningNameNode, Variables } from '../machine.ts'
import { SetupError } from '../setup-error.ts'
import { readText } from './node-machine.ts'

/** What the command line and the environment say about the installation. */
interface Hints {
  readonly conf: string | undefined
  readonly user: string | undefined
  readonly env: Variables
  readonly defaultConfDirectory: string
}

/** These words go into systemd units and `sed` commands, which have their own rules for quotes. */
const PLAIN_WORD = /^[\w/][\w./+@-]*$/

/** The command line counts most, then the NameNode that runs here, and then the environment. */
export async function findInstallation(runtime: Runtime, hints: Hints): Promise<Installation> {
  const named = hints.conf ?? (hints.env['HADOOP_CONF_DIR'] || undefined)
  if (named !== undefined && (await runtime.disk.stat(named))?.isDirectory !== true) {
    throw new SetupError(
      'input',
      `${named} is not a directory: name that of the site files with --conf DIR`,
    )
  }
  const confOf = ({ HADOOP_CONF_DIR, HADOOP_HOME }: Variables): string =>
    [HADOOP_CONF_DIR, HADOOP_HOME && join(HADOOP_HOME, 'etc/hadoop')].find(
      path => path && existsSync(path),
    ) ?? hints.defaultConfDirectory
  const running = (await runningNameNodes(runtime)).find(
    ({ env }) => named === undefined || isSameFile(confOf(env), named),
  )
  const env = { ...hints.env, ...running?.env }
  const confDirectory = resolve(named ?? confOf(env))
  const hadoopHome = [env['HADOOP_HOME'], resolve(confDirectory, '../..')].find(
    path => path && existsSync(join(path, 'bin/hdfs')),
  )
  const hdfs = hadoopHome === undefined ? 'hdfs' : resolve(hadoopHome, 'bin/hdfs')
  const user = hints.user ?? running?.uid ?? 'hdfs'
  const odd = [confDirectory, hdfs, user].find(word => !PLAIN_WORD.test(word))
  if (odd !== undefined) {
    throw new SetupError(
      'input',
      `"${odd}" cannot be written into a systemd unit: use a name with only letters, digits and . _ - /`,
    )
  }
  const { stdout = '' } = await execa('getent', ['passwd', user], { cwd: '/', reject: false })
  const [name, , , , , accountHome] = stdout.split(':')
  const javaHome = env['JAVA_HOME']
  const hasScript = (name: string): boolean =>
    existsSync(`${hadoopHome ?? env['HADOOP_HOME'] ?? '/usr/lib/hadoop'}/libexec/hadoop-${name}.sh`)
  // Hadoop 3 has added hadoop-functions.sh, and has renamed the list of the workers.
  const isHadoop2 = hasScript('config')
    ? !hasScript('functions')
    : existsSync(join(confDirectory, 'slaves')) && !existsSync(join(confDirectory, 'workers'))
  return {
    confDirectory,
    hadoopHome,
    hdfs,
    javaHome,
    isHadoop2,
    running,
    account: name || user,
    accountHome,
  }
}

function isSameFile(one: string, other: string): boolean {
  return existsSync(one) && realpathSync(one) === realpathSync(other)
}

async function runningNameNodes({ disk }: Runtime): Promise<readonly RunningNameNode[]> {
  const found: RunningNameNode[] = []
  const names = (await disk.list('/proc').catch(unlessMissing)) ?? []
  for (const pid of names.filter(name => /^\d+$/.test(name))) {
    const args = (await readOfProcess(pid, 'cmdline')).split('\0')
    if (!args.includes('-Dproc_namenode')) continue
    const status = await readOfProcess(pid, 'status')
    const [, uid] = /^Uid:\t(\d+)/m.exec(status) ?? []
    const isInContainer = /^NSpid:\t\d+\t/m.test(status)
    if (uid === undefined || isInContainer) continue
    const variables = (await readOfProcess(pid, 'environ')).matchAll(/([^=\0]+)=([^\0]*)/g)
    const env = Object.fromEntries([...variables].map(match => match.slice(1)))
    const flags = args.slice(
      1,
      args.findLastIndex(arg => arg.endsWith('.NameNode')),
    )
    const hasUnit = /namenode[^/]*\.service$/im.test(await readOfProcess(pid, 'cgroup'))
    // Hadoop 2 exports its home only under the older name.
    if (env['HADOOP_PREFIX']) env['HADOOP_HOME'] ??= env['HADOOP_PREFIX']
    found.push({ uid, env, flags, hasUnit })
  }
  return found
}

function readOfProcess(pid: string, name: string): Promise<string> {
  return readText(`/proc/${pid}/${name}`)
}
