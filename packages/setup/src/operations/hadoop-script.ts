/** Plans how Hadoop's script can start a daemon again, with the JVM that it has now. */
import type { Result } from '@baton/runtime'
import { propertyOf, type Daemon } from '@baton/host/daemons/daemons'
import { allFlags, compareFlags, lackedFlags, type Jvm } from '@baton/host/daemons/flags'
import type { Variables } from '@baton/host/access/host-reader'
import { tryScript } from '@baton/host/daemons/try-script'
import { isBuiltVariable, isSessionVariable } from './attributes.ts'
import type { Host } from './host.ts'
import { missingInRun, type StartRecord } from './start-record.ts'

const LOGIN_VARIABLES = ['PATH', 'HOME', 'USER', 'LOGNAME', 'JAVA_HOME']

export interface Script {
  readonly hdfs: string
  /** The words before `start` and the daemon's kind, which start the daemon in the background. */
  readonly launcher: readonly string[]
  /** The whole environment for the script. It may be secret. */
  readonly variables: Variables
  /** How the script's JVM would differ from the running one, as in "-Xmx would change". */
  readonly differences: readonly string[]
  /** The JVM that the script would start, unless the script fails. */
  readonly jvm: Jvm | undefined
}

/** Returns the command that starts a daemon in the background. Hadoop 2 lacks `hdfs --daemon`. */
export async function launcherOf(
  host: Host,
  hdfs: string,
  home?: string,
): Promise<readonly string[]> {
  for (const root of [hdfs.replace(/\/bin\/hdfs$/, ''), ...(home ? [home] : [])]) {
    const script = `${root}/sbin/hadoop-daemon.sh`
    if ((await host.stat(script)) && !(await host.stat(`${root}/libexec/hadoop-functions.sh`)))
      return [script]
  }
  return [hdfs, '--daemon']
}

/** Prints the directories that are not writable, or their closest existing parents. */
const UNWRITABLE = /* sh */ `for path; do
  until [ -e "$path" ]; do path=$(dirname "$path"); done
  [ -w "$path" ] || echo "$path"
done`

/** Returns sentences that say why the recorded script would not start its daemon. */
export async function scriptProblems(
  host: Host,
  { kind, user, account, env, command, directories }: StartRecord & { readonly by: 'script' },
  hdfs: string,
): Promise<readonly string[]> {
  const quiet = { ...env, HADOOP_OPTS: '', HADOOP_ROOT_LOGGER: 'INFO,console' }
  const { code, stdout, stderr } = await host.run([hdfs, 'version'], { as: account, env: quiet })
  if (code !== 0)
    return [`"${hdfs} version" fails as ${user}: ${stderr.trim().split('\n').slice(-3).join(' ')}.`]
  if (/^Hadoop 2\./.test(stdout) && command.includes('--daemon'))
    return ['Hadoop 2 needs sbin/hadoop-daemon.sh, which was not found.']
  const jvm = await tryScript(host, { hdfs, kind, account, variables: env })
  if (!jvm.ok) return [`${jvm.reason}.`]
  const paths: string[] = []
  for (const path of [jvm.value.env['HADOOP_LOG_DIR'], jvm.value.env['HADOOP_PID_DIR']]) {
    if (!path?.startsWith('/')) continue
    // The start creates the recorded directories below /run again.
    if (!(directories.includes(path) && (await missingInRun(host, path)))) paths.push(path)
  }
  const unwritable = await host.run(['sh', '-c', UNWRITABLE, 'sh', ...paths], { as: account })
  return (
    unwritable.stdout
      .match(/.+/g)
      ?.map(path => `${user} cannot write its log or pid file below ${path}.`) ?? []
  )
}

async function findHdfs(host: Host, { process, hadoopHome }: Daemon): Promise<string | undefined> {
  for (const home of [process.env['HADOOP_HDFS_HOME'], hadoopHome]) {
    if (home?.startsWith('/') && (await host.stat(`${home}/bin/hdfs`))) return `${home}/bin/hdfs`
  }
  return undefined
}

