import { CommandFailure } from '@baton/runtime/command-errors'

/** The arguments are wrong, they name something unusable, or the work itself has failed. */
type Kind = 'usage' | 'input' | 'failure'

/** A reason to refuse an operation, and the way forward. Both are whole sentences. */
export interface Obstacle {
  readonly text: string
  readonly remedy: string
}

/** Ends the set-up with a message for the operator. */
export class SetupError extends CommandFailure {
  override readonly code: CommandFailure['code']
  constructor(kind: Kind, problem: string, remedy?: string) {
    super(problem, remedy)
    this.code = kind === 'failure' ? 'failed' : kind
  }
}

/** Throws `SetupError` if there is an obstacle. */
export function requireNone(obstacles: readonly (Obstacle | undefined)[]): void {
  const texts = obstacles.flatMap(one => (one ? `${one.text} ${one.remedy}` : []))
  if (texts.length > 0) throw new SetupError('failure', texts.join(' '))
}
