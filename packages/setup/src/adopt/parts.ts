/** The daemons that `baton adopt` handles, and the risks that an operator can accept. */
import { NOUNS, PARTS, type Obstacle, type Part } from '@baton/diagnosis/spare'

export { NOUNS, PARTS, type Part }

export const RISKS = ['no-restart', 'no-fencing', 'no-lock', 'unverified'] as const
export type Risk = (typeof RISKS)[number]

/** Programs such as the playbooks decide by these words, so they must keep their meaning. */
export type RefusalKind =
  | NonNullable<Obstacle['kind']>
  /** systemd would stop a running service together with the daemon. */
  | 'dependent'

export interface Refusal {
  readonly kind?: RefusalKind
  readonly text: string
  readonly remedy: string
  /** With `--accept` and this word, the refusal is only a warning. */
  readonly risk?: Risk
}

export function isPart(word: string): word is Part {
  return PARTS.some(part => part === word)
}
