/** A reason why the controller cannot start. `daemon/start-checks.ts` lists the exit codes. */
export class StartError extends Error {
  override readonly name = 'StartError'
  readonly exitCode: number
  /** The key that causes the error, if there is a single one. */
  readonly key: string | undefined
  constructor(exitCode: number, message: string, key?: string) {
    super(message)
    this.key = key
    this.exitCode = exitCode
  }
}
