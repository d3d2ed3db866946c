import assert from 'node:assert/strict'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { JournalRequest, RequestInfo } from '@baton/hadoop'
import type { NodeCall } from '../core/writer/writer-options.ts'
import { ops, segmentOps } from '../../test/journal-world.ts'
import { deaf, newer, ok, part, QuorumWorld, refused, requestOf } from '../../test/quorum-world.ts'
import { unreachable, willing, withSegment } from '../../test/quorum-world.ts'

/*
 * Checks the writer's guarantees under random sequences of answers, failures, pauses and requests.
 */

const OUTCOMES = [unreachable, refused('disk full'), newer(5)]
type Move =
  | { readonly kind: 'answer'; readonly node: number; readonly failure: number | undefined }
  | { readonly kind: 'journal'; readonly count: number }
  | { readonly kind: 'roll' | 'start' | 'close' | 'purge' }
  | { readonly kind: 'pass'; readonly ms: number }

function moves<K extends Move['kind']>(kind: K, more = {}): fc.Arbitrary<Move> {
  return fc.record({ kind: fc.constant(kind), ...more }) as fc.Arbitrary<Move>
}

const node = fc.nat(2)
const move = fc.oneof(
  { weight: 40, arbitrary: moves('answer', { node, failure: fc.constant(undefined) }) },
  { weight: 2, arbitrary: moves('answer', { node, failure: fc.nat(2) }) },
  { weight: 10, arbitrary: moves('journal', { count: fc.integer({ min: 1, max: 3 }) }) },
  { weight: 4, arbitrary: moves('start') },
  { weight: 2, arbitrary: moves('roll') },
  { weight: 1, arbitrary: moves('purge') },
  { weight: 2, arbitrary: moves('pass', { ms: fc.integer({ min: 1, max: 8_000 }) }) },
)

interface Written {
  readonly ticket: number
  readonly lastTxid: number
}

class Checker {
  readonly world: QuorumWorld
  readonly tickets: number[] = []
  readonly written: Written[] = []
  readonly acked = [0, 0, 0]
  readonly #serials = [-1, -1, -1]
  readonly #committed = [0, 0, 0]
  readonly #nextTxids: (number | undefined)[] = [undefined, undefined, undefined]
  #finalizedCount = 0
  #seen = 0
  firstTxid = 5
  nextTxid = 5

  constructor() {
    this.world = new QuorumWorld(deaf, { queuedEditsBytesMax: 200 })
  }

  async recover(): Promise<void> {
    this.tickets.push(await this.world.recover())
  }

  async move(move: Move): Promise<void> {
    const { world } = this
    switch (move.kind) {
      case 'answer':
        return this.#answer(move.node, move.failure)
      case 'journal': {
        const count = this.nextTxid === this.firstTxid ? 1 : move.count
        const ticket = await world.journal(this.nextTxid, count)
        this.tickets.push(ticket)
        if (world.results.get(ticket)?.kind === 'misuse') return
        this.nextTxid += count
        this.written.push({ ticket, lastTxid: this.nextTxid - 1 })
        return
      }
      case 'roll':
        this.tickets.push(await world.finalize(this.firstTxid, this.nextTxid - 1))
        return
      case 'start': {
        const ticket = await world.start(this.nextTxid)
        this.tickets.push(ticket)
        if (!(world.results.get(ticket) instanceof Error)) this.firstTxid = this.nextTxid
        return
      }
      case 'purge':
        return world.purge(1)
      case 'close':
        return world.close()
      default:
        return world.pass(move.ms)
    }
  }

