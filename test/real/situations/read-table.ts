import { readFileSync } from 'node:fs'

/**
 * One test case from `situations.txt`: a fault, and the output that Baton must show for it. That
 * file explains the format. In the expected output, `…` matches any text.
 */
export interface Situation {
  readonly title: string
  /**
   * If true, `npm run test:peers` runs this test case. `npm run test:peers:all` runs every test
   * case.
   */
  readonly isAlways: boolean
  /** Configuration settings that are applied to all hosts before the test case starts. */
  readonly given: readonly string[]
  readonly do: readonly string[]
  /** If true, a client measures the outage, and the reported times are compared with its own. */
  readonly isMeasured: boolean
  /** If true, the first piece of advice alone has to make a NameNode active. */
  readonly endsAtOnce: boolean
  readonly says: Says
}

/** The output of Baton's commands that the operator sees in one test case. */
export interface Says {
  readonly status: readonly string[]
  /** The prediction for the loss of a host. It is empty if the test case does not check it. */
  readonly estimate: readonly string[]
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
      isMeasured: of('outage').length > 0,
      endsAtOnce: of('ends').length > 0,
      says: {
        status: of('status'),
        estimate: of('estimate'),
        advice: of('advice'),
        history: of('history'),
      },
    }
  })
}

const INDENT = 11
const WORDS = ['status', 'estimate', 'advice', 'history'] as const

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
