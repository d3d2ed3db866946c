import { Writable } from 'node:stream'
import { isatty } from 'node:tty'
import type { DestinationStream } from 'pino'
import { unmarked } from '../../commands/command-spans.ts'
import type { Logger } from '../../logging/logger.ts'
import { visibleText } from '../../text/visible-text.ts'
import { LogFile } from './log-file.ts'
import { journalPriorities } from './systemd.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent'

export interface LoggerOptions {
  /** The lowest level that is logged. The default is `info`. */
  readonly level?: LogLevel
  /**
   * If true, the logger writes readable text instead of JSON. The default is true if stderr is a
   * terminal.
   */
  readonly pretty?: boolean
  /** Fields that are added to every line. */
  readonly fields?: object
  /** If set, log lines are written to this stream instead of stderr. */
  readonly destination?: DestinationStream
}

const STDERR = 2

/**
 * The size limit of log lines that wait to be written; further lines are dropped. Lines are written
 * in the background, so that a paused terminal, a full pipe or a full disk cannot stall a failover.
 */
const BACKLOG_BYTES_MAX = 4 * 1024 * 1024

/** Creates a pino logger that writes JSON lines or readable text. Loads pino on first use. */
export async function createLogger(options: LoggerOptions = {}): Promise<Logger> {
  const { pino } = (await import('pino')).default
  const isTerminal = options.destination === undefined && isatty(STDERR)
  const pretty = options.pretty ?? isTerminal
  const target = visibleStream(options.destination ?? stderrStream())
  const settings = {
    level: options.level ?? 'info',
    base: { ...options.fields },
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
  }
  const stream = pretty ? await prettyStream(target, isTerminal) : target
  const logger: Logger = pino(settings, stream)
  return logger
}

function stderrStream(): DestinationStream {
  const file = new LogFile(STDERR, BACKLOG_BYTES_MAX)
  const withPriority = journalPriorities(STDERR, 'info')
  return { write: text => file.write(withPriority(text)) }
}

/**
 * Control characters in log output are normally escaped. This map lets the ESC character through,
 * because pino-pretty uses it for colors. An ESC inside a log message still cannot reach the
 * terminal, because pino-pretty and the JSON encoding have already made it harmless.
 */
const COLOURS: ReadonlyMap<string, string> = new Map([['\x1b', '\x1b']])

function visibleStream(target: DestinationStream): DestinationStream {
  return { write: text => target.write(visibleText(unmarked(text), COLOURS)) }
}

async function prettyStream(
  target: DestinationStream,
  colorize: boolean,
): Promise<DestinationStream> {
  const { build } = (await import('pino-pretty')).default
  const sink = new Writable({
    decodeStrings: false,
    write: (text: string | Buffer, _encoding, done) => {
      target.write(text.toString())
      done()
    },
  })
  const translateTime = 'SYS:HH:MM:ss.l'
  return build({ colorize, translateTime, ignore: 'pid,processId,hostname', destination: sink })
}
