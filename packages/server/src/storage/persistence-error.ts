/**
 * The files on disk cannot be gone on with. `path` and `offset` say where; the message says what
 * was found, what was expected, and what an operator can do.
 */
export class PersistenceError extends Error {
  override readonly name = 'PersistenceError'
  readonly path: string
  readonly offset: number | undefined
  /** The message without the place. */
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
 * Files are damaged, or some are missing. The message ends with what was found: what to do about it
 * depends on whether others have the data, too (`remedy.ts`).
 */
export class DamageError extends PersistenceError {}

/** The history cannot be cut back there; the files are as they were. */
export class TruncationError extends PersistenceError {}
