/** Follows the command of a unit to the Java, the configuration and the directories of its daemon. */
import { basename, dirname, join, resolve } from 'node:path'
import type { BootDaemon } from '@baton/diagnosis/check'
import { visibleText } from '@baton/runtime'
import { allFlags } from '../daemons/flags.ts'
import { findLogin } from '../access/accounts.ts'
import { tryScript } from '../daemons/try-script.ts'
import { javaKindOf, type Daemon } from '../daemons/daemons.ts'
import { CannotFollow } from '../units/unit-files.ts'
import { toVariable } from '../units/unit-syntax.ts'
import type { Launch } from './follow-unit.ts'
import type { StartTrial } from './start-trial.ts'

/** The words with which Hadoop's scripts and bash report a missing Java, or a missing part of Hadoop. */
const MISSING_PART =
  /JAVA_HOME.* (?:does not exist|is not set)|is not executable|Cannot execute|exec: .*not found|bin\/hdfs: No such file/
const MISSING_JAVA = /JAVA_HOME \S+ does not exist/

/** The settings with which a daemon would start. */
export interface DaemonSettings {
  /** The directory of the site files, or the path of zoo.cfg. */
  readonly path: string
  readonly env: Readonly<Record<string, string | undefined>>
  readonly jvmFlags: readonly string[]
}

/** It is undefined if the trail has ended. */
type Found = Promise<DaemonSettings | undefined>
type Follower = (trial: StartTrial, launch: Launch, kind: BootDaemon) => Found

const FOLLOWERS: ReadonlyMap<string, Follower> = new Map([
  ['baton', followBaton],
  ['hdfs', followHdfs],
  ['hadoop-daemon.sh', followDaemonScript],
  ['java', followJava],
])

/** Returns the configuration that the daemon would read. No other script than `hdfs` is ever run. */
export function followProgram(trial: StartTrial, launch: Launch, kind: BootDaemon): Found {
  const follow = FOLLOWERS.get(basename(launch.program))
  if (follow === undefined) throw new CannotFollow(`Baton cannot tell what ${launch.program} runs`)
  return follow(trial, launch, kind)
}

function valueOf({ args }: Launch, option: RegExp): string | undefined {
  return args.findLast((_, at) => option.test(args[at - 1] ?? ''))
}

async function followBaton(_: StartTrial, launch: Launch, kind: BootDaemon): Found {
  const { args, env, directory } = launch
  if (!args.includes(kind)) throw new CannotFollow(`the unit does not run baton ${kind}`)
  const named =
    kind === 'server'
      ? args.findLast(word => word.includes('/') && !/^-|=/.test(word))
      : (valueOf(launch, /^--conf(?:ig)?$/) ?? env['HADOOP_CONF_DIR'])
  if (!named) throw new CannotFollow('the unit names no configuration')
  return { path: resolve(directory, named), env, jvmFlags: [] }
}

async function followDaemonScript(trial: StartTrial, launch: Launch, kind: BootDaemon): Found {
  const program = join(dirname(launch.program), '../bin/hdfs')
  if (!(await trial.site.host.stat(program))) throw new CannotFollow(`${program} was not found`)
  return followHdfs(trial, { ...launch, program }, kind)
}

/** Runs the script with a stand-in for Java, because only that shows what its files add up to. */
async function followHdfs(trial: StartTrial, launch: Launch, kind: BootDaemon): Found {
  const { program: hdfs, env: variables, isComplete } = launch
  const account = trial.ids
  if (!isComplete) return undefined
  if (account === undefined)
    throw new CannotFollow(`only root or ${trial.account.name} can try ${hdfs}`)
  // As root, the script changes to the daemon's account with su, and would leave the stand-in behind.
  if (account.uid === 0) throw new CannotFollow(`the unit runs ${hdfs} as root`)
  const conf = valueOf(launch, /^--config$/)
  const options = conf === undefined ? [] : ['--config', resolve(launch.directory, conf)]
  const jvm = await tryScript(trial.site.host, { hdfs, options, kind, account, variables })
  if (!jvm.ok) {
    const why = visibleText(jvm.reason)
    if (!MISSING_PART.test(why) || (trial.unit.has('ExecStartPre') && !MISSING_JAVA.test(why)))
      throw new CannotFollow(why)
    trial.fail(why)
    return undefined
  }
  for (const name of ['HADOOP_LOG_DIR', 'HADOOP_PID_DIR']) {
    const path = jvm.value.env[name]
    if (path?.startsWith('/')) await trial.require({ use: 'create', path, what: `the ${name}` })
  }
  const found = jvm.value.env['HADOOP_CONF_DIR']
  if (!found) throw new CannotFollow(`${hdfs} names no configuration`)
  return {
    path: resolve(launch.directory, found),
    env: jvm.value.env,
    jvmFlags: allFlags(jvm.value),
  }
}

