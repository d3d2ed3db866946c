/**
 * Rejects unknown options at run time, for callers in plain JavaScript. Ignoring them would be
 * dangerous: a lock created with the invalid option `{ ephemeral: true }` would never be released.
 */
import type { CallOptions } from './operation.ts'

/** An object with one key for each option in `T`. The compiler reports a key that is missing. */
export type OptionNames<T> = Readonly<Record<keyof T, true>>

export const CALL_OPTIONS: OptionNames<CallOptions> = { signal: true, timeoutMs: true }

/** Returns the reason why the options are invalid, or undefined if they are valid. */
export function optionsProblem(options: unknown, known: object): string | undefined {
  const names = (): string => Object.keys(known).join(', ')
  if (options === undefined || options === null) return undefined
  if (typeof options !== 'object' || Array.isArray(options)) {
    const found = Array.isArray(options) ? 'a list' : `a ${typeof options}`
    return `expected an object with options (${names()}), but got ${found}`
  }
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  const unknown = given.find(([name]) => !Object.hasOwn(known, name))
  return unknown === undefined
    ? undefined
    : `there is no option "${unknown[0]}"; expected one of: ${names()}`
}

/** Validates the options of a constructor. Throws a `RangeError` if they are invalid. */
export function checkOptions<T extends object>(
  subject: string,
  options: T | undefined,
  known: OptionNames<T>,
): void {
  const problem = optionsProblem(options, known)
  if (problem !== undefined) throw new RangeError(`${subject}: ${problem}`)
}
