import type { LogLevel } from '@baton/runtime/node'
import { Command, InvalidArgumentError, Option } from 'commander'
import { resolve } from 'node:path'
import { readOptions } from '../shared/command-line/read-options.ts'

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'silent']
const PORT_MAX = 65_535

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

export const SERVER_USAGE = `Usage: baton server [--log-level ${LEVELS.join('|')}]
                    [--until-stdin-ends] <zoo.cfg>
       baton server --ensemble <count> --dir <dir> [--client-port 2181] [--observers 0]
                    [--json] [--log-level ...]
`

interface Options {
  readonly logLevel: LogLevel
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

function makeParser(): Command {
  return new Command('server')
    .argument('[zoo.cfg...]')
    .addOption(new Option('--log-level <level>').choices(LEVELS).default('info'))
    .option('--until-stdin-ends')
    .option('--ensemble <count>', '', wholeNumber(1, VOTERS_MAX))
    .option('--dir <dir>', '', directory)
    .option('--client-port <port>', '', wholeNumber(1, PORT_MAX))
    .option('--observers <count>', '', wholeNumber(0, OBSERVERS_MAX))
    .option('--json')
}

function wholeNumber(min: number, max: number): (text: string) => number {
  return text => {
    const value = Number(text)
    if (/^\d+$/.test(text) && value >= min && value <= max) return value
    throw new InvalidArgumentError(`Expected a whole number from ${min} to ${max}.`)
  }
}

function directory(text: string): string {
  if (text === '') throw new InvalidArgumentError('Name a directory.')
  return resolve(text)
}

/** Returns the parsed arguments, or an error message. */
export function parseServerArguments(
  given: readonly string[],
): OneServerArguments | EnsembleArguments | string {
  const parser = makeParser()
  const problem = readOptions(parser, given)
  if (problem !== undefined) return problem
  const options = parser.opts<Options>()
  return options.ensemble === undefined
    ? oneServer(parser.args, options)
    : ensemble(parser.args, options.ensemble, options)
}

function oneServer(files: readonly string[], options: Options): OneServerArguments | string {
  const stray = Object.entries(ENSEMBLE_OPTIONS).find(([name]) => name in options)
  if (stray !== undefined) return `${stray[1]} needs --ensemble`
  const [file, ...more] = files
  if (file === undefined) return 'the path of zoo.cfg is missing'
  if (more.length > 0) return `expected one zoo.cfg, but found ${files.length}`
  const { logLevel, untilStdinEnds = false } = options
  return { kind: 'one', file, level: logLevel, untilStdinEnds }
}

function ensemble(
  files: readonly string[],
  votersCount: number,
  options: Options,
): EnsembleArguments | string {
  const { logLevel, dir, clientPort, observers = 0, json = false } = options
  if (files[0] !== undefined) {
    return `--ensemble writes its own zoo.cfg files: remove '${files[0]}'`
  }
  if (dir === undefined) return '--ensemble needs --dir, the directory for the data'
  if (options.untilStdinEnds === true) {
    return '--until-stdin-ends works only for a single server with a zoo.cfg'
  }
  return {
    kind: 'ensemble',
    votersCount,
    observersCount: observers,
    directory: dir,
    clientPort,
    json,
    level: logLevel,
  }
}
