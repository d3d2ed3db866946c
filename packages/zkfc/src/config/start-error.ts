/** A reason why the controller cannot start. `daemon/start-checks.ts` lists the exit codes. */
export class StartError extends Error {
  override readonly name = 'StartError'
  readonly exitCode: number
  constructor(exitCode: number, message: string) {
    super(message)
    this.exitCode = exitCode
  }
}
