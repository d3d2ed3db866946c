/**
 * Adds the last lines of this host's logs to findings. Only the commands that print a diagnosis use
 * this class. The console and the notifications get the findings of the watch, which have no quotes.
 */
import { realpath } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import type { DaemonLog } from '@baton/diagnosis/findings'
import type { Finding, LogSubject, StatusJson, NameserviceWatch } from '@baton/diagnosis/status'
import type { Configuration } from '@baton/hadoop'
import type { Clock } from '@baton/runtime'
import { isOnHost } from '@baton/runtime/node/host-root'
import { listListeners, listRunning } from '../daemons/daemons.ts'
import { Collector, unlessAbsent } from '../collection/collector.ts'
import { collectConfiguration, readIndirectSecrets } from '../collection/configuration-files.ts'
import { usualLogDirectories } from '../collection/logs.ts'
import { Secrets } from '../secrets/secrets.ts'
import type { HostIo } from '../access/host-io.ts'
import { findLogPlaces, type LogPlaces } from './log-places.ts'
import { chooseQuotes } from './log-quotes.ts'
import { LogReader, type ReadLog } from './log-reader.ts'
import { findLastRun } from './log-runs.ts'

type Watch = Pick<NameserviceWatch, 'logSubjectsOf'>

interface Settings {
  readonly secrets: Secrets
  readonly usualDirectories: readonly string[]
}

/** The logs that were read, by `keyOf`. */
type Logs = ReadonlyMap<string, DaemonLog>

/** `status --watch` reads the logs again after this long, or when other daemons have findings. */
const REUSED_MS = 5_000
/** A younger process may have opened its port, and still fail to start. */
const STARTING_MS = 60_000
const HADOOP_PLACE = 'Set HADOOP_LOG_DIR to its directory'
const ZOOKEEPER_PLACE =
  "zkServer.sh writes logs/zookeeper-*.out in ZooKeeper's directory. Set ZOO_LOG_DIR to that place"

export class LogQuoter {
  readonly #io: HostIo
  readonly #conf: Configuration
  #settings: Promise<Settings> | undefined
  #reader: LogReader | undefined
  #last: { readonly key: string; readonly atMs: number; readonly logs: Logs } | undefined

  constructor(io: HostIo, conf: Configuration) {
    this.#io = io
    this.#conf = conf
  }

  /** `statuses` are the latest results of `watches`, in the same order. */
  async quoteAll(
    watches: readonly Watch[],
    statuses: readonly StatusJson[],
  ): Promise<readonly StatusJson[]> {
    const subjectsAt = (at: number, finding: Finding) => watches[at]?.logSubjectsOf(finding) ?? []
    const subjects = statuses.flatMap(({ findings }, at) =>
      findings.flatMap(one => subjectsAt(at, one)),
    )
    const logs = await this.#readAll(subjects)
    return statuses.map((status, at) => ({
      ...status,
      findings: status.findings.map(one => withLogs(one, subjectsAt(at, one), logs)),
    }))
  }

  async quote(watch: Watch, findings: readonly Finding[]): Promise<readonly Finding[]> {
    const logs = await this.#readAll(findings.flatMap(one => watch.logSubjectsOf(one)))
    return findings.map(one => withLogs(one, watch.logSubjectsOf(one), logs))
  }

