import type { StepContext } from '../step-context.ts'

/**
 * Remembers why the coordination service refuses the controller, which keeps trying. Each reason is
 * reported once, because the controller meets it every second.
 */
export class ZkRefusal {
  readonly #context: StepContext
  #text: string | undefined

  constructor(context: StepContext) {
    this.#context = context
  }

  get text(): string | undefined {
    return this.#text
  }

  onRefused(reason: string): void {
    const text = `the controller cannot take part in the election, and keeps trying: ${reason}`
    if (text === this.#text) return
    this.#text = text
    this.#context.emit({ kind: 'warn', text })
    this.#context.event({ kind: 'decision', text })
  }

  clear(): void {
    this.#text = undefined
  }
}