/**
 * Finds the variables with which Hadoop's script starts a daemon as it runs now, with the flags
 * `added`. What the host's own scripts provide is left to them, so that later edits take effect.
 * Returns undefined if the host has no such script.
 */
export async function scriptFor(
  host: Host,
  daemon: Daemon,
  options: { readonly added?: readonly string[]; readonly hdfs?: string } = {},
): Promise<Script | undefined> {
  const hdfs = options.hdfs ?? (await findHdfs(host, daemon))
  if (hdfs === undefined) return undefined
  const { kind, process } = daemon
  const launcher = await launcherOf(host, hdfs, daemon.hadoopHome)
  const run = (variables: Variables) => tryScript(host, { hdfs, kind, account: process, variables })
  const running = allFlags({ flags: daemon.flags, env: process.env })
  const wanted = [...running, ...(options.added ?? [])]
  const plain = await plainVariables(daemon, run)

  const attempt = async ([first, second]: readonly string[]): Promise<Script> => {
    // A space keeps a script from applying its default, which the daemon's shell may have replaced.
    const variables = { ...plain, ...(first && { [first]: ' ' }), ...(second && { [second]: ' ' }) }
    let jvm = await run(variables)
    if (first && jvm.ok) {
      Object.assign(variables, {
        [first]: lackedFlags(wanted, allFlags(jvm.value)).join(' ') || ' ',
      })
      jvm = await run(variables)
    }
    if (!jvm.ok) return { hdfs, launcher, variables, differences: [jvm.reason], jvm: undefined }
    const [before, after] = [process.env['JAVA_HOME'], jvm.value.env['JAVA_HOME']]
    const differences = [
      ...compareFlags(running, allFlags(jvm.value)),
      ...(before && before !== after ? ['JAVA_HOME would change'] : []),
    ]
    return { hdfs, launcher, variables, differences, jvm: jvm.value }
  }
  const flaws = ({ differences, jvm }: Script): number =>
    2 * differences.length +
    (lackedFlags(options.added ?? [], jvm ? allFlags(jvm) : []).length > 0 ? 1 : 0)

  // A host's scripts may overwrite either variable, so the lacking flags are tried in both.
  const older = `HADOOP_${kind.toUpperCase()}_OPTS`
  const own =
    launcher.length === 1 || process.env[older] ? older : `HDFS_${kind.toUpperCase()}_OPTS`
  let best = await attempt([])
  for (const names of [[own], ['HADOOP_OPTS'], [own, 'HADOOP_OPTS'], ['HADOOP_OPTS', own]]) {
    if (flaws(best) === 0 || best.jvm === undefined) break
    const next = await attempt(names)
    if (next.jvm !== undefined && flaws(next) < flaws(best)) best = next
  }
  return best
}

/** Returns the daemon's variables without its flags, and without those that the script sets anyway. */
async function plainVariables(
  daemon: Daemon,
  run: (variables: Variables) => Promise<Result<Jvm>>,
): Promise<Variables> {
  const { env } = daemon.process
  const least = {
    USER: daemon.user,
    PATH: '/usr/local/bin:/usr/bin:/bin',
    ...Object.fromEntries(LOGIN_VARIABLES.filter(name => env[name]).map(name => [name, env[name]])),
    HADOOP_CONF_DIR: daemon.conf,
  }
  const scripted = await run(least)
  const lacking = Object.entries({
    ...env,
    // In the foreground, Hadoop would not write its usual log file.
    HADOOP_LOGFILE: propertyOf(daemon, 'hadoop.log.file'),
    HADOOP_ROOT_LOGGER: propertyOf(daemon, 'hadoop.root.logger'),
  }).filter(
    ([name, value]) =>
      value &&
      !isSessionVariable(name) &&
      !isBuiltVariable(name) &&
      !(scripted.ok && scripted.value.env[name] === value),
  )
  return { ...Object.fromEntries(lacking), ...least }
}
