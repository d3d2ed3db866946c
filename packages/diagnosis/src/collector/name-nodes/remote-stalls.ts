/** Finds stalls through a NameNode's ports, where no controller of Baton reports them. */
import { isSuspicious, NameNodeSampler, STALL_SAMPLE_MS } from '@baton/hadoop'
import type { ServiceReport, SamplerOptions } from '@baton/hadoop'
import { sleep, type Clock } from '@baton/runtime'
import type { NameNodeFacts } from '../../core/facts/facts.ts'

/** The second sample comes early, because under load the first one nearly always finds a wait. */
const SECOND_SAMPLE_MS = 300
/** How long a patient caller waits for a verdict, and for the first answer of a silent NameNode. */
const VERDICT_MS_MAX = 25_000
const SILENCE_MS_MAX = 8_000
/** Sampling ends this long after the last question. A scrape by Prometheus is more frequent. */
const UNASKED_MS_MAX = 120_000

/**
 * True if `node` takes this user for a superuser, who alone may call `monitorHealth`. That call can
 * hang with the name disk, and the answer of another NameNode counts then.
 */
export function isSuperuserAt(node: NameNodeFacts, all: readonly NameNodeFacts[]): boolean {
  return node.health.kind !== 'withheld' && all.some(({ health }) => health.kind === 'answered')
}

export class RemoteStalls {
  readonly #sampler: NameNodeSampler
  readonly #clock: Clock
  readonly #closed = new AbortController()
  #asked = { atMs: -Infinity, isActive: false, isSuperuser: false }
  #first: Promise<void> | undefined
  #settled = Promise.resolve()

  constructor(options: SamplerOptions) {
    this.#sampler = new NameNodeSampler(options)
    this.#clock = options.runtime.clock
  }

  /** Returns what is known. With `isPatient`, it first waits until a suspicion is decided. */
  async ask(isActive: boolean, isPatient: boolean, isSuperuser: boolean): Promise<ServiceReport> {
    this.#asked = { atMs: this.#clock.now(), isActive, isSuperuser }
    if (this.#first === undefined) {
      this.#first = this.#sampler.observe({ isActive, isSuperuser, isThorough: true })
      this.#settled = new Promise(resolve => void this.#follow(resolve))
    }
    if (isPatient) await (isActive ? this.#settled : this.#first)
    return this.#sampler.report
  }

  /** Takes a thread dump, and says where the NameNode's handlers are. */
  locateHandlers(): Promise<string | undefined> {
    return this.#sampler.locateHandlers()
  }

  close(): void {
    this.#closed.abort()
    this.#sampler.close()
  }

  async #follow(onSettled: () => void): Promise<void> {
    const [sampler, clock, { signal }] = [this.#sampler, this.#clock, this.#closed]
    await this.#first
    const beganMs = clock.now()
    let firstReadMs: number | undefined
    let next = sleep(clock, SECOND_SAMPLE_MS, signal)
    for (let isSettled = false; clock.now() - this.#asked.atMs < UNASKED_MS_MAX;) {
      const [{ evidence, report }, nowMs] = [sampler, clock.now()]
      const isOver =
        nowMs - beganMs > (evidence.aliveAtMs === undefined ? SILENCE_MS_MAX : VERDICT_MS_MAX)
      // A slow first reading ends after `beganMs`, and the waits that it shows count too.
      firstReadMs ??= evidence.namespace?.[0]?.atMs
      const byMs = Math.max(beganMs, firstReadMs ?? beganMs)
      isSettled ||= isOver || report.stall !== null || !isSuspicious(evidence, { nowMs, byMs })
      if (isSettled) onSettled()
      await next
      if (signal.aborted) break
      next = sleep(clock, STALL_SAMPLE_MS, signal)
      const { isActive, isSuperuser } = this.#asked
      await sampler.observe({ isActive, isSuperuser, isThorough: !isSettled })
    }
    sampler.suspend()
    this.#first = undefined
    onSettled()
  }
}
