/** Checks which of its two forms a command line of `baton server` has. */
import { cmd, type Disk } from '@baton/runtime'
import type { LogLevel } from '@baton/runtime/node'
import { UsageError } from '@baton/runtime/command-errors'

/**
 * The most voters that `baton server --ensemble` starts. This is enough for tests on one machine,
 * and a larger ensemble only makes writes slower.
 */
export const VOTERS_MAX = 9
export const OBSERVERS_MAX = 9

/** The arguments of `baton server zoo.cfg`. */
export interface OneServerArguments {
  readonly kind: 'one'
  readonly file: string
  readonly level: LogLevel
  /**
   * If true, the server also stops when its standard input is closed. A parent process uses this to
   * make sure that the server ends when the parent exits.
   */
  readonly untilStdinEnds: boolean
}

/** The arguments of `baton server --ensemble 3 --dir DIR`. */
export interface EnsembleArguments {
  readonly kind: 'ensemble'
  readonly votersCount: number
  readonly observersCount: number
  /** The absolute path of the directory that holds the files of all servers. */
  readonly directory: string
  /**
   * The client port of server 1. The other servers use the following ports. If undefined, the port
   * of the previous run in this directory is used, or else 2181.
   */
  readonly clientPort: number | undefined
  readonly json: boolean
  readonly level: LogLevel
}

export interface ServerOptions {
  readonly logLevel?: LogLevel
  readonly untilStdinEnds?: true
  readonly ensemble?: number
  readonly dir?: string
  readonly clientPort?: number
  readonly observers?: number
  readonly json?: true
}

/** The options of `baton server` that are allowed only together with `--ensemble`. */
const ENSEMBLE_OPTIONS = {
  dir: '--dir',
  clientPort: '--client-port',
  observers: '--observers',
  json: '--json',
}

/**
 * Throws `UsageError` if the arguments mix the two forms. `defaultLevel` applies unless
 * `--log-level` is given.
 */
export function toServerArguments(
  files: readonly string[],
  options: ServerOptions,
  defaultLevel: LogLevel = 'info',
): OneServerArguments | EnsembleArguments {
  const { ensemble, logLevel: level = defaultLevel, untilStdinEnds = false } = options
  const [file] = files
  if (ensemble === undefined) {
    const stray = Object.entries(ENSEMBLE_OPTIONS).find(([name]) => name in options)
    if (stray !== undefined) throw new UsageError(`${stray[1]} needs --ensemble`)
    if (file === undefined) throw new UsageError('the path of zoo.cfg is missing')
    if (files.length > 1) throw new UsageError(`expected one zoo.cfg, but found ${files.length}`)
    return { kind: 'one', file, level, untilStdinEnds }
  }
  const { dir, clientPort, observers = 0, json = false } = options
  if (file !== undefined) {
    throw new UsageError(`--ensemble writes its own zoo.cfg files: remove '${file}'`)
  }
  if (dir === undefined) throw new UsageError('--ensemble needs --dir, the directory for the data')
  if (untilStdinEnds) {
    throw new UsageError('--until-stdin-ends works only for a single server with a zoo.cfg')
  }
  return {
    kind: 'ensemble',
    votersCount: ensemble,
    observersCount: observers,
    directory: dir,
    clientPort,
    json,
    level,
  }
}

/** What to use in place of each command of `zkServer.sh`. */
const ZK_SERVER_COMMANDS: ReadonlyMap<string, string> = new Map([
  [
    'start',
    `${cmd`systemctl start baton-server`}, or ${cmd`baton server <zoo.cfg>`} in the foreground`,
  ],
  ['start-foreground', cmd`baton server <zoo.cfg>`],
  [
    'status',
    `${cmd`baton ensemble`} [--server <host:port>], which shows the leader and its followers`,
  ],
  ['stop', `${cmd`systemctl stop baton-server`}, or Ctrl-C for a server in the foreground`],
  ['restart', cmd`systemctl restart baton-server`],
  ['version', cmd`baton version`],
])

/** Throws `UsageError` if `word` is a command of `zkServer.sh`, unless a file has that name. */
export async function refuseZkServerCommand(disk: Disk, word = ''): Promise<void> {
  const instead = ZK_SERVER_COMMANDS.get(word)
  if (instead === undefined) return
  // The daemon's user often may not look into the directory from which sudo was called.
  const [found] = await Promise.allSettled([disk.stat(word)])
  if (found.status === 'fulfilled' && found.value?.isDirectory === false) return
  throw new UsageError(`baton server has no command "${word}":`, `use ${instead}`)
}
