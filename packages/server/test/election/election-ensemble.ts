/** Simulated servers that only hold elections, with the real election port and state machine. */
import type { Address, Runtime } from '@baton/runtime'
import { Simulation, type SimProcess } from '@baton/simulation'
import { QuorumCnxnManager } from '../../src/election/quorum-cnxn-manager.ts'
import type { FastLeaderElection } from '../../src/core/election/fast-leader-election.ts'
import type { ElectionInput } from '../../src/core/election/fast-leader-election.ts'
import type { QuorumVerifier } from '../../src/core/membership/quorum-verifier.ts'
import type { Notification, PeerState, Vote } from '../../src/core/election/vote.ts'
import { newCore, type History } from '../zab/election-world.ts'

export const ELECTION_PORT = 3888

export function hostOf(sid: number): string {
  return `s${sid}`
}

export function addressOf(sid: number): Address {
  return { host: hostOf(sid), port: ELECTION_PORT }
}

export function peersOf(verifier: QuorumVerifier): Map<number, Address> {
  return new Map([...verifier.servers.keys()].map(sid => [sid, addressOf(sid)]))
}

/** One simulated server process, with its election state machine, election port and timer. */
export class Elector {
  readonly sid: number
  readonly core: FastLeaderElection
  readonly manager: QuorumCnxnManager
  readonly heard: { readonly from: number; readonly message: Notification }[] = []
  readonly downs: { readonly sid: number; readonly refused: boolean }[] = []
  elected: { readonly state: PeerState; readonly vote: Vote } | undefined
  readonly #runtime: Runtime

  constructor(runtime: Runtime, sid: number, verifier: QuorumVerifier) {
    this.sid = sid
    this.#runtime = runtime
    this.core = newCore(sid, verifier)
    this.manager = new QuorumCnxnManager({
      runtime,
      sid,
      electionAddress: addressOf(sid),
      peers: peersOf(verifier),
      configText: verifier.text,
      onMessage: (from, message) => {
        this.heard.push({ from, message })
        this.step({ kind: 'notification', from, message })
      },
      onConnected: peer => this.step({ kind: 'present', sid: peer }),
      onDown: (peer, fault) => {
        const refused = fault === 'ECONNREFUSED'
        this.downs.push({ sid: peer, refused })
        if (refused) this.step({ kind: 'gone', sid: peer })
      },
    })
  }

  async start(history: History = {}): Promise<void> {
    await this.manager.start()
    this.#runtime.clock.every(10, () => this.step({ kind: 'tick' }))
    this.look(history)
  }

  look({ zxid = 0, peerEpoch = 0, blank = false }: History = {}): void {
    this.elected = undefined
    this.step({ kind: 'lookForLeader', zxid, peerEpoch, blank })
  }

  step(input: ElectionInput): void {
    for (const effect of this.core.step(input, this.#runtime.clock.now())) {
      if (effect.kind === 'notify') this.manager.send(effect.to, effect.message)
      else this.elected = { state: effect.state, vote: effect.vote }
    }
  }
}

export class ElectionEnsemble {
  readonly sim: Simulation
  readonly verifier: QuorumVerifier
  readonly electors = new Map<number, Elector>()
  readonly processes = new Map<number, SimProcess>()
  readonly warnings: string[] = []

  constructor(seed: number, verifier: QuorumVerifier) {
    this.sim = new Simulation({ seed })
    this.verifier = verifier
    this.sim.onLog = line => {
      if (line.level === 'warn') this.warnings.push(`${line.process.host.name}: ${line.message}`)
    }
    for (const sid of verifier.servers.keys()) this.sim.host(hostOf(sid))
  }

  start(sid: number, history: History = {}): void {
    const process = this.sim.host(hostOf(sid)).spawn('elector', async runtime => {
      const elector = new Elector(runtime, sid, this.verifier)
      this.electors.set(sid, elector)
      await elector.start(history)
    })
    this.processes.set(sid, process)
  }

  kill(sid: number): void {
    this.processes.get(sid)?.kill()
    this.processes.delete(sid)
    this.electors.delete(sid)
  }

  /** Imitates Zab's timeouts: a server without a quorum or a leader starts a new election. */
  supervise(everyMs: number, untilMs: number): void {
    for (let at = everyMs; at < untilMs; at += everyMs) {
      this.sim.schedule(at, () => {
        for (const elector of this.electors.values()) {
          if (elector.elected !== undefined && !this.#holds(elector)) elector.look()
        }
      })
    }
  }

  #holds({ sid, elected }: Elector): boolean {
    const leader = elected?.vote.leader
    if (leader === undefined) return false
    if (leader !== sid) return this.electors.get(leader)?.elected?.state === 'leading'
    const named = [...this.electors.values()].filter(one => one.elected?.vote.leader === sid)
    return this.verifier.containsQuorum(new Set(named.map(one => one.sid)))
  }

  /** True if all running servers have elected the same leader, and that leader is running. */
  agreed(): boolean {
    if (this.electors.size < this.processes.size) return false
    const named = new Set([...this.electors.values()].map(one => one.elected?.vote.leader))
    const [leader] = named
    return named.size === 1 && leader !== undefined && this.electors.has(leader)
  }

  leader(): number | undefined {
    return this.agreed() ? [...this.electors.values()][0]?.elected?.vote.leader : undefined
  }
}
