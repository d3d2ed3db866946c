/** Plans the files that put a NameNode into a unit which restarts it. Nothing here changes the host. */
import { commandLineOf, genericOptionsOf, type Daemon } from './daemons.ts'
import { allFlags, ATTACH_FLAG, type Jvm } from './flags.ts'
import { isSessionVariable, scriptFor } from './hadoop-script.ts'
import type { Host, HostFile, Variables } from './host.ts'
import { openFilesMaxOf } from './start-record.ts'
import { commandWord, dropInPath, environmentFile, UNIT_DIRECTORY, unitWord } from './systemd.ts'
import { workingDirectoryLine } from './systemd.ts'

export const NAME_NODE_UNIT = 'hadoop-hdfs-namenode.service'
/** A NameNode that was fenced or killed returns as a standby. */
export const RESTART_LINES = ['Restart=on-failure', 'RestartSec=5s']
const OPEN_FILES_MIN = 65_536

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
}

/** Returns a unit like the sample in deploy/init, which explains the settings. */
export function serviceFile(unit: string, { user, command, lines }: Service): HostFile {
  const text = `# Written by Baton. Change it with: systemctl edit ${unit}
[Unit]
Description=Hadoop HDFS NameNode
Wants=network-online.target
After=network-online.target remote-fs.target baton-journalnode.service
StartLimitIntervalSec=0

[Service]
User=${user}
ExecStart=${command.map(commandWord).join(' ')}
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
async function inheritedLines(host: Host, { process, group }: Daemon): Promise<readonly string[]> {
  const openFiles = await openFilesMaxOf(host, process.pid)
  const status = (await host.read(`/proc/${process.pid}/status`)) ?? ''
  const [, umask] = /^Umask:\t(\d+)/m.exec(status) ?? []
  return [
    `Group=${group}`,
    workingDirectoryLine(process.cwd),
    ...(openFiles > OPEN_FILES_MIN ? [`LimitNOFILE=${openFiles}`] : []),
    ...(umask ? [`UMask=${umask}`] : []),
  ]
}

/**
 * Plans the unit of a running NameNode, with its account, flags, variables and log file, and with
 * the attach flag. The main process of a native unit keeps that unit, and gets a drop-in. Any other
 * NameNode gets the new unit `unit`. The further files are called `name`.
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
  if (starter.by === 'unit' && !starter.unit.isInitScript && starter.unit.mainPid === process.pid) {
    const own = starter.unit.name
    const restart = ['always', 'on-failure'].includes(starter.unit.restart) ? [] : RESTART_LINES
    const lines = ['# Written by Baton.', '[Service]', `EnvironmentFile=${path}`, ...restart, '']
    const dropIn = { path: dropInPath(own, name), text: lines.join('\n'), mode: 0o644 }
    // The scripts will add their own flags to the variable again.
    const attach = attachVariable({ ...running, env: script?.variables ?? running.env })
    return { unit: own, files: [...filesWith(attach), dropIn], differences }
  }
  const variables =
    script?.variables ??
    Object.fromEntries(Object.entries(process.env).filter(([one]) => !isSessionVariable(one)))
  const java = (await host.readLink(`/proc/${process.pid}/exe`)) ?? 'java'
  const [program = '', ...args] = commandLineOf(daemon)
  const service = serviceFile(unit, {
    user,
    command: script
      ? [script.hdfs, 'namenode', ...genericOptionsOf(daemon)]
      : [program.startsWith('/') ? program : java, ...args],
    lines: [`EnvironmentFile=${path}`, ...(await inheritedLines(host, daemon))],
  })
  const attach = attachVariable({ flags: (script?.jvm ?? running).flags, env: variables })
  return { unit, files: [...filesWith({ ...variables, ...attach }), service], differences }
}
