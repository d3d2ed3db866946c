/*
 * Patches the state machines of JournalNodes and writers, so that a test can observe each input and
 * its effects before the effects run. The product needs no test hooks for this.
 */
import { Journal } from '../../../../packages/journal/src/core/journal-node/journal.ts'
import { QuorumJournalManager } from '../../../../packages/journal/src/core/writer/quorum-journal-manager.ts'

let listener
let isInstalled = false

/**
 * Sets the listener for the steps of the journal's state machines, and replaces any earlier
 * listener.
 */
export function spyOnJournals(next) {
  if (!isInstalled) install()
  isInstalled = true
  listener = next
}

function install() {
  // The wrappers call the original methods with the same `this`.

  const stepOfJournal = Journal.prototype.step
  Journal.prototype.step = function (input) {
    listener?.onJournalInput(this, input)
    const effects = stepOfJournal.call(this, input)
    listener?.onJournalEffects(this, effects)
    return effects
  }

  const stepOfWriter = QuorumJournalManager.prototype.step
  QuorumJournalManager.prototype.step = function (input, now) {
    if (input.kind === 'answer') listener?.onWriterAnswer?.(input.outcome)
    const effects = stepOfWriter.call(this, input, now)
    listener?.onWriterEffects(effects)
    return effects
  }
}
