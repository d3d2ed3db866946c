/**
 * Finds the daemons of a host, for all commands. The running process is the truth about a daemon,
 * and no file is.
 */
import { basename, dirname, resolve } from 'node:path'
import {
  decodeIp,
  LISTENERS,
  parseTcpTable,
  TCP_TABLES,
  type TcpSocket,
} from '@baton/runtime/proc/tcp-table'
import type { HostReader, HostProcess } from '../access/host-reader.ts'
import { findStarter, type DaemonKind, type Starter } from './starter.ts'
import { findLogin } from '../access/accounts.ts'

export type { DaemonKind }

export interface Daemon {
  readonly kind: DaemonKind
  readonly software: 'java' | 'baton'
  readonly process: HostProcess
  readonly user: string
  /** The arguments between the program and the main class, or Baton's command. */
  readonly flags: readonly string[]
  /** The arguments after the main class, or after Baton's command. */
  readonly options: readonly string[]
  /** The directory of the site files, or the path of zoo.cfg. It is empty if it is unknown. */
  readonly conf: string
  readonly hadoopHome: string | undefined
  readonly starter: Starter
}

const HDFS = 'org.apache.hadoop.hdfs'
const KINDS: ReadonlyMap<string, DaemonKind> = new Map([
  [`${HDFS}.server.namenode.NameNode`, 'namenode'],
  [`${HDFS}.server.namenode.SecondaryNameNode`, 'secondarynamenode'],
  [`${HDFS}.server.datanode.DataNode`, 'datanode'],
  [`${HDFS}.server.datanode.SecureDataNodeStarter`, 'datanode'],
  [`${HDFS}.tools.DFSZKFailoverController`, 'zkfc'],
  [`${HDFS}.qjournal.server.JournalNode`, 'journalnode'],
  ['org.apache.zookeeper.server.quorum.QuorumPeerMain', 'server'],
  ['org.apache.zookeeper.server.ZooKeeperServerMain', 'server'],
])
const BATON_KINDS: readonly DaemonKind[] = ['zkfc', 'journalnode', 'server']
/** The options of `baton` whose value is the next word. */
const WITH_VALUE = /^(?:-D|--?conf(?:ig)?|--loglevel|--log-level)$/

export type Recognized = Pick<Daemon, 'kind' | 'software' | 'process' | 'flags' | 'options'>

/** Says which daemon a process is, if it is one. */
export function recognize(process: HostProcess): Recognized | undefined {
  const { args } = process
  const program = basename(args[0] ?? '')
  const found = (kind: DaemonKind, software: Daemon['software'], at: number): Recognized => ({
    kind,
    software,
    process,
    flags: args.slice(1, at),
    options: args.slice(at + 1),
  })
  if (/^(?:java|jsvc)/.test(program)) {
    const at = args.findIndex(arg => KINDS.has(arg))
    const kind = KINDS.get(args[at] ?? '')
    return kind && found(kind, 'java', at)
  }
  const script = args.findIndex((arg, at) => at > 0 && !arg.startsWith('-'))
  const isBaton = /(?:^|\/)(?:baton|cli\/bin\.mjs)$/.test(args[script] ?? '')
  if (!/^(?:node|baton)/.test(program) || !isBaton) return undefined
  const at = args.findIndex(
    (arg, index) =>
      index > script && !arg.startsWith('-') && !WITH_VALUE.test(args[index - 1] ?? ''),
  )
  const kind = BATON_KINDS.find(one => one === args[at])
  const isTool = ['backup', 'restore', 'check', '--ensemble'].includes(args[at + 1] ?? '')
  return kind === undefined || isTool ? undefined : found(kind, 'baton', at)
}

/** Lists the running processes of one kind. This is much quicker than `findDaemons`. */
export async function processesOf(
  host: HostReader,
  kind: DaemonKind,
): Promise<readonly Recognized[]> {
  return (await listRunning(host)).filter(one => one.kind === kind)
}

/** Lists the running daemons of all kinds, and reads nothing about other programs. */
export async function listRunning(host: HostReader): Promise<readonly Recognized[]> {
  const mayBeDaemon = ([program = '']: readonly string[]) => /java|jsvc|node|baton/.test(program)
  return recognizeAll(await host.processes(mayBeDaemon))
}

/**
 * Lists the processes that Hadoop's scripts have started as one of these daemons. The scripts mark
 * them with a flag, whatever program and main class the site has put in Hadoop's place.
 */
export async function hadoopProcessesOf(
  host: HostReader,
  kinds: readonly DaemonKind[],
): Promise<readonly HostProcess[]> {
  const isMarked = (args: readonly string[]) => kinds.some(kind => args.includes(`-Dproc_${kind}`))
  return (await host.processes(isMarked)).filter(one => isOfThisHost(one) && isMarked(one.args))
}

/** Returns the daemon whose Java main class is a word of this command line. */
export function javaKindOf(args: readonly string[]): DaemonKind | undefined {
  return KINDS.get(args.find(arg => KINDS.has(arg)) ?? '')
}

/** The addresses of a daemon in another network namespace mean something else here. */
function isOfThisHost({ isInOtherNetwork }: HostProcess): boolean {
  return isInOtherNetwork !== true
}

