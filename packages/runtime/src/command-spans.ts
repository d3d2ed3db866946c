/**
 * Marks the commands in sentences, so that a terminal keeps each on one line and the console sets it
 * as code. A mark is a backtick beside a Unicode noncharacter, so the backticks in users' text and in
 * logs mark nothing. Text that a daemon stores or sends has no marks, because any release may read it.
 */
const [START, END] = ['\ufdd0`', '`\ufdd1']
const MARK = new RegExp(`${START}|${END}`, 'g')
const MARKED = new RegExp(`${START}(.*?)${END}`, 'g')

/** Marks a command, as in: `run ${cmd`baton status`} there`. */
export function cmd(words: TemplateStringsArray, ...values: readonly unknown[]): string {
  return START + unmarked(words.reduce((all, next, at) => `${all}${values[at - 1]}${next}`)) + END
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

/** Changes each marked command, and leaves the prose alone. */
export function mapCommands(text: string, change: (command: string) => string): string {
  return text.replaceAll(MARKED, (_, command: string) => cmd`${change(command)}`)
}

/** Drops the backticks that `markQuoted` has kept, for a terminal or a page. */
export function unquoted(text: string): string {
  return mapCommands(text, command => command.replace(/^`([^`]+)`$/, '$1'))
}