async function followJava(trial: StartTrial, launch: Launch, kind: BootDaemon): Found {
  const { args, env, directory, isComplete } = launch
  if (!isComplete) return undefined
  if (javaKindOf(args) !== kind) throw new CannotFollow('the unit runs another class of Java')
  const classPath = valueOf(launch, /^-(?:cp|classpath)$/) ?? env['CLASSPATH'] ?? ''
  const entries = classPath.split(':').map(entry => resolve(directory, entry))
  const existing = async (paths: readonly string[]): Promise<string | undefined> => {
    const found = await Promise.all(paths.map(path => trial.site.host.stat(path)))
    return paths.find((_, at) => found[at] !== undefined)
  }
  const jars = entries.filter(one => /(?:\*|\.jar)$/.test(one)).map(one => one.replace(/\*$/, ''))
  const path = (await existing(jars)) ?? jars[0]
  if (path === undefined) throw new CannotFollow('its class path has no jar')
  await trial.require({ use: 'read', path, what: 'the class path entry' })
  const jvmFlags = allFlags({ flags: args, env })
  if (kind === 'server' && args.at(-1)?.endsWith('.cfg'))
    return { path: resolve(directory, args.at(-1) ?? ''), env, jvmFlags }
  const site = await existing(entries.map(entry => `${entry}/hdfs-site.xml`))
  if (site === undefined) throw new CannotFollow('no configuration was found in its command line')
  return { path: dirname(site), env, jvmFlags }
}

/**
 * An init script cannot be tried without starting its daemon. But those of Hadoop's packages take
 * their Java from /etc/default, so this returns the message of `hdfs` if that Java is gone.
 */
export async function findLostJava(
  { site, unit }: Pick<StartTrial, 'site' | 'unit'>,
  { kind, user, process, hadoopHome }: Daemon,
): Promise<string | undefined> {
  const { host, caller } = site
  const script = (await host.read(unit.initScript ?? '')) ?? ''
  const hdfs = `${process.env['HADOOP_HDFS_HOME'] ?? hadoopHome}/bin/hdfs`
  const login = await findLogin(host, user)
  const account = caller.uid === 0 ? login : caller
  const isUsual = script.includes('/etc/default') && !script.includes('JAVA_HOME=')
  if (!isUsual || account?.uid !== process.uid || process.uid === 0) return undefined
  const files = ['hadoop', basename(unit.name, '.service')].map(name => `/etc/default/${name}`)
  const load = 'for file; do [ ! -e "$file" ] || . "$file" >&2 || exit; done; env -0'
  const { code, stdout } = await host.run(['bash', '-c', load, 'bash', ...files], { as: account })
  if (code !== 0) return undefined
  const variables = Object.fromEntries(stdout.split('\0').map(toVariable))
  const jvm = await tryScript(host, { hdfs, kind, account, variables })
  if (jvm.ok || !MISSING_JAVA.test(jvm.reason)) return undefined
  // The daemon has started although these files name no Java. That proves nothing after a change.
  const changes = await Promise.all(files.map(file => host.stat(file)))
  const hasChanged = changes.some(file => file && file.modifiedAtMs > process.startedAtMs)
  const isRunningJava = jvm.reason.includes(`JAVA_HOME ${process.env['JAVA_HOME']} `)
  return hasChanged || isRunningJava ? visibleText(jvm.reason) : undefined
}
