/**
 * The handler of each call to a journal returns a plan, which is a list of steps. This file defines
 * the steps and has those that several handlers share.
 *
 * A step is a storage operation or a function. A storage operation starts when all earlier steps
 * have succeeded. A function inspects the state and may return further steps, or refuse the call by
 * throwing a `JournalError`. The call is answered after the last step. `journal-outcomes.ts`
 * applies the results to the state.
 */
import type { RequestInfo } from '@baton/hadoop'
import type { JournalContext } from './journal-context.ts'
import type { JournalError } from './journal-error.ts'
import type { JournalCall, StorageOperation } from './inputs-and-effects.ts'
import { hasTxns, segmentAt } from './journal-state.ts'

export type Plan = readonly Step[]

export type Step =
  | StorageOperation
  | Decision
  /** An `answer` or `refuse` step ends the call. */
  | { readonly kind: 'answer'; readonly response: object }
  | { readonly kind: 'refuse'; readonly error: JournalError }

export type Decision = (j: JournalContext) => Plan | void

export type Method = JournalCall['method']
export type RequestOf<M extends Method> = Extract<JournalCall, { method: M }>['request']
export type Calls<Some extends Method = Method> = {
  readonly [M in Some]: (j: JournalContext, request: RequestOf<M>) => Plan
}

/**
 * The step that answers a call with an empty response. It runs when all other steps of the call are
 * done and none of them has given an answer.
 */
export const DONE: Step = { kind: 'answer', response: {} }

/** Rejects a request with an old epoch or an old IPC serial number (`Journal.checkRequest`). */
export function checkRequest(j: JournalContext, request: RequestInfo): Plan {
  const { epoch, ipcSerialNumber, committedTxId } = request
  j.checkFormatted()
  return [
    () => {
      const { promisedEpoch } = j.state
      if (epoch < promisedEpoch) {
        const text = `IPC's epoch ${epoch} is less than the last promised epoch ${promisedEpoch}`
        throw j.error('io', text)
      }
      return epoch > promisedEpoch ? [{ kind: 'savePromisedEpoch', epoch }] : []
    },
    () => {
      const { ipcSerial, committedTxid } = j.state
      if (ipcSerialNumber <= ipcSerial) {
        const text =
          `IPC serial ${ipcSerialNumber} from client ${j.client} was not higher than prior` +
          ` highest IPC serial ${ipcSerial}`
        throw j.error('outOfSync', text)
      }
      j.state.ipcSerial = ipcSerialNumber
      if (committedTxId === undefined || committedTxId === committedTxid) return
      if (committedTxId < committedTxid) {
        const text = `Client trying to move committed txid backward from ${committedTxid} to`
        throw j.error('illegalArgument', `${text} ${committedTxId}`)
      }
      j.state.committedTxid = committedTxId
      const { current, writerEpoch, committedIn } = j.state
      if (current && epoch === writerEpoch) committedIn.set(current.firstTxid, committedTxId)
      j.effects.emit({ kind: 'saveCommitted', txid: committedTxId })
    },
  ]
}

export function abandonCurrent({ state }: JournalContext): Plan {
  return state.current === undefined ? [] : [{ kind: 'abandonSegment' }]
}

/**
 * Returns a step that scans the file of the segment starting at `txid`, if the segment's last txid
 * is unknown. If the scan finds no edits, the file is renamed to `*.empty` and ignored.
 */
export function scanIfNeeded(txid: number): Step {
  return ({ state }) => {
    const known = segmentAt(state, txid)
    return known === undefined || hasTxns(known) ? [] : [{ kind: 'scanSegment', txid }]
  }
}

export function forgetAccepted(txid: number): Step {
  return ({ state }) => (state.accepted.has(txid) ? [{ kind: 'deleteAccepted', txid }] : [])
}
