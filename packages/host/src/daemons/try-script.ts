/**
 * Learns what Hadoop's script would start, by running the script with a stand-in for `java`. Only
 * that shows the combined effect of hadoop-env.sh, hdfs-env.sh, the shell profiles and the caller's
 * variables. The run is harmless beside a running daemon.
 */
import { fail, succeed, type Result } from '@baton/runtime'
import type { Account, Variables, HostReader } from '../access/host-reader.ts'
import type { Jvm } from './flags.ts'

const MARK = 'BATON_STAND_IN'

/**
 * Bash reads these functions before each script. hadoop-env.sh usually overwrites JAVA_HOME, so the
 * stand-in takes the place of the `exec` that would start Java. Hadoop 3's handlers would refuse to
 * run beside the daemon, or would overwrite its pid file, so they are replaced for good.
 */
const STAND_IN = /* bash */ `exec() {
  [[ " $* " == *" -Dproc_"* ]] || { builtin exec "$@"; return; }
  type -P "$1" >/dev/null || { echo "$1 is not executable" >&2; exit 1; }
  export HADOOP_PID_DIR HADOOP_LOG_DIR
  printf '%s\\0' '' ${MARK} "\${@:2}" ${MARK}
  builtin exec env -0 -u BASH_ENV
}
hadoop_daemon_handler() { hadoop_java_exec "$2" "$3"; }
hadoop_secure_daemon_handler() { hadoop_java_exec "$2" "$3"; }
readonly -f hadoop_daemon_handler hadoop_secure_daemon_handler`

const WITH_STAND_IN = /* bash */ `file=$(mktemp -p /tmp) || exit; trap 'rm -f "$file"' EXIT
printf '%s\\n' "$0" >"$file"; BASH_ENV=$file "$@"`

export interface Launch {
  readonly hdfs: string
  /** The words before the command, such as `--config DIR`. */
  readonly options?: readonly string[]
  /** The command of `hdfs`, such as `namenode`. */
  readonly kind: string
  readonly account: Account
  readonly variables: Variables
}

/** Returns the JVM that the script would start. */
export async function tryScript(host: HostReader, launch: Launch): Promise<Result<Jvm>> {
  const { hdfs, options = [], kind, account, variables } = launch
  // If an unusual script starts the real Java anyway, -help keeps it from becoming a daemon.
  const { stdout, stderr } = await host.run(
    ['bash', '-c', WITH_STAND_IN, STAND_IN, hdfs, ...options, kind, '-help'],
    { as: account, env: variables, timeoutMs: 60_000 },
  )
  const [, args, environment] = stdout.split(`\0${MARK}\0`)
  if (args === undefined || environment === undefined) {
    const said = `${stdout}\n${stderr}`
      .split('\n')
      .filter(line => line && !line.includes('_daemon_handler'))
    return fail(
      `"${hdfs} ${kind}" does not get as far as starting Java: ${said.slice(-3).join(' ')}`,
    )
  }
  const words = args.split('\0')
  const pairs = [...environment.matchAll(/([^=\0]+)=([^\0]*)/g)].map(match => match.slice(1))
  return succeed({
    flags: words.slice(
      0,
      words.findLastIndex(word => word.startsWith('org.apache.')),
    ),
    env: Object.fromEntries(pairs),
  })
}
