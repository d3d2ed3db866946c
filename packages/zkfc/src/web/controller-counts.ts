import type { ControllerEvent, EventListener, FailoverStep } from '../core/events.ts'

export interface PhaseTime {
  count: number
  totalMs: number
}

/** Prometheus counters for the events since the controller started. */
export class ControllerCounts {
  /** Register this listener with the controller. It updates the counters from each event. */
  readonly listener: EventListener = event => this.#take(event)
  /**
   * The number of failovers, by result and by cause. The cause `request` means a graceful failover
   * that somebody requested.
   */
  readonly failovers = {
    success: { request: 0, automatic: 0 },
    failure: { request: 0, automatic: 0 },
  }
  /** The time spent in each phase of the successful failovers. */
  readonly phases = new Map<FailoverStep['name'], PhaseTime>()
  /** The results of running the fencing methods, by target NameNode. */
  readonly fences = new Map<string, { success: number; failure: number }>()
  #isRequested = false

  #take(event: ControllerEvent): void {
    switch (event.kind) {
      case 'gracefulFailoverRequested':
        this.#isRequested = true
        return
      case 'gracefulFailoverEnded':
        this.#isRequested = false
        return
      case 'failoverEnded':
        this.failovers[event.ok ? 'success' : 'failure'][
          this.#isRequested ? 'request' : 'automatic'
        ] += 1
        if (event.ok) for (const step of event.steps) this.#addPhase(step)
        return
      case 'fencingEnded': {
        const { namenodeId } = event.target
        const counts = this.fences.get(namenodeId) ?? { success: 0, failure: 0 }
        counts[event.ok ? 'success' : 'failure'] += 1
        this.fences.set(namenodeId, counts)
        return
      }
      default:
    }
  }

  #addPhase({ name, durationMs }: FailoverStep): void {
    const time = this.phases.get(name) ?? { count: 0, totalMs: 0 }
    time.count += 1
    time.totalMs += durationMs
    this.phases.set(name, time)
  }
}
