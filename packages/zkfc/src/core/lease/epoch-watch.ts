import type { StepContext } from '../step-context.ts'
import { hasMajority, isUnchangedAtMajority, newerEpochAtMajority } from './lease-epochs.ts'
import type { Epochs } from './lease-epochs.ts'
import type { LeaseInput } from './lease-messages.ts'

/** The promised epochs of the JournalNodes, and the time at which they were requested. */
export interface DatedEpochs {
  readonly epochs: Epochs
  readonly askedMs: number
}

interface EpochWatchState {
  /** The latest lease probes with their answers so far, the oldest first. */
  probes: (DatedEpochs & { readonly id: number })[]
  /**
   * The epochs from a time when no other controller was taking over. `askedMs` is the last time at
   * which a majority had them. Null before the first answers.
   */
  baseline: DatedEpochs | null
}

/** Probes the promised epochs of the JournalNodes, and compares them with a baseline. */
export class EpochWatch {
  private readonly state: EpochWatchState = { probes: [], baseline: null }
  readonly #unanswered: Epochs
  readonly #context: StepContext

  constructor(journalNodeCount: number, context: StepContext) {
    this.#unanswered = new Array<null>(journalNodeCount).fill(null)
    this.#context = context
  }

  /** Starts again. Epochs from a lease file count only if the number of JournalNodes is the same. */
  reset(stored?: Epochs): void {
    const epochs = stored?.length === this.#unanswered.length ? stored : this.#unanswered
    this.state.baseline = stored === undefined ? null : { epochs, askedMs: -Infinity }
    this.dropProbes()
  }

  dropProbes(): void {
    this.state.probes = []
  }

  get baseline(): DatedEpochs | null {
    return this.state.baseline
  }

  get probedMs(): number {
    return this.state.probes.at(-1)?.askedMs ?? -Infinity
  }

  /** The newest probe that a majority has answered. */
  get newest(): DatedEpochs | undefined {
    return this.state.probes.findLast(({ epochs }) => hasMajority(epochs))
  }

  /** Sends a probe, and forgets those from before `oldestMs`. */
  probe(oldestMs: number): void {
    const probe = { id: this.#context.nextId(), askedMs: this.#context.now }
    const kept = this.state.probes.filter(({ askedMs }) => askedMs >= oldestMs)
    this.state.probes = [...kept, { ...probe, epochs: this.#unanswered }]
    this.#context.emit({ kind: 'askEpochs', id: probe.id })
  }

  /** Returns when the probe was sent, if a majority has now answered it with unchanged epochs. */
  onAnswered(input: Extract<LeaseInput, { kind: 'epochAnswered' }>): number | undefined {
    const s = this.state
    const at = s.probes.findIndex(({ id }) => id === input.id)
    const probe = s.probes[at]
    if (probe === undefined) return undefined
    const epochs = probe.epochs.with(input.journalNode, input.epoch)
    s.probes[at] = { ...probe, epochs }
    if (s.baseline === null || !isUnchangedAtMajority(s.baseline.epochs, epochs)) return undefined
    s.baseline = { ...s.baseline, askedMs: Math.max(s.baseline.askedMs, probe.askedMs) }
    return probe.askedMs
  }

  /** The baseline that the newest probe would give, if that differs from the present one. */
  get changed(): DatedEpochs | undefined {
    const { newest, baseline } = this
    if (newest === undefined || newest.askedMs < (baseline?.askedMs ?? -Infinity)) return undefined
    const epochs = newest.epochs.map((epoch, at) => epoch ?? baseline?.epochs[at] ?? null)
    const isSame = epochs.every((epoch, at) => epoch === baseline?.epochs[at])
    return isSame ? undefined : { epochs, askedMs: newest.askedMs }
  }

  adopt(baseline: DatedEpochs): void {
    this.state.baseline = baseline
  }

  /** An epoch above the whole baseline that a majority has promised. */
  get newerEpoch(): number | undefined {
    return this.findEpochAbove(this.baseline?.epochs)
  }

  /** Returns an epoch above all of `earlier` that a majority has promised. */
  findEpochAbove(earlier: Epochs | undefined): number | undefined {
    const { newest } = this
    if (newest === undefined || earlier?.length !== newest.epochs.length) return undefined
    return hasMajority(earlier) ? newerEpochAtMajority(earlier, newest.epochs) : undefined
  }
}
