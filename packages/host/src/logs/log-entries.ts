/**
 * Splits the end of a log into entries. It knows the usual log4j and logback layouts of Hadoop and
 * ZooKeeper, and Baton's JSON. It looks only at the form of a line, never at what the line means.
 */
import { withoutLoggedOutput } from '../secrets/logged-output.ts'
import { findOutput } from '../secrets/secret-patterns.ts'

/** `plain` is a line without a level, such as the output of a script or of the JVM. */
export type Level = 'error' | 'warning' | 'info' | 'plain'

export interface LogEntry {
  readonly level: Level
  /** The time as the log has it. */
  readonly time: string | undefined
  /** The time in ms since 1970. For a line without a time, it is the latest possible one. */
  readonly atMs: number
  /** The class or logger that wrote the entry, or '' if the layout does not name it. */
  readonly source: string
  readonly message: string
  /** The exception and its causes, without their stack frames. The root cause is the last. */
  readonly exceptions: readonly string[]
  /** Identifies the daemon's run: by systemd's id of the unit's start, or by Baton's process id. */
  readonly runId?: unknown
  /** True for a line that Baton has printed beside its JSON, which is the error that has ended it. */
  readonly isExitMessage?: boolean
}

export interface ParsedLog {
  /** The path of the file, or the command that shows the journal. */
  readonly place: string
  readonly entries: readonly LogEntry[]
}

/** A line, with what is known about it apart from its text. */
interface Line {
  readonly text: string
  readonly atMs: number
  readonly level?: Level | undefined
  /** The process that wrote the line. Only the journal knows it. */
  readonly pid?: unknown
  readonly runId?: unknown
}

type Head = Omit<LogEntry, 'atMs' | 'exceptions'>

const LEVELS: Readonly<Record<string, Level>> = {
  FATAL: 'error',
  SEVERE: 'error',
  ERROR: 'error',
  WARNING: 'warning',
  WARN: 'warning',
  INFO: 'info',
  DEBUG: 'info',
  TRACE: 'info',
}
/** The levels of syslog's priorities, as far as they are more severe than the default. */
const PRIORITIES: readonly Level[] = ['error', 'error', 'error', 'error', 'warning']

const TIME =
  /^\[?((?:\d{2,4}[-/]\d\d[-/]\d\d[ T])?\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?)\]?/
