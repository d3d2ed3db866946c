/** The files that an adoption adds to a host. It edits none, so the way back only removes them. */
import type { Daemon } from '@baton/host/daemons/daemons'
import { RECORD_DIRECTORY } from '@baton/host/daemons/adoption-records'
import { hasBit } from '@baton/runtime/proc/process-files'
import { attributeLines } from '../operations/attributes.ts'
import type { Host, HostFile } from '../operations/host.ts'
import { commandWord, dropInPath, environmentFile } from '../operations/unit-writing.ts'
import { unitWord, workingDirectoryLine } from '../operations/unit-writing.ts'
import type { Identity } from './cluster.ts'
import type { Part } from './parts.ts'
import type { Warning } from './warnings.ts'

export const DROP_IN = '10-baton-adopt'
/** This file tells Hadoop's scripts which Hadoop the NameNode's unit starts. */
export const HOME_FILE = `${RECORD_DIRECTORY}/namenode.home`
const PROFILE = 'shellprofile.d/baton-units.sh'
const HEADER_COMMENT = '# Written by baton adopt. baton adopt --undo removes this file.'
/** baton-zkfc.service and baton-journalnode.service run these commands too. */
const DAEMON_ARGUMENTS: Readonly<Record<string, string>> = {
  zkfc: 'zkfc -D baton.zkfc.state-dir=%S/baton-zkfc',
  journalnode: 'journalnode',
}
/** The visudo of sudo-rs 0.2.5 cannot read its standard input. */
const CHECK_RULE = /* sh */ `file=$(mktemp -p /run); trap 'rm "$file"' EXIT
printf %s "$0" >"$file"; visudo -cqf "$file"`

export function textFile(path: string, lines: readonly (string | false)[], mode = 0o644): HostFile {
  return {
    path,
    text: `${[HEADER_COMMENT, ...lines.filter(line => line !== false)].join('\n')}\n`,
    mode,
  }
}

function variablesPath(part: Part): string {
  return `/etc/baton/adopted-${part}.env`
}

export function isProfile({ path }: HostFile): boolean {
  return path.endsWith(`/${PROFILE}`)
}

export function homeFile(hadoopHome: string): HostFile {
  return { path: HOME_FILE, text: `${hadoopHome}\n`, mode: 0o644 }
}

/** Returns the lines that replace the command of Baton's unit, if it needs another one. */
function commandLines({ part, conf, options }: Identity): readonly string[] {
  if (part !== 'server' && options.length === 0) return []
  const command = DAEMON_ARGUMENTS[part] ?? `server ${commandWord(conf)}`
  return [
    'ExecStart=',
    ['ExecStart=/usr/bin/env baton', ...options.map(commandWord), command].join(' '),
  ]
}

/**
 * Returns the lines that give a controller's scripts the rights that they had under Hadoop's. The
 * unit gets the NameNode's group, so the controller's own becomes a further one.
 */
function scriptLines({ account }: Identity): readonly string[] {
  return ['PrivateTmp=no', 'ProtectSystem=no', `SupplementaryGroups=${account.gid}`]
}

/** Returns the numbers of the capabilities that a controller passes on to its scripts. */
export async function capabilitiesOf(
  host: Host,
  { kind, process }: Daemon,
): Promise<readonly number[]> {
  // Any account has all capabilities in a user namespace of its own, but none on the host.
  const [own, hosts] = await Promise.all(
    [process.pid, 1].map(pid => host.readLink(`/proc/${pid}/ns/user`)),
  )
  if (kind !== 'zkfc' || own === undefined || own !== hosts) return []
  const status = (await host.read(`/proc/${process.pid}/status`)) ?? ''
  return [...Array(64).keys()].filter(bit => hasBit('CapAmb', bit, status))
}

/** Returns the lines that give Baton's daemon what the Java daemon has inherited from its starter. */
export async function inheritedLines(host: Host, daemon: Daemon): Promise<readonly string[]> {
  const { oomScoreAdjust = 0, limits = {}, ...rest } = await host.attributes(daemon.process.pid)
  const { nofile, ...others } = limits
  // Baton's units have these values, which only better ones replace.
  const [unitScore, unitFiles] = [-900, daemon.kind === 'zkfc' ? 16_384 : 65_536]
  const hasMoreFiles = nofile !== undefined && !(Number(nofile.soft) <= unitFiles)
  const capabilities = await capabilitiesOf(host, daemon)
  return [
    ...attributeLines({
      ...rest,
      ...(oomScoreAdjust < unitScore && { oomScoreAdjust }),
      limits: { ...others, ...(hasMoreFiles && { nofile }) },
    }),
    ...(capabilities.length > 0 ? [`AmbientCapabilities=${capabilities.join(' ')}`] : []),
  ]
}

