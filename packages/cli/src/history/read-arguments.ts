import { UsageError } from '../shared/command-line/generic-options.ts'
import { parseDuration, parseTime } from '../shared/command-line/moments.ts'

export interface Arguments {
  readonly ns: string | undefined
  readonly json: boolean
  /** The value of `--since`, in ms since 1970. Failovers before this time are not shown. */
  readonly since: number
  readonly limit: number
  readonly isWhyNot: boolean
  /**
   * Selects which change of the active NameNode `baton explain` describes. The changes are numbered
   * backwards in time, so 1 is the newest.
   */
  readonly number: number
}

const LIMIT = '20'

/** Validates the arguments. `now` is the wall-clock time. Throws `UsageError`. */
export function readArguments(
  { ns, since, limit = LIMIT, json = false, whyNot = false }: Options,
  args: readonly string[],
  now: number,
): Arguments {
  const [number = '1', ...more] = args
  if (more.length > 0)
    throw new UsageError(`expected the number of one change, but found: ${args.join(' ')}`)
  return {
    ns,
    json,
    since: since === undefined ? 0 : parseSince(since, now),
    limit: wholeNumber(limit, '--limit'),
    isWhyNot: whyNot,
    number: wholeNumber(number, 'the number of a change'),
  }
}

export interface Options {
  readonly ns?: string
  readonly since?: string
  readonly limit?: string
  readonly json?: boolean
  readonly whyNot?: boolean
}

function wholeNumber(text: string, what: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new UsageError(`${what} is "${text}": expected a whole number of at least 1`)
}

/**
 * Parses `--since`: a duration such as `90m`, `2h` or `7d`, or a UTC date with an optional time.
 */
function parseSince(text: string, now: number): number {
  const agoMs = parseDuration(text)
  const found = agoMs === undefined ? parseTime(text) : now - agoMs
  if (found !== undefined) return found
  throw new UsageError(
    `--since is "${text}": expected 90m, 2h, 7d, 2026-12-21 or "2026-12-21 03:00"`,
  )
}
