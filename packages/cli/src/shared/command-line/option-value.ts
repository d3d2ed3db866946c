/**
 * Keeps an option from being taken for the value of the option before it. That happens if a script
 * passes an empty variable: `switchover --reason $TICKET --dry-run` would then move the role.
 */
import { UsageError } from '@baton/runtime/command-errors'

/**
 * Matches `--` and any word in the form of an option, so that a misspelled option is caught too. It
 * does not match a negative number, a single dash, or a sentence that begins with a dash.
 */
const OPTION = /^--$|^--?[a-z][^\s=]*(=|$)/i

export function isOption(word: string): boolean {
  return OPTION.test(word)
}

/** Throws `UsageError` if `next`, the word after an option that needs a value, is an option. */
export function refuseOptionAsValue(option: string, next: string): void {
  if (!isOption(next)) return
  // The value of the next option, as in `-Dkey=password`, must not be printed.
  const name = next.replace(/=.*/s, '=…')
  const advice = option === '-D' ? '' : `. If that is the value, write ${option}=${name}`
  throw new UsageError(`${option} needs a value, but the option ${name} follows${advice}`)
}
