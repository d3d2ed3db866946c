/* Runs the writer's state machine against fake JournalNodes. Each test decides how they answer. */
import type { PrepareRecoveryResponse } from '@baton/hadoop'
import { QuorumError } from '../src/core/writer/quorum-error.ts'
import type { NodeOutcome } from '../src/core/writer/quorum-call.ts'
import { QUORUM_TIMEOUTS } from '../src/core/writer/writer-options.ts'
import type {
  EveryNodeCall,
  NodeCall,
  QuorumEffect,
  QuorumInput,
  WriterOptions,
} from '../src/core/writer/writer-options.ts'
import { QuorumJournalManager } from '../src/core/writer/quorum-journal-manager.ts'
import { NAMESPACE, ops, startOp } from './journal-world.ts'

/**
 * Returns a JournalNode's answer, or undefined to leave the call pending until the test answers.
 */
export type Script = (node: number, call: NodeCall) => NodeOutcome | undefined

export interface Made {
  readonly node: number
  readonly call: NodeCall
}

export const ok = (response: object = {}): NodeOutcome => ({ kind: 'ok', response })

export function refused(message: string, className = 'java.io.IOException'): NodeOutcome {
  return { kind: 'failed', failure: { reason: 'remote', className, message } }
}

export const unreachable: NodeOutcome = {
  kind: 'failed',
  failure: { reason: 'unreachable', message: 'connection refused' },
}

export const newer = (epoch: number): NodeOutcome =>
  refused(`IPC's epoch 1 is less than the last promised epoch ${epoch} ; journal id: j`)

/** Answers calls like a JournalNode with an empty journal on which every call succeeds. */
export function willing(node: number, { method }: NodeCall): NodeOutcome {
  if (method !== 'getJournalState') return ok()
  return ok({ lastPromisedEpoch: 0, httpPort: 8_480 + node })
}

/**
 * Returns a function that answers calls as JournalNodes would if their newest segment started at
 * `txid`. `parts` holds each JournalNode's answer to `prepareRecovery`.
 */
export function withSegment(
  txid: number,
  parts: readonly (PrepareRecoveryResponse | undefined)[],
): Script {
  return (node, call) => {
    const part = parts[node]
    if (part === undefined) return unreachable
    if (call.method === 'newEpoch') return ok({ lastSegmentTxId: txid })
    return call.method === 'prepareRecovery' ? ok(part) : willing(node, call)
  }
}

export function part(
  startTxId: number,
  endTxId: number,
  more: Partial<PrepareRecoveryResponse> & { readonly isInProgress?: boolean } = {},
): PrepareRecoveryResponse {
  const { isInProgress = true, ...rest } = more
  return { segmentState: { startTxId, endTxId, isInProgress }, lastWriterEpoch: 1, ...rest }
}

export class QuorumWorld {
  readonly core: QuorumJournalManager
  /** All calls ever made, in order. */
  readonly made: Made[] = []
  readonly underWay = new Map<number, NodeCall>()
  readonly results = new Map<number, unknown>()
  readonly effects: QuorumEffect[] = []
  script: Script
  now = 1_000
  #ticket = 0
  #beginTxid = 0

  constructor(script: Script = willing, options: Partial<WriterOptions> = {}) {
    this.script = script
    const journalNodes = ['a', 'b', 'c'].map(host => ({ host, port: 8485 }))
    this.core = new QuorumJournalManager({
      journalNodes,
      journalId: 'j',
      namespace: NAMESPACE,
      timeouts: QUORUM_TIMEOUTS,
      queuedEditsBytesMax: 10_000,
      updateCommittedTxid: false,
      ...options,
    })
  }