  async #answer(node: number, failure: number | undefined): Promise<void> {
    const call = this.world.underWay.get(node)
    if (call === undefined) return
    const outcome = failure === undefined ? answerTo(node, call) : (OUTCOMES[failure] ?? ok())
    if (outcome.kind === 'ok') this.#noteDone(node, call)
    await this.world.answer(node, outcome)
  }

  #noteDone(node: number, { method, request }: NodeCall): void {
    if (method === 'finalizeLogSegment') this.#finalizedCount += 1
    if (method !== 'journal') return
    const { firstTxnId, numTxns } = request as { firstTxnId: number; numTxns: number }
    this.acked[node] = firstTxnId + numTxns - 1
  }

  check(): void {
    for (const { node, call } of this.world.made.slice(this.#seen)) this.#checkCall(node, call)
    this.#seen = this.world.made.length
    for (const { ticket, lastTxid } of this.written) {
      if (this.world.results.get(ticket) !== 'done') continue
      const holders = this.acked.filter(txid => txid >= lastTxid)
      assert(holders.length >= 2, `the acknowledged txid ${lastTxid} must be on a majority`)
    }
  }

  #checkCall(node: number, { method, request }: NodeCall): void {
    const { reqInfo } = request as { reqInfo?: RequestInfo }
    if (reqInfo !== undefined) this.#checkInfo(node, reqInfo)
    if (method === 'startLogSegment') {
      assert(this.#finalizedCount >= 2, 'a majority must have finalized the recovered segment')
      this.#nextTxids[node] = requestOf({ method, request, timeoutMs: 0 })['txid'] as number
    }
    if (method !== 'journal') return
    const { segmentTxnId, firstTxnId, numTxns, records } = request as JournalRequest
    assert.equal(firstTxnId, this.#nextTxids[node], `the txids sent to ${node} must have no gap`)
    const lastTxid = firstTxnId + numTxns - 1
    const isBegin = firstTxnId === segmentTxnId
    const due = isBegin ? segmentOps(firstTxnId, lastTxid) : ops(firstTxnId, numTxns)
    assert(
      Buffer.compare(records, due) === 0,
      `the ops from txid ${firstTxnId} must be those written`,
    )
    if (lastTxid > segmentTxnId) {
      const begun = this.acked.filter(txid => txid >= segmentTxnId)
      assert(begun.length >= 2, `a majority must have begun segment ${segmentTxnId}`)
    }
    this.#nextTxids[node] = lastTxid + 1
  }

  #checkInfo(node: number, { ipcSerialNumber, committedTxId = 0 }: RequestInfo): void {
    assert(ipcSerialNumber > (this.#serials[node] ?? 0), 'IPC serial numbers must increase')
    this.#serials[node] = ipcSerialNumber
    assert(committedTxId >= (this.#committed[node] ?? 0), 'the committed txid must not decrease')
    this.#committed[node] = committedTxId
    const holders = this.acked.filter(txid => txid >= committedTxId)
    assert(holders.length >= 2, 'the committed txid must be on a majority')
  }
}

const answerTo = (node: number, call: NodeCall) =>
  withSegment(1, [part(1, 4), part(1, 4), part(1, 3)])(node, call) ?? willing(node, call)

test('acknowledged edits are always on a majority, in order and without gaps', async () => {
  let acknowledged = 0
  let ended = 0
  await fc.assert(
    fc.asyncProperty(
      fc.array(move, { minLength: 60, maxLength: 200, size: 'max' }),
      async moves => {
        const checker = new Checker()
        await checker.recover()
        for (const move of moves) {
          await checker.move(move)
          checker.check()
        }
        const { world } = checker
        if (world.ended !== undefined) ended += 1
        const calls = world.made.length
        const isOver = world.ended !== undefined
        await checker.move({ kind: 'close' })
        for (const at of [0, 1, 2])
          await checker.move({ kind: 'answer', node: at, failure: undefined })
        checker.check()
        if (isOver) expect(world.made).toHaveLength(calls)
        for (const ticket of checker.tickets) expect(world.results.has(ticket)).toBe(true)
        acknowledged += checker.written.filter(
          ({ ticket }) => world.results.get(ticket) === 'done',
        ).length
      },
    ),
  )
  expect(acknowledged).toBeGreaterThan(50)
  expect(ended).toBeGreaterThan(2)
})
