/**
 * Parses the options that may appear before a command or directly after its name:
 * - Baton's own `--conf DIR`;
 * - Hadoop's generic options (`-D k=v`, `-conf`, `-fs`, …), which must come first, as in Java's
 *   GenericOptionsParser;
 * - the options of Hadoop's `hdfs` script, so that existing start scripts keep working.
 */
import type { LogLevel } from '@baton/runtime/node'
import { cmd } from '@baton/runtime'
import { UsageError } from '@baton/runtime/command-errors'
import { isOption, refuseOptionAsValue } from './option-value.ts'

export interface GenericOptions {
  /**
   * The value of `--conf`. It is either the directory of core-site.xml and hdfs-site.xml, or one
   * more configuration file that is read after those two.
   */
  readonly conf: string | undefined
  /** All values of `--conf`, for `baton check`, which compares several configurations. */
  readonly confs: readonly string[]
  readonly overrides: readonly (readonly [string, string])[]
  readonly logLevel: LogLevel | undefined
  /** The command's own arguments. */
  readonly rest: readonly string[]
  /** Options that are accepted for compatibility and have no effect. */
  readonly ignored: readonly string[]
}

interface Collected {
  confs: string[]
  overrides: (readonly [string, string])[]
  logLevel: LogLevel | undefined
  ignored: string[]
}

/** The handler of each option, by option name. */
const OPTIONS: Readonly<
  Record<string, (collected: Collected, value: string, arg: string) => void>
> = {
  D: ({ overrides }, value) => overrides.push(keyAndValue(value)),
  conf: ({ confs }, value) => confs.push(value),
  config: ({ confs }, value) => confs.push(value),
  fs: ({ overrides }, value) => overrides.push(['fs.defaultFS', value]),
  loglevel: (collected, value) => (collected.logLevel = parseLogLevel(value)),
  // These generic options of Hadoop apply only to MapReduce jobs. Baton accepts and ignores them,
  // so that existing scripts keep working.
  ...Object.fromEntries(
    ['jt', 'files', 'libjars', 'archives'].map(name => [
      name,
      ({ ignored }: Collected, _: string, arg: string) => ignored.push(arg),
    ]),
  ),
}

/** Maps the level names of log4j to Baton's log levels. */
const LEVELS: Readonly<Record<string, LogLevel>> = {
  all: 'debug',
  trace: 'debug',
  debug: 'debug',
  info: 'info',
  warn: 'warn',
  error: 'error',
  fatal: 'error',
  off: 'silent',
}

const OTHER_HOSTS = 'a command runs only on this host; use ssh to run it on the others'
const SCRIPT_INTERNAL = "only Hadoop's own scripts use it; remove it"

/** Options of the `hdfs` script that Baton does not support, with advice on what to do instead. */
const REFUSED: Readonly<Record<string, string>> = {
  '--daemon':
    `baton runs in the foreground. Use systemd to start and stop it (${cmd`systemctl start`}, stop, status; the` +
    ` units are in the folder that ${cmd`baton --help`} names), or stop it with SIGTERM`,
  '--workers': OTHER_HOSTS,
  '--hosts': OTHER_HOSTS,
  '--hostnames': OTHER_HOSTS,
  '--debug': 'there is no shell script to debug; use --loglevel DEBUG for more detailed logs',
  '--buildpaths': SCRIPT_INTERNAL,
  '--reexec': SCRIPT_INTERNAL,
}

/**
 * Extracts the generic options, such as `--conf` and `-D`, from the start of `argv`. Throws
 * `UsageError` if an option lacks its value.
 */
export function parseGenericOptions(argv: readonly string[]): GenericOptions {
  const collected: Collected = { confs: [], overrides: [], logLevel: undefined, ignored: [] }
  let at = 0
  for (; at < argv.length; at++) {
    const arg = argv[at] ?? ''
    const [, name = '', joined] =
      /^-(D)(.+)?$/s.exec(arg) ?? /^--?([a-z]+)(?:=(.+))?$/s.exec(arg) ?? []
    const take = Object.hasOwn(OPTIONS, name) ? OPTIONS[name] : undefined
    if (take === undefined) break
    const value = joined ?? argv[++at]
    if (value === undefined) throw new UsageError(`${arg} needs a value`)
    if (joined === undefined) refuseOptionAsValue(arg, value)
    take(collected, value, arg)
  }
  return { ...collected, conf: collected.confs.at(-1), rest: argv.slice(at) }
}

/**
 * Also takes `--conf` and `-D` from among the command's own arguments, up to a `--`. A malformed option
 * stays, and so does one that follows an option that `needsValue`. The command then refuses it with
 * its own exit code.
 */
export function withLateOptions(
  generic: GenericOptions,
  needsValue: (arg: string) => boolean,
): GenericOptions {
  const unread = [...generic.rest]
  const late: string[][] = []
  const rest: string[] = []
  while (unread.length > 0 && unread[0] !== '--') {
    const isValue = needsValue(rest.at(-1) ?? '')
    const count = isValue ? 0 : countConfWords(unread) || countDefineWords(unread)
    if (count > 0) late.push(unread.splice(0, count))
    else rest.push(unread.shift() ?? '')
  }
  const found = parseGenericOptions(late.flat())
  const confs = [...generic.confs, ...found.confs]
  const overrides = [...generic.overrides, ...found.overrides]
  return { ...generic, confs, conf: confs.at(-1), overrides, rest: [...rest, ...unread] }
}

function countConfWords([first = '', value]: readonly string[]): number {
  if (first === '--conf' && value !== undefined && !isOption(value)) return 2
  return /^--conf=./s.test(first) ? 1 : 0
}

function countDefineWords([first = '', value = '']: readonly string[]): number {
  if (first === '-D' && /^[^=]+=/.test(value) && !isOption(value)) return 2
  return /^-D[^=]+=/.test(first) ? 1 : 0
}

/** Throws `UsageError` if `arg` is an option of the `hdfs` script that Baton does not support. */
export function refuseScriptOption(arg = ''): void {
  const [name = ''] = arg.split('=')
  const why = Object.hasOwn(REFUSED, name) ? REFUSED[name] : undefined
  if (why !== undefined) throw new UsageError(`${name} is not supported: ${why}`)
}

/**
 * Turns `--loglevel` into the key `baton.log.level`, for the controller and the JournalNode. A value
 * that is given with -D takes precedence.
 */
export function withLogLevelKey(generic: GenericOptions): GenericOptions {
  const { rest, overrides, logLevel } = generic
  // `hdfs zkfc` accepts a help flag only without generic options, so none is added to it.
  const isHelp = rest.length === 1 && /^--?h(elp)?$/.test(rest[0] ?? '')
  if (logLevel === undefined || isHelp) return generic
  return { ...generic, overrides: [['baton.log.level', logLevel], ...overrides] }
}

function parseLogLevel(text: string): LogLevel {
  const level = Object.entries(LEVELS).find(([name]) => name === text.toLowerCase())?.[1]
  if (level !== undefined) return level
  const names = Object.keys(LEVELS).map(name => name.toUpperCase())
  throw new UsageError(`--loglevel "${text}": expected one of ${names.join(', ')}`)
}

function keyAndValue(text: string): readonly [string, string] {
  const at = text.indexOf('=')
  if (at <= 0) throw new UsageError(`-D ${text}: expected key=value`)
  return [text.slice(0, at).trim(), text.slice(at + 1)]
}
