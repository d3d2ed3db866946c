import { isSameAddress } from '../session/active-breadcrumb.ts'
import type { BreadcrumbReader } from '../events.ts'
import type { Called, NodeRef } from '../inputs-and-effects.ts'
import type { FailoverSettings } from '../settings.ts'
import { StateInquiry } from './state-inquiry.ts'
import type { StateAnswer } from './state-inquiry.ts'
import type { StepContext } from '../step-context.ts'

/** A breadcrumb that names several NameNodes, and the controllers that would misread it. */
export interface SharedBreadcrumb {
  readonly names: readonly string[]
  readonly readers: readonly BreadcrumbReader[]
}

const ASK_EVERY_MS = 60_000

/**
 * Warns about controllers that would misread a breadcrumb with several NameNodes. Hadoop's
 * controller sees only the first NameNode and would not fence the others. While such a breadcrumb
 * exists, this class polls the other controllers and reports each one that is Hadoop's or does not
 * answer.
 */
export class BreadcrumbReaders {
  private readonly state: {
    names: readonly NodeRef[]
    found: readonly BreadcrumbReader[]
    askAtMs: number
  } = { names: [], found: [], askAtMs: Infinity }
  private readonly inquiry: StateInquiry
  readonly #settings: FailoverSettings
  readonly #context: StepContext

  constructor(settings: FailoverSettings, context: StepContext) {
    this.#settings = settings
    this.#context = context
    this.inquiry = new StateInquiry(settings, context, 'askController')
  }

  /**
   * Called when the breadcrumb was written. `names` are the NameNodes that it names. If the list is
   * empty, this class stops polling the other controllers.
   */
  onWritten(names: readonly NodeRef[]): void {
    const s = this.state
    const isSame = names.every((node, at) => {
      const before = s.names[at]
      return before !== undefined && isSameAddress(node, before)
    })
    if (isSame && names.length === s.names.length) return
    s.names = names
    s.found = []
    s.askAtMs = names.length > 1 ? this.#context.now : Infinity
    this.inquiry.cancel()
    this.onTick()
  }

  /** Undefined unless the breadcrumb names several NameNodes. */
  get sharedBreadcrumb(): SharedBreadcrumb | undefined {
    const { names, found: readers } = this.state
    return names.length > 1 ? { names: names.map(node => node.namenodeId), readers } : undefined
  }

  get deadline(): number {
    return this.state.askAtMs
  }

  onTick(): void {
    if (this.#context.now < this.state.askAtMs) return
    this.state.askAtMs = this.#context.now + ASK_EVERY_MS
    if (!this.inquiry.isUnderWay) this.inquiry.ask(this.#settings.others)
  }

  onCalled(input: Called): void {
    const s = this.state
    const answers = this.inquiry.onCalled(input)
    if (answers === undefined) return
    const before = JSON.stringify(s.found)
    s.found = answers.flatMap(answer => this.#toReaders(answer))
    if (s.found.length === 0 || JSON.stringify(s.found) === before) return
    const names = s.names.map(({ namenodeId }) => namenodeId)
    this.#context.event({ kind: 'breadcrumbMisread', names, readers: s.found })
  }

  #toReaders({ node, outcome }: StateAnswer): readonly BreadcrumbReader[] {
    if (outcome.ok) return []
    const [, ...unfenced] = this.state.names
    const misses = unfenced
      .filter(other => !isSameAddress(other, node))
      .map(other => other.namenodeId)
    return [{ namenodeId: node.namenodeId, isForeign: outcome.how === 'remote', misses }]
  }
}
