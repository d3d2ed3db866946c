import { assert } from '@baton/runtime'
import { sentAdvice } from '@baton/hadoop'
import type { Election } from '../election/election.ts'
import type { Pauses } from '../election/pauses.ts'
import type { ServiceRequest } from '../inputs-and-effects.ts'
import type { EndedCall, LocalNameNode } from '../name-node/local-name-node.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import type { Candidacy } from './candidacy.ts'
import { SERVICE_FAILED } from './graceful-failover.ts'

interface Parts {
  readonly context: StepContext
  readonly nameNode: LocalNameNode
  readonly pauses: Pauses
  readonly election: Election
  readonly candidacy: Candidacy
}

/**
 * Serves cedeActive (Java: ZKFailoverController.doCedeActive): the NameNode steps down, and the
 * controller stays out of the election for the requested period.
 *
 * Hadoop's controller releases the lock when transitionToStandby times out. The next controller
 * then fences a NameNode that may only be busy saving its namespace. To avoid that during `baton
 * switchover`, this controller keeps the lock until its NameNode has stepped down. A cedeActive
 * from any other source ends that wait, because it means that the operator wants a failover even at
 * the cost of fencing.
 */
export class CedeRequests {
  /** A cedeActive that arrives before this time belongs to an announced switchover. */
  #switchoverUntilMs = -Infinity
  readonly #settings: FailoverSettings
  readonly #parts: Parts

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#parts = parts
  }

  expectSwitchover(isExpected: boolean): void {
    const { context } = this.#parts
    const { others, gracefulFenceTimeoutMs } = this.#settings
    // The controller of the next active NameNode sends cedeActive to the other controllers one at a
    // time, and to this controller last. So the announced switchover must stay valid long enough
    // for all of those calls.
    const withinMs = (others.length + 1) * 2 * gracefulFenceTimeoutMs
    this.#switchoverUntilMs = isExpected ? context.now + withinMs : -Infinity
  }

  /** Handles cedeActive. A period that is not positive ends an earlier cede period. */
  onRequested(input: Extract<ServiceRequest, { kind: 'cedeRequested' }>): void {
    const { context, nameNode, candidacy } = this.#parts
    const { periodMs, caller, request, callerContext } = input
    context.event({ kind: 'cedeRequested', periodMs, caller })
    nameNode.onBehalfOf(callerContext)
    if (periodMs <= 0) {
      context.emit({ kind: 'answer', request })
      return candidacy.stopStayingOut()
    }
    const isForSwitchover = context.now < this.#switchoverUntilMs
    this.#switchoverUntilMs = -Infinity
    if (!isForSwitchover && nameNode.currentCall?.isForSwitchover === true) {
      this.stopWaiting('a failover was requested')
    }
    const cede = { request, periodMs }
    nameNode.call({ call: 'standby', purpose: 'cede', cede, isForSwitchover, callerContext })
  }

  /** Cedes without a request, as in a switchover, and for the same period. */
  resign(): void {
    const cede = { periodMs: 2 * this.#settings.gracefulFenceTimeoutMs }
    this.#parts.nameNode.call({ call: 'standby', purpose: 'cede', cede, isForSwitchover: true })
  }

  get isResigning(): boolean {
    const cede = this.#parts.nameNode.currentCall?.cede
    return cede !== undefined && cede.request === undefined
  }

  /** Gives up the running step-down, so that the next controller has to fence our NameNode. */
  stopWaiting(why: string): void {
    const { nameNode } = this.#parts
    const text = `the controller stopped waiting for the NameNode to step down, because ${why}`
    const ended = nameNode.end(nameNode.giveUp(text))
    if (ended !== undefined) this.onSteppedDown(ended)
    nameNode.next()
  }

  /** Called when the transitionToStandby of a cedeActive has ended, with or without success. */
  onSteppedDown(ended: EndedCall): void {
    const { cede, isForSwitchover, outcome } = ended
    const { context, nameNode, pauses, election, candidacy } = this.#parts
    assert(cede !== undefined, 'a call for cedeActive must name its period')
    // Without the lock, Hadoop's controller would fence our NameNode for this refusal.
    if (!outcome.ok && outcome.isManual && nameNode.isActive) {
      const message = `${this.#settings.localName} cannot step down, because ${sentAdvice('manualFailover')}`
      context.event({ kind: 'decision', text: `keeps the lock: ${message}` })
      const error = { className: SERVICE_FAILED, message }
      if (cede.request !== undefined) context.emit({ kind: 'answer', request: cede.request, error })
      return
    }
    candidacy.stayOutFor(cede.periodMs)
    candidacy.quitAfterStepDown({ reason: 'cede', request: cede.request }, ended)
    // An operator paused automatic failover while our NameNode was stepping down, so the other
    // NameNode will not take over. Our NameNode must become active again.
    if (isForSwitchover === true && pauses.ours !== undefined) election.onSwitchoverInterrupted()
  }
}
