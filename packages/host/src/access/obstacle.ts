import { CommandFailure } from '@baton/runtime/command-errors'

/** A reason to refuse an operation, and the way forward. Both are whole sentences. */
export interface Obstacle {
  readonly text: string
  readonly remedy: string
}

/** Throws `CommandFailure` if there is an obstacle. */
export function requireNone(obstacles: readonly (Obstacle | undefined)[]): void {
  const texts = obstacles.flatMap(one => (one ? `${one.text} ${one.remedy}` : []))
  if (texts.length > 0) throw new CommandFailure(texts.join(' '))
}
