/**
 * Marks the commands in sentences, so that a terminal keeps each on one line and the console sets it
 * as code. A mark is a backtick beside a Unicode noncharacter, so the backticks in users' text and in
 * logs mark nothing. Text that a daemon stores or sends has no marks, because any release may read it.
 */
import { assert } from '../values/assert.ts'

const [OPEN, END] = ['\ufdd0', '`\ufdd1']
/** The first mark may hold a description: fixed words or numbers, each followed by a tilde. */
const DESCRIPTION = '(?:[a-z\\d -]*~)*'
const MARK = new RegExp(`${OPEN}${DESCRIPTION}\`|${END}`, 'g')
const MARKED = new RegExp(`${OPEN}${DESCRIPTION}\`(.*?)${END}`, 'g')
/** A quoted argument, such as a user's reason, may have several lines. */
const DESCRIBED = new RegExp(`${OPEN}(${DESCRIPTION})\`(.*?)${END}`, 'gs')

export function markCommand(command: string, description: readonly string[] = []): string {
  assert(
    description.every(word => /^[a-z\d -]*$/.test(word)),
    'the description of a command has only fixed words and numbers',
  )
  return `${OPEN}${description.map(word => `${word}~`).join('')}\`${unmarked(command)}${END}`
}

/**
 * Marks a command that is the same for every reader, as in: `run ${cmd`kinit`} there`. A command that
 * acts on a cluster is built with `cluster-commands.ts`.
 */
export function cmd(words: TemplateStringsArray, ...values: readonly unknown[]): string {
  return markCommand(words.reduce((all, next, at) => `${all}${values[at - 1]}${next}`))
}

/** Marks the commands of a fixed sentence whose backticks also appear in pipes, logs and JSON. */
export function markQuoted(sentence: string): string {
  return sentence.replaceAll(/`[^`]+`/g, quoted => cmd`${quoted}`)
}

/** Removes the marks, also from JSON text. */
export function unmarked(text: string): string {
  return text.replaceAll(MARK, '')
}

/** Splits text into prose and commands, which alternate. The commands have the odd indexes. */
export function splitAtCommands(text: string): readonly string[] {
  return text.split(MARKED).map(unmarked)
}

/** Replaces each marked command together with its marks, and leaves the prose alone. */
export function mapCommands(
  text: string,
  change: (command: string, description: readonly string[]) => string,
): string {
  return text.replaceAll(DESCRIBED, (_, description: string, command: string) =>
    change(command, description.split('~')),
  )
}

/** Drops the backticks that `markQuoted` has kept, for a terminal or a page. */
export function unquoted(text: string): string {
  return mapCommands(text, command => markCommand(command.replace(/^`([^`]+)`$/, '$1')))
}
