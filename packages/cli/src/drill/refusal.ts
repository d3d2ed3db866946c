/** The error that aborts a drill before the drill has changed anything. */
export class Refusal extends Error {
  override readonly name = 'Refusal'
}
