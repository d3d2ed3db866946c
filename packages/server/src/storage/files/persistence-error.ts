/**
 * The data files cannot be used. `path` and `offset` give the location. The message says what was
 * found, what was expected, and what the operator can do.
 */
export class PersistenceError extends Error {
  override readonly name = 'PersistenceError'
  readonly path: string
  readonly offset: number | undefined
  /** The message without the path and the offset. */
  readonly found: string
  constructor(path: string, message: string, options: { offset?: number; cause?: unknown } = {}) {
    const where = options.offset === undefined ? path : `${path}, offset ${options.offset}`
    super(`${where}: ${message}`, options.cause === undefined ? {} : { cause: options.cause })
    this.path = path
    this.found = message
    this.offset = options.offset
  }
}

/**
 * The error for data files that are damaged or missing. Its message has no advice for the operator,
 * because the right action depends on whether other servers have the data. `withRemedy` in
 * `remedy.ts` appends the advice.
 */
export class DamageError extends PersistenceError {}

/** The history cannot be truncated to the requested zxid. The files are unchanged. */
export class TruncationError extends PersistenceError {}
