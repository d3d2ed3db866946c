import { unmarked } from '../src/commands/command-spans.ts'

/** Returns a copy of plain data whose texts read as in a pipe, without the marks of commands. */
export function asPiped<T>(value: T): T {
  if (typeof value === 'string') return unmarked(value)
  if (Array.isArray(value)) return value.map(asPiped)
  if (value?.constructor !== Object) return value
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, asPiped(one)]))
}
