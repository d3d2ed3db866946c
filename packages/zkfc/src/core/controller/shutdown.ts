import { enterPhase } from '@baton/runtime'
import type { PhaseTable } from '@baton/runtime'
import type { Election } from '../election/election.ts'
import type { Pauses } from '../election/pauses.ts'
import type { ZkSession } from '../election/zk-session.ts'
import type { InputBody } from '../inputs-and-effects.ts'
import type { ActiveProcess } from '../name-node/active-process.ts'
import type { HealthMonitor } from '../name-node/health-monitor.ts'
import type { LocalNameNode } from '../name-node/local-name-node.ts'
import type { StepContext } from '../step-context.ts'
import type { Candidacy } from './candidacy.ts'

/*
 * Stops the controller, for example after SIGTERM.
 *
 * | the controller is stopped             | its active NameNode                                 |
 * | in mode `keep`, or during a pause     | stays active; the session is kept for a restart     |
 * | in mode `handOver`, with a successor  | steps down; the breadcrumb and the lock are removed |
 * | in mode `handOver`, with no successor | stays active, as in mode `keep`                     |
 *
 * A host that shuts down for maintenance stops its controller in mode `handOver`. The role stays
 * during a pause, because the operator wants such maintenance to cause no failover. If a failover
 * would end the protection of safe mode, `name-node/stop-guard.ts` has begun a pause by now.
 */
type Phase =
  | 'running'
  /** An activation that has sent transitionToActive may finish first. */
  | 'requested'
  | 'findingSuccessor'
  /** The session is stored on disk for a restart. */
  | 'keepingSession'
  /** The controller leaves the election, after its NameNode has stepped down if it must. */
  | 'leaving'
  | 'ended'

const PHASES: PhaseTable<Phase> = {
  running: { next: ['requested'] },
  requested: { next: ['findingSuccessor', 'keepingSession', 'leaving'] },
  findingSuccessor: { next: ['keepingSession', 'leaving'] },
  keepingSession: { next: ['ended'] },
  leaving: { next: ['ended'] },
  ended: { next: [] },
}

export type ShutdownMode = 'keep' | 'handOver'

interface ShutdownState {
  phase: Phase
  mode: ShutdownMode | undefined
  /** The id of the pending request in the phases `findingSuccessor` and `keepingSession`. */
  id: number
}

interface Parts {
  readonly context: StepContext
  readonly health: Pick<HealthMonitor, 'isHealthy'>
  readonly session: Pick<ZkSession, 'handle'>
  readonly process: Pick<ActiveProcess, 'isProving'>
  readonly pauses: Pick<Pauses, 'ours'>
  readonly election: Pick<Election, 'isActive' | 'isSettled' | 'activationStage'>
  readonly nameNode: LocalNameNode
  readonly candidacy: Candidacy
}

export class Shutdown {
  private readonly state: ShutdownState = { phase: 'running', mode: undefined, id: 0 }
  readonly #parts: Parts

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** How the controller stops. Undefined while it runs. */
  get mode(): ShutdownMode | undefined {
    return this.state.mode
  }

  onRequested(mode: ShutdownMode): void {
    if (this.state.phase !== 'running') return
    this.#enter('requested')
    this.state.mode = mode
    this.#parts.candidacy.retire()
  }

  /** Takes the steps that have become possible. It is called after every input. */
  advance(): void {
    const { nameNode, election, candidacy } = this.#parts
    if (this.state.phase === 'requested' && !this.#isActivationSent) this.#begin()
    if (this.state.phase !== 'leaving') return
    if (!candidacy.isLeaving && !nameNode.isBusy && !election.isActive) this.#end()
  }

  /** True if leaving the election now would send a NameNode back that is just becoming active. */
  get #isActivationSent(): boolean {
    const { nameNode, election } = this.#parts
    const isSent = nameNode.has('activate', 'active') || nameNode.isUnconfirmed
    return isSent && election.activationStage !== undefined
  }

  #begin(): void {
    const { context, pauses, election } = this.#parts
    if (this.state.mode === 'keep' || pauses.ours !== undefined) return this.#keepRole()
    if (!election.isSettled) return this.#handOver()
    context.emit({ kind: 'findSuccessor', id: this.#await('findingSuccessor') })
  }

  onSuccessorFound({ id, isReady }: Extract<InputBody, { kind: 'successorFound' }>): void {
    const { context, pauses, election } = this.#parts
    if (this.state.phase !== 'findingSuccessor' || id !== this.state.id) return
    if (pauses.ours !== undefined) return this.#keepRole()
    if (isReady || !election.isSettled) return this.#handOver()
    const text =
      'no other NameNode is ready to take over (it must be healthy and have a running ' +
      'controller), so this NameNode stays active'
    context.event({ kind: 'decision', text })
    this.#keepRole()
  }

  #handOver(): void {
    const { context, nameNode, election, candidacy } = this.#parts
    this.#enter('leaving')
    const hasRole = election.isActive || nameNode.isActive
    if (hasRole) context.event({ kind: 'controllerStopping', mode: 'handOver' })
    if (election.isSettled) nameNode.call({ call: 'standby', purpose: 'handOver' })
    else candidacy.quit({ reason: 'stop' })
  }

  /** Called when the transitionToStandby of a hand-over has ended, with or without success. */
  onSteppedDown(): void {
    const { nameNode, candidacy } = this.#parts
    const proof = nameNode.hasSteppedDown ? 'standbyConfirmed' : undefined
    candidacy.quit({ reason: 'stop', proof })
  }

  /**
   * Leaves the NameNode as it is. The ZooKeeper session is stored for a restart only if the
   * controller certainly holds the active role and the NameNode is healthy.
   */
  #keepRole(): void {
    const { context, health, session, nameNode, process, election, candidacy } = this.#parts
    const isHealthyActive = health.isHealthy && nameNode.expected === 'active' && !process.isProving
    this.state.mode = 'keep'
    if (election.isSettled && isHealthyActive && !nameNode.isBusy) {
      const id = this.#await('keepingSession')
      return context.emit({ kind: 'keepSession', id, handle: session.handle })
    }
    this.#enter('leaving')
    candidacy.quit({ reason: 'stop' })
  }

  onSessionKept({ id, ok, text }: Extract<InputBody, { kind: 'sessionKept' }>): void {
    if (this.state.phase !== 'keepingSession' || id !== this.state.id) return
    if (!ok) this.#parts.context.event({ kind: 'decision', text })
    this.#end()
  }

  #end(): void {
    this.#enter('ended')
    this.#parts.context.emit({ kind: 'ended', exitCode: 0 })
  }

  /** Enters a phase that waits for a result, and returns the id of the request. */
  #await(phase: 'findingSuccessor' | 'keepingSession'): number {
    this.#enter(phase)
    this.state.id = this.#parts.context.nextId()
    return this.state.id
  }

  #enter(phase: Phase): void {
    enterPhase(PHASES, this.state, phase)
  }
}
