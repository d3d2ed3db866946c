import type { FailoverStep, NodeName } from '../events.ts'
import type { StepContext } from '../step-context.ts'
import type { AttemptResult } from '../session/session-user.ts'

/** Collects the steps of a failover for the event `failoverEnded`. It decides nothing. */
export class FailoverRecord {
  #from: NodeName | undefined
  #steps: FailoverStep[] = []
  readonly #context: StepContext

  constructor(context: StepContext) {
    this.#context = context
  }

  /** Records the first NameNode that is fenced as the previous active NameNode. */
  setOldActive(name: NodeName): void {
    this.#from ??= name
  }

  add(name: FailoverStep['name'], durationMs: number): void {
    this.#steps.push({ name, durationMs })
  }

  clear(): void {
    this.#from = undefined
    this.#steps = []
  }

  /** Reports the failover, unless it has taken no step, and clears the record. */
  report({ isActive, text, failure }: AttemptResult): void {
    const steps = this.#steps
    const from = this.#from === undefined ? {} : { from: this.#from }
    this.clear()
    if (steps.length === 0) return
    const cause = inOneLine(text)
    this.#context.event({
      kind: 'failoverEnded',
      ok: isActive,
      steps,
      cause,
      ...from,
      ...(failure && { failure }),
    })
  }
}

function inOneLine(text: string): string {
  const [first = '', second] = text.split('\n')
  return second === undefined ? first : `${first}: ${second}`
}