interface Settings {
  readonly identity: Identity
  readonly gid: number
  readonly inherited: readonly string[]
  readonly directories: readonly string[]
  readonly nameNodeUnit: string | undefined
}

/** Gives Baton's unit the account, files and environment of the Java daemon. */
export function batonUnitFiles(settings: Settings): readonly HostFile[] {
  const { identity, gid, inherited, directories, nameNodeUnit } = settings
  const { part, user, conf, cwd, env } = identity
  const account = [`User=${user}`, `Group=${gid}`]
  // Commands find the site files through this line.
  const site = `Environment=${unitWord(`HADOOP_CONF_DIR=${conf}`)}`
  const hasData = directories.length > 0
  const unit = textFile(dropInPath(`baton-${part}.service`, DROP_IN), [
    '[Unit]',
    hasData && `RequiresMountsFor=${directories.map(unitWord).join(' ')}`,
    part === 'zkfc' && nameNodeUnit !== undefined && `After=${nameNodeUnit}`,
    '[Service]',
    ...account,
    part !== 'server' && site,
    `EnvironmentFile=${variablesPath(part)}`,
    workingDirectoryLine(cwd),
    // As Java's does, the daemon creates a missing directory.
    hasData && `ReadWritePaths=${directories.map(path => unitWord(`-${path}`)).join(' ')}`,
    part === 'server' && 'StateDirectory=',
    ...commandLines(identity),
    ...(part === 'zkfc' ? scriptLines(identity) : []),
    ...inherited,
  ])
  const page = textFile(dropInPath('baton-console.service', DROP_IN), [
    '[Service]',
    ...account,
    site,
  ])
  const secrets = textFile(variablesPath(part), [environmentFile(env).trimEnd()], 0o600)
  return part === 'zkfc' ? [unit, secrets, page] : [unit, secrets]
}

interface ScriptRedirection {
  readonly files: readonly HostFile[]
  readonly warning?: Warning
}

/** Makes `hdfs --daemon`, and with it `start-dfs.sh` and `stop-dfs.sh`, act on the unit. */
export async function redirectHadoopScripts(
  host: Host,
  { part, unit, profile }: { readonly part: Part; readonly unit: string; readonly profile: string },
  { hadoopHome, conf, user, process, starter }: Daemon,
): Promise<ScriptRedirection> {
  if (part === 'server') {
    if (starter.by === 'unit') return { files: [] }
    const warning = `From now on, start and stop ${unit} with systemctl, not with zkServer.sh. That script cannot stop Baton's server, even if it prints STOPPED. If it prints STARTED, it has run Java on the same data directory.`
    return { files: [], warning }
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
      path: `${conf}/${PROFILE}`,
      text: profile,
      mode: 0o644,
      refusesLink: true,
    },
    { path: `${RECORD_DIRECTORY}/${part}.unit`, text: `${unit}\n`, mode: 0o644 },
    ...(part === 'namenode' && hadoopHome !== undefined ? [homeFile(hadoopHome)] : []),
  ]
  if (process.uid === 0) return { files }
  const rule = await sudoRule(host, { part, unit, uid: process.uid })
  if (rule) return { files: [...files, rule] }
  return { files, warning: { warning: 'withoutSudo', part, unit, detail: user } }
}

/** Returns a rule that this host's sudo accepts, because a mistake would disable sudo for everybody. */
async function sudoRule(
  host: Host,
  { part, unit, uid }: { readonly part: Part; readonly unit: string; readonly uid: number },
): Promise<HostFile | undefined> {
  if (!(await host.stat('/etc/sudoers.d'))) return undefined
  const program = (await host.stat('/usr/bin/systemctl')) ? '/usr/bin/systemctl' : '/bin/systemctl'
  const alias = `BATON_ADOPTED_${part.toUpperCase()}`
  // sudo-rs never requires a terminal, and rejects the setting.
  for (const knowsRequiretty of [true, false]) {
    const lines = [
      `Cmnd_Alias ${alias} = ${program} start ${unit}, ${program} stop ${unit}`,
      knowsRequiretty && `Defaults!${alias} !requiretty`,
      `#${uid} ALL = (root) NOPASSWD: ${alias}`,
    ]
    const rule = textFile(`/etc/sudoers.d/baton-adopt-${part}`, lines, 0o440)
    if ((await host.run(['sh', '-ec', CHECK_RULE, rule.text])).code === 0) return rule
  }
  return undefined
}
