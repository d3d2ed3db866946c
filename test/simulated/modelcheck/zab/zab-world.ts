/*
 * The global state of the Zab model, as a row of numbers. This file applies a server's step to the
 * row, manages the links, and checks the invariants that concern single events.
 */
import type { FaultBounds, Row } from '../engine/model.ts'
import { epochOf } from '../../../../packages/server/src/core/tree/zxid.ts'
import { isPrefix, lastZxidOf } from './entries.ts'
import { newServer, ZabProblem } from './zab-state.ts'
import type { ZabEvent, ZabInput, ZabServer } from './zab-state.ts'
import { ZabTables } from './zab-tables.ts'
import type { Facts, ZabTableOptions } from './zab-tables.ts'

export interface ZabModelOptions extends ZabTableOptions {
  /**
   * The most faults of each kind in one run. `lost` limits the broken links. `timeouts` limits how
   * often a leader or follower times out, or an election has a wrong result.
   */
  readonly bounds: FaultBounds
  readonly txnsMax: number
  /**
   * The most `reconfig` requests in one run. If it is 0, the quorum configuration can change only
   * by restarting servers with another zoo.cfg.
   */
  readonly changesMax: number
  readonly wipesMax: number
  readonly starts: readonly ZabStart[]
}

export interface ZabStart {
  readonly name: string
  readonly servers: readonly Partial<ZabServer>[]
  /** The txns that a quorum has already acknowledged. */
  readonly committed: readonly number[]
  /**
   * The quorum configuration under which the `committed` txns were committed. The default is the
   * first configuration.
   */
  readonly list?: number
  /**
   * The quorum configuration and zxid of each `reconfig` before the start. In the model, these
   * configurations are numbered after those of zoo.cfg.
   */
  readonly made?: readonly (readonly [list: number, zxid: number])[]
}

/*
 * A row holds, in this order: each server's state, its queue to its leader, its queue from its
 * leader, the committed history, the epochs that had a leader, the number of wiped disks, the
 * newest committed configuration, and the counters of faults and txns.
 */
export class ZabWorld {
  readonly sids: readonly number[]
  readonly count: number
  readonly options: ZabModelOptions
  readonly tables: ZabTables
  readonly committedAt: number
  readonly ledAt: number
  readonly wipesAt: number
  readonly listAt: number
  readonly width: number

  constructor(options: ZabModelOptions) {
    this.options = options
    this.count = options.serverCount
    this.sids = Array.from({ length: this.count }, (_, at) => at + 1)
    this.tables = new ZabTables(options)
    this.committedAt = 3 * this.count
    this.ledAt = this.committedAt + 1
    this.wipesAt = this.committedAt + 2
    this.listAt = this.committedAt + 3
    this.width = this.committedAt + 5
  }

  upAt(sid: number): number {
    return this.count + sid - 1
  }

  downAt(sid: number): number {
    return 2 * this.count + sid - 1
  }

  facts(row: Row, sid: number): Facts {
    return this.tables.factsOf(row[sid - 1] ?? 0, sid)
  }

  sequence(row: Row, at: number): readonly number[] {
    return this.tables.sequences.valueOf(row[at] ?? 0)
  }

  get initial(): readonly Row[] {
    const { servers: table, sequences, lists } = this.tables
    return this.options.starts.map(({ servers, committed, list = 0, made = [] }) => {
      for (const [from, zxid] of made) lists.numberOf(lists.made(from, zxid))
      const row = new Int32Array(this.width)
      servers.forEach((some, at) => {
        const isBlank = (some.log?.length ?? 0) === 0 && (some.current ?? 0) === 0
        const applied = lastZxidOf(some.log ?? [])
        row[at] = table.idOf(newServer({ blank: isBlank, applied, ...some }))
      })
      row[this.committedAt] = sequences.idOf(committed)
      const epochs = servers.flatMap(({ log = [] }) => log.map(epochOf))
      row[this.ledAt] = sequences.idOf([...new Set(epochs)].sort())
      row[this.listAt] = list
      this.forgetLed(row)
      return row
    })
  }

  // The steps of a single server

  tell(row: Row, sid: number, input: ZabInput): void {
    this.tellId(row, sid, this.tables.inputOf(sid, input))
  }

  tellId(row: Row, sid: number, input: number): void {
    const server = row[sid - 1] ?? 0
    const before = this.tables.factsOf(server, sid)
    const work = this.tables.work(server, input)
    if (work.problem !== undefined) throw new ZabProblem(`server ${sid}: ${work.problem}`)
    row[sid - 1] = work.next
    const after = this.tables.factsOf(work.next, sid)
    const isFollower = before.role === 'following' || after.role === 'following'
    for (const { to, on } of work.out) {
      // A packet that is sent on a closed link is lost.
      if (!isFollower) {
        if (this.reads(row, to, sid)) this.push(row, this.downAt(to), on)
      } else if (this.isLinked(row, to, sid)) this.push(row, this.upAt(sid), on)
    }
    for (const other of work.closed) this.closeByLeader(row, other, sid)
    for (const event of work.events) this.onEvent(row, sid, event)
    if (before.role !== after.role) this.closeLinks(row, sid, before, after)
    if (before.accepted !== after.accepted) this.forgetLed(row)
  }

  // Links

  push(row: Row, at: number, on: number): void {
    const { sequences } = this.tables
    if (!this.hasEnd(row, at)) row[at] = sequences.append(row[at] ?? 0, on)
  }

  /**
   * True if the packet queue of a link ends with a close or a break. Nothing more can then be sent
   * on that link.
   */
  hasEnd(row: Row, at: number): boolean {
    const last = this.tables.sequences.lastOf(row[at] ?? 0)
    return last === this.tables.end || last === this.tables.broken
  }

