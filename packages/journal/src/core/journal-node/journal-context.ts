/** The state, checks and error helpers that all calls of a journal share. */
import type { StorageInfo } from '@baton/hadoop'
import { Effects } from '@baton/runtime'
import { layoutProblem } from '../edit-log/edit-log-ops.ts'
import { JournalError, notFormatted } from './journal-error.ts'
import type { JournalEffect } from './inputs-and-effects.ts'
import type { JournalState } from './journal-state.ts'

export class JournalContext {
  readonly id: string
  /** The journal's directory, for error messages. */
  readonly directory: string
  state: JournalState
  readonly effects = new Effects<JournalEffect>()
  /** The name of the client that made the current call. It appears in log and error messages. */
  client = ''

  constructor(id: string, directory: string, state: JournalState) {
    this.id = id
    this.directory = directory
    this.state = state
  }

  checkFormatted(): StorageInfo {
    const { info } = this.state
    if (info !== undefined) return info
    throw notFormatted(this.directory, this.id, this.state.waitsFor)
  }

  /**
   * Throws if the NameNode's layout version is too old. This JournalNode could write segments in
   * such a layout, but could never read them back.
   */
  checkLayout(layoutVersion: number): void {
    const why = layoutProblem(layoutVersion)
    if (why !== undefined) throw this.error('incorrectVersion', `The NameNode ${why}`)
  }

  checkNamespace(theirs: StorageInfo): void {
    const mine = this.checkFormatted()
    const directory = `Storage Directory root= ${this.directory}; location= null`
    if (theirs.namespceID !== mine.namespceID) {
      const text = `NameNode has nsId ${theirs.namespceID} but storage has nsId ${mine.namespceID}`
      throw new JournalError('io', `Incompatible namespaceID for journal ${directory}: ${text}`)
    }
    if (theirs.clusterID !== mine.clusterID) {
      const text =
        `NameNode has clusterId '${theirs.clusterID}'` +
        ` but storage has clusterId '${mine.clusterID}'`
      throw new JournalError('io', `Incompatible clusterID for journal ${directory}: ${text}`)
    }
  }

  error(kind: JournalError['kind'], text: string): JournalError {
    return new JournalError(kind, `${text} ; journal id: ${this.id}`)
  }

  log(level: 'info' | 'warn', message: string): void {
    this.effects.emit({ kind: 'log', level, message })
  }
}