const DATE_AND_TIME = /^(\d{2,4})\D(\d\d)\D(\d\d)\D(\d\d):(\d\d):(\d\d)/
const LEVEL_WORD = `(${Object.keys(LEVELS).join('|')})(?:[\\]:]*\\s+|$)(?:- )?`
/** After a time or a bracket, the id of a server or the name of a thread may precede the level. */
const LATER_LEVEL = new RegExp(`^.{0,200}?(?<![^\\s[])${LEVEL_WORD}`)
const FIRST_LEVEL = new RegExp(`^${LEVEL_WORD}`)
/** The group is the source: in ZooKeeper's layout, in Ambari's, and in Hadoop's or logback's. */
const SOURCES = [
  /^\[.{0,300}?:([\w$.]+)@\d+\] - /,
  /^([\w$.]+) \([^ ]{1,200}\) - /,
  /^(?:\[.{0,200}?\] )?([\w$]+\.[\w$.]+|[A-Z][\w$]+)(?::| -) /,
]
const FRAME = /^\s*(?:at [\w$./<>]+\(|\.\.\. \d+ )/
const EXCEPTION = /^(?:Caused by: )?((?:[\w$]+\.)+[\w$]*(?:Exception|Error|Throwable)\b.*)/
/** The JVM prints these beside the log, so they do not continue the entry before them. */
const UNCAUGHT = /^(?:Exception in thread |Error(?::| occurred ))/
/** Every start prints these: the limits of the process, the JVM's options and the logging library. */
const ROUTINE = /^(?:ulimit -a |[\w -]+ \((?:\w+(?: \w+)?, )?-\w\) |(?:NOTE: )?Picked up |SLF4J\b)/
/** The further lines of the banner with which a daemon of Hadoop starts and ends. */
const BANNER = /^(?:(?:STARTUP|SHUTDOWN)_MSG: |\/\*{20,}$|\*{20,}\/$)/
/** The controller's messages are made from their fields, but may lack these. */
const CONTROLLER_FIELDS: ReadonlySet<string> = new Set(['error', 'reason', 'peer', 'subject'])
/** A message keeps this many lines. A message of Hadoop's can list every DataNode. */
const LINES_MAX = 8
/** Only this many lines are parsed, so that a flood of short ones takes no longer than a usual log. */
const PARSED_LINES_MAX = 5_000

/**
 * Parses the end of a log file that was last written at `changedMs`. log4j writes no time zone, so
 * the times are counted back from the last one in the file.
 */
export function parseLogFile(text: string, changedMs: number): readonly LogEntry[] {
  const entries = toEntries(
    text
      .split('\n')
      .slice(-PARSED_LINES_MAX)
      .map(line => ({ text: line, atMs: changedMs })),
  )
  let lastMs: number | undefined
  let atMs = changedMs
  const dated = entries.toReversed().map(entry => {
    const localMs = toLocalMs(entry.time)
    lastMs ??= localMs
    if (localMs !== undefined && lastMs !== undefined) atMs = changedMs - (lastMs - localMs)
    return { ...entry, atMs }
  })
  return dated.reverse()
}

/** Parses the output of `journalctl --output=json`. */
export function parseJournal(output: string): readonly LogEntry[] {
  const lines = output.split('\n').flatMap((line): readonly Line[] => {
    const {
      MESSAGE,
      PRIORITY,
      _PID: pid,
      _SYSTEMD_INVOCATION_ID: runId,
      __REALTIME_TIMESTAMP: microseconds,
    } = parseObject(line) ?? {}
    // journalctl prints the bytes of a message that has control characters or is not UTF-8.
    const text = Array.isArray(MESSAGE)
      ? new TextDecoder().decode(Uint8Array.from(MESSAGE))
      : MESSAGE
    const atMs = Math.floor(Number(microseconds) / 1_000)
    if (typeof text !== 'string' || Number.isNaN(atMs)) return []
    return text
      .split('\n')
      .map(one => ({ text: one, atMs, pid, runId, level: PRIORITIES[Number(PRIORITY)] }))
  })
  return toEntries(lines.slice(-PARSED_LINES_MAX))
}

function toEntries(lines: readonly Line[]): readonly LogEntry[] {
  const groups: {
    readonly head: Head
    readonly atMs: number
    readonly pid: unknown
    readonly rest: string[]
  }[] = []
  let isJson = false
  for (const { text, atMs, level, pid, runId } of lines) {
    if (text.trim() === '' || FRAME.test(text) || ROUTINE.test(text)) continue
    const json = parseJsonHead(text)
    const head = json ?? parseTextHead(text)
    if (head?.time !== undefined) isJson = json !== undefined
    const last = groups.at(-1)
    const isSameProcess = last !== undefined && last.pid === pid
    if (head === undefined && isSameProcess && continues(last.head, text, isJson)) {
      last.rest.push(text)
      continue
    }
    const isError = isJson || UNCAUGHT.test(text) || EXCEPTION.test(text)
    const plain = { level: level ?? (isError ? 'error' : 'plain'), message: text } as const
    const whole = head ?? { ...plain, time: undefined, source: '', isExitMessage: isJson }
    // In the journal, only systemd's id counts. The last lines of a process may lack it.
    groups.push({ head: pid === undefined ? whole : { ...whole, runId }, atMs, pid, rest: [] })
  }
  return groups.map(({ head, atMs, rest }) => ({ ...head, atMs, ...splitRest(head.message, rest) }))
}

/** An entry with a time lasts until the next one. Others continue with an indent, a cause or a banner. */
function continues(head: Head, text: string, isJson: boolean): boolean {
  if (UNCAUGHT.test(text)) return false
  if (head.time !== undefined) return !isJson
  if (BANNER.test(text)) return true
  return /^(?:\s|Caused by: )/.test(text) || (head.level !== 'plain' && EXCEPTION.test(text))
}

function splitRest(
  first: string,
  rest: readonly string[],
): Pick<LogEntry, 'message' | 'exceptions'> {
  const parts = [[first]]
  for (const line of rest) {
    const [, exception] = EXCEPTION.exec(line) ?? []
    if (exception === undefined) parts.at(-1)?.push(line)
    else parts.push([exception])
  }
  const [message = '', ...exceptions] = parts.map(part => part.slice(0, LINES_MAX).join('\n'))
  return { message, exceptions }
}

function parseTextHead(line: string): Head | undefined {
  const [stamp = '', time] = TIME.exec(line) ?? []
  const rest = line.slice(stamp.length)
  const pattern = time !== undefined || line.startsWith('[') ? LATER_LEVEL : FIRST_LEVEL
  const [start, word = ''] = pattern.exec(rest) ?? []
  const level = LEVELS[word]
  if (start === undefined || level === undefined) return undefined
  const text = rest.slice(start.length)
  const [named = '', source = ''] = SOURCES.map(one => one.exec(text)).find(Boolean) ?? []
  // A script's output is recognized by its source, which the message no longer contains.
  const [outputAt] = findOutput(text)[0] ?? []
  const message = text.slice(named.length, outputAt) + (outputAt === undefined ? '' : '[removed]')
  return { level, time, source, message }
}

/** Parses a line of Baton's log. The fields that add something follow its message. */
function parseJsonHead(line: string): Head | undefined {
  const {
    level: word,
    time,
    msg,
    processId,
    component,
    ...fields
  } = withoutLoggedOutput(parseObject(line) ?? {})
  const level = typeof word === 'string' ? LEVELS[word.toUpperCase()] : undefined
  if (level === undefined || typeof time !== 'string') return undefined
  const text = typeof msg === 'string' ? msg : ''
  const added = Object.entries(fields).filter(
    ([name, value]) =>
      (component !== 'zkfc' || CONTROLLER_FIELDS.has(name)) &&
      !(typeof value === 'string' && text.includes(value)),
  )
  const more = added.length === 0 ? '' : ` ${JSON.stringify(Object.fromEntries(added))}`
  return { level, time, source: '', message: text + more, runId: processId }
}

function parseObject(line: string): Readonly<Record<string, unknown>> | undefined {
  if (!line.startsWith('{"') && !line.startsWith('{ "')) return undefined
  try {
    return JSON.parse(line) as Record<string, unknown>
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return undefined // The line is still being written, or the journal has split it.
  }
}

/** Converts a time as if its zone were UTC. */
function toLocalMs(time = ''): number | undefined {
  const [, year, month, day, hour, minute, second] = DATE_AND_TIME.exec(time) ?? []
  const ms = Date.parse(`${year?.padStart(4, '20')}-${month}-${day}T${hour}:${minute}:${second}Z`)
  return Number.isNaN(ms) ? undefined : ms
}
