/** A bug in Baton, never caused by a peer's input. The process must not continue. */
export class AssertionFailure extends Error {
  override readonly name = 'AssertionFailure'
}

/** Throws if the condition is false, also in production. `message` states what must be true. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionFailure(message)
}

/** Ends a `switch` over a `kind`, so that the compiler reports a missing case. */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unreachable: ${JSON.stringify(value)}`)
}

/** Returns the message of a thrown value, which need not be an `Error`. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
