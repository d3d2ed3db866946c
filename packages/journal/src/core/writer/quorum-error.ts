/** Errors of writers and readers of a quorum of JournalNodes. */

/** Describes why a call to one JournalNode failed. */
export interface NodeFailure {
  /**
   * `remote`: the JournalNode refused the call. `unreachable`: connecting failed. `unknown`: the
   * call was sent and may have run. `notAsked`: it was not sent, as when the node's queue is full.
   */
  readonly reason: 'remote' | 'unreachable' | 'unknown' | 'notAsked'
  /** The Java exception class, if the JournalNode refused the call. */
  readonly className?: string
  readonly message: string
}

/**
 * The kinds of errors:
 * - `noQuorum`: too many JournalNodes failed.
 * - `timeout`: too few answered in time.
 * - `fenced`: the JournalNodes have promised a newer epoch to another writer.
 * - `inconsistent`: they disagree or lack committed edits; an operator must investigate.
 * - `gap`: no JournalNode has the requested edits.
 * - `misuse`: calls were made in the wrong order; nothing was done.
 * - `ended`: the writer has already failed or was closed.
 */
export type QuorumErrorKind =
  | 'noQuorum'
  | 'timeout'
  | 'fenced'
  | 'inconsistent'
  | 'gap'
  | 'misuse'
  | 'ended'

/** A JournalNode and its status in a call: "done", an error message, or "no answer yet". */
export interface NodeWord {
  readonly node: string
  readonly word: string
}

/** A failed quorum call (Java `QuorumException`). The message lists each JournalNode's status. */
export class QuorumError extends Error {
  override readonly name = 'QuorumError'
  readonly kind: QuorumErrorKind
  /** The status of each JournalNode. Empty if no JournalNode was called. */
  readonly words: readonly NodeWord[]

  constructor(kind: QuorumErrorKind, what: string, words: readonly NodeWord[] = []) {
    super([what, ...words.map(({ node, word }) => `  ${node}: ${word}`)].join('\n'))
    this.kind = kind
    this.words = words
  }
}

const NEWER_EPOCHS = [
  /IPC's epoch \d+ is less than the last promised epoch (\d+)/,
  /Proposed epoch \d+ <= last promise (\d+)/,
  // The JournalNode was downloading a segment for this writer's recovery, and gave up because a
  // writer with a newer epoch called.
  /a writer of epoch (\d+) came/,
]

/**
 * If a JournalNode refused a call because another writer has a newer epoch, returns that epoch.
 * Hadoop has no exception class for this case, so the epoch is parsed from the error message.
 */
export function parseNewerEpoch({ reason, message }: NodeFailure): number | undefined {
  if (reason !== 'remote') return undefined
  const epochs = NEWER_EPOCHS.flatMap(text => text.exec(message)?.[1] ?? [])
  return epochs[0] === undefined ? undefined : Number(epochs[0])
}

/** Formats a failure. Only the first line is used, because Hadoop appends a stack trace. */
export function failureInWords({ className, message }: NodeFailure): string {
  const line = message.split('\n', 1)[0] ?? ''
  return className === undefined ? line : `${className}: ${line}`
}
