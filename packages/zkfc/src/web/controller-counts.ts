import type { StallCause } from '@baton/hadoop'
import type { ControllerEvent, FailoverStep } from '../core/events.ts'
import { actionIn } from '../reports/automatic-actions.ts'
import { stallIn } from '../reports/stalls.ts'

/** Prometheus counters for the events since the controller started. */
export class ControllerCounts {
  /** The number of failovers, by result and by cause. `request` means a graceful failover. */
  readonly failovers = {
    success: { request: 0, automatic: 0, start: 0 },
    failure: { request: 0, automatic: 0, start: 0 },
  }
  /** The time spent in each phase of the successful failovers. */
  readonly phases = new Map<FailoverStep['name'], { count: number; totalMs: number }>()
  /** The results of running the fencing methods, by target NameNode. */
  readonly fences = new Map<string, { success: number; failure: number }>()
  readonly actions = { freeze: 0, continue: 0, kill: 0, leaseTakeover: 0, attach: 0 }
  /** The stalls that have ended, by cause. */
  readonly stalls = new Map<StallCause, number>()
  #isRequested = false
  /** Until a NameNode is known to have had the role, an activation replaces none. */
  #knowsActive = false

  take(event: ControllerEvent): void {
    const stall = stallIn(event)
    if (stall?.phase === 'ended')
      this.stalls.set(stall.cause, (this.stalls.get(stall.cause) ?? 0) + 1)
    const action = actionIn(event)
    if (action !== undefined) this.actions[action.kind] += 1
    // The refusal follows in the same turn, so no scrape sees the counter go down.
    if (event.kind === 'decision' && event.isKillRefused === true) this.actions.kill -= 1
    if (event.kind === 'gracefulFailoverRequested') this.#isRequested = true
    if (event.kind === 'gracefulFailoverEnded') this.#isRequested = false
    if (event.kind === 'failoverEnded') {
      this.failovers[event.ok ? 'success' : 'failure'][this.#cause] += 1
      if (event.ok) for (const step of event.steps) this.#addPhase(step)
    }
    this.#knowsActive ||= showsActive(event)
    if (event.kind === 'fencingEnded') {
      const { namenodeId } = event.target
      const counts = this.fences.get(namenodeId) ?? { success: 0, failure: 0 }
      counts[event.ok ? 'success' : 'failure'] += 1
      this.fences.set(namenodeId, counts)
    }
  }

  get #cause(): 'request' | 'automatic' | 'start' {
    if (this.#isRequested) return 'request'
    return this.#knowsActive ? 'automatic' : 'start'
  }

  #addPhase({ name, durationMs }: FailoverStep): void {
    const time = this.phases.get(name) ?? { count: 0, totalMs: 0 }
    time.count += 1
    time.totalMs += durationMs
    this.phases.set(name, time)
  }
}

/** True if the event shows that some NameNode has or had the active role. */
function showsActive(event: ControllerEvent): boolean {
  if (event.kind === 'breadcrumbRead') return event.names !== undefined && !event.own
  if (event.kind === 'failoverEnded' || event.kind === 'sessionReattach') return event.ok
  if (event.kind === 'decision') return event.isAlreadyActive === true
  return event.kind === 'lockHeldByOther'
}
