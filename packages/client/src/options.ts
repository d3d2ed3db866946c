/**
 * Programs in plain JavaScript have no types to tell them of an option that does not exist. One that was
 * passed over would be believed: a lock made with `{ ephemeral: true }` would stay for ever.
 */
import type { Clock } from '@baton/runtime'
import type { CallOptions } from './operation.ts'

/** The names of all options in `T`, checked by the compiler. */
export type OptionNames<T> = Readonly<Record<keyof T, true>>

export const CALL_OPTIONS: OptionNames<CallOptions> = { signal: true, timeoutMs: true }

/** Why these options are refused, as a sentence; undefined where they are not. */
export function optionsProblem(options: unknown, known: object): string | undefined {
  const names = Object.keys(known).join(', ')
  if (options === undefined || options === null) return undefined
  if (typeof options !== 'object' || Array.isArray(options)) {
    const found = Array.isArray(options) ? 'a list' : `a ${typeof options}`
    return `${found} stands where an object with options belongs (${names})`
  }
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  const unknown = given.find(([name]) => !Object.hasOwn(known, name))
  return unknown === undefined
    ? undefined
    : `there is no option "${unknown[0]}"; those that there are: ${names}`
}

/** For constructors. Throws `RangeError`. */
export function checkOptions<T extends object>(
  subject: string,
  options: T | undefined,
  known: OptionNames<T>,
): void {
  const problem = optionsProblem(options, known)
  if (problem !== undefined) throw new RangeError(`${subject}: ${problem}`)
}

/** Lets several requests share one timeout. The result returns the options for the next request. */
export function sharedDeadline(
  clock: Pick<Clock, 'now'>,
  { signal, timeoutMs }: CallOptions,
): () => CallOptions {
  if (timeoutMs === undefined) return () => ({ signal })
  const dueAt = clock.now() + timeoutMs
  return () => ({ signal, timeoutMs: Math.max(0, dueAt - clock.now()) })
}
