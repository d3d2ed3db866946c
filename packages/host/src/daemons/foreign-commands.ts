/**
 * Searches a unit's commands, and the scripts behind them, for words that start or stop something
 * else than its daemon. A stop command cannot be tried, and no search understands a shell script. So
 * every line counts, whether or not it would run.
 */
import { basename, dirname, resolve } from 'node:path'
import type { HostReader } from '../access/host-reader.ts'
import { isNamedAfter, type DaemonKind } from './starter.ts'

const SCRIPT_BYTES_MAX = 256 * 1024
const SYSTEM_FOLDERS = ['/usr/sbin', '/usr/bin', '/sbin', '/bin']
const LOCAL_FOLDERS = ['/usr/local/sbin', '/usr/local/bin']

/** These scripts act on a whole cluster, or on a list of hosts. */
const OF_CLUSTER =
  /[\w${}]+-(?:dfs|all|yarn|hbase|mapred|balancer|secure-dns)\.sh|\b(?:\w+-daemons|workers|slaves|zookeepers)\.sh|(?<= )--(?:workers|hosts|hostnames)\b/
/** These programs act on other hosts, on other services, or on the whole host. */
const FOREIGN_PROGRAM =
  /^(?:(?:parallel-|p)?ssh|p?dsh|clush|ansible(?:-playbook)?|salt|supervisorctl|monit|docker(?:-compose)?|podman|kubectl|pcs|crm|ambari-\w+|reboot|poweroff|killall5|(?:yarn|hbase|mr-jobhistory)-daemon\.sh|kafka-server-st\w+(?:\.sh)?)$/
const DAEMON =
  /^(?:(?:secondary)?namenode|datanode|journalnode|zkfc|dfsrouter|httpfs|nfs3|resourcemanager|nodemanager|historyserver|timelineserver|proxyserver|regionserver|hiveserver2|metastore)$/
const ZOOKEEPER = /^(?:zkServer\.sh|zookeeper-server(?:-st\w+(?:\.sh)?)?)$/
/** With these words behind it, a daemon's name means a tool or a host. */
const NO_DAEMON = /^(?:-format\w*|-bootstrapStandby|-initializeSharedEdits|\d+)$/
const VERB = /^(?:start|stop|kill|isolate|[\w-]*restart|\$.*)$/
/** A search for processes finds only the daemon if it has one of these words. */
const OWN_PROCESS: Readonly<Record<DaemonKind, RegExp>> = {
  namenode: /(?<!secondary)namenode/i,
  secondarynamenode: /secondarynamenode/i,
  datanode: /datanode/i,
  journalnode: /journalnode/i,
  zkfc: /zkfc|FailoverController/i,
  server: /QuorumPeer|ZooKeeperServerMain|zoo\.cfg/i,
}

/** The scripts of Hadoop and ZooKeeper name all daemons, but act only on the one in their arguments. */
const LAUNCHER = /^(?:hdfs|hadoop|yarn|hadoop-daemon\.sh|zkServer\.sh)(?:\.distro)?$/
const IN_LAUNCHER = /(?:hadoop|hdfs|yarn)-config\.sh|zkEnv\.sh/
const LIBRARY =
  /\/(?:(?:hadoop|hdfs|yarn)-(?:config|functions)\.sh|kafka-run-class(?:\.sh)?|(?:init-|init\.d\/)functions|rc\.status|service|invoke-rc\.d|baton)$/

