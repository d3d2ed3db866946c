/** Parses help texts into data, from which the completion scripts and the manual page are built. */
import type { Build } from '@baton/runtime'

export interface CommandHelp {
  readonly name: string
  readonly description: string
  readonly help: string
  /** The subcommands and options that may follow the command. */
  readonly words: readonly string[]
}

export interface ProgramHelp {
  readonly build: Build
  readonly help: string
  readonly words: readonly string[]
  readonly commands: readonly CommandHelp[]
}

export interface HelpRow {
  readonly first: string
  readonly text: string
}

/**
 * One section of the output of `--help`. It is either a paragraph of text, or a title such as
 * `Options:` followed by rows.
 */
export type HelpBlock =
  | { readonly kind: 'rows'; readonly title: string; readonly rows: readonly HelpRow[] }
  | { readonly kind: 'text'; readonly text: string }

export function readHelp(help: string): readonly HelpBlock[] {
  return help
    .split(/\n{2,}/)
    .filter(block => block.trim() !== '')
    .map(readBlock)
}

function readBlock(block: string): HelpBlock {
  const lines = block.split('\n').filter(line => line !== '')
  const [title = '', ...rest] = lines
  if (rest.length === 0 || !title.endsWith(':') || !rest.every(line => line.startsWith('  '))) {
    return { kind: 'text', text: lines.map(line => line.trim()).join('\n') }
  }
  const rows: HelpRow[] = []
  for (const line of rest) {
    const [, first = '', text = ''] = /^ {2}(\S.*?)(?: {2,}(\S.*))?$/.exec(line) ?? []
    const before = rows.at(-1)
    // A deeply indented line continues the text of the previous row.
    if (first !== '') rows.push({ first, text })
    else if (before !== undefined) {
      rows[rows.length - 1] = { ...before, text: `${before.text} ${line.trim()}`.trim() }
    }
  }
  return { kind: 'rows', title, rows }
}

export function findRows(help: string, title: string): readonly HelpRow[] {
  return readHelp(help).flatMap(block =>
    block.kind === 'rows' && block.title === title ? block.rows : [],
  )
}

/**
 * Extracts from a command's help text the words that shell completion should offer: the subcommands
 * in the usage line, and all options.
 */
export function completionWords(help: string): readonly string[] {
  const [usage = ''] = help.split('\n')
  const ways = usage.replace(/^Usage: baton \S+ /, '').split(' | ')
  const choices = ways.map(way => way.split(' ')[0] ?? '').filter(word => /^[a-z]+$/.test(word))
  const own = help
    .replaceAll(/<[^>]*>/g, '')
    // Cut example lines at a `|`, because the options after it belong to another program.
    .replaceAll(/(?<=^ .*) \| .*/gm, '')
  const options = own.match(/(?<![\w/=.-])--?(?!D\w)[A-Za-z][\w-]*/g) ?? []
  return [...new Set([...choices, ...options])]
}
