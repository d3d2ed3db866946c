import { QuorumError, QuorumJournal } from '@baton/journal'
import { EditLogTailer } from '../../../../packages/reference-namenode/src/edit-log-tailer.ts'
import { Namespace } from '../../../../packages/reference-namenode/src/core/namespace.ts'

/*
 * Observes the edits that NameNodes read from the journal and apply. It also observes the errors
 * that no fault of a JournalNode may cause: inconsistent JournalNodes, missing finalized edits, and
 * misuse. A NameNode might hide such an error by retrying or by exiting.
 */
let listener
let installed = false
/**
 * A counter that is above 0 while an active NameNode applies edits that it has written itself. The
 * spy does not report those edits. The NameNode applies them before a majority of the JournalNodes
 * has them, so they may be lost without any bug.
 */
let ownDepth = 0

/**
 * Calls the listener `told` for each edit that a NameNode applies, and for each unexpected journal
 * error. There can be only one listener at a time. Returns a function that removes the listener.
 */
export function spyOnJournal(told) {
  install()
  listener = told
  return () => {
    if (listener === told) listener = undefined
  }
}

function install() {
  if (installed) return
  installed = true
  const { apply } = Namespace.prototype
  Namespace.prototype.apply = function (op) {
    if (ownDepth === 0 && op.kind === 'addEntry') listener?.applied(op.entry, op.count)
    apply.call(this, op)
  }
  const { apply: applyOwn } = EditLogTailer.prototype
  EditLogTailer.prototype.apply = function (ops) {
    ownDepth += 1
    try {
      applyOwn.call(this, ops)
    } finally {
      ownDepth -= 1
    }
  }
  installOnJournal(QuorumJournal.prototype)
}

function installOnJournal(prototype) {
  const { recoverUnfinalizedSegments, startLogSegment, journal } = prototype
  const { finalizeLogSegment, readEdits } = prototype
  prototype.recoverUnfinalizedSegments = function () {
    return watched(recoverUnfinalizedSegments.call(this))
  }
  prototype.startLogSegment = function (...segment) {
    return watched(startLogSegment.apply(this, segment))
  }
  prototype.journal = function (...edits) {
    return watched(journal.apply(this, edits))
  }
  prototype.finalizeLogSegment = function (...range) {
    return watched(finalizeLogSegment.apply(this, range))
  }
  prototype.readEdits = function (sinceTxid, options, onEdits) {
    const reading = readEdits.call(this, sinceTxid, options, onEdits)
    return watched(reading, !options.inProgressOk)
  }
}

/**
 * Awaits a journal operation, and reports any error that must never happen. Pass false as
 * `hasNoGap` when reading a segment in progress. Two JournalNodes may then answer at different
 * moments, so an apparent gap in the edits is not a bug.
 */
async function watched(work, hasNoGap = true) {
  try {
    return await work
  } catch (error) {
    if (error instanceof QuorumError && isBroken(error, hasNoGap)) listener?.broken(error)
    throw error
  }
}

function isBroken({ kind }, hasNoGap) {
  return kind === 'inconsistent' || kind === 'misuse' || (kind === 'gap' && hasNoGap)
}
