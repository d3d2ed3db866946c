import { CoreRunner } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { nodeName } from '../core/session/active-breadcrumb.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'
import type { Return } from '../core/name-node/contacts.ts'
import type { EventSender } from '../history/event-sender.ts'
import type { FenceTarget } from '../core/fencing/fence-results.ts'
import type { ReloadedFencers } from './reloaded-fencers.ts'
import { Rehearsals } from '../core/fencing/rehearsals.ts'
import type {
  NodeRehearsal,
  FencingProof,
  RehearsalEffect,
  RehearsalInput,
} from '../core/fencing/rehearsals.ts'

export interface RehearserOptions {
  readonly runtime: Pick<Runtime, 'clock'>
  /** The time between dry runs of the fencing methods. With 0, they run only once, at startup. */
  readonly rehearsalIntervalMs: number
  /** The NameNodes that this controller may have to fence. */
  readonly others: readonly NodeRef[]
  readonly fencers: Pick<ReloadedFencers, 'get' | 'refresh'>
  readonly events: Pick<EventSender, 'send'>
}

/** Periodically tests every fencing method against every other NameNode, without harming it. */
export class Rehearser {
  readonly #options: RehearserOptions
  readonly #resolveTarget: (node: NodeRef) => Promise<FenceTarget>
  readonly #core: Rehearsals
  readonly #runner: CoreRunner<RehearsalInput, RehearsalEffect>
  #abort = new AbortController()

  constructor(options: RehearserOptions, resolveTarget: (node: NodeRef) => Promise<FenceTarget>) {
    this.#resolveTarget = resolveTarget
    this.#options = options
    this.#core = new Rehearsals(options.rehearsalIntervalMs)
    this.#runner = new CoreRunner({
      core: this.#core,
      clock: options.runtime.clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.#runner.step({ kind: 'tick' }),
    })
  }

  /**
   * Starts the periodic dry runs of the fencing methods. The random variation of their interval is
   * seeded from the clock. It does not use the shared `Random`, so that dry runs do not change the
   * sequence of random numbers that the rest of the controller gets.
   */
  start(): void {
    this.#runner.step({ kind: 'begin', jitterSeed: this.#options.runtime.clock.wallTime() })
  }

  stop(): void {
    this.#runner.close()
    this.#abort.abort()
  }

  onFence(kind: 'fenceBegan' | 'fenceEnded'): void {
    this.#runner.step({ kind })
  }

  onMethodsChanged(): void {
    this.#runner.step({ kind: 'methodsChanged' })
  }

  onReturned(back: Return): void {
    this.#runner.step({ kind: 'returned', ...back })
  }

  proofs(): readonly FencingProof[] {
    const { clock } = this.#options.runtime
    const now = clock.now()
    const wall = (atMs: number): number => Math.round(clock.wallTime() - (now - atMs))
    return this.#core.proofs(now).map(({ atMs, sinceMs, workedAtMs, ...proof }) => ({
      ...proof,
      atMs: wall(atMs),
      sinceMs: wall(sinceMs),
      workedAtMs: workedAtMs === undefined ? null : wall(workedAtMs),
    }))
  }

  #carryOut(effect: RehearsalEffect): void {
    switch (effect.kind) {
      case 'rehearse':
        return void this.#rehearse()
      case 'callOff':
        return this.#abort.abort()
      case 'tell':
        return this.#tell(effect.found)
    }
  }

  async #rehearse(): Promise<void> {
    const { others, fencers } = this.#options
    this.#abort = new AbortController()
    const { signal } = this.#abort
    await fencers.refresh()
    const found = await Promise.all(
      others.map(async (node): Promise<readonly NodeRehearsal[]> => {
        const target = await this.#resolveTarget(node)
        const said = (await fencers.get(node.namenodeId)?.rehearse(target, signal)) ?? []
        return said.map(one => ({ namenodeId: node.namenodeId, ...one }))
      }),
    )
    this.#runner.step({ kind: 'rehearsed', found: found.flat() })
  }

  #tell({ namenodeId, method, outcome, text, textWithOutput }: NodeRehearsal): void {
    const node = this.#options.others.find(other => other.namenodeId === namenodeId)
    if (node === undefined) return
    const target = nodeName(node)
    const causes = { cause: text, ...(textWithOutput && { causeWithOutput: textWithOutput }) }
    this.#options.events.send({ kind: 'fencingRehearsed', target, method, outcome, ...causes })
  }
}
