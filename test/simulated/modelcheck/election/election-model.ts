/*
 * The model of leader election for the model checker. It runs the server's real election state
 * machine.
 *
 * A state is an array of numbers, called a row. It holds each server's state, the message in
 * transit between each pair of servers, the links that are up, and the number of faults of each
 * kind. A connection holds one message in each direction, and a newer message replaces an older
 * one. When a connection breaks, its messages are lost. Both servers are notified when it is up
 * again.
 *
 * Zab's discovery and synchronization phases are one abstract step here: a leader that a quorum
 * follows gives its epoch and history to its followers. `zab-model.ts` covers those phases in
 * detail.
 */
import { Interner, memoised } from '../actors/interner.ts'
import { hasLeft, spend } from '../engine/model.ts'
import type { FaultKind, Model, Row, Steps } from '../engine/model.ts'
import type { Notification } from '../../../../packages/server/src/core/election/vote.ts'
import { checkElection } from './election-invariants.ts'
import { optionsOf, stepServer, stoppedServer } from './election-server.ts'
import type { ElectionServer, LocalInput } from './election-server.ts'
import type { Action, ElectionOptions, ElectionStart } from './election-options.ts'
import { isNewer, messageInWords, serverInWords } from './election-words.ts'

interface Work {
  readonly next: number
  readonly letters: readonly { readonly to: number; readonly message: number }[]
}

/**
 * The highest election round that the model can represent. With the allowed number of faults, no
 * run needs this many rounds.
 */
const ROUND_MAX = 14
const CALM_ROUNDS_MAX = 12
const CALM_STEPS_MAX = 1_000

export class ElectionModel implements Model {
  readonly sids: readonly number[]
  readonly #options: ElectionOptions
  readonly #servers = new Interner<ElectionServer>()
  readonly #messages = new Interner<Notification | null>()
  readonly #inputs = new Interner<{ readonly sid: number; readonly input: LocalInput }>()
  readonly #committed = new Interner<ElectionStart['committed']>()
  readonly #work = memoised((server, input) => this.#step(server, input))

  constructor(options: ElectionOptions) {
    this.#options = options
    this.sids = Array.from({ length: options.serverCount }, (_, at) => at + 1)
    // Reserve the id 0 for `null`, which means that no message is in transit.
    this.#messages.idOf(null)
  }

  get distinctCount(): string {
    return `${this.#servers.size} server states, ${this.#messages.size} messages`
  }

  // A state of the model is an array of numbers (a row). The getters below give the positions of
  // its parts: the servers, the messages, the links, the last committed write, and the fault
  // counters.

