import { readFileSync } from 'node:fs'

/** One entry of `situations.txt`, which explains the format. `…` matches any text. */
export interface Situation {
  readonly title: string
  /** Whether `test:peers` runs the situation. `test:peers:all` runs all of them. */
  readonly isAlways: boolean
  /** Keys that are set on all hosts beforehand. */
  readonly given: readonly string[]
  readonly do: readonly string[]
  readonly says: Says
}

/** The output that the operator sees. */
export interface Says {
  readonly status: readonly string[]
  readonly advice: readonly string[]
  readonly history: readonly string[]
}

const ALWAYS = ' *'

export function readTable(): readonly Situation[] {
  const text = readFileSync(new URL('situations.txt', import.meta.url), 'utf8')
  const blocks = text.split(/\n{2,}/).filter(block => /^\S.*\n {2}(?:given|do) /.test(block))
  return blocks.map(block => {
    const [title = '', ...lines] = block.trimEnd().split('\n')
    const of = (word: string): readonly string[] =>
      lines.filter(line => line.trim().startsWith(`${word} `)).map(line => line.slice(INDENT))
    return {
      title: title.replace(ALWAYS, ''),
      isAlways: title.endsWith(ALWAYS),
      given: of('given'),
      do: of('do'),
      says: { status: of('status'), advice: of('advice'), history: of('history') },
    }
  })
}

const INDENT = 11
const WORDS = ['status', 'advice', 'history'] as const

/**
 * Formats the output `found` as in `situations.txt`. A line that matches its pattern in `expected`
 * is printed as that pattern, so that a diff shows only real mismatches.
 */
export function asInTable(found: Says, expected: Says = found): string {
  return WORDS.flatMap(word =>
    found[word].map((line, at) => {
      const wanted = expected[word][at]
      const shown = wanted !== undefined && fits(line, wanted) ? wanted : line
      return `  ${word}`.padEnd(INDENT) + shown
    }),
  ).join('\n')
}

export function isAsExpected(found: Says, expected: Says): boolean {
  return asInTable(found, expected) === asInTable(expected)
}

function fits(line: string, wanted: string): boolean {
  const parts = wanted.split('…').map(part => part.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&'))
  return new RegExp(`^${parts.join('.*')}$`, 's').test(line)
}
