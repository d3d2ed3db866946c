import { fail, succeed } from '@baton/runtime'
import type { Exec, Result } from '@baton/runtime'
import { row, text } from '@baton/runtime/settings'
import { FENCING_METHODS_KEY } from './fence-method.ts'
import type { FencingConfiguration, FencingLine } from './fence-method.ts'
import { shownCommand, splitShellArgument } from './shell-argument.ts'
import { FALLBACK_ENVIRONMENT } from './shell-environment.ts'

/*
 * A check is a command that tests a `shell` method without fencing. Each line of the key has one:
 *
 *   shell(/opt/power off $target_host) => /opt/power status $target_host
 *
 * The line repeats its method in full. So a method keeps its check when it moves in the list, and
 * loses it when it is edited. A mistake in this key only leaves a method untested. It never keeps a
 * controller from starting, or from using changed methods.
 */

export const SHELL_CHECKS = row('baton.fencing.shell.checks', text, undefined, {
  unit: 'text',
  reason:
    'The harmless commands that rehearse `shell` methods. Each line is `shell(COMMAND) => CHECK`. Or `@FILE` that holds the lines',
})

export interface CheckLine {
  /** The method that the line names. Undefined if the line cannot be parsed. */
  readonly method: string | undefined
  /** The check, or why it must not run. The reason omits arguments, which may hold a password. */
  readonly command: Result<string>
}

const LINE = /^((?:shell|[\w.]+\.ShellCommandFencer)\(.+?\))\s*=>\s*(\S.*)$/
const DOES_NOTHING = /^\s*(?:(?:\/usr)?\/bin\/)?(?:true|false|:|exit \d+)\s*$/
/** Matches the variables that say for which NameNode a program runs, but not what it does. */
const NEUTRAL_WORD = /^\$(?:target|source)_\w+$/
/** Matches the parts of a command that only deal with its output or its exit code. */
const AFTERMATH =
  /(?:\s\d|&)?>+&?\s*[^\s;&|]+|\|\s*\S*\b(?:logger|tee)\b[^;&|]*|(?:\|\||;)\s*\S*\b(?:true|exit \d+)\s*$/g
/** Matches a program that only starts another one, with its options. */
const WRAPPER =
  /(?<![^\s;&|(])(?:\S*\/)?(?:sudo(?:\s+(?:-\w*[ug]\s+\S+|-\S+))*|timeout(?:\s+(?:-s\s+\S+|[-\d]\S*))*|(?:env|exec|nice|bash|sh)(?:\s+[-\d]\S*)*)(?=\s)/g
const ASSIGNMENTS = /^(?:\s*\w+=\S*)+/

const READ_LIMIT_MS = 10_000
/** Longer output of a program may have been cut, and a check must never run in part. */
const TEXT_LENGTH_MAX = 32 * 1024

/**
 * Returns the lines of the checks, from the file if the value is `@FILE`. A program reads that file
 * for each rehearsal, so that a hung disk blocks no thread of the controller.
 */
export async function readChecks(
  conf: FencingConfiguration,
  exec: Exec,
  signal: AbortSignal,
): Promise<Result<string>> {
  const value = conf.getTrimmed(SHELL_CHECKS.key) ?? ''
  if (!value.startsWith('@')) return succeed(value)
  const path = value.slice(1).trim()
  const options = { timeoutMs: READ_LIMIT_MS, env: FALLBACK_ENVIRONMENT, signal }
  const { exitCode, timedOut, stdout } = await exec.run(['cat', '--', path], options)
  if (stdout.length >= TEXT_LENGTH_MAX) {
    return fail(`the file ${path} is too long: the limit is ${TEXT_LENGTH_MAX - 1} characters`)
  }
  return exitCode === 0 && !timedOut ? succeed(stdout) : fail(`the file ${path} cannot be read`)
}

/**
 * Parses the checks. A check must never run in part, because a fence agent without its last option
 * reboots the host. So `#` begins a comment only where it would in bash, and a check that may
 * continue on the next line is refused.
 */
export function parseChecks(value: string, methods: readonly FencingLine[]): readonly CheckLine[] {
  const fencingCommands = methods
    .flatMap(({ name, argument = '' }) =>
      name === 'shell' ? splitShellArgument(argument).commands : [],
    )
    .filter(command => !DOES_NOTHING.test(command))
  const checks: CheckLine[] = []
  const lines = value
    .split('\n')
    .map(line => line.replace(/(?:^|\s)#.*/s, '').trim())
    .filter(line => line !== '')
  for (const [at, line] of lines.entries()) {
    const [, method, command = ''] = LINE.exec(line) ?? []
    const mistake =
      method === undefined
        ? 'does not have the form shell(COMMAND) => CHECK'
        : checks.some(earlier => earlier.method === method)
          ? 'repeats the method of an earlier check'
          : (whyIncomplete(lines[at + 1]) ?? whyRefused(command, fencingCommands))
    const result = mistake ? fail(`check ${checks.length + 1} ${mistake}`) : succeed(command)
    checks.push({ method, command: result })
  }
  return checks
}

function whyIncomplete(nextLine: string | undefined): string | undefined {
  if (nextLine === undefined || /^[\w.]+\(/.test(nextLine)) return undefined
  return 'is refused, because it seems to continue on the next line. Write each check on one line'
}

/**
 * Refuses a check that is a fencing command, also with words added or left out. A script may ignore
 * an argument such as `--check`, and `sudo` drops a variable, so neither makes it harmless.
 */
function whyRefused(check: string, fencingCommands: readonly string[]): string | undefined {
  const same = fencingCommands.find(one => hasAllWords(check, one) || hasAllWords(one, check))
  if (same === undefined) return undefined
  return (
    `is refused, because it could fence: it is '${shownCommand(same)}' of ${FENCING_METHODS_KEY}, ` +
    'at most with words added or left out. Use a separate program'
  )
}

function hasAllWords(command: string, other: string): boolean {
  const words = wordsOf(command)
  return wordsOf(other).every(word => words.includes(word))
}

/** Returns the words that say what a command does, without quotes and directories. */
function wordsOf(command: string): readonly string[] {
  const plain = command
    .replace(/["'\\{}]/g, '')
    .replace(AFTERMATH, ' ')
    .replace(WRAPPER, ' ')
  const words = plain.replace(ASSIGNMENTS, '').match(/[^\s;&|<>()`]+/g) ?? []
  return words
    .map(word => word.replace(/^[./~$].*\/(?=.)|^\//, ''))
    .filter(word => !NEUTRAL_WORD.test(word))
}
