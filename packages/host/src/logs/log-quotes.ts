/** Chooses the entries of a daemon's logs that a finding quotes, by their level and time. */
import type { LogQuote } from '@baton/diagnosis/findings'
import type { LogEntry, ParsedLog } from './log-entries.ts'

export interface QuoteOptions {
  /** The present time if the daemon runs. Otherwise the last lines count, however old they are. */
  readonly nowMs: number | undefined
  /** True if the daemon has ended without a word. It has then outlived its older errors. */
  readonly lacksShutdown?: boolean
  /** Removes the secrets from a text. */
  readonly clean: (text: string) => string
}

interface Folded extends LogEntry {
  readonly place: string
  readonly count: number
}

const RECENT_MS = 30 * 60_000
const BEFORE_KILL_MS = 60_000
const QUOTES_MAX = 3
/** This many errors are quoted even if newer warnings would fill the list. */
const ERRORS_MIN = 2
/** Of the lines without a level, this many at the end of a log count as a daemon's last words. */
const LAST_WORDS_MAX = 3
const TEXT_LENGTH_MAX = 400
/** Daemons log these at every start or exit, so they would displace the entry with the cause. */
const ROUTINE = [
  'Exiting JVM with code',
  'Unable to load native-hadoop library',
  'Unable to initialize FileSignerSecretProvider',
  'Only one image storage directory',
  'Only one namespace edits storage directory',
  'maxCnxns is not configured',
]

/** Returns a few recent warnings and errors, the oldest first. */
export function chooseQuotes(
  logs: readonly ParsedLog[],
  { nowMs, lacksShutdown = false, clean }: QuoteOptions,
): readonly LogQuote[] {
  const endMs = nowMs ?? logs.reduce((ms, log) => Math.max(ms, log.entries.at(-1)?.atMs ?? 0), 0)
  const recent = logs
    .flatMap(({ place, entries }) =>
      keepNotable(entries, nowMs === undefined).map(entry => ({ ...entry, place, count: 1 })),
    )
    .filter(({ atMs }) => atMs >= endMs - (lacksShutdown ? BEFORE_KILL_MS : RECENT_MS))
    .filter(({ message }) => !ROUTINE.some(start => message.startsWith(start)))
  const folded = fold(recent.sort((a, b) => a.atMs - b.atMs))
  const chosen = new Set(folded.filter(({ level }) => level === 'error').slice(-ERRORS_MIN))
  for (const entry of folded.toReversed()) if (chosen.size < QUOTES_MAX) chosen.add(entry)
  return folded.filter(entry => chosen.has(entry)).map(entry => toQuote(entry, clean))
}

function keepNotable(entries: readonly LogEntry[], hasEnded: boolean): readonly LogEntry[] {
  const lastWordsAt = entries.length - (hasEnded ? LAST_WORDS_MAX : 0)
  const lastLevelAt = entries.findLastIndex(({ time }) => time !== undefined)
  return entries.filter(({ level }, at) =>
    level === 'plain' ? at >= lastWordsAt && at > lastLevelAt : level !== 'info',
  )
}

/** Keeps the newest of the entries that differ only in their numbers, and counts them. */
function fold(entries: readonly Folded[]): readonly Folded[] {
  const newest = new Map<string, Folded>()
  for (const entry of entries) {
    const { level, source, message, exceptions } = entry
    const key = [level, source, message, exceptions].join().replace(/0x[\da-f]+|\d+/g, '0')
    const count = (newest.get(key)?.count ?? 0) + 1
    newest.delete(key)
    newest.set(key, { ...entry, count })
  }
  return [...newest.values()]
}

function toQuote(entry: Folded, clean: QuoteOptions['clean']): LogQuote {
  const { place, time, atMs, level, source, message, exceptions, count } = entry
  // A text is cut after it was cleaned, because half of a secret would not be recognized.
  const show = (text: string): string => {
    const line = clean(text).replace(/\s+/g, ' ').trim()
    return line.length > TEXT_LENGTH_MAX ? `${line.slice(0, TEXT_LENGTH_MAX)}…` : line
  }
  const [exception, ...causes] = exceptions
  const rootCause = causes.at(-1)
  return {
    place,
    time: time === undefined ? `by ${new Date(atMs).toISOString().slice(0, 19)}Z` : show(time),
    level: level === 'error' || level === 'warning' ? level : null,
    source: source === '' ? null : show(source),
    message: show(message),
    exception: exception === undefined ? null : show(exception),
    rootCause: rootCause === undefined ? null : show(rootCause),
    count,
  }
}