  /**
   * Delivers the first item of a queue to server `sid`. `from` is the id of the learner that sent
   * it, or 0 if the leader of `sid` sent it.
   */
  take(row: Row, at: number, sid: number, from = 0): void {
    const { sequences, end, broken } = this.tables
    const before = row[at] ?? 0
    const first = sequences.firstOf(before)
    if (first === undefined) throw new Error('nothing is under way on this link')
    const rest = sequences.restOf(before)
    // If the link is broken and no packets are left in its queue, nothing can be lost any more.
    // Replace the break with a normal close, so that the two states are equal.
    row[at] = sequences.firstOf(rest) === broken ? sequences.append(0, end) : rest
    this.tellId(row, sid, this.tables.delivery(first, from * (this.count + 1) + sid))
  }

  /** Drops all packets in the queue of a link, and tells server `sid` that the link has closed. */
  takeEnd(row: Row, at: number, sid: number, from = 0): void {
    row[at] = this.tables.sequences.append(0, this.tables.end)
    this.take(row, at, sid, from)
  }

  /**
   * Marks a link as broken. The receiver may then lose any number of the last packets in its queue.
   */
  breakLink(row: Row, at: number): void {
    const { sequences, end, broken } = this.tables
    const sent = this.sequence(row, at).filter(on => on !== end)
    row[at] = sequences.idOf([...sent, sent.length === 0 ? end : broken])
  }

  /** True if `sid` still has its end of the link to `leader` open. */
  reads(row: Row, sid: number, leader: number): boolean {
    const { role, leader: followed } = this.facts(row, sid)
    return role === 'following' && followed === leader
  }

  isLinked(row: Row, leader: number, sid: number): boolean {
    return leader > 0 && this.facts(row, leader).learners.includes(sid)
  }

  closeByLeader(row: Row, sid: number, leader: number): void {
    row[this.upAt(sid)] = 0
    if (this.reads(row, sid, leader)) this.push(row, this.downAt(sid), this.tables.end)
  }

  /**
   * If server `sid` has stopped leading or following, closes its links. Each peer first receives
   * the packets that were already sent, and then sees the close.
   */
  closeLinks(row: Row, sid: number, before: Facts, after: Facts): void {
    if (before.role === 'leading' && after.role !== 'leading') {
      for (const other of before.learners) this.closeByLeader(row, other, sid)
    }
    if (before.role !== 'following' || after.role === 'following') return
    row[this.downAt(sid)] = 0
    if (!this.isLinked(row, before.leader, sid)) row[this.upAt(sid)] = 0
    else this.push(row, this.upAt(sid), this.tables.end)
  }

  // Invariants on events

  onEvent(row: Row, sid: number, event: ZabEvent): void {
    const committed = this.sequence(row, this.committedAt)
    if (event.kind === 'leads') {
      this.onLeads(row, sid, event)
    } else if (event.kind === 'serves') {
      if (isPrefix(event.log, committed)) return
      throw new ZabProblem(`server ${sid} serves what was not committed`)
    } else {
      const isKnown = isPrefix(event.log, committed)
      const isNext = event.log.length === committed.length + 1 && isPrefix(committed, event.log)
      if (!isKnown && !isNext) {
        throw new ZabProblem(`server ${sid} delivers another history than was committed`)
      }
      if (!isNext) return
      row[this.committedAt] = this.tables.sequences.idOf(event.log)
      row[this.listAt] = this.facts(row, sid).lists.current
    }
  }

  /**
   * Checks that a new leader has every committed txn (Zab paper, section 4.2). There is one
   * exception. A leader may receive the acknowledgements of its quorum so late that a newer leader
   * has already been established. The older leader's initial history must then be a prefix of the
   * committed history.
   */
  onLeads(row: Row, sid: number, { epoch, log }: ZabEvent & { readonly kind: 'leads' }): void {
    const led = this.sequence(row, this.ledAt)
    const committed = this.sequence(row, this.committedAt)
    if (led.includes(epoch)) {
      throw new ZabProblem(`server ${sid} and one before it both lead epoch ${epoch}`)
    }
    const isLate = led.some(other => other > epoch)
    if (isLate && !isPrefix(log, committed)) {
      throw new ZabProblem(`server ${sid} leads an epoch that the later ones know nothing of`)
    }
    if (!isLate && !isPrefix(committed, log)) {
      throw new ZabProblem(`server ${sid} leads without what was committed`)
    }
    const { lists, lastReconfig = lists.current } = this.facts(row, sid)
    if (lastReconfig !== lists.current) {
      throw new ZabProblem(`server ${sid} leads by another list than the last one in its history`)
    }
    if (!isLate) {
      row[this.committedAt] = this.tables.sequences.idOf(log)
      row[this.listAt] = lists.current
    }
    if (epoch < this.#floor(row)) {
      throw new ZabProblem(`server ${sid} leads epoch ${epoch}, and all have accepted a later one`)
    }
    row[this.ledAt] = this.tables.sequences.idOf([...led, epoch].sort((a, b) => a - b))
  }

  #floor(row: Row): number {
    return Math.min(...this.sids.map(sid => this.facts(row, sid).accepted))
  }

  /**
   * Removes old entries from the record of epochs that had a leader. An epoch below every server's
   * acceptedEpoch need not be recorded, because `onLeads` refuses it anyway.
   */
  forgetLed(row: Row): void {
    const floor = this.#floor(row)
    const led = this.sequence(row, this.ledAt)
    const kept = led.filter(epoch => epoch >= floor)
    if (kept.length < led.length) row[this.ledAt] = this.tables.sequences.idOf(kept)
  }
}
