/** Records how a daemon was started, verifies that this would work again, and does it. */
import { dirname, resolve } from 'node:path'
import { findLostClassPathEntry } from '@baton/host/daemons/class-path'
import { must, waitFor } from '@baton/host/access/commands'
import {
  commandLineOf,
  genericOptionsOf,
  processesOf,
  propertyOf,
} from '@baton/host/daemons/daemons'
import type { Daemon, DaemonKind } from '@baton/host/daemons/daemons'
import { FLAG_VARIABLES } from '@baton/host/daemons/flags'
import type { Account, Attributes, HostProcess, Variables } from '@baton/host/access/host-reader'
import { requireNone, type Obstacle } from '@baton/host/access/obstacle'
import { sideEffectsOf, type NamedUnit } from '@baton/host/daemons/side-effects'
import { unitOf } from '@baton/host/units/systemd'
import { systemctl } from './systemctl.ts'
import type { Host } from './host.ts'
import { WITHOUT_DEPENDENTS } from './unit-writing.ts'

const START_WITHIN_MS = 60_000
const RUNTIME_DIRECTORY = /^(?:\/var)?\/run\/[^/]+/

/** This is stored as JSON, and later releases must read it. The variables may be secret. */
export type StartRecord = { readonly kind: DaemonKind; readonly user: string } & (
  | { readonly by: 'unit'; readonly unit: string }
  | ({ readonly by: 'script' } & Launch)
  | ({ readonly by: 'command'; readonly output: string; readonly pidFile?: string } & Launch)
)

interface Launch {
  readonly account: Account
  readonly command: readonly string[]
  readonly env: Variables
  readonly cwd: string
  readonly attributes?: Attributes
  /** A record of format 1 has only this limit. */
  readonly openFilesMax?: number
  /** The directories for the log and the pid file. A reboot removes those below /run. */
  readonly directories: readonly string[]
}

/** Hadoop's script, and the environment with which it starts a daemon as that runs now. */
interface Script {
  readonly launcher: readonly string[]
  readonly variables: Variables
}

/** Detaches the daemon as `hdfs --daemon start` and `zkServer.sh start` do. */
const DETACH = `output=$1 pid_file=$2; shift 2
true >>"$output" || output=/dev/null
nohup "$@" </dev/null >>"$output" 2>&1 &
[ -z "$pid_file" ] || printf %s "$!" >"$pid_file"`

const REDIRECT = 'out=$0; true >>"$out" || out=/dev/null; exec "$@" 2>>"$out"'

/**
 * Prefers the daemon's unit, and then Hadoop's script, because both follow later changes of the
 * installation. Otherwise the record has the command line of the process.
 */
export async function recordStart(
  host: Host,
  daemon: Daemon,
  script?: Script,
): Promise<StartRecord> {
  const { kind, user, starter, process } = daemon
  if (starter.by === 'unit') return { kind, user, by: 'unit', unit: starter.unit.name }
  const { pid, uid, gid, env, cwd } = process
  const pidFile = await findPidFile(host, daemon)
  const output = await outputOf(host, process)
  const attributes = await host.attributes(pid)
  const openFilesMax = Number(attributes.limits?.['nofile']?.soft)
  // Root may create this directory for the account, and a process can open any file as its output.
  const ownOutput = (await host.stat(output))?.uid === uid ? output : undefined
  const common = {
    kind,
    user,
    account: { uid, gid },
    cwd,
    directories: [pidFile, ownOutput].flatMap(path =>
      path && path !== '/dev/null' ? dirname(path) : [],
    ),
    attributes,
    ...(openFilesMax > 0 && { openFilesMax }),
  }
  return script === undefined
    ? {
        ...common,
        by: 'command',
        command: commandLineOf(daemon),
        env,
        output,
        ...(pidFile && { pidFile }),
      }
    : {
        ...common,
        by: 'script',
        command: [...script.launcher, 'start', kind, ...genericOptionsOf(daemon)],
        env: script.variables,
      }
}

/** Returns the file that receives the standard output of a process, or else /dev/null. */
async function outputOf(host: Host, { pid }: Pick<HostProcess, 'pid'>): Promise<string> {
  const path = (await host.readLink(`/proc/${pid}/fd/1`)) ?? ''
  const isFile = path.startsWith('/') && !path.startsWith('/dev/') && (await host.stat(path))
  return isFile ? path : '/dev/null'
}

/**
 * Returns the command for a unit that replaces this process. A JVM prints JAVA_TOOL_OPTIONS and the
 * like at its start, so their owner's error output goes where its output went before. The account
 * opens that file, because systemd would open that of `StandardError=` as root.
 */
export async function keepOutOfJournal(
  host: Host,
  process: Pick<HostProcess, 'pid' | 'env'>,
  command: readonly string[],
): Promise<readonly string[]> {
  if (!FLAG_VARIABLES.some(name => process.env[name]?.trim())) return command
  return ['/bin/sh', '-c', REDIRECT, await outputOf(host, process), ...command]
}

