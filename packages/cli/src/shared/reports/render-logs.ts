/** Formats the lines that a finding quotes from logs. */
import type { DaemonLog, Found, LogQuote } from '@baton/diagnosis/findings'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { cmd } from '@baton/runtime'
import { wrap, type Page } from '../io/text-page.ts'

const LEVEL_WORDS = { error: 'ERROR', warning: 'WARN' } as const
const NO_SHUTDOWN = `its last process is gone, and logged no shutdown message. If it was killed or crashed, the kernel's log may say why: ${cmd`journalctl -k`}`

export function renderLogs({ logs = [], logHosts = [] }: Found, page: Page): readonly string[] {
  const lines = logs.flatMap(log => renderLog(log, page))
  const needsRoot = logs.some(({ unread }) => unread.some(({ isForbidden }) => isForbidden))
  const advice = [
    needsRoot ? `for the logs that this user may not read, run ${batonCmd('status')} as root` : [],
    logHosts.length > 0
      ? `for the logs on ${logHosts.join(', ')}, run ${batonCmd('status')} there`
      : [],
  ]
  return [...lines, ...advice.flat().flatMap(line => wrap(`  ${line}`, page, '     '))]
}

function renderLog(log: DaemonLog, page: Page): readonly string[] {
  const { daemon, read, unread, lacksShutdown, howToFind } = log
  const say = (text: string): readonly string[] => wrap(`  ${daemon}: ${text}`, page, '     ')
  if (howToFind !== undefined) return say(`no log was found on this host. ${howToFind}`)
  const end = lacksShutdown ? say(NO_SHUTDOWN) : []
  const problems = unread
    .filter(({ isForbidden }) => !isForbidden)
    .flatMap(({ place, why }) => say(`cannot read ${place}: ${why}`))
  const quotes = putLastErrorFirst(log.quotes)
  if (read.length > 0 && quotes.length === 0 && !lacksShutdown)
    return [...say(`no recent warning or error at the end of ${read.join(', ')}`), ...problems]
  const places = [...new Set(quotes.map(({ place }) => place))]
  const quoted = places.flatMap(place => [
    ...say(`from ${place}`),
    ...quotes
      .filter(quote => quote.place === place)
      .flatMap(toLines)
      .flatMap(line => wrap(`  | ${line}`, page, '  |     ')),
  ])
  return [...end, ...quoted, ...problems]
}

/** The other entries follow, the newest first. Those that repeat that error's exception come last. */
function putLastErrorFirst(quotes: readonly LogQuote[]): readonly LogQuote[] {
  const last = quotes.filter(({ level }) => level === 'error').slice(-1)
  const telling = quotes.filter(
    ({ exception }) => exception === null || exception !== last[0]?.exception,
  )
  return [...new Set([...last, ...telling.toReversed(), ...quotes.toReversed()])]
}

function toLines(quote: LogQuote): readonly string[] {
  const { time, level, source, message, exception, rootCause, count } = quote
  const className = source && `${source.split('.').at(-1)}:`
  const repeated = count > 1 && `(the last of ${count} like this)`
  return [
    [time, level && LEVEL_WORDS[level], className, message, repeated].filter(Boolean).join(' '),
    ...(exception === null ? [] : [`  ${exception}`]),
    ...(rootCause === null ? [] : [`  root cause: ${rootCause}`]),
  ]
}
