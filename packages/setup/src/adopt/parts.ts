/** The daemons that `baton adopt` handles, and the risks that an operator can accept. */

/** The order of an adoption. The controller is last, because it may kill the NameNode. */
export const PARTS = ['journalnode', 'server', 'namenode', 'zkfc'] as const
export type Part = (typeof PARTS)[number]

export const NOUNS: Readonly<Record<Part, string>> = {
  journalnode: 'JournalNode',
  server: 'coordination server',
  namenode: 'NameNode',
  zkfc: 'controller',
}

export const RISKS = ['no-restart', 'no-fencing', 'no-lock', 'unverified'] as const
export type Risk = (typeof RISKS)[number]

/** Programs such as the playbooks decide by these words, so they must keep their meaning. */
export type RefusalKind =
  /** The stop would cost a quorum its majority, or might. */
  | 'majority'
  /** This host has the active NameNode. */
  | 'active'
  /** The daemon's files do not show the cluster. */
  | 'unseen'
  /** `adopt` cannot handle this daemon, but its stop would harm no other daemon. */
  | 'unsupported'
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
