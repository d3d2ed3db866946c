/**
 * Finds the shell commands in advice, so that a terminal keeps them on one line and the console sets
 * them as code. Advice has no markup, because it also goes into logs and JSON, and may come from a
 * daemon of an earlier release. A command begins with a known program, and ends before punctuation
 * or an English word. Put any other command between backticks.
 */

/** A part of a text, from `start` to just before `end`. */
export interface Span {
  readonly start: number
  readonly end: number
}

/** A program whose name is also a common word counts only before its usual arguments. */
const PROGRAMS = [
  'baton|sudo|systemctl|journalctl|kubectl|kinit|klist|dmesg|chmod|chown|mkdir|jstack|jcmd',
  "(?:~?/\\S*|'/[^']*')/step",
  'hadoop(?= daemonlog)',
  'ssh-keygen|rsync|scp|curl|zkServer\\.sh|hadoop-daemon\\.sh',
  'hdfs(?= (?:--|dfs|haadmin|namenode|journalnode|zkfc|fsck|getconf))',
  '(?:kill|ssh|ss|install|mv|cp|rm)(?= [-/])',
  'sysctl(?= \\S+=| -)',
  'npm(?= (?:start|run|install))',
  "(?<=^ *)\\.(?= ['/])",
]
const START = new RegExp(`\`[^\`]+\`|(?<![^\\s("])(?:${PROGRAMS.join('|')})(?= )`, 'g')

/**
 * Matches a space and a word of the shell, without the punctuation that follows the word. The colon
 * in `chown USER: /path` belongs to its word.
 */
const NEXT_WORD =
  /^ (?!\[)([A-Z]+:(?= ['/])|(?:'[^']*'|"[^"]*"|\\'|\$\([^()]*\)|[^\s'"`()])+?)(?=[.,;:?)"]*(?:\s|$))/
const COMMENT = /^ +# .*/
const OPTION_WITH_NAME = /^(?:-u|--?ns|--conf|--config|--to|--reason|--id|--accept)$/
const COMMAND_WITHOUT_NAMES = /^(?:status|check|history|explain|console|demo|client-\w+)$/

const ENGLISH_WORDS: ReadonlySet<string> = new Set(
  `after afterwards again also and are as at because before but by can cannot changes checks
  could creates did does ends exits fails finds first for from gives has here if ignores in
  instead is it itself later lists makes may moves must names needs no now of on once only or
  prints quotes refuses removes repeats replaces reports runs says shows so starts still stops
  that the then there to too unless until uses was when where which while will with without
  works would writes`.split(/\s+/),
)

/** Returns the commands in one line of text. The span of a command includes its backticks. */
export function findCommands(text: string): readonly Span[] {
  const spans: Span[] = []
  for (const { 0: found, index: start } of text.matchAll(START)) {
    if (start < (spans.at(-1)?.end ?? 0)) continue
    const isMarked = found.startsWith('`')
    const after = start + found.length
    const end = isMarked ? after : endOfArguments(text, found, after)
    if (isMarked || end > after) spans.push({ start, end })
  }
  return spans
}

function endOfArguments(text: string, program: string, start: number): number {
  const words = [program]
  let end = start
  for (;;) {
    const rest = text.slice(end)
    if (COMMENT.test(rest)) return text.length
    const word = NEXT_WORD.exec(rest)?.[1]
    if (word === undefined || !isArgument(word, words)) return end
    words.push(word)
    end += 1 + word.length
  }
}

function isArgument(word: string, before: readonly string[]): boolean {
  const previous = before.at(-1) ?? ''
  if (!/^[a-z]+$/.test(word) || OPTION_WITH_NAME.test(previous)) return true
  const takesNoName = before.includes('baton') && COMMAND_WITHOUT_NAMES.test(previous)
  return !takesNoName && !ENGLISH_WORDS.has(word)
}
