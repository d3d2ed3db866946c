/* Describes the JournalNodes' disk writes and answers and the writers' calls, without times. */

export class JournalNarrator {
  #told
  #seen = new WeakMap()
  /** The JournalNodes whose activity is printed. */
  nodes = new Set()
  /** True if the writers' calls are printed. */
  tellsCalls = false

  constructor(told) {
    this.#told = told
  }

  /**
   * Returns the storage operation whose result a JournalNode's state machine (`core`) is waiting
   * for.
   */
  operationOf(core) {
    return this.#of(core).operation
  }

  onInput(node, core, input) {
    const seen = this.#of(core)
    if (input.kind === 'call') seen.calls.set(input.ticket, callInWords(input.call))
    if (input.kind !== 'outcome' || seen.operation === undefined) return
    const text = outcomeInWords(seen.operation, input.outcome)
    if (text !== undefined) this.#tell(node, text)
    seen.operation = undefined
  }

  onEffects(node, core, effects) {
    const seen = this.#of(core)
    for (const effect of effects) {
      if (effect.kind === 'storage') seen.operation = effect.operation
      if (effect.kind === 'answer') {
        const call = seen.calls.get(effect.ticket) ?? ''
        this.#tell(node, `says ok to ${call}${answerInWords(effect.response)}`)
      }
      if (effect.kind === 'refuse') {
        const call = seen.calls.get(effect.ticket) ?? ''
        this.#tell(node, `REFUSES ${call}: ${textOf(effect.error)}`)
      }
    }
  }

  onCall(writer, node, { method, request }) {
    if (!this.tellsCalls) return
    this.#told.push(`${writer} -> ${node}: ${callInWords({ method, request })}`)
  }

  #of(core) {
    const found = this.#seen.get(core) ?? { calls: new Map(), operation: undefined }
    this.#seen.set(core, found)
    return found
  }

  #tell(node, text) {
    if (this.nodes.has(node)) this.#told.push(`${node}: ${text}`)
  }
}

/** Returns an error's message without the remote stack trace and the journal id. */
function textOf({ message }) {
  return (message.split('\n')[0] ?? '').replace(/ ; journal id: \w+$/, '')
}

function callInWords(call) {
  const { method, request } = call
  switch (method) {
    case 'newEpoch':
      return `newEpoch(${request.epoch})`
    case 'journal': {
      const { numTxns, firstTxnId, reqInfo } = request
      const { committedTxId } = reqInfo
      const committed = committedTxId === undefined ? '' : `, ${committedTxId} is committed`
      return `journal(${firstTxnId}-${firstTxnId + numTxns - 1}${committed})`
    }
    case 'startLogSegment':
      return `startLogSegment(${request.txid}) of epoch ${request.reqInfo.epoch}`
    case 'finalizeLogSegment':
      return `finalizeLogSegment(${request.startTxId}-${request.endTxId})`
    case 'prepareRecovery':
      return `prepareRecovery(${request.segmentTxId})`
    case 'acceptRecovery': {
      const { startTxId, endTxId } = request.stateToAccept
      return `acceptRecovery(${startTxId}-${endTxId})`
    }
    default:
      return method
  }
}

function answerInWords(response) {
  const { segmentState, acceptedInEpoch, lastSegmentTxId } = response
  if (lastSegmentTxId !== undefined) return `: its last segment is ${lastSegmentTxId}`
  if (segmentState === undefined) return ''
  const { startTxId, endTxId, isInProgress } = segmentState
  const accepted = acceptedInEpoch === undefined ? '' : `, accepted in epoch ${acceptedInEpoch}`
  return `: has ${startTxId}-${endTxId}${isInProgress ? '' : ' finalized'}${accepted}`
}

function outcomeInWords(operation, outcome) {
  if (outcome.kind === 'failed') return `cannot ${operation.kind}: ${outcome.message}`
  switch (operation.kind) {
    case 'savePromisedEpoch':
      return `the promise of epoch ${operation.epoch} is on disk`
    case 'saveWriterEpoch':
      return `the writer's epoch ${operation.epoch} is on disk`
    case 'createSegment':
      return `the file of segment ${operation.txid} is on disk, with its name`
    case 'append':
      return operation.isSynced ? 'the edits are on disk' : 'the edits are written, not synced'
    case 'abandonSegment':
      return 'leaves the segment that was written'
    case 'closeSegment':
      return 'the segment ends with its last edit, on disk'
    case 'finalizeSegment':
      return `segment ${operation.startTxid}-${operation.endTxid} has its name, on disk`
    case 'scanSegment':
      return `has looked into segment ${operation.txid}`
    case 'settleSegment':
      return `segment ${operation.txid}-${operation.endTxid} is whole, on disk`
    case 'fetchSegment':
      return `segment ${operation.txid}-${operation.endTxid} is fetched, on disk beside its own`
    case 'installSegment':
      return `what was fetched is in the place of segment ${operation.txid}, on disk`
    case 'saveAccepted': {
      const { segmentState, acceptedInEpoch } = operation.data
      const { startTxId, endTxId } = segmentState
      return `the decision for ${startTxId}-${endTxId} in epoch ${acceptedInEpoch} is on disk`
    }
    case 'restore':
      return `everything the others promised and hold is on disk`
    default:
      return undefined
  }
}
