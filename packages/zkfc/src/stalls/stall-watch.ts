import { describeStall, HEAP_ADVICE, STALL_SAMPLE_MS } from '@baton/hadoop'
import type { NameNodeHost, NameNodeSampler, StallCause } from '@baton/hadoop'
import { beatWithin, sleep, type Runtime } from '@baton/runtime'
import type { ZkFailoverController } from '../core/controller/zk-failover-controller.ts'
import type { StallRecord } from '../core/events.ts'
import type { EventSender } from '../history/event-sender.ts'

export interface StallWatchOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'logger'>
  readonly sampler: NameNodeSampler
  readonly process: { readonly host: NameNodeHost | undefined }
  readonly core: Pick<ZkFailoverController, 'nameNode' | 'lease' | 'health'>
  readonly events: Pick<EventSender, 'send'>
}

/** Records the stalls of the controller's NameNode. It reads the core, and gives it no input. */
export class StallWatch {
  readonly #options: StallWatchOptions
  readonly #stopped = new AbortController()
  #current: Omit<StallRecord, 'phase'> | undefined
  /** The causes of the current stall that an event has named. */
  readonly #causes = new Set<StallCause>()
  #hasWarned = false

  constructor(options: StallWatchOptions) {
    this.#options = options
  }

  async run(): Promise<void> {
    const { core, runtime, sampler, process } = this.#options
    const { signal } = this.#stopped
    while (!signal.aborted) {
      const nowMs = runtime.clock.now()
      const next = sleep(runtime.clock, beatWithin(nowMs, STALL_SAMPLE_MS) - nowMs, signal)
      const { reported } = core.nameNode
      const isActive = this.#current ? reported !== 'standby' : reported === 'active'
      const isWorkMeasured = core.health.leftMsAt(nowMs) !== null
      const isStepDownNear = core.health.watch.isStandstillLong
      // The core would take an unread call of a frozen NameNode for a client's, and the work on our
      // requests for progress of a transition.
      const isInTransition = core.health.watch.transitionAt(nowMs) !== null
      if (core.lease.isFrozen || isInTransition) sampler.suspend()
      else await sampler.observe({ isActive, isWorkMeasured, isStepDownNear, host: process.host })
      if (!signal.aborted) this.#record(isInTransition)
      await next
    }
  }

  stop(): void {
    this.#stopped.abort()
    this.#options.sampler.suspend()
    this.#options.sampler.close()
  }

  #record(isInTransition: boolean): void {
    const { clock, logger } = this.#options.runtime
    const { stall, heapWarning } = this.#options.sampler.report
    if (heapWarning !== null && stall === null && !this.#hasWarned) {
      logger.warn({}, `the NameNode may soon stall: ${heapWarning}. To fix this, ${HEAP_ADVICE}`)
    }
    this.#hasWarned = heapWarning !== null
    const last = this.#current
    if (last && this.#options.sampler.isStallUndecided) {
      // A NameNode serves nobody while it steps down, which can take as long as a held lock.
      const durationMs = Math.round(clock.wallTime() - last.sinceMs)
      if (isInTransition) this.#current = { ...last, durationMs }
    } else if (stall === null) {
      if (last) this.#send({ ...last, phase: 'ended' })
      this.#current = undefined
      this.#causes.clear()
    } else {
      this.#current = { ...stall, sinceMs: last?.sinceMs ?? clock.wallTime() - stall.durationMs }
      const phase = last ? 'explained' : 'began'
      if (!this.#causes.has(stall.cause)) this.#send({ ...this.#current, phase })
      this.#causes.add(stall.cause)
    }
  }

  #send(stall: StallRecord): void {
    const text =
      stall.phase === 'ended'
        ? `the stall is over, in which its NameNode ${describeStall(stall)}`
        : `its NameNode has ${describeStall(stall)}. Do this: ${stall.advice}`
    this.#options.events.send({ kind: 'decision', text, stall })
  }
}
