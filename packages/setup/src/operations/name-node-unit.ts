/** Plans the files that put a NameNode into a unit which restarts it. Nothing here changes the host. */
import { commandLineOf, genericOptionsOf, type Daemon } from '@baton/host/daemons/daemons'
import { allFlags, ATTACH_FLAG, type Jvm } from '@baton/host/daemons/flags'
import type { Variables } from '@baton/host/access/host-reader'
import { mayBeSecret } from '@baton/host/secrets/may-be-secret'
import { propertiesOf } from '@baton/host/units/systemd'
import { attributeLines, isSessionVariable } from './attributes.ts'
import { scriptFor } from './hadoop-script.ts'
import type { Host, HostFile } from './host.ts'
import { keepOutOfJournal } from './start-record.ts'
import {
  commandWord,
  dropInPath,
  environmentFile,
  UNIT_DIRECTORY,
  unitWord,
} from './unit-writing.ts'
import { workingDirectoryLine } from './unit-writing.ts'

export const NAME_NODE_UNIT = 'hadoop-hdfs-namenode.service'
/** A NameNode that was fenced or killed returns as a standby. */
export const RESTART_LINES = ['Restart=on-failure', 'RestartSec=5s']
/**
 * A JVM exits with 143 after SIGTERM, as from `hdfs --daemon stop`. Without the second line, a stop
 * command of the unit that fails because the daemon is gone would cause a restart too. Without the
 * third, the unit would stay active, and a later start would do nothing.
 */
const CLEAN_STOP_LINES = [
  'SuccessExitStatus=143',
  'RestartPreventExitStatus=143 SIGTERM',
  'RemainAfterExit=no',
]
const OPEN_FILES_MIN = 65_536
/** systemd replaces such a word of a command with the variable's value. */
const HIDDEN_WORD = /^\$\{BATON_WORD_\d+\}$/

interface Service {
  readonly user: string
  readonly command: readonly string[]
  /** Further lines for the section [Service]. */
  readonly lines: readonly string[]
}

export interface PlannedUnit {
  readonly unit: string
  /** None of these files belongs to the operator. The caller writes them, and later removes them. */
  readonly files: readonly HostFile[]
  /** How the unit's JVM would differ from the running one. Stop no NameNode unless this is empty. */
  readonly differences: readonly string[]
  /** The program that starts the NameNode, if the unit is new. */
  readonly program?: string
}

/**
 * SELinux lets systemd run env, but not a program in a place such as a home directory. env would take
 * a path with an equals sign for a variable.
 */
export function throughEnv(command: readonly string[]): readonly string[] {
  return command[0]?.includes('=') ? command : ['/usr/bin/env', ...command]
}

/**
 * Returns a unit like the sample in deploy/init, which explains the settings. The file in
 * deploy/needrestart recognizes both by their first lines.
 */
export function serviceFile(unit: string, { user, command, lines }: Service): HostFile {
  const words = throughEnv(command).map(word => (HIDDEN_WORD.test(word) ? word : commandWord(word)))
  const text = `# Written by Baton. Change it with: systemctl edit ${unit}
[Unit]
Description=Hadoop HDFS NameNode
Wants=network-online.target
After=network-online.target remote-fs.target baton-journalnode.service
StartLimitIntervalSec=0

[Service]
User=${user}
ExecStart=${words.join(' ')}
SyslogIdentifier=namenode
SuccessExitStatus=143
${[...RESTART_LINES, `LimitNOFILE=${OPEN_FILES_MIN}`, ...lines].join('\n')}

[Install]
WantedBy=multi-user.target
`
  return { path: `${UNIT_DIRECTORY}/${unit}`, text, mode: 0o644 }
}

/**
 * Returns the lines for tmpfiles.d that a NameNode's host needs. A reboot empties /run, where the
 * account cannot create Hadoop's directories again. `RuntimeDirectory` would take them away from
 * the other daemons that share them.
 */
