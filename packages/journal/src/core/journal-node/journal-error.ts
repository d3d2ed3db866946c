import { ServiceException } from '@baton/hadoop'

const QJOURNAL = 'org.apache.hadoop.hdfs.qjournal'

/** The Java exception class for each kind of error. NameNodes tell errors apart by class. */
export const JAVA_CLASSES = {
  io: 'java.io.IOException',
  illegalArgument: 'java.lang.IllegalArgumentException',
  illegalState: 'java.lang.IllegalStateException',
  assertion: 'java.lang.AssertionError',
  notFormatted: `${QJOURNAL}.protocol.JournalNotFormattedException`,
  outOfSync: `${QJOURNAL}.protocol.JournalOutOfSyncException`,
  cacheMiss: `${QJOURNAL}.server.JournaledEditsCache$CacheMissException`,
  newerTxid: `${QJOURNAL}.server.NewerTxnIdException`,
  incorrectVersion: 'org.apache.hadoop.hdfs.server.common.IncorrectVersionException',
  inconsistent: 'org.apache.hadoop.hdfs.server.common.InconsistentFSStateException',
} as const

export type JournalErrorKind = keyof typeof JAVA_CLASSES

/** Builds the "not formatted" error. `waitsFor` says why the journal is not restored yet. */
export function notFormatted(
  directory: string,
  journalId: string,
  waitsFor: string | undefined,
): JournalError {
  const where = `Storage Directory root= ${directory}; location= null`
  const why = waitsFor === undefined ? '' : `: ${waitsFor}`
  const text = `Journal ${where} not formatted${why} ; journal id: ${journalId}`
  return new JournalError('notFormatted', text)
}

/**
 * Takes the text of another JournalNode's "not formatted" error, and returns the part that says why
 * its journal has not been restored yet. Returns undefined if there is no such part.
 */
export function waitsForIn(text: string): string | undefined {
  return / not formatted: (.+) ; journal id: /.exec(text)?.[1]
}

/**
 * The error with which a JournalNode refuses a request. The RPC client receives the message and the
 * name of the Java exception class that corresponds to `kind`.
 */
export class JournalError extends ServiceException {
  readonly kind: JournalErrorKind
  constructor(kind: JournalErrorKind, message: string) {
    super(JAVA_CLASSES[kind], message)
    this.kind = kind
  }
}