/** A JVM that starts a program has a child with the same command line for a moment. jsvc keeps one. */
function recognizeAll(processes: readonly HostProcess[]): readonly Recognized[] {
  const all = processes.filter(isOfThisHost).flatMap(one => recognize(one) ?? [])
  return all.filter(
    one =>
      !all.some(({ kind, process }) => kind === one.kind && process.pid === one.process.parentPid),
  )
}

/** Describes all daemons, or those of one kind. Each takes several commands. */
export async function findDaemons(host: HostReader, kind?: DaemonKind): Promise<readonly Daemon[]> {
  const processes = await host.processes()
  const all = recognizeAll(processes)
  const wanted = all.filter(one => kind === undefined || one.kind === kind)
  const daemons = wanted.map(async (one): Promise<Daemon> => {
    const { uid, env } = one.process
    const others = all.filter(other => other !== one).map(other => other.process)
    return {
      ...one,
      user: await userNameOf(host, uid),
      conf: await confOf(host, one),
      hadoopHome: propertyOf(one, 'hadoop.home.dir') ?? env['HADOOP_HOME'] ?? env['HADOOP_PREFIX'],
      starter: await findStarter(host, one, { processes, others }),
    }
  })
  return Promise.all(daemons)
}

/** Returns the value of a system property. As in Java, the last flag counts. */
export function propertyOf({ flags }: Pick<Daemon, 'flags'>, name: string): string | undefined {
  return flags.findLast(flag => flag.startsWith(`-D${name}=`))?.slice(name.length + 3)
}

/** Returns Hadoop's generic options. An option such as `-upgrade` was meant for one start only. */
export function genericOptionsOf({ options }: Daemon): readonly string[] {
  return options.filter(
    (word, at) => /^-(?:D|conf$)/.test(word) || /^-(?:D|conf)$/.test(options[at - 1] ?? ''),
  )
}

/** Returns the command line that starts a daemon again. */
export function commandLineOf(daemon: Daemon): readonly string[] {
  const { kind, software, process, flags } = daemon
  if (kind === 'server' || software === 'baton') return process.args
  return [...process.args.slice(0, flags.length + 2), ...genericOptionsOf(daemon)]
}

export async function userNameOf(host: HostReader, id: number): Promise<string> {
  return (await findLogin(host, String(id)))?.name ?? String(id)
}

async function confOf(host: HostReader, daemon: Recognized): Promise<string> {
  const { kind, software, flags, options, process } = daemon
  const absolute = (path = ''): string =>
    path.startsWith('/') || (path !== '' && process.cwd !== '') ? resolve(process.cwd, path) : ''
  const after = (names: RegExp): string | undefined =>
    process.args.findLast((_, at) => names.test(process.args[at - 1] ?? ''))
  if (kind === 'server') {
    // ZooKeeperServerMain also takes a port and a directory instead of a file.
    return software === 'java' && options.length !== 1 ? '' : absolute(options.at(-1))
  }
  if (software === 'baton') {
    return absolute(after(/^--conf(?:ig)?$/) ?? process.env['HADOOP_CONF_DIR'])
  }
  // Hadoop reads the first hdfs-site.xml on its class path, whatever HADOOP_CONF_DIR says.
  const hasFlag = flags.some(flag => /^-(?:cp|classpath)$/.test(flag))
  const classPath = hasFlag ? after(/^-(?:cp|classpath)$/) : process.env['CLASSPATH']
  for (const entry of classPath?.split(':') ?? []) {
    if (/(?:\*|\.jar)$/.test(entry) || absolute(entry) === '') continue
    const file = `${absolute(entry)}/hdfs-site.xml`
    if (await host.stat(file)) return dirname(file)
  }
  return absolute(process.env['HADOOP_CONF_DIR'])
}

/** Lists the files that a process has open. */
export async function openFilesOf(
  host: HostReader,
  { pid }: HostProcess,
): Promise<readonly string[]> {
  const descriptors = await host.list(`/proc/${pid}/fd`)
  const links = await Promise.all(descriptors.map(one => host.readLink(`/proc/${pid}/fd/${one}`)))
  return links.filter(link => link !== undefined)
}

/** Lists the storage directories that a daemon of Hadoop really uses, whatever its files say. */
export async function lockedBy(host: HostReader, process: HostProcess): Promise<readonly string[]> {
  const locks = (await openFilesOf(host, process)).filter(path => basename(path) === 'in_use.lock')
  return [...new Set(locks.map(path => dirname(path)))].sort()
}

/** Lists the TCP ports on which a process listens on every interface. */
export async function wildcardPortsOf(
  host: HostReader,
  process: HostProcess,
): Promise<readonly number[]> {
  const own = await openFilesOf(host, process)
  return (await listListeners(host))
    .filter(
      ({ localIp, inode }) => decodeIp(localIp) === undefined && own.includes(`socket:[${inode}]`),
    )
    .map(({ localPort }) => localPort)
}

/** Lists the TCP sockets that listen on this host. */
export async function listListeners(host: HostReader): Promise<readonly TcpSocket[]> {
  const tables = await Promise.all(TCP_TABLES.map(path => host.read(path)))
  return parseTcpTable(tables.join('\n'), LISTENERS)
}
