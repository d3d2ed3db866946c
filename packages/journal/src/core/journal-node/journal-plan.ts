/**
 * How a call is written: as the list of what it does, and the steps that several calls share.
 *
 * A storage operation in the list is begun when all before it has succeeded. A function looks at the
 * state when it is next, and returns what is to be done in its place, if anything; it refuses
 * the call by throwing a `JournalError`. What an operation changes in the state stands in
 * `journal-outcomes.ts`. At the end of the list the call is answered.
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
  /** Both end the call. */
  | { readonly kind: 'answer'; readonly response: object }
  | { readonly kind: 'refuse'; readonly error: JournalError }

export type Decision = (j: JournalContext) => Plan | void

export type Method = JournalCall['method']
export type RequestOf<M extends Method> = Extract<JournalCall, { method: M }>['request']
export type Calls<Some extends Method = Method> = {
  readonly [M in Some]: (j: JournalContext, request: RequestOf<M>) => Plan
}

/** Stands at the end of every plan. */
export const DONE: Step = { kind: 'answer', response: {} }

/** Refuses a request of an older writer, or out of order (`Journal.checkRequest`). */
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
      j.effects.emit({ kind: 'saveCommitted', txid: committedTxId })
    },
  ]
}

export function abandonCurrent({ state }: JournalContext): Plan {
  return state.current === undefined ? [] : [{ kind: 'abandonSegment' }]
}

/** From then on the end of the segment that begins there is known. An empty one is moved aside. */
export function look(txid: number): Step {
  return ({ state }) => {
    const known = segmentAt(state, txid)
    return known === undefined || hasTxns(known) ? [] : [{ kind: 'scanSegment', txid }]
  }
}

export function forgetAccepted(txid: number): Step {
  return ({ state }) => (state.accepted.has(txid) ? [{ kind: 'deleteAccepted', txid }] : [])
}