  recover(): number {
    return this.#send(ticket => ({ kind: 'recover', ticket }))
  }
  start(txid: number): number {
    if (this.core.phase === 'ready') this.#beginTxid = txid
    return this.#send(ticket => ({ kind: 'startLogSegment', ticket, txid, layoutVersion: -67 }))
  }
  /** Writes edits. By default, the first op of a segment is its start op. */
  journal(firstTxid: number, count = 1, records = this.#records(firstTxid, count)): number {
    return this.#send(ticket => ({ kind: 'journal', ticket, firstTxid, count, records }))
  }
  #records(firstTxid: number, count: number): Uint8Array {
    return firstTxid === this.#beginTxid && count === 1 ? startOp(firstTxid) : ops(firstTxid, count)
  }
  finalize(firstTxid: number, lastTxid: number): number {
    return this.#send(ticket => ({ kind: 'finalizeLogSegment', ticket, firstTxid, lastTxid }))
  }
  /** Finalizes the segment at `lastTxid`, starts the next one and returns its first txid. */
  roll(lastTxid: number): number {
    this.finalize(this.#beginTxid, lastTxid)
    this.start(lastTxid + 1)
    this.journal(lastTxid + 1)
    return lastTxid + 1
  }
  everyNode(call: EveryNodeCall): number {
    return this.#send(ticket => ({ kind: 'everyNode', ticket, call }))
  }
  purge(minTxidToKeep: number): void {
    this.step({ kind: 'purgeLogs', minTxidToKeep })
  }
  close(): void {
    this.step({ kind: 'close' })
  }
  pass(ms: number): void {
    this.now += ms
    this.step({ kind: 'tick' })
  }

  /**
   * Advances the time by `ms` and stops at each deadline of the writer on the way, as a real timer
   * would. The writer therefore does not conclude that its process was paused.
   */
  passSteadily(ms: number): void {
    const endMs = this.now + ms
    for (let ticks = 0; ; ticks += 1) {
      if (ticks > 1_000) throw new Error('the core is due again and again')
      const { wakeAt } = this.core
      if (wakeAt > endMs) break
      this.pass(Math.max(0, wakeAt - this.now))
    }
    this.now = endMs
  }

  /** Recovers the journal and opens a segment at `txid`. */
  open(txid = 1): this {
    this.recover()
    this.start(txid)
    return this
  }

  /**
   * Recovers the journal, opens a segment at `txid` and writes its `OP_START_LOG_SEGMENT`. The next
   * edit has the txid `txid` + 1.
   */
  begun(txid = 1): this {
    this.open(txid).journal(txid)
    return this
  }

  answer(node: number, outcome: NodeOutcome = ok()): void {
    this.#answered(node)
    this.step({ kind: 'answer', node, outcome })
  }

  /** Makes the function `script` answer all pending and future calls to the JournalNodes. */
  settle(script: Script): void {
    this.script = script
    for (const [node, call] of [...this.underWay]) {
      const outcome = this.underWay.get(node) === call ? script(node, call) : undefined
      if (outcome !== undefined) this.answer(node, outcome)
    }
  }

  callsTo(node: number): readonly NodeCall[] {
    return this.made.filter(made => made.node === node).map(({ call }) => call)
  }
  methodsTo(node: number): readonly string[] {
    return this.callsTo(node).map(({ method }) => method)
  }
  /** Returns the txid range of each `journal` call that the writer has sent to a JournalNode. */
  written(node: number): readonly string[] {
    return this.callsTo(node)
      .filter(({ method }) => method === 'journal')
      .map(({ request }) => {
        const { firstTxnId, numTxns } = request as { firstTxnId: number; numTxns: number }
        return numTxns === 0 ? '-' : `${firstTxnId}-${firstTxnId + numTxns - 1}`
      })
  }
  get ended(): unknown {
    return this.effects.find(({ kind }) => kind === 'ended')
  }
  get rollsWanted(): readonly number[] {
    return this.effects.flatMap(effect => (effect.kind === 'rollWanted' ? [effect.node] : []))
  }
  get abandoned(): readonly number[] {
    return this.effects.flatMap(effect => (effect.kind === 'abandon' ? [effect.node] : []))
  }
  get texts(): readonly string[] {
    return this.effects.flatMap(effect => (effect.kind === 'log' ? [effect.message] : []))
  }

  step(input: QuorumInput): void {
    for (const effect of this.core.step(input, this.now)) {
      this.effects.push(effect)
      if (effect.kind === 'call') this.#start(effect.node, effect.call)
      if (effect.kind === 'done') this.results.set(effect.ticket, effect.result ?? 'done')
      if (effect.kind === 'failed') this.results.set(effect.ticket, effect.error)
    }
    for (const [node, call] of [...this.underWay]) {
      const outcome = this.underWay.get(node) === call ? this.script(node, call) : undefined
      if (outcome !== undefined) this.answer(node, outcome)
    }
  }

  #start(node: number, call: NodeCall): void {
    if (this.underWay.has(node)) throw new Error(`two calls under way at ${node}`)
    this.made.push({ node, call })
    this.underWay.set(node, call)
  }

  #answered(node: number): void {
    if (!this.underWay.delete(node)) throw new Error(`no call under way at ${node}`)
  }

  #send(input: (ticket: number) => QuorumInput): number {
    const ticket = this.#ticket++
    this.step(input(ticket))
    return ticket
  }
}

export const deaf: Script = () => undefined

export function requestOf(call: NodeCall | undefined): Readonly<Record<string, unknown>> {
  return { ...call?.request }
}

export function infoOf(call: NodeCall | undefined): unknown {
  return requestOf(call)['reqInfo']
}

export function errorOf(result: unknown): QuorumError {
  if (!(result instanceof QuorumError)) throw new Error(`no QuorumError: ${String(result)}`)
  return result
}
