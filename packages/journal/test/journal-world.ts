/*
 * Runs a journal's state machine with a fake storage, whose operations succeed unless the test says
 * otherwise. Also builds edit log ops for tests.
 */
import CRC32 from 'crc-32'
import type { NamespaceInfo, RequestInfo } from '@baton/hadoop'
import { Journal } from '../src/core/journal-node/journal.ts'
import { OP_START_LOG_SEGMENT } from '../src/writer/quorum-journal.ts'
import type {
  JournalCall,
  JournalEffect,
  Segment,
  StorageOperation,
  StorageOutcome,
  StoredJournal,
} from '../src/core/journal-node/inputs-and-effects.ts'

export const NAMESPACE: NamespaceInfo = {
  buildVersion: 'b',
  unused: 0,
  blockPoolID: 'BP-1',
  softwareVersion: '3.4.3',
  storageInfo: { layoutVersion: -67, namespceID: 7, clusterID: 'c1', cTime: 0 },
}

export const FORMATTED: StoredJournal = {
  info: NAMESPACE.storageInfo,
  promisedEpoch: 0,
  writerEpoch: 0,
  committedTxid: -12345,
  segments: [],
  accepted: [],
}

/** Builds an edit log op with an arbitrary body. */
export function op(txid: number, body = new Uint8Array(3), opcode = 3): Uint8Array {
  const bytes = new Uint8Array(17 + body.length)
  const view = new DataView(bytes.buffer)
  bytes[0] = opcode
  view.setUint32(1, 12 + body.length)
  view.setUint32(9, txid)
  bytes.set(body, 13)
  view.setInt32(bytes.length - 4, CRC32.buf(bytes.subarray(0, bytes.length - 4), 0))
  return bytes
}

export function ops(firstTxid: number, count: number): Uint8Array {
  return Buffer.concat(Array.from({ length: count }, (_, at) => op(firstTxid + at)))
}

/** Builds the `OP_START_LOG_SEGMENT` op with which a segment begins. */
export function startOp(txid: number): Uint8Array {
  return op(txid, new Uint8Array(0), OP_START_LOG_SEGMENT)
}

/** Builds the ops of a segment, beginning with its start op. */
export function segmentOps(firstTxid: number, lastTxid: number): Uint8Array {
  return Buffer.concat([startOp(firstTxid), ops(firstTxid + 1, lastTxid - firstTxid)])
}

/** Builds one writer's calls, with increasing IPC serial numbers. */
export class Writer {
  readonly epoch: number
  serial = 0
  committed = -12345
  constructor(epoch: number) {
    this.epoch = epoch
  }
  info(): RequestInfo {
    const { epoch, committed: committedTxId } = this
    const ipcSerialNumber = this.serial++
    return { journalId: { identifier: 'j' }, epoch, ipcSerialNumber, committedTxId }
  }
  newEpoch(): JournalCall {
    const request = { jid: { identifier: 'j' }, nsInfo: NAMESPACE, epoch: this.epoch }
    return { method: 'newEpoch', request }
  }
  start(txid: number): JournalCall {
    const request = { reqInfo: this.info(), txid, layoutVersion: -67 }
    return { method: 'startLogSegment', request }
  }
  journal(segmentTxnId: number, firstTxnId: number, numTxns = 1): JournalCall {
    const records = ops(firstTxnId, numTxns)
    const request = { reqInfo: this.info(), firstTxnId, numTxns, records, segmentTxnId }
    return { method: 'journal', request }
  }
  finalize(startTxId: number, endTxId: number): JournalCall {
    return { method: 'finalizeLogSegment', request: { reqInfo: this.info(), startTxId, endTxId } }
  }
  heartbeat(): JournalCall {
    return { method: 'heartbeat', request: { reqInfo: this.info() } }
  }
  purge(minTxIdToKeep: number): JournalCall {
    return { method: 'purgeLogs', request: { reqInfo: this.info(), minTxIdToKeep } }
  }
  prepare(segmentTxId: number): JournalCall {
    return { method: 'prepareRecovery', request: { reqInfo: this.info(), segmentTxId } }
  }
  accept(startTxId: number, endTxId: number, isInProgress = true): JournalCall {
    const stateToAccept = { startTxId, endTxId, isInProgress }
    const request = { reqInfo: this.info(), stateToAccept, fromURL: 'http://other:8480/' }
    return { method: 'acceptRecovery', request }
  }
}

type Answer = object | Error
type Outcomes = (operation: StorageOperation) => StorageOutcome | undefined

/** Drives the core one call at a time and records every storage operation. */
export class JournalWorld {
  readonly journal: Journal
  readonly done: StorageOperation[] = []
  readonly effects: JournalEffect[] = []
  readonly answers = new Map<number, Answer>()
  scans = new Map<number, Segment>()
  outcomes: Outcomes = () => undefined
  #ticket = 0
  #pending: StorageOperation | undefined

  constructor(stored: StoredJournal = FORMATTED) {
    this.journal = new Journal('j', '/data/j', stored)
  }

  get kinds(): readonly string[] {
    return this.done.map(({ kind }) => kind)
  }

  /** Runs a call to completion. */
  call(call: JournalCall): Answer {
    const ticket = this.send(call)
    while (this.#pending !== undefined) this.settle()
    const answer = this.answers.get(ticket)
    if (answer === undefined) throw new Error(`${call.method} got no answer`)
    return answer
  }

  /** Submits a call. Its storage operations do not complete until `settle` is called. */
  send(call: JournalCall): number {
    const ticket = this.#ticket++
    this.#take(this.journal.step({ kind: 'call', ticket, client: '/127.0.0.1', call }))
    return ticket
  }

  get pending(): StorageOperation | undefined {
    return this.#pending
  }

  settle(outcome?: StorageOutcome): void {
    const operation = this.#pending
    if (operation === undefined) throw new Error('nothing is under way')
    this.#pending = undefined
    this.done.push(operation)
    const result = outcome ?? this.outcomes(operation) ?? this.#succeed(operation)
    this.#take(this.journal.step({ kind: 'outcome', outcome: result }))
  }

  #succeed(operation: StorageOperation): StorageOutcome {
    if (operation.kind === 'purge') return { kind: 'purged', inProgress: [], decisions: [] }
    if (operation.kind === 'listDirectory')
      return { kind: 'listed', deleted: [], added: [], rivals: [] }
    if (operation.kind === 'readWriterEpoch') return { kind: 'epoch', epoch: 0 }
    if (operation.kind !== 'scanSegment') return { kind: 'done' }
    return { kind: 'segment', segment: this.scans.get(operation.txid) }
  }

  #take(effects: readonly JournalEffect[]): void {
    for (const effect of effects) {
      this.effects.push(effect)
      if (effect.kind === 'storage') this.#pending = effect.operation
      if (effect.kind === 'answer') this.answers.set(effect.ticket, effect.response)
      if (effect.kind === 'refuse') this.answers.set(effect.ticket, effect.error)
    }
  }
}
