import { describeStall, HEAP_ADVICE, STALL_SAMPLE_MS, StallObserver } from '@baton/hadoop'
import type { JvmCounters, Stall, StallCause, StallObserverOptions } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import type { ZkFailoverController } from '../core/controller/zk-failover-controller.ts'
import type { StallRecord } from '../core/events.ts'
import type { ProcessIdentity } from '../core/inputs-and-effects.ts'
import type { EventSender } from '../history/event-sender.ts'

export type ReadJvmCounters = (identity: ProcessIdentity) => Promise<JvmCounters | undefined>

export interface StallWatchOptions extends StallObserverOptions {
  readonly core: Pick<ZkFailoverController, 'nameNode' | 'lease' | 'health'>
  readonly events: Pick<EventSender, 'send'>
}

/** Records the stalls of the controller's NameNode. It reads the core, and gives it no input. */
export class StallWatch {
  readonly observer: StallObserver
  readonly #options: StallWatchOptions
  readonly #stopped = new AbortController()
  #current: { readonly sinceMs: number; readonly causes: Set<StallCause>; last: Stall } | undefined
  #hasWarned = false

  constructor(options: StallWatchOptions) {
    this.#options = options
    this.observer = new StallObserver(options)
  }

  async run(): Promise<void> {
    const { core, runtime } = this.#options
    const { signal } = this.#stopped
    for (let mayBeBrief = false; !signal.aborted; mayBeBrief = !mayBeBrief) {
      const next = sleep(runtime.clock, STALL_SAMPLE_MS, signal)
      const { reported } = core.nameNode
      const goesOn = this.#current !== undefined && reported !== 'standby'
      // The core would take an unread call of a frozen NameNode for a client's, and the work on our
      // requests for progress of a transition.
      const isInTransition = core.health.watch.transitionAt(runtime.clock.now()) !== null
      if (core.lease.isFrozen || isInTransition) this.observer.suspend()
      else await this.observer.sample(reported === 'active' || goesOn, mayBeBrief)
      if (!signal.aborted) this.#record(isInTransition)
      await next
    }
  }

  stop(): void {
    this.#stopped.abort()
    this.observer.suspend()
    this.observer.close()
  }

  #record(isInTransition: boolean): void {
    const { clock, logger } = this.#options.runtime
    const { stall, heapWarning } = this.observer.report
    if (heapWarning !== null && stall === null && !this.#hasWarned) {
      logger.warn({}, `the NameNode may soon stall: ${heapWarning}. To fix this, ${HEAP_ADVICE}`)
    }
    this.#hasWarned = heapWarning !== null
    if (this.#current && this.observer.isStallUndecided) {
      // A NameNode serves nobody while it steps down, which can take as long as a held lock.
      const durationMs = Math.round(clock.wallTime() - this.#current.sinceMs)
      if (isInTransition) this.#current.last = { ...this.#current.last, durationMs }
      return
    }
    if (stall === null) {
      if (this.#current)
        this.#send({ ...this.#current.last, sinceMs: this.#current.sinceMs, phase: 'ended' })
      this.#current = undefined
      return
    }
    this.#current ??= {
      sinceMs: clock.wallTime() - stall.durationMs,
      causes: new Set(),
      last: stall,
    }
    this.#current.last = stall
    const { sinceMs, causes } = this.#current
    if (causes.has(stall.cause)) return
    this.#send({ ...stall, sinceMs, phase: causes.size === 0 ? 'began' : 'explained' })
    causes.add(stall.cause)
  }

  #send(stall: StallRecord): void {
    const text =
      stall.phase === 'ended'
        ? `the stall is over, in which its NameNode ${describeStall(stall)}`
        : `its NameNode has ${describeStall(stall)}. Do this: ${stall.advice}`
    this.#options.events.send({ kind: 'decision', text, stall })
  }
}
