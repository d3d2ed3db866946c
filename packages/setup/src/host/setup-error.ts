/** The arguments are wrong, they name something unusable, or the work itself has failed. */
type Kind = 'usage' | 'input' | 'failure'

/** Ends the set-up with a message for the operator. */
export class SetupError extends Error {
  override readonly name = 'SetupError'
  readonly kind: Kind
  constructor(kind: Kind, message: string) {
    super(message)
    this.kind = kind
  }
}
