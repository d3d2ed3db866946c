import { beatWithin, minOf } from '@baton/runtime'
import type { StepContext } from '../step-context.ts'
import type { Purpose, Surveyed, Wanted } from './facts.ts'

/** Requests surveys when they are due. */
export class Surveys {
  /** `dueMs` is Infinity while the survey runs. */
  readonly #planned = new Map<Purpose, { readonly wanted: Wanted; dueMs: number }>()
  readonly #context: StepContext

  constructor(context: StepContext) {
    this.#context = context
  }

  get deadline(): number {
    return minOf([...this.#planned.values()].map(({ dueMs }) => dueMs))
  }

  /** Plans a survey, unless that purpose has one already. */
  ask(purpose: Purpose, wanted: Wanted, afterMs = 0): void {
    if (this.#planned.has(purpose)) return
    this.#planned.set(purpose, { wanted, dueMs: beatWithin(this.#context.now, afterMs) })
  }

  /** Starts the planned survey of that purpose now, unless it runs already. */
  hurry(purpose: Purpose): void {
    const plan = this.#planned.get(purpose)
    if (plan !== undefined && plan.dueMs < Infinity) plan.dueMs = this.#context.now
  }

  onSurveyed({ purpose }: Surveyed): void {
    this.#planned.delete(purpose)
  }

  /** Is called after every input. */
  advance(): void {
    for (const [purpose, plan] of this.#planned) {
      if (plan.dueMs > this.#context.now) continue
      plan.dueMs = Infinity
      this.#context.emit({ kind: 'survey', purpose, wanted: plan.wanted })
    }
  }
}