const MESSAGE =
  /\b(?:echo|printf|logger|log_\w+|action)(?: +(?:-\w+|\$?"(?:[^"`$]|\$(?!\())*"|'[^']*'|[\w.,:!]+(?= |$)))+(?!.*\| *\w*sh\b)/g
/** A unit may wait for another daemon by asking for its state. */
const QUESTION =
  /(?:--daemon +status|\bsystemctl(?: +-[\w-]+)* +(?:is-active|status))(?: +-[\w-]+)* +[\w.@-]+(?![\w.@/-])/g
const CASE_PATTERN = /^\s*[\w"'*-]+(?: *\| *[\w"'*-]+)* *\)/
const ASSIGNMENT = /(?<=^|[\s;])(\w+)(\+?)=("[^"]*"|'[^']*'|`[^`]*`|\$\(.*\)|\([^)]*\)|[^\s;]*)/g
const WORD = /[^\s"'`;&|()<>,[\]]+/g
const PATH_WORDS_MAX = 8
/** In an absolute path such as /opt/R&D/end.sh, the punctuation may be part of a name. */
const PUNCTUATED_PATH = /^(?=.*['&,()])\/[^"$]+$/
const SCRIPT_NAME = /^[\w\p{L}][\w\p{L} .+@'&,()-]*$/u
const VARIABLE = /\$(?:(\w+)|\{(\w+)(?:\[.\])?(?::?[-=]([^}]*))?\})/g

export interface UnitCommand {
  /** Such as `ExecStop`. */
  readonly setting: string
  readonly program: string
  /** The program and its arguments. */
  readonly line: string
}

export interface Commanding {
  readonly kind: DaemonKind
  readonly unit: string
  readonly commands: readonly UnitCommand[]
  /** Lines of the form `NAME=value`, from the unit and its environment files. */
  readonly environment: string
  readonly directory: string
}

interface Search extends Commanding {
  readonly host: HostReader
  readonly variables: Map<string, string>
  readonly seen: Set<string>
  /** The names in each folder that was searched. */
  readonly listings: Map<string, readonly string[]>
}

/** Returns the first finding, as in `ExecStop= has "stop-dfs.sh" (in /opt/stop.sh)`. */
export async function findForeignCommand(
  host: HostReader,
  unit: Commanding,
): Promise<string | undefined> {
  const search: Search = {
    ...unit,
    host,
    variables: new Map(),
    seen: new Set(),
    listings: new Map(),
  }
  for (const line of linesOf(unit.environment)) expand(line, search.variables)
  for (const { setting, program, line } of unit.commands) {
    const text = line.startsWith(program) ? line : line.replace(/^\S*/, () => program)
    const isOwn = isOwnLauncher(search, program, text.match(WORD) ?? [])
    const found =
      (await searchText(search, text)) ?? (isOwn ? undefined : await searchScript(search, program))
    if (found) return `${setting}= has ${found}`
    if (setting.startsWith('ExecStop') && (await isOpaque(host, program))) {
      return `${setting}= has the program ${program}, which is no script that Baton could read`
    }
  }
  return undefined
}

async function searchText(
  search: Search,
  text: string,
  file?: string,
): Promise<string | undefined> {
  const place = file === undefined ? '' : ` (in ${file})`
  for (const written of linesOf(text)) {
    const line = expand(written, search.variables)
    const words: readonly string[] = line.match(WORD) ?? []
    const foreign = OF_CLUSTER.exec(written)?.[0] ?? foreignIn(search, line, words)
    if (foreign) return `"${foreign}"${place}`
    for (const { word, previous } of possiblePaths(line)) {
      if (isOwnLauncher(search, word, words)) continue
      const paths = await scriptsFor(search, word, { file, previous })
      if (
        paths.length === 0 &&
        /\$\S*\/[^/\s]*(?:stop|start|shut|kill|ctl)[^/\s]*\.sh$/i.test(word)
      ) {
        if (!ZOOKEEPER.test(basename(word)))
          return `"${basename(word)}"${place}, which Baton cannot find`
      }
      for (const path of paths) {
        const found = await searchScript(search, path)
        if (found) return found
      }
    }
  }
  return undefined
}

function isOwnLauncher({ kind }: Search, path: string, words: readonly string[]): boolean {
  return LAUNCHER.test(basename(path)) && words.includes(kind)
}

/**
 * Yields each word of a line, alone and together with the next ones. A path may have spaces, and
 * systemd shows a command without its quotes, so only the disk can tell where a path ends.
 */
function* possiblePaths(line: string): Generator<Readonly<Record<'word' | 'previous', string>>> {
  const words = [...line.matchAll(WORD)]
  for (const [at, first] of words.entries()) {
    const previous = words[at - 1]?.[0] ?? ''
    yield { word: first[0], previous }
    for (const last of words.slice(at + 1, at + PATH_WORDS_MAX)) {
      const literal = line.slice(first.index, last.index + last[0].length)
      const word = literal.replace(/["'\\]/g, '')
      if (/ [/$]/.test(word)) break
      if (word.includes(' ')) yield { word, previous }
      if (PUNCTUATED_PATH.test(literal)) yield { word: literal, previous }
    }
  }
}

async function searchScript(search: Search, path: string): Promise<string | undefined> {
  if (search.seen.has(path) || LIBRARY.test(path)) return undefined
  search.seen.add(path)
  const text = await scriptAt(search.host, path)
  if (text === undefined || (LAUNCHER.test(basename(path)) && IN_LAUNCHER.test(text)))
    return undefined
  return searchText(search, text, path)
}

/** Returns the lines without comments, aliases, messages, questions and the patterns of `case`. */
function linesOf(text: string): readonly string[] {
  return text
    .replace(/(?<=^|\s)#.*|^\s*alias .*/gm, '')
    .replace(/\\\r?\n/g, ' ')
    .split(/\r?\n/)
    .map(line => line.replace(CASE_PATTERN, '').replace(MESSAGE, '').replace(QUESTION, ''))
}

/** Fills in the known variables. It learns the line's assignments, and keeps only their commands. */
function expand(line: string, variables: Map<string, string>): string {
  const fill = (text: string): string =>
    text.replace(
      VARIABLE,
      (all, plain, braced, usual) => variables.get(plain ?? braced) ?? usual ?? all,
    )
  const rest = line.replace(ASSIGNMENT, (_, name: string, adds: string, value: string) => {
    const filled = fill(value.replace(/^["'(](.*)["')]$/, '$1'))
    variables.set(name, `${adds ? `${variables.get(name) ?? ''} ` : ''}${filled}`.slice(0, 4096))
    return /\$\(|`/.test(value) ? value : ''
  })
  return fill(rest)
}

/** Only words of these tables are returned, because the others may be secret. */
function foreignIn(search: Search, line: string, words: readonly string[]): string | undefined {
  const { kind } = search
  for (const [at, word] of words.entries()) {
    const [name, rest] = [basename(word), words.slice(at + 1).filter(one => !one.startsWith('--'))]
    if (FOREIGN_PROGRAM.test(name) && (name === word || /bin\/|\$/.test(word))) return name
    if (ZOOKEEPER.test(name) && kind !== 'server' && !rest.includes('status')) return name
    if (DAEMON.test(word) && word !== kind && !NO_DAEMON.test(rest[0] ?? '')) return word
    const service = servicesIn(word, rest).find(one => !isOwnService(search, one))
    if (service)
      return `${name.includes('ctl') || name === 'service' ? `${name} … ` : ''}${service}`
  }
  const killsByName =
    /\b(?:killall|pkill)\b(?!.* (?:-[FP]|--pidfile)\b)/.test(line) ||
    (/\bkill\b(?! -0)/.test(line) && /\b(?:pgrep|pidof|jps)\b|\bps +-?\w*[aeA].*\|/.test(line))
  const others = Object.values(OWN_PROCESS).filter(pattern => pattern !== OWN_PROCESS[kind])
  const isOwn = OWN_PROCESS[kind].test(line) && !others.some(pattern => pattern.test(line))
  return killsByName && !isOwn ? /\b(?:killall|p?kill)\b/.exec(line)?.[0] : undefined
}

/** Returns the services that a command starts or stops. */
function servicesIn(program: string, args: readonly string[]): readonly string[] {
  const [first = '', second = ''] = args.filter(one => !one.startsWith('-'))
  if (/\/init\.d\/[^/]+$/.test(program)) return VERB.test(first) ? [basename(program)] : []
  if (/^(?:service|invoke-rc\.d)$/.test(basename(program))) return VERB.test(second) ? [first] : []
  if (basename(program) !== 'systemctl' || !VERB.test(first)) return []
  const names = args.slice(args.indexOf(first) + 1)
  const end = names.findIndex(
    one => !/^[a-z$][\w@.:${}*-]*$/i.test(one) || /^(?:true|exit)$/.test(one),
  )
  return end < 0 ? names : names.slice(0, end)
}

function isOwnService({ kind, unit }: Search, service: string): boolean {
  const name = service.includes('.') ? service : `${service}.service`
  return name === unit || isNamedAfter(kind, name)
}

/** Returns the files that a word may run. A path with an unknown variable is sought like a bare name. */
async function scriptsFor(
  { host, variables, directory, listings }: Search,
  word: string,
  { file, previous }: { readonly file: string | undefined; readonly previous: string },
): Promise<readonly string[]> {
  const name = basename(word)
  if (!SCRIPT_NAME.test(name)) return []
  const isScript =
    /^(?:\.|source|\S*(?:sh|python[\d.]*|perl))$/.test(previous) || name.endsWith('.sh')
  const path = variables.get('PATH')?.split(':') ?? []
  const folders = [
    ...(file === undefined ? [] : [dirname(file)]),
    ...(isScript || word !== name ? [directory, ...variables.values()] : []),
    ...path,
    ...LOCAL_FOLDERS,
  ].filter(one => one.startsWith('/') && !SYSTEM_FOLDERS.includes(one) && !one.endsWith('/init.d'))
  if (isScript || /hadoop|dfs|zoo|zk|cluster/i.test(name)) folders.push('/usr/sbin', '/usr/bin')
  const tail = word.replace(/^.*\$[^/]*\/|^\//, '')
  const candidates = new Set(folders.map(folder => resolve(folder, tail)))
  const found: string[] = []
  // A word that begins with a slash may also be the end of "$(dirname $0)/name".
  for (const one of word.startsWith('/') && (await host.stat(word)) ? [word] : candidates) {
    const names = listings.get(dirname(one)) ?? (await host.list(dirname(one)))
    listings.set(dirname(one), names)
    if (!names.includes(name)) continue
    const { type, mode = 0 } = (await host.stat(one)) ?? {}
    if (type === 'file' && (isScript || mode & 0o111)) found.push(one)
  }
  return found
}

async function scriptAt(host: HostReader, path: string): Promise<string | undefined> {
  const { type, sizeBytes = 0 } = (await host.stat(path)) ?? {}
  const text = type === 'file' && sizeBytes <= SCRIPT_BYTES_MAX ? await host.read(path) : undefined
  return text?.includes('\0') ? undefined : text
}

/** The system's own programs, such as kill and rm, do only what their arguments say. */
async function isOpaque(host: HostReader, program: string): Promise<boolean> {
  if (SYSTEM_FOLDERS.includes(dirname(program)) || !(await host.stat(program))) return false
  return (await scriptAt(host, program)) === undefined
}
