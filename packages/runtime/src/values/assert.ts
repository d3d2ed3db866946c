/**
 * Thrown when an internal assertion fails. This always indicates a bug in Baton, and never bad
 * input from a peer. The process must not continue after this error.
 */
export class AssertionFailure extends Error {
  override readonly name = 'AssertionFailure'
}

/** Throws if the condition is false, also in production. `message` states what must be true. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionFailure(message)
}

/**
 * Call this in the `default` branch of a `switch` that must handle every case. The compiler then
 * reports an error if a case is missing. At run time, the function always throws.
 */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unreachable: ${JSON.stringify(value)}`)
}

/** Returns the message of a thrown value, which need not be an `Error`. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Returns a handler for `catch` that turns errors of these classes into undefined, and throws all others. */
export function ignoring(
  ...kinds: readonly (abstract new (...args: never[]) => Error)[]
): (error: unknown) => undefined {
  return error => {
    if (!kinds.some(kind => error instanceof kind)) throw error
  }
}
