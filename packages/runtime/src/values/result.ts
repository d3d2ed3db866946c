/** The result of a function for which failure is an ordinary outcome that every caller handles. */
export type Result<T> = { readonly ok: true; readonly value: T } | Failure

export interface Failure {
  readonly ok: false
  /** Says why the function failed, in words that can be part of a message. */
  readonly reason: string
}

export function succeed<T>(value: T): Result<T> {
  return { ok: true, value }
}

export function fail(reason: string): Failure {
  return { ok: false, reason }
}
