/* Runs the writer against fake JournalNodes. Each test decides how they answer. */
import { setImmediate as settled } from 'node:timers/promises'
import type { PrepareRecoveryResponse } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { SimRandom } from '@baton/simulation'
import { onTestFinished } from 'vitest'
import { QuorumError } from '../src/core/writer/quorum-error.ts'
import type { NodeOutcome } from '../src/core/writer/quorum-call.ts'
import type { NodeCall } from '../src/core/writer/writer-options.ts'
import { JournalNodeLink } from '../src/writer/journal-node-link.ts'
import { QuorumJournal, type QuorumJournalOptions } from '../src/writer/quorum-journal.ts'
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

/** Maps the address of each fake JournalNode to the functions that replace those of its link. */
const fakeLinks = new WeakMap()
let areLinksFake = false

function fakeLinksInThisTest(): void {
  if (areLinksFake) return
  const { prototype } = JournalNodeLink
  const { call, abandon } = prototype
  prototype.call = function (made) {
    return fakeLinks.get(this.address).call(made)
  }
  prototype.abandon = function () {
    fakeLinks.get(this.address).abandon()
  }
  areLinksFake = true
  onTestFinished(() => {
    Object.assign(prototype, { call, abandon })
    areLinksFake = false
  })
}

/**
 * Each action resolves when the writer has nothing left to do. An action that makes a request
 * resolves with a ticket, under which `results` has the result once the request has ended.
 */
export class QuorumWorld {
  readonly writer: QuorumJournal
  /** All calls ever made, in order. */
  readonly made: Made[] = []
  readonly underWay = new Map<number, NodeCall>()
  readonly results = new Map<number, unknown>()
  readonly timers = new Set<{ dueMs: number; run: () => void }>()
  readonly rollsWanted: string[] = []
  readonly abandoned: number[] = []
  readonly warnings: string[] = []
  ended: QuorumError | undefined
  script: Script
  now = 1_000
  readonly #answerers = new Map<number, (outcome: NodeOutcome) => void>()
  #ticket = 0
  #beginTxid = 0

  constructor(script: Script = willing, options: Partial<QuorumJournalOptions> = {}) {
    this.script = script
    const journalNodes = ['a', 'b', 'c'].map(host => ({ host, port: 8485 }))
    fakeLinksInThisTest()
    for (const [node, address] of journalNodes.entries()) {
      fakeLinks.set(address, {
        call: call => this.#onCall(node, call),
        abandon: () => this.abandoned.push(node),
      })
    }
    const clock = { now: () => this.now, after: (ms, run) => this.#after(ms, run) }
    const logger = { ...silentLogger, warn: (_, text) => this.warnings.push(text) }
    this.writer = new QuorumJournal({
      runtime: { clock, logger, random: new SimRandom('writer') },
      journalNodes,
      journalId: 'j',
      namespace: NAMESPACE,
      user: 'hdfs',
      onRollWanted: name => this.rollsWanted.push(name),
      ...options,
    })
    void this.writer.whenEnded.then(error => (this.ended = error))
  }

  recover(): Promise<number> {
    return this.track(this.writer.recoverUnfinalizedSegments())
  }
  start(txid: number): Promise<number> {
    const started = this.writer.startLogSegment(txid, -67)
    return this.track(started.then(() => void (this.#beginTxid = txid)))
  }
  /** Writes edits. By default, the first op of a segment is its start op. */
  journal(
    firstTxid: number,
    count = 1,
    records = this.#records(firstTxid, count),
  ): Promise<number> {
    return this.track(this.writer.journal(firstTxid, count, records))
  }
  #records(firstTxid: number, count: number): Uint8Array {
    return firstTxid === this.#beginTxid && count === 1 ? startOp(firstTxid) : ops(firstTxid, count)
  }
  finalize(firstTxid: number, lastTxid: number): Promise<number> {
    return this.track(this.writer.finalizeLogSegment(firstTxid, lastTxid))
  }
  /** Finalizes the segment at `lastTxid`, starts the next one and returns its first txid. */
  async roll(lastTxid: number): Promise<number> {
    await this.finalize(this.#beginTxid, lastTxid)
    await this.start(lastTxid + 1)
    await this.journal(lastTxid + 1)
    return lastTxid + 1
  }
  format(force: boolean): Promise<number> {
    return this.track(this.writer.format(force))
  }
  async purge(minTxidToKeep: number): Promise<void> {
    this.writer.purgeLogsOlderThan(minTxidToKeep)
    await settled()
  }
  async close(): Promise<void> {
    this.writer.close()
    await settled()
  }

  /** Advances the time by `ms` at once, as if the writer's process had been paused. */
  async pass(ms: number): Promise<void> {
    this.now += ms
    for (const timer of [...this.timers]) {
      if (timer.dueMs <= this.now && this.timers.delete(timer)) timer.run()
    }
    await settled()
  }

  /**
   * Advances the time by `ms` and stops at each timer of the writer on the way. The writer
   * therefore does not conclude that its process was paused.
   */
  async passSteadily(ms: number): Promise<void> {
    const endMs = this.now + ms
    while (this.now < endMs) {
      const nextMs = Math.min(endMs, ...[...this.timers].map(({ dueMs }) => dueMs))
      await this.pass(nextMs - this.now)
    }
  }

  /** Recovers the journal and opens a segment at `txid`. */
  async open(txid = 1): Promise<this> {
    await this.recover()
    await this.start(txid)
    return this
  }

  /**
   * Recovers the journal, opens a segment at `txid` and writes its `OP_START_LOG_SEGMENT`. The next
   * edit has the txid `txid` + 1.
   */
  async begun(txid = 1): Promise<this> {
    await this.open(txid)
    await this.journal(txid)
    return this
  }

  async answer(node: number, outcome: NodeOutcome = ok()): Promise<void> {
    if (!this.underWay.delete(node)) throw new Error(`no call under way at ${node}`)
    this.#answerers.get(node)?.(outcome)
    await settled()
  }

  /** Makes the function `script` answer all pending and future calls to the JournalNodes. */
  async settle(script: Script): Promise<void> {
    this.script = script
    for (const [node, call] of [...this.underWay]) {
      const outcome = script(node, call)
      if (outcome !== undefined) await this.answer(node, outcome)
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

  /** Returns a ticket for a request to the writer. */
  async track(request: Promise<unknown>): Promise<number> {
    const ticket = this.#ticket++
    request.then(
      result => this.results.set(ticket, result ?? 'done'),
      error => this.results.set(ticket, error),
    )
    await settled()
    return ticket
  }

  async #onCall(node: number, call: NodeCall): Promise<NodeOutcome> {
    if (this.underWay.has(node)) throw new Error(`two calls under way at ${node}`)
    this.made.push({ node, call })
    const outcome = this.script(node, call)
    if (outcome !== undefined) return outcome
    this.underWay.set(node, call)
    return new Promise(resolve => this.#answerers.set(node, resolve))
  }

  #after(delayMs: number, run: () => void): () => void {
    const timer = { dueMs: this.now + delayMs, run }
    this.timers.add(timer)
    return () => this.timers.delete(timer)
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
