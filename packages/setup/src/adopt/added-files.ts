/** The files that an adoption adds to a host. It edits none, so the way back only removes them. */
import type { Daemon } from '../host/daemons.ts'
import type { Host, HostFile } from '../host/host.ts'
import { commandWord, dropInPath, environmentFile, UNIT_DIRECTORY } from '../host/systemd.ts'
import { unitWord, workingDirectoryLine } from '../host/systemd.ts'
import type { Identity } from './cluster.ts'
import type { Part } from './parts.ts'
import { RECORD_DIRECTORY } from './records.ts'

export const DROP_IN = '10-baton-adopt'
const HEAD = '# Written by baton adopt. baton adopt --undo removes this file.'
/** baton-zkfc.service and baton-journalnode.service run these commands too. */
const COMMANDS: Readonly<Record<string, string>> = {
  zkfc: 'zkfc -D baton.zkfc.state-dir=%S/baton-zkfc',
  journalnode: 'journalnode',
}

function textFile(path: string, lines: readonly (string | false)[], mode = 0o644): HostFile {
  return { path, text: `${[HEAD, ...lines.filter(line => line !== false)].join('\n')}\n`, mode }
}

interface Settings {
  readonly identity: Identity
  readonly group: string
  readonly directories: readonly string[]
  readonly nameNodeUnit: string | undefined
}

/** Gives Baton's unit the account, files and environment of the Java daemon. */
export function batonUnitFiles({
  identity,
  group,
  directories,
  nameNodeUnit,
}: Settings): readonly HostFile[] {
  const { part, user, conf, cwd, options, env } = identity
  const variables = `/etc/baton/adopted-${part}.env`
  const command = COMMANDS[part] ?? `server ${commandWord(conf)}`
  const paths = directories.map(unitWord).join(' ')
  const account = [`User=${user}`, `Group=${group}`]
  // Commands find the site files through this line.
  const site = `Environment=${unitWord(`HADOOP_CONF_DIR=${conf}`)}`
  const unit = textFile(dropInPath(`baton-${part}.service`, DROP_IN), [
    '[Unit]',
    paths !== '' && `RequiresMountsFor=${paths}`,
    part === 'zkfc' && nameNodeUnit !== undefined && `After=${nameNodeUnit}`,
    '[Service]',
    ...account,
    part !== 'server' && site,
    `EnvironmentFile=${variables}`,
    workingDirectoryLine(cwd),
    paths !== '' && `ReadWritePaths=${paths}`,
    part === 'server' && 'StateDirectory=',
    ...(part === 'server' || options.length > 0
      ? [
          'ExecStart=',
          ['ExecStart=/usr/bin/env baton', ...options.map(commandWord), command].join(' '),
        ]
      : []),
  ])
  const page = textFile(dropInPath('baton-console.service', DROP_IN), [
    '[Service]',
    ...account,
    site,
  ])
  const secrets = textFile(variables, [environmentFile(env).trimEnd()], 0o600)
  return part === 'zkfc' ? [unit, secrets, page] : [unit, secrets]
}

/**
 * Keeps an old unit from starting while the new one is enabled. So one link decides which of the two
 * starts at a boot, also after a power loss, or if another unit wants the old one.
 */
export function holdBack(oldUnit: string, newUnit: string): HostFile {
  const link = `${UNIT_DIRECTORY}/multi-user.target.wants/${newUnit}`
  return textFile(dropInPath(oldUnit, DROP_IN), [
    '[Unit]',
    `Description=Replaced by ${newUnit}`,
    `AssertPathIsSymbolicLink=!${link}`,
  ])
}

interface Habits {
  readonly files: readonly HostFile[]
  readonly warning?: string
}

/** Makes `hdfs --daemon`, and with it `start-dfs.sh` and `stop-dfs.sh`, act on the unit. */
export async function keepHabits(
  host: Host,
  { part, unit, profile }: { readonly part: Part; readonly unit: string; readonly profile: string },
  { hadoopHome, conf, user, process }: Daemon,
): Promise<Habits> {
  if (part === 'server') {
    return {
      files: [],
      warning: `From now on, start and stop ${unit} with systemctl, not with zkServer.sh.`,
    }
  }
  const libexec = process.env['HADOOP_LIBEXEC_DIR'] ?? `${hadoopHome}/libexec`
  if (!(await host.stat(`${libexec}/hadoop-functions.sh`))) {
    return {
      files: [],
      warning:
        'The scripts of this Hadoop cannot act on units. From now on, start and stop these daemons with systemctl.',
    }
  }
  const files = [
    {
      path: `${conf}/shellprofile.d/baton-units.sh`,
      text: profile,
      mode: 0o644,
      refusesLink: true,
    },
    { path: `${RECORD_DIRECTORY}/${part}.unit`, text: `${unit}\n`, mode: 0o644 },
  ]
  if (process.uid === 0) return { files }
  const program = (await host.stat('/usr/bin/systemctl')) ? '/usr/bin/systemctl' : '/bin/systemctl'
  const commands = `${program} start ${unit}, ${program} stop ${unit}`
  const alias = `BATON_ADOPTED_${part.toUpperCase()}`
  const rule = textFile(
    `/etc/sudoers.d/baton-adopt-${part}`,
    [
      `Cmnd_Alias ${alias} = ${commands}`,
      `Defaults!${alias} !requiretty`,
      `#${process.uid} ALL = (root) NOPASSWD: ${alias}`,
    ],
    0o440,
  )
  // A mistake in one of its files would disable sudo for everybody.
  const { code } = await host.run(['sh', '-c', 'printf %s "$0" | visudo -cqf -', rule.text])
  if (code === 0 && (await host.stat('/etc/sudoers.d'))) return { files: [...files, rule] }
  const warning = `Without sudo, ${user} cannot start or stop ${unit}. Hadoop's scripts will print the command for root.`
  return { files, warning }
}
