/** Another program may have had the lock while the function of `run` was running. */
export class LockLostError extends Error {
  override readonly name = 'LockLostError'
  /** The function has run. Check its effects before you repeat it. */
  readonly mayHaveHappened = true
  /** The znode of the lost lease. */
  readonly path: string
  readonly #result: unknown

  /** @internal */
  constructor(path: string, result?: unknown) {
    super(
      `the lock ${path} may have been lost before the function of run ended. The work may have ` +
        'happened while another program held the lock, so check its effects before you repeat it',
    )
    this.path = path
    this.#result = result
  }

  /** The value that the function has returned. A log of the error does not show it. */
  get result(): unknown {
    return this.#result
  }
}
