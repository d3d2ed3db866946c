import type { Called, CallOutcome, NodeRef } from '../inputs-and-effects.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'

export interface StateAnswer {
  readonly node: NodeRef
  readonly outcome: CallOutcome
}

/**
 * Sends one query to several hosts in parallel. It asks either the other NameNodes for their HA
 * state, or their controllers whether they are Baton's or Hadoop's. The queries change nothing.
 * They are needed after an operator has activated a NameNode by hand, because then only the
 * NameNodes know which of them is active.
 */
export class StateInquiry {
  private readonly state: { asked: ReadonlyMap<number, NodeRef>; answers: readonly StateAnswer[] } =
    {
      asked: new Map(),
      answers: [],
    }
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #kind: 'askState' | 'askController'

  constructor(
    settings: FailoverSettings,
    context: StepContext,
    kind: 'askState' | 'askController' = 'askState',
  ) {
    this.#settings = settings
    this.#context = context
    this.#kind = kind
  }

  get isUnderWay(): boolean {
    return this.state.asked.size > 0
  }

  /** Starts a new round of queries. Replies to an earlier round are ignored. */
  ask(nodes: readonly NodeRef[]): void {
    this.state.asked = new Map(nodes.map(node => [this.#context.nextId(), node] as const))
    this.state.answers = []
    const limitMs = this.#settings.gracefulFenceTimeoutMs
    for (const [id, node] of this.state.asked) {
      this.#context.emit({ kind: this.#kind, id, node, limitMs })
    }
  }

  cancel(): void {
    this.state.asked = new Map()
  }

  /** Records an answer. Returns all answers once the last one has arrived. Ignores other results. */
  onCalled({ id, outcome }: Called): readonly StateAnswer[] | undefined {
    const s = this.state
    const node = s.asked.get(id)
    if (node === undefined) return undefined
    s.answers = [...s.answers, { node, outcome }]
    s.asked = new Map([...s.asked].filter(([other]) => other !== id))
    return s.asked.size === 0 ? s.answers : undefined
  }
}

export function saysActive({ outcome }: StateAnswer): boolean {
  return outcome.ok && outcome.state === 'active'
}

/** True if the NameNode reports active, or accepted the query and did not answer it. */
export function seemsActive({ outcome }: StateAnswer): boolean {
  return outcome.ok ? outcome.state === 'active' : outcome.how === 'noAnswer'
}

/** True if the NameNode answered that it is not active. A failed query proves nothing. */
export function reportsInactive({ outcome }: StateAnswer): boolean {
  return outcome.ok && outcome.state !== 'active'
}