export async function temporaryFileLines(
  host: Host,
  env: Variables,
  user: string,
): Promise<string> {
  // The controller proves a deadlock through this socket, which a cleaner of /tmp would remove.
  const lines = new Set(['x /tmp/.java_pid*'])
  for (const name of ['HADOOP_PID_DIR', 'HADOOP_LOG_DIR']) {
    const path = env[name]?.replace(/^\/var\/run\//, '/run/')
    if (!path?.startsWith('/run/') || path.includes('/..')) continue
    const found = await host.stat(path)
    // The account chooses this path, and root obeys the files in directories such as /run/systemd.
    if (!found && !/^\/run\/[^/]*(?:hadoop|hdfs)/i.test(path)) continue
    const rights = found
      ? `${(found.mode & 0o7777).toString(8).padStart(4, '0')} ${found.uid} ${found.gid}`
      : `0755 ${user} -`
    lines.add(`d ${unitWord(path)} ${rights}`)
  }
  return [...lines, ''].join('\n')
}

/** Java reads this variable by itself, so the flag arrives even if the scripts overwrite theirs. */
function attachVariable(jvm: Jvm): Variables {
  if (allFlags(jvm).includes(ATTACH_FLAG)) return {}
  return { JAVA_TOOL_OPTIONS: `${jvm.env['JAVA_TOOL_OPTIONS'] ?? ''} ${ATTACH_FLAG}`.trim() }
}

/** Returns the settings that the process has inherited from whatever started it. */
export async function inheritedLines(host: Host, { process }: Daemon): Promise<readonly string[]> {
  const attributes = await host.attributes(process.pid)
  const { nofile, ...others } = attributes.limits ?? {}
  const isHigher = nofile !== undefined && !(Number(nofile.soft) <= OPEN_FILES_MIN)
  return [
    `Group=${process.gid}`,
    workingDirectoryLine(process.cwd),
    ...attributeLines({ ...attributes, limits: { ...others, ...(isHigher && { nofile }) } }),
  ]
}

/** Returns the lines with which the site's unit restarts its NameNode, if it can do that. */
async function restartLines(
  host: Host,
  { process, starter }: Daemon,
): Promise<readonly string[] | undefined> {
  if (starter.by !== 'unit') return undefined
  const { name, mainPid, restart, type } = starter.unit
  if (mainPid !== 0) {
    const isWrapped = mainPid !== process.pid && process.parentPid !== 1
    if (type === 'oneshot' || (mainPid !== process.pid && !isWrapped)) return undefined
    if (restart === 'always' || (restart === 'on-failure' && !isWrapped)) return []
    // A wrapper may exit with 0 after its JVM was killed.
    return [...RESTART_LINES, ...CLEAN_STOP_LINES, ...(isWrapped ? ['Restart=always'] : [])]
  }
  // systemd finds the daemon without a pid file, if no other process of the unit has detached. With
  // su, the daemon leaves the unit for a session.
  const detached = (await host.processes()).filter(
    ({ cgroup, parentPid }) => cgroup.endsWith(`/${name}`) && parentPid === 1,
  )
  const { ExecStart = [] } = await propertiesOf(host, name, ['ExecStart'])
  const hasSeveralCommands = ExecStart.length > 1
  if (detached.length !== 1 || detached[0]?.pid !== process.pid || hasSeveralCommands)
    return undefined
  return [
    ...(type === 'forking' ? [] : ['Type=forking', 'TimeoutStartSec=infinity']),
    ...['GuessMainPID=yes', ...RESTART_LINES, ...CLEAN_STOP_LINES],
  ]
}

/** Moves the words that may hold a secret into variables, because every account can read a unit. */
async function hideWords(
  host: Host,
  words: readonly string[],
): Promise<{ readonly command: readonly string[]; readonly hidden: Variables }> {
  const command = [...words]
  const hidden: Record<string, string> = {}
  for (const [at, word] of words.entries()) {
    const [, value = ''] = /^(?!-X|--|\/)[^=]+=(.*)$/s.exec(word) ?? []
    if (!(await mayBeSecret(host, value))) continue
    hidden[`BATON_WORD_${at}`] = word
    command[at] = `\${BATON_WORD_${at}}`
  }
  return { command, hidden }
}

/**
 * Plans the unit of a running NameNode, with the attach flag. The site's unit only gets a drop-in,
 * if that can make it restart the NameNode. Otherwise the new unit `unit` gets the account, flags,
 * variables and log file of the process. The further files are called `name`.
 */
export async function nameNodeUnit(
  host: Host,
  daemon: Daemon,
  { unit, name }: Readonly<Record<'unit' | 'name', string>>,
): Promise<PlannedUnit> {
  const { process, starter, user } = daemon
  const script = await scriptFor(host, daemon, { added: [ATTACH_FLAG] })
  const differences = script?.differences ?? []
  const running = { flags: daemon.flags, env: process.env }
  const path = `/etc/baton/${name}-namenode.env`
  const text = await temporaryFileLines(host, script?.jvm?.env ?? process.env, user)
  const filesWith = (variables: Variables): readonly HostFile[] => [
    { path, text: environmentFile(variables), mode: 0o600 },
    { path: `/etc/tmpfiles.d/${name}.conf`, text, mode: 0o644 },
  ]
  const restart = await restartLines(host, daemon)
  if (starter.by === 'unit' && restart !== undefined) {
    const own = starter.unit.name
    const lines = ['# Written by Baton.', '[Service]', `EnvironmentFile=${path}`, ...restart, '']
    const dropIn = { path: dropInPath(own, name), text: lines.join('\n'), mode: 0o644 }
    // A copy of the site's own variable would hide later changes of it.
    const unused = ['JAVA_TOOL_OPTIONS', '_JAVA_OPTIONS'].find(one => !process.env[one])
    const attach =
      unused !== undefined && !allFlags(running).includes(ATTACH_FLAG)
        ? { [unused]: ATTACH_FLAG }
        : attachVariable({ ...running, env: script?.variables ?? running.env })
    return { unit: own, files: [...filesWith(attach), dropIn], differences }
  }
  const variables =
    script?.variables ??
    Object.fromEntries(Object.entries(process.env).filter(([one]) => !isSessionVariable(one)))
  const java = (await host.readLink(`/proc/${process.pid}/exe`)) ?? 'java'
  const [first = '', ...args] = commandLineOf(daemon)
  const program = script?.hdfs ?? (first.startsWith('/') ? first : java)
  const { command, hidden } = await hideWords(
    host,
    script ? ['namenode', ...genericOptionsOf(daemon)] : args,
  )
  const service = serviceFile(unit, {
    user,
    command: await keepOutOfJournal(host, process, [program, ...command]),
    lines: [`EnvironmentFile=${path}`, ...(await inheritedLines(host, daemon))],
  })
  const attach = attachVariable({ flags: (script?.jvm ?? running).flags, env: variables })
  const files = [...filesWith({ ...variables, ...hidden, ...attach }), service]
  return { unit, files, differences, program }
}