/** The scripts do not tell a daemon where its pid file is, so this looks in their usual places. */
async function findPidFile(host: Host, daemon: Daemon): Promise<string | undefined> {
  const { pid, env } = daemon.process
  const zooCfg = daemon.kind === 'server' ? await host.read(daemon.conf, daemon.process) : undefined
  const directories = [
    env['HADOOP_PID_DIR'],
    env['ZOOPIDFILE'] && dirname(env['ZOOPIDFILE']),
    /^\s*dataDir\s*=\s*(.*\S)/m.exec(zooCfg ?? '')?.[1],
    propertyOf(daemon, 'hadoop.log.dir'),
    '/tmp',
    ...(await host.list('/run'))
      .filter(name => /hadoop|hdfs|zoo/i.test(name))
      .map(name => `/run/${name}`),
  ]
  for (const directory of directories.filter(one => one !== undefined)) {
    const base = resolve(daemon.process.cwd, directory)
    for (const name of (await host.list(base)).filter(one => one.endsWith('.pid'))) {
      const path = `${base}/${name}`
      const isOwn = (await host.stat(path))?.uid === daemon.process.uid
      if (isOwn && (await host.read(path, daemon.process))?.trim() === String(pid)) return path
    }
  }
  return undefined
}

export function describeStart(record: StartRecord): string {
  if (record.by === 'unit') return `with ${record.unit}`
  const how = record.by === 'script' ? `"${record.command.join(' ')}"` : 'its recorded command line'
  return `as ${record.user} with ${how}`
}

/** Returns sentences that say why `startAsRecorded` would fail, apart from the `known` obstacles. */
export async function startProblems(
  host: Host,
  record: StartRecord,
  known: readonly Obstacle[] = [],
): Promise<readonly string[]> {
  if (record.by === 'unit') return unitProblems(host, record, known)
  const { account, env, command, user } = record
  const [program = ''] = command
  const options = { as: account, env, cwd: await workingDirectory(host, record) }
  const test = 'path=$(command -v "$0") && test -x "$path"'
  const { code } = await host.run(['/bin/sh', '-c', test, program], options)
  if (code !== 0) return [`${user} cannot run ${program}.`]
  const lost = await findLostClassPathEntry(host, command, options)
  return lost === undefined ? [] : [`Its class path names ${lost}, which no longer exists.`]
}

async function unitProblems(
  host: Host,
  record: StartRecord & { readonly by: 'unit' },
  known: readonly Obstacle[],
): Promise<readonly string[]> {
  const { name, isLoaded, canStart, file, program } = await unitOf(host, record.unit)
  if (!isLoaded || file === '' || !(await host.stat(file))) {
    return [`${name} is masked, temporary or removed.`]
  }
  if (!canStart) return [`${name} has RefuseManualStart=yes.`]
  if (program.startsWith('/')) {
    const found = await host.stat(program)
    if (!found) return [`${name} runs ${program}, which does not exist.`]
    if (!(found.mode & 0o111)) return [`${name} runs ${program}, which is not executable.`]
  }
  const effects = await sideEffectsOf(host, record, 'start')
  const reported = known.map(one => JSON.stringify(one))
  return effects
    .filter(effect => !reported.includes(JSON.stringify(effect)))
    .map(({ text, remedy }) => `${text} ${remedy}`)
}

/** Starts the daemon unless one of its kind runs, and waits until its process exists. */
export async function startAsRecorded(host: Host, record: StartRecord): Promise<void> {
  const runs = async (): Promise<boolean> => (await processesOf(host, record.kind)).length > 0
  if (await runs()) return
  if (record.by === 'unit') {
    await startUnit(host, record)
  } else {
    const { account, env } = record
    for (const directory of record.directories.filter(path => RUNTIME_DIRECTORY.test(path))) {
      const top = await missingInRun(host, directory)
      if (top)
        await must(host, ['install', '-d', '-o', `${account.uid}`, '-g', `${account.gid}`, top])
      // Root must not follow the account's links. If this fails, the start reports the directory.
      await host.run(['mkdir', '-p', directory], { as: account })
    }
    const command =
      record.by === 'script'
        ? record.command
        : ['/bin/sh', '-c', DETACH, 'sh', record.output, record.pidFile ?? '', ...record.command]
    const cwd = await workingDirectory(host, record)
    await must(host, command, { as: account, env, cwd, attributes: attributesOf(record) })
  }
  await waitFor(host, START_WITHIN_MS, `The ${record.kind} does not start. See its log.`, runs)
}

/**
 * Starts the unit of a daemon that does not run. The unit of an init script may count as active all
 * the same. It then needs a restart, which must not reach the units that depend on it.
 */
export async function startUnit(host: Host, target: NamedUnit): Promise<void> {
  const { unit } = target
  requireNone(await sideEffectsOf(host, target, 'run'))
  await host.run(['systemctl', 'reset-failed', unit])
  if ((await unitOf(host, unit)).isActive) {
    await systemctl(host, 'restart', unit, WITHOUT_DEPENDENTS)
  } else await systemctl(host, 'start', unit)
}

function attributesOf({ attributes, openFilesMax, command }: Launch): Attributes {
  const most = `${openFilesMax}`
  if (!attributes) return openFilesMax ? { limits: { nofile: { soft: most, hard: most } } } : {}
  // Hadoop 2's script adds HADOOP_NICENESS to the niceness of its caller. Hadoop 3's sets it.
  return command[0]?.endsWith('/hadoop-daemon.sh') ? { ...attributes, nice: 0 } : attributes
}

/** Returns the directory in /run that leads to `path`, if a reboot has removed that directory. */
export async function missingInRun(host: Host, path: string): Promise<string | undefined> {
  const [top] = RUNTIME_DIRECTORY.exec(path) ?? []
  return top === undefined || (await host.stat(top)) ? undefined : top
}

async function workingDirectory(host: Host, { cwd }: Launch): Promise<string> {
  return cwd !== '' && (await host.stat(cwd)) ? cwd : '/'
}
