/**
 * Finds the places in which a daemon of this host logs. A running process says where that is. For a
 * daemon that has exited, its unit, its neighbors and the usual directories say it.
 */
import { isAbsolute, resolve } from 'node:path'
import type { LogSubject } from '@baton/diagnosis/status'
import { hostPath } from '@baton/runtime/node/host-root'
import type { TcpSocket } from '@baton/runtime/proc/tcp-table'
import type { HostReader } from '../access/host-reader.ts'
import { openFilesOf, propertyOf, type Recognized } from '../daemons/daemons.ts'
import { findListeners } from '../daemons/port-owners.ts'
import { chooseByOwner } from './log-names.ts'

export interface LogPlaces {
  readonly process: Recognized['process'] | undefined
  /** True if it does not answer at its open port. A host may hide its process, but not that port. */
  readonly isHanging: boolean
  readonly directories: readonly string[]
  /** Selects the daemon's logs among the names in one of `directories`. */
  readonly choose: (names: readonly string[]) => readonly string[]
  /** The files into which the process prints. */
  readonly files: readonly string[]
  readonly journal: { readonly place: string; readonly matches: readonly string[] } | undefined
}

export interface Surroundings {
  readonly host: HostReader
  readonly running: readonly Recognized[]
  readonly listeners: readonly TcpSocket[]
  readonly usualDirectories: readonly string[]
}

const NEWEST = /\.(?:log|out)(?:\.1)?$/
const DATED = /\.log\.\d{4}-[\d-]+$/
const FILES_MAX = 8

/** Returns undefined if the daemon's logs cannot be told from those of another daemon. */
export async function findLogPlaces(
  subject: LogSubject,
  surroundings: Surroundings,
): Promise<LogPlaces | undefined> {
  const { host, running, listeners } = surroundings
  const own = await findProcess(subject, surroundings)
  if (own === undefined && !subject.isDistinct && subject.unit === undefined) return undefined
  const guessed = subject.isDistinct ? guessDirectories(subject, surroundings) : []
  const directories = own ? directoriesOf(own) : guessed
  const named = own && ownLogFileOf(own, running)
  return {
    process: own?.process,
    isHanging: subject.isSilent && findListeners(listeners, subject).length > 0,
    directories: [...new Set(directories.map(path => hostPath(resolve(path))))],
    choose: names => {
      const isNamed = (name: string): boolean =>
        !!named && name.startsWith(named.replace(/log$/, ''))
      if (names.some(isNamed)) return chooseNewest(names.filter(isNamed))
      return subject.isDistinct ? chooseNewest(chooseByOwner(names, subject.daemon, host.name)) : []
    },
    files: own ? await outputFilesOf(host, own) : [],
    journal: journalOf(subject, own),
  }
}

async function findProcess(
  subject: LogSubject,
  { host, running, listeners }: Surroundings,
): Promise<Recognized | undefined> {
  const alike = running.filter(({ kind }) => kind === subject.daemon)
  if (alike.length === 0 || (alike.length === 1 && subject.isDistinct)) return alike[0]
  const sockets = findListeners(listeners, subject).map(({ link }) => link)
  for (const one of sockets.length === 0 ? [] : alike) {
    if ((await openFilesOf(host, one.process)).some(file => sockets.includes(file))) return one
  }
  return undefined
}

/** Two NameNodes of one account write to the same file, unless their settings keep them apart. */
function ownLogFileOf(own: Recognized, running: readonly Recognized[]): string | undefined {
  const fileOf = (one: Recognized) =>
    propertyOf(one, 'hadoop.log.file') ?? propertyOf(one, 'zookeeper.log.file')
  const isSame = (one: Recognized): boolean =>
    fileOf(one) === fileOf(own) && directoriesOf(one).join() === directoriesOf(own).join()
  const isShared = running.some(one => one !== own && one.kind === own.kind && isSame(one))
  return isShared ? undefined : fileOf(own)
}

/** Hadoop's daemons share a directory, and a coordination server has its own. */
function guessDirectories(
  { daemon, unit }: LogSubject,
  { running, usualDirectories }: Surroundings,
): readonly string[] {
  const isServer = daemon === 'server'
  const neighbors = running.filter(({ kind }) => (kind === 'server') === isServer)
  const foreign = isServer ? '/var/log/hadoop' : '/var/log/zookeeper'
  return [
    ...(unit?.logDirectories ?? []),
    ...neighbors.flatMap(directoriesOf),
    ...usualDirectories.filter(path => !path.includes(foreign)),
  ]
}

function directoriesOf(daemon: Recognized): readonly string[] {
  const path = propertyOf(daemon, 'hadoop.log.dir') ?? propertyOf(daemon, 'zookeeper.log.dir')
  const { cwd } = daemon.process
  return path && (isAbsolute(path) || cwd !== '') ? [resolve(cwd, path)] : []
}

async function outputFilesOf(
  host: HostReader,
  { process }: Recognized,
): Promise<readonly string[]> {
  const links = await Promise.all([1, 2].map(fd => host.readLink(`/proc/${process.pid}/fd/${fd}`)))
  return [...new Set(links.flatMap(link => (link && /^\/(?!dev\/)/.test(link) ? link : [])))]
}

/** The last lines are in the previous file if the log has just been rotated. */
function chooseNewest(names: readonly string[]): readonly string[] {
  const dated = names.filter(name => DATED.test(name)).sort()
  return [...names.filter(name => NEWEST.test(name)), ...dated.slice(-1)].slice(0, FILES_MAX)
}

/** The matches leave out systemd's own lines about the unit. */
function journalOf(
  { unit, isDistinct }: LogSubject,
  own: Recognized | undefined,
): LogPlaces['journal'] {
  if (unit !== undefined) {
    // If a process exits at once, journald may record only its identifier, and not its unit. Another
    // nameservice's copy of the unit may use the same identifier.
    const identified = isDistinct ? ['+', `SYSLOG_IDENTIFIER=${unit.name}`] : []
    const matches = [`_SYSTEMD_UNIT=${unit.name}.service`, ...identified]
    return { place: `journalctl -u ${unit.name}`, matches }
  }
  const [, service] = /([^/]+\.service)$/.exec(own?.process.cgroup ?? '') ?? []
  if (own === undefined || service === undefined) return undefined
  const matches = [`_SYSTEMD_UNIT=${service}`, `_PID=${own.process.pid}`]
  return { place: `journalctl ${matches.join(' ')}`, matches }
}
