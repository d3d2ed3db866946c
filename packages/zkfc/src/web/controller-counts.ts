import type { ControllerEvent, FailoverStep } from '../core/events.ts'

export interface PhaseTime {
  count: number
  totalMs: number
}

/** Prometheus counters for the events since the controller started. */
export class ControllerCounts {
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
  #cause: 'request' | 'automatic' = 'automatic'

  take(event: ControllerEvent): void {
    if (event.kind === 'gracefulFailoverRequested') this.#cause = 'request'
    if (event.kind === 'gracefulFailoverEnded') this.#cause = 'automatic'
    if (event.kind === 'failoverEnded') {
      this.failovers[event.ok ? 'success' : 'failure'][this.#cause] += 1
      if (event.ok) for (const step of event.steps) this.#addPhase(step)
    }
    if (event.kind === 'fencingEnded') {
      const { namenodeId } = event.target
      const counts = this.fences.get(namenodeId) ?? { success: 0, failure: 0 }
      counts[event.ok ? 'success' : 'failure'] += 1
      this.fences.set(namenodeId, counts)
    }
  }

  #addPhase({ name, durationMs }: FailoverStep): void {
    const time = this.phases.get(name) ?? { count: 0, totalMs: 0 }
    time.count += 1
    time.totalMs += durationMs
    this.phases.set(name, time)
  }
}