  get #count(): number {
    return this.#options.serverCount
  }

  #place(from: number, to: number): number {
    return this.#count * from + to - 1
  }

  get #links(): number {
    return this.#count * (this.#count + 1)
  }

  get #faults(): number {
    return this.#links + 2
  }

  #linkBit(a: number, b: number): number {
    return 1 << (Math.min(a, b) * this.#count + Math.max(a, b) - this.#count - 2)
  }

  server(row: Row, sid: number): Readonly<ElectionServer> {
    return this.#servers.valueOf(row[sid - 1] ?? 0)
  }

  committed(row: Row): ElectionStart['committed'] {
    return this.#committed.valueOf(row[this.#links + 1] ?? 0)
  }

  isLinked(row: Row, a: number, b: number): boolean {
    return ((row[this.#links] ?? 0) & this.#linkBit(a, b)) !== 0
  }

  get initial(): readonly Row[] {
    return this.#options.starts.map(({ disks, up, committed, heir }) => {
      const row = new Int32Array(this.#faults + 1)
      disks.forEach((disk, at) => (row[at] = this.#servers.idOf(stoppedServer(disk))))
      row[this.#links + 1] = this.#committed.idOf(committed)
      for (const sid of up) {
        const follows = heir !== undefined && heir !== sid
        this.#start(row, sid, follows ? { kind: 'appointed', leader: heir } : undefined)
      }
      return row
    })
  }

  // The steps of a single server

  #step(server: number, inputId: number): Work {
    const { sid, input } = this.#inputs.valueOf(inputId)
    const options = optionsOf(sid, this.#count)
    const { next, letters } = stepServer(options, this.#servers.copyOf(server), input)
    return {
      next: this.#servers.idOf(next),
      letters: letters.map(({ to, message }) => ({ to, message: this.#messages.idOf(message) })),
    }
  }

  #tell(row: Row, sid: number, input: LocalInput): void {
    this.#tellId(row, sid, this.#inputs.idOf({ sid, input }))
  }

  #tellId(row: Row, sid: number, input: number): void {
    const { next, letters } = this.#work(row[sid - 1] ?? 0, input)
    row[sid - 1] = next
    for (const { to, message } of letters) {
      if (this.isLinked(row, sid, to)) row[this.#place(sid, to)] = message
    }
  }

  // Enabled steps

  actions(row: Row): readonly Action[] {
    const actions: Action[] = []
    for (const sid of this.sids) {
      const server = this.server(row, sid)
      if (server.core === null) this.#whileDown(actions, row, sid)
      else this.#whileUp(actions, row, sid, server)
    }
    return actions
  }

  expand(row: Row, steps: Steps): void {
    for (const { words, run, isFault = false } of this.actions(row)) {
      run(steps.begin(row, isFault, words))
      steps.end()
    }
  }

  #left(row: Row, kind: FaultKind): boolean {
    return hasLeft(row, this.#options.bounds, kind)
  }

  /** Starts a server and connects it to all running servers. */
  #start(row: Row, sid: number, begin: LocalInput = { kind: 'lookForLeader' }): void {
    this.#tell(row, sid, begin)
    for (const other of this.sids) {
      if (other !== sid && this.server(row, other).core !== null) this.#link(row, sid, other)
    }
  }

  #link(row: Row, a: number, b: number): void {
    row[this.#links] = (row[this.#links] ?? 0) | this.#linkBit(a, b)
    this.#tell(row, a, { kind: 'present', sid: b })
    this.#tell(row, b, { kind: 'present', sid: a })
  }

  #whileDown(actions: Action[], row: Row, sid: number): void {
    if (!this.#left(row, 'restarts')) return
    actions.push({
      isFault: true,
      words: () => `server ${sid} starts again`,
      run: next => {
        spend(next, 'restarts')
        this.#start(next, sid)
      },
    })
  }

  #whileUp(actions: Action[], row: Row, sid: number, server: Readonly<ElectionServer>): void {
    for (const other of this.sids) {
      if (other !== sid) this.#withOther(actions, row, sid, other)
    }
    // Before a server accepts an election result, it waits briefly for better votes (ZooKeeper's
    // `finalizeWait`). Normally all messages in transit arrive during that wait. If the wait ends
    // before they have arrived, the model counts that as a fault.
    if (server.core?.decideAt !== undefined && this.#isHeardOut(row, sid)) {
      actions.push(this.#local(sid, { kind: 'decideDue' }, 'waited long enough for better votes'))
    }
    if (this.#mustGiveUp(row, sid, server)) {
      actions.push(this.#local(sid, { kind: 'lookForLeader' }, 'lost its leader and looks again'))
    }
    if (this.#mayEstablish(row, sid, server)) actions.push(this.#establish(sid))
    if (this.#left(row, 'timeouts')) this.#timeouts(actions, row, sid, server)
    if (this.#left(row, 'crashes')) actions.push(this.#crash(sid))
  }

  #local(sid: number, input: LocalInput, words: string): Action {
    return { words: () => `server ${sid} ${words}`, run: next => this.#tell(next, sid, input) }
  }

  #withOther(actions: Action[], row: Row, sid: number, other: number): void {
    const message = row[this.#place(other, sid)] ?? 0
    if (message !== 0) actions.push(this.#deliver(other, sid, message))
    const theirs = this.server(row, other)
    const isUp = theirs.core !== null
    if (!isUp && this.server(row, sid).core?.gone.has(other) === false) {
      const gone = this.#local(sid, { kind: 'gone', sid: other }, `knows ${other} is gone`)
      actions.push({ ...gone, isFault: true })
    }
    if (isUp && other > sid && this.#left(row, 'lost')) actions.push(this.#cut(sid, other))
  }

  #deliver(from: number, to: number, message: number): Action {
    return {
      words: () => `${to} gets from ${from}: ${messageInWords(this.#messages.valueOf(message))}`,
      run: next => {
        next[this.#place(from, to)] = 0
        const found = this.#messages.valueOf(message)
        if (found === null) throw new Error('an empty place holds no message')
        this.#tellId(next, to, this.#deliveries(message, from * (this.#count + 1) + to))
      },
    }
  }

  readonly #deliveries = memoised((id, pair) => {
    const message = this.#messages.valueOf(id)
    if (message === null) throw new Error('an empty place holds no message')
    const from = Math.floor(pair / (this.#count + 1))
    const sid = pair % (this.#count + 1)
    return this.#inputs.idOf({ sid, input: { kind: 'notification', from, message } })
  })

  #cut(a: number, b: number): Action {
    return {
      isFault: true,
      words: () => `the connection of ${a} and ${b} breaks, and is made again`,
      run: next => {
        spend(next, 'lost')
        this.#unlink(next, a, b)
        this.#link(next, a, b)
      },
    }
  }

  #unlink(row: Row, a: number, b: number): void {
    row[this.#links] = (row[this.#links] ?? 0) & ~this.#linkBit(a, b)
    row[this.#place(a, b)] = 0
    row[this.#place(b, a)] = 0
  }

  #crash(sid: number): Action {
    return {
      isFault: true,
      words: () => `server ${sid} crashes`,
      run: next => {
        spend(next, 'crashes')
        for (const other of this.sids) if (other !== sid) this.#unlink(next, sid, other)
        this.#tell(next, sid, { kind: 'crash' })
      },
    }
  }

  #timeouts(actions: Action[], row: Row, sid: number, server: Readonly<ElectionServer>): void {
    const add = (input: LocalInput, words: string): void => {
      actions.push({
        isFault: true,
        words: () => `server ${sid} ${words}`,
        run: next => {
          spend(next, 'timeouts')
          this.#tell(next, sid, input)
        },
      })
    }
    if (server.core?.decideAt !== undefined && !this.#isHeardOut(row, sid)) {
      add({ kind: 'decideDue' }, 'waited, though messages to it are late')
    }
    if (server.core?.notifyAt !== undefined) add({ kind: 'notifyDue' }, 'repeats what it says')
    if (server.role !== 'looking' && !server.joined)
      add({ kind: 'lookForLeader' }, 'gives its role up')
  }

  #isHeardOut(row: Row, sid: number): boolean {
    return this.sids.every(other => row[this.#place(other, sid)] === 0)
  }

  /**
   * True if the server must give up its role and start a new election. That applies to a
   * synchronized leader that has lost its quorum, and to a synchronized follower that has lost its
   * leader.
   */
  #mustGiveUp(row: Row, sid: number, server: Readonly<ElectionServer>): boolean {
    if (server.role === 'leading') return server.joined && !this.#hasQuorum(row, sid)
    if (server.role !== 'following' || !server.joined) return false
    return !this.#isLedBy(row, sid)
  }

  /**
   * True if the leader that server `sid` follows is still the leader of the epoch that `sid`
   * joined.
   */
  #isLedBy(row: Row, sid: number): boolean {
    const { vote } = this.server(row, sid)
    const leader = this.server(row, vote?.leader ?? sid)
    return leader.role === 'leading' && leader.vote?.peerEpoch === vote?.peerEpoch
  }

  followers(row: Row, sid: number): readonly number[] {
    return this.sids.filter(other => {
      const { role, vote } = this.server(row, other)
      return other !== sid && role === 'following' && vote?.leader === sid
    })
  }

  #hasQuorum(row: Row, sid: number): boolean {
    const inSync = this.followers(row, sid).filter(other => this.server(row, other).joined)
    return 2 * (inSync.length + 1) > this.#count
  }

  /**
   * True if the leader can synchronize its waiting followers. A new leader needs a majority of the
   * servers. If the leader has a history, followers with an empty disk count only if all servers
   * are present.
   */
  #mayEstablish(row: Row, sid: number, server: Readonly<ElectionServer>): boolean {
    if (server.role !== 'leading') return false
    const waiting = this.followers(row, sid).filter(other => !this.server(row, other).joined)
    if (server.joined) return waiting.length > 0
    const hasHistory = server.disk.zxid > 0 || server.disk.peerEpoch > 0
    const counting = waiting.filter(other => !hasHistory || !this.server(row, other).disk.blank)
    return 2 * (counting.length + 1) > this.#count || waiting.length + 1 === this.#count
  }

  #establish(sid: number): Action {
    return {
      words: () => `leader ${sid} takes in who follows it`,
      run: next => {
        const { disk, joined } = this.server(next, sid)
        const waiting = this.followers(next, sid).filter(other => !this.server(next, other).joined)
        const newer = waiting.some(other => isNewer(this.server(next, other).disk, disk))
        // As in Zab's discovery phase, a new leader gives up if a follower has a newer history than
        // its own.
        if (!joined && newer) {
          // The followers lose their connections when the leader's role ends.
          for (const one of [sid, ...waiting]) this.#tell(next, one, { kind: 'lookForLeader' })
          return
        }
        const epochs = waiting.map(other => this.server(next, other).disk.peerEpoch)
        const peerEpoch = joined ? disk.peerEpoch : Math.max(disk.peerEpoch, ...epochs) + 1
        const zxid = joined ? disk.zxid : disk.zxid + 1
        const given = { zxid, peerEpoch }
        for (const other of waiting) this.#tell(next, other, { kind: 'joined', ...given })
        if (joined) return
        const before = this.committed(next)
        if (isNewer(before, disk)) throw new Error(`leader ${sid} never had what was committed`)
        this.#tell(next, sid, { kind: 'joined', ...given })
        next[this.#links + 1] = this.#committed.idOf(given)
      },
    }
  }

  check(row: Row): string | undefined {
    if (this.sids.some(sid => (this.server(row, sid).core?.round ?? 0) > ROUND_MAX)) {
      return `more than ${ROUND_MAX} rounds: elections never end`
    }
    return checkElection(this, row)
  }

  /**
   * Checks that the election terminates. The check starts from a state in which only faults can
   * happen, and injects no more of them. It lets the servers resend their votes, wait, and give up
   * roles that make no progress. Within a few rounds, all running servers must have joined one
   * leader.
   *
   * The check makes one assumption: if a dead server's port refuses the connection of one server,
   * it refuses those of the other servers too.
   */
  checkAtRest(row: Row): string | undefined {
    const up = this.sids.filter(sid => this.server(row, sid).core !== null)
    const speaking = up.filter(sid => this.#maySpeak(row, sid, up))
    if (2 * speaking.length <= this.#count) return undefined
    const next = row.slice()
    for (let round = 0; round < CALM_ROUNDS_MAX; round += 1) {
      this.#runToRest(next)
      if (up.every(sid => this.server(next, sid).joined)) return undefined
      for (const sid of up) this.#waitLong(next, sid, round)
      for (const sid of this.sids) if (!up.includes(sid)) this.#tellGone(next, sid, up)
    }
    const rounds = `after ${CALM_ROUNDS_MAX} calm rounds`
    return `no leader has all that are up ${rounds}: ${this.describe(next)}`
  }

  /**
   * True if server `sid` may vote. A server with an empty disk must abstain while another server
   * has data. The exception is when all servers are running: then it may vote.
   */
  #maySpeak(row: Row, sid: number, up: readonly number[]): boolean {
    const { disk, core } = this.server(row, sid)
    if (!disk.blank || up.length === this.#count) return true
    if (core?.knowsHistory === true) return false
    return up.every(other => {
      const { peerEpoch, zxid } = this.server(row, other).disk
      return peerEpoch === 0 && zxid === 0
    })
  }

  #runToRest(row: Row): void {
    for (let step = 0; step < CALM_STEPS_MAX; step += 1) {
      const next = this.actions(row).find(({ isFault }) => isFault !== true)
      if (next === undefined) return
      next.run(row)
    }
    throw new Error('what servers say to each other in calm never ends')
  }

  #waitLong(row: Row, sid: number, round: number): void {
    const { core, role, joined } = this.server(row, sid)
    if (core === null || joined) return
    if (core.notifyAt !== undefined) this.#tell(row, sid, { kind: 'notifyDue' })
    else if (role !== 'looking' && round % 3 === 2) this.#tell(row, sid, { kind: 'lookForLeader' })
  }

  /**
   * If one running server has noticed that the server `down` is dead, this method notifies the
   * other running servers too. If no server has noticed, as when a host just stops answering, it
   * does nothing.
   */
  #tellGone(row: Row, down: number, up: readonly number[]): void {
    const knows = (sid: number): boolean => this.server(row, sid).core?.gone.has(down) === true
    if (!up.some(knows)) return
    for (const sid of up) if (!knows(sid)) this.#tell(row, sid, { kind: 'gone', sid: down })
  }

  describe(row: Row): string {
    return this.sids.map(sid => `${sid} ${serverInWords(this.server(row, sid))}`).join('; ')
  }
}