  async #readAll(all: readonly LogSubject[]): Promise<Logs> {
    const subjects = new Map(all.filter(one => one.isLocal).map(one => [keyOf(one), one]))
    if (subjects.size === 0) return new Map()
    const { clock } = await this.#io.runtime()
    const key = [...subjects.keys()].join()
    if (this.#last?.key !== key || clock.now() - this.#last.atMs >= REUSED_MS) {
      const logs = await this.#read([...subjects.values()], clock)
      this.#last = { key, atMs: clock.now(), logs }
    }
    return this.#last.logs
  }

  async #read(subjects: readonly LogSubject[], clock: Clock): Promise<Logs> {
    const host = await this.#io.host()
    const { secrets, usualDirectories } = await (this.#settings ??= this.#readSettings(clock))
    const [running, listeners] = await Promise.all([listRunning(host), listListeners(host)])
    const surroundings = { host, running, listeners, usualDirectories }
    const found = await Promise.all(subjects.map(one => findLogPlaces(one, surroundings)))
    const reader = (this.#reader ??= new LogReader(this.#io.env, clock))
    reader.begin()
    const read = await Promise.all(found.map(places => (places ? readPlaces(reader, places) : [])))
    const clean = (text: string): string => secrets.clean(text)
    const entries = subjects.flatMap((subject, at) => {
      const { daemon, name, about, subjects: own, unit, isSilent } = subject
      const [places, logs = []] = [found[at], read[at]]
      const parsed = logs.filter(log => 'entries' in log)
      const isAbsent = daemon === 'datanode' && !places?.process && parsed.length === 0
      if (places === undefined || isAbsent) return []
      const isRestarting =
        isSilent && unit?.state === 'restarting' && !hasCompletedStart(places, clock)
      const run = findLastRun(parsed, { startedAtMs: places.process?.startedAtMs, isRestarting })
      const nowMs = run.hasEnded ? undefined : clock.wallTime()
      const isOver = places.process ? run.hasEnded : isSilent && !places.isHanging
      // A file that could not be read may have the shutdown message.
      const unread = logs.filter(log => 'why' in log)
      const isWhole = unread.every(({ place }) => place === places.journal?.place)
      const lacksShutdown = isOver && isWhole && run.lacksShutdown
      const log: DaemonLog = {
        daemon: name,
        about,
        subjects: own,
        quotes: chooseQuotes(run.logs, { nowMs, lacksShutdown, clean }),
        read: parsed.map(({ place }) => place),
        unread,
        ...(lacksShutdown && { lacksShutdown }),
        ...(logs.length === 0 && {
          howToFind: daemon === 'server' ? ZOOKEEPER_PLACE : HADOOP_PLACE,
        }),
      }
      return [[keyOf(subject), log] as const]
    })
    return new Map(entries)
  }

  /** Learns the secrets from the same files and variables as `baton bug-report`. */
  async #readSettings(clock: Clock): Promise<Settings> {
    const { env, defaultConfDirectory, defaultZooCfg } = this.#io
    const conf = this.#conf
    const { directory = defaultConfDirectory, file } = conf.origin
    const zooCfg = env['ZOOCFGDIR'] ? join(env['ZOOCFGDIR'], 'zoo.cfg') : defaultZooCfg
    const collector = new Collector(env, clock)
    await collectConfiguration(collector, { directory, files: file ? [file] : [], zooCfg })
    const own = [...conf.keys()].filter(key => conf.sourceOf(key) !== 'default')
    const settings = [
      ...own.map(name => ({ name, value: conf.getRaw(name) ?? '' })),
      ...Object.entries(env).map(([name, value = '']) => ({ name, value })),
      ...collector.settings,
    ]
    const indirect = await readIndirectSecrets(collector, settings, conf)
    const secrets = new Secrets([...settings, ...indirect])
    // /etc/hadoop/conf is often a link into Hadoop's installation, which also has the logs.
    const real = await collector.attempt(directory, () => unlessAbsent(realpath(directory)))
    const usual = usualLogDirectories(collector, env, real)
    return { secrets, usualDirectories: [...usual, ...guessZooKeeperDirectories(env)] }
  }
}

/** systemd keeps its count of restarts, so its state alone does not tell a loop from a later hang. */
function hasCompletedStart({ process, isHanging }: LogPlaces, clock: Clock): boolean {
  return process !== undefined && isHanging && clock.wallTime() - process.startedAtMs > STARTING_MS
}

/** `zkServer.sh` logs beside its `bin` and `conf`. ZooKeeper is often unpacked beside Hadoop. */
function guessZooKeeperDirectories(env: HostIo['env']): readonly string[] {
  const { ZOOCFGDIR, ZOOKEEPER_HOME, ZK_HOME, HADOOP_HOME, PATH = '' } = env
  const inside = [
    ZOOCFGDIR,
    ...PATH.split(delimiter).filter(path => /zookeeper[^/]*\/bin\/?$/i.test(path)),
  ]
  return [
    ZOOKEEPER_HOME,
    ZK_HOME,
    HADOOP_HOME && join(HADOOP_HOME, '../zookeeper'),
    ...inside.map(path => path && join(path, '..')),
  ].flatMap(home => (home && isOnHost(home) ? join(home, 'logs') : []))
}

async function readPlaces(reader: LogReader, places: LogPlaces): Promise<readonly ReadLog[]> {
  const { directories, choose, files, journal } = places
  const parts = await Promise.all([
    ...directories.map(directory => reader.readDirectory(directory, choose)),
    ...files.map(file => reader.readFile(file)),
    ...(journal ? [reader.readJournal(journal.place, journal.matches)] : []),
  ])
  const logs = [...new Map(parts.flat().map(log => [log.place, log])).values()]
  // Once the daemon's files are found, the directories of other daemons do not matter.
  const hasFile = logs.some(log => directories.includes(dirname(log.place)))
  return logs.filter(({ place }) => !hasFile || !directories.includes(place))
}

/** Each nameservice may have an nn1 on this host, but not at the same port. */
function keyOf({ name, port }: LogSubject): string {
  return `${name}:${port}`
}

function withLogs(finding: Finding, subjects: readonly LogSubject[], all: Logs): Finding {
  const keys = subjects.filter(one => one.isLocal).map(keyOf)
  const logs = [...new Set(keys)].flatMap(key => all.get(key) ?? [])
  const logHosts = [...new Set(subjects.filter(one => !one.isLocal).map(one => one.host))]
  return { ...finding, ...(logs.length > 0 && { logs }), ...(logHosts.length > 0 && { logHosts }) }
}
