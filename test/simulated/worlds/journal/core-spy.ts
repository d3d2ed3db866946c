/*
 * Patches the state machine of JournalNodes, so that a test can observe each input and its effects
 * before the effects run. It also observes the calls of writers. The product needs no test hooks
 * for this.
 */
import { Journal } from '../../../../packages/journal/src/core/journal-node/journal.ts'
import { JournalNodeLink } from '../../../../packages/journal/src/writer/journal-node-link.ts'

let listener
let isInstalled = false

/**
 * Sets the listener for the steps of JournalNodes and the calls of writers, and replaces any earlier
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

  const callOfLink = JournalNodeLink.prototype.call
  JournalNodeLink.prototype.call = async function (call) {
    listener?.onWriterCall(this.address.host, call)
    const outcome = await callOfLink.call(this, call)
    listener?.onWriterAnswer?.(outcome)
    return outcome
  }
}
