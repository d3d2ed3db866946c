/** Election state machines, connected by in-memory queues. The test picks the delivery order. */
import { FastLeaderElection } from '../../src/core/election/fast-leader-election.ts'
import type { ElectionEffect, ElectionInput } from '../../src/core/election/fast-leader-election.ts'
import {
  majority,
  type QuorumServer,
  type QuorumVerifier,
} from '../../src/core/membership/quorum-verifier.ts'
import type { Notification, PeerState, Vote } from '../../src/core/election/vote.ts'

export interface Elected {
  readonly state: PeerState
  readonly vote: Vote
  readonly at: number
}

export interface History {
  readonly zxid?: number
  readonly peerEpoch?: number
  readonly blank?: boolean
  readonly promised?: boolean
  readonly mayLead?: boolean
}

/** A function that chooses one of `count` alternatives, by returning an index below `count`. */
export type Pick = (count: number) => number

export const FINALIZE_WAIT_MS = 200
/**
 * The message limit for one run. If it is exceeded, the test assumes that the servers would reply
 * to each other forever.
 */
const MESSAGES_MAX = 5_000
export const LIMIT_MS = 30_000
export const FIRST: Pick = () => 0

export function server(sid: number, observer = false): QuorumServer {
  const at = (port: number) => ({ host: `s${sid}`, port })
  return {
    sid,
    observer,
    quorumAddress: at(2888),
    electionAddress: at(3888),
    clientAddress: undefined,
  }
}

export function ensemble(voters: readonly number[], observers: readonly number[] = []) {
  return majority(
    [...voters.map(sid => server(sid)), ...observers.map(sid => server(sid, true))],
    0,
  )
}

export function newCore(sid: number, verifier: QuorumVerifier): FastLeaderElection {
  return new FastLeaderElection({
    sid,
    observer: !verifier.voters.has(sid),
    verifier,
    finalizeWaitMs: FINALIZE_WAIT_MS,
    minNotificationIntervalMs: 200,
    maxNotificationIntervalMs: 60_000,
  })
}

export class ElectionWorld {
  readonly verifier: QuorumVerifier
  readonly cores = new Map<number, FastLeaderElection>()
  readonly elected = new Map<number, Elected>()
  readonly links = new Map<string, Notification[]>()
  readonly cuts = new Set<string>()
  now = 0
  messageCount = 0

  constructor(verifier: QuorumVerifier) {
    this.verifier = verifier
  }

  core(sid: number): FastLeaderElection {
    const core = this.cores.get(sid)
    if (core === undefined) throw new Error(`server ${sid} does not run`)
    return core
  }

  /** Starts a new process that looks for a leader. */
  start(sid: number, history: History = {}): void {
    this.stop(sid)
    this.cores.set(sid, newCore(sid, this.verifier))
    this.look(sid, history)
  }

  look(sid: number, history: History = {}): void {
    this.elected.delete(sid)
    this.step(sid, { kind: 'lookForLeader', zxid: 0, peerEpoch: 0, blank: false, ...history })
  }

  /** Kills the process. Messages that it has already sent are still delivered. */
  stop(sid: number): void {
    this.cores.delete(sid)
    this.elected.delete(sid)
    for (const other of this.verifier.servers.keys()) this.links.delete(`${other} ${sid}`)
  }

  /** Tells the other servers that this server's port refuses connections. */
  gone(sid: number): void {
    for (const other of this.cores.keys()) this.step(other, { kind: 'gone', sid })
  }

  cut(a: number, b: number): void {
    this.cuts.add(`${a} ${b}`).add(`${b} ${a}`)
  }

  /** Tells a server that its role is established in a new epoch. */
  settle(sid: number, peerEpoch: number): void {
    const elected = this.elected.get(sid)
    if (elected === undefined) throw new Error(`server ${sid} has no role`)
    const vote = { ...elected.vote, peerEpoch }
    this.step(sid, { kind: 'settled', state: elected.state, vote })
  }

  step(sid: number, input: ElectionInput): readonly ElectionEffect[] {
    const effects = this.core(sid).step(input, this.now)
    for (const effect of effects) {
      if (effect.kind === 'notify') this.#send(sid, effect.to, effect.message)
      else this.elected.set(sid, { state: effect.state, vote: effect.vote, at: this.now })
    }
    return effects
  }

  #send(from: number, to: number, message: Notification): void {
    this.messageCount++
    if (this.messageCount > MESSAGES_MAX) throw new Error('the servers talk without end')
    const key = `${from} ${to}`
    if (this.cuts.has(key) || !this.cores.has(to)) return
    this.links.set(key, [...(this.links.get(key) ?? []), message])
  }

  /** Delivers one message on the link that `pick` chooses. Returns false if none is pending. */
  deliver(pick: Pick = FIRST): boolean {
    const busy = [...this.links].filter(([, queue]) => queue.length > 0)
    const chosen = busy[busy.length === 0 ? 0 : pick(busy.length)]
    if (chosen === undefined) return false
    const [key, queue] = chosen
    const [from = 0, to = 0] = key.split(' ').map(Number)
    const message = queue.shift() as Notification
    if (this.cores.has(to)) this.step(to, { kind: 'notification', from, message })
    return true
  }

  /**
   * Runs the election by alternately delivering all pending messages and advancing the time. Stops
   * after `limitMs`, or when `isDone` returns true.
   */
  run(pick: Pick = FIRST, limitMs = LIMIT_MS, isDone = () => this.allElected()): void {
    const until = this.now + limitMs
    for (;;) {
      while (this.deliver(pick));
      if (isDone()) return
      const wakes = [...this.cores.values()].flatMap(core => core.wakeAt)
      const next = Math.max(this.now, Math.min(...wakes))
      if (next > until || wakes.length === 0) return
      this.now = next
      for (const [sid, core] of this.cores) {
        if (core.wakeAt <= next) this.step(sid, { kind: 'tick' })
      }
    }
  }

  allElected(): boolean {
    return [...this.cores.keys()].every(sid => this.elected.has(sid))
  }

  /** Returns the leader that all running servers agree on, and throws if they do not. */
  leader(): number {
    const named = new Set<number>()
    for (const sid of this.cores.keys()) {
      const elected = this.elected.get(sid)
      if (elected === undefined) throw new Error(`server ${sid} is still looking`)
      if ((elected.state === 'leading') !== (elected.vote.leader === sid)) {
        throw new Error(`server ${sid} is ${elected.state} under ${elected.vote.leader}`)
      }
      named.add(elected.vote.leader)
    }
    if (named.size !== 1) throw new Error(`leaders named: ${[...named].join(', ')}`)
    return [...named][0] as number
  }
}

/** A small seeded random generator for delivery orders. */
export function picker(seed: number): Pick {
  let state = (seed * 2_654_435_761 + 1) >>> 0
  return count => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * count)
  }
}

export function permutations(items: readonly number[]): number[][] {
  if (items.length <= 1) return [[...items]]
  return items.flatMap(first =>
    permutations(items.filter(item => item !== first)).map(rest => [first, ...rest]),
  )
}
