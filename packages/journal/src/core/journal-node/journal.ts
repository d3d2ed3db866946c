/**
 * One journal: the edit log of one nameservice on one JournalNode (Java `Journal`).
 *
 * A writer needs an epoch that a majority of JournalNodes has promised, after which they reject
 * older writers. Every later writer therefore finds each edit that a majority acknowledged. Before
 * it writes, it recovers the last segment with Paxos: `prepareRecovery` collects the state of each
 * copy, and `acceptRecovery` makes a majority store the same one.
 *
 * Calls are carried out one after the other. Each is a list of storage operations and decisions
 * (`journal-plan.ts`); it is answered when all of them are done.
 */
import { assert, Fifo } from '@baton/runtime'
import type { Core } from '@baton/runtime'
import { JournalContext } from './journal-context.ts'
import { JournalError } from './journal-error.ts'
import type {
  JournalCall,
  JournalEffect,
  JournalInput,
  StorageOperation,
  StorageOutcome,
  StoredJournal,
} from './inputs-and-effects.ts'
import { MAINTENANCE_CALLS } from './journal-maintenance.ts'
import { onOutcome } from './journal-outcomes.ts'
import { DONE } from './journal-plan.ts'
import type { Calls, Decision, Method, Plan, RequestOf, Step } from './journal-plan.ts'
import { finishHalfDone, RECOVERY_CALLS } from './journal-recovery.ts'
import { toJournalState } from './journal-state.ts'
import type { JournalState } from './journal-state.ts'
import { WRITING_CALLS } from './journal-writing.ts'

const CALLS: Calls = { ...WRITING_CALLS, ...RECOVERY_CALLS, ...MAINTENANCE_CALLS }

type Waiting = Extract<JournalInput, { kind: 'call' }>

interface Running {
  readonly ticket: number
  /** The epoch of the writer that made the call, or undefined if the request carries no epoch. */
  readonly epoch: number | undefined
  /** The remaining steps of the call. The next one is the last, because `pop` is cheaper than `shift`. */
  readonly steps: Step[]
  operation: StorageOperation | undefined
}

const WAITING_MAX = 1_000

export class Journal implements Core<JournalInput, JournalEffect> {
  /**
   * The time at which the state machine wants to be woken up. A journal has no timeouts, so that
   * time never comes.
   */
  readonly wakeAt = Number.POSITIVE_INFINITY
  readonly #context: JournalContext
  #running: Running | undefined
  readonly #waiting = new Fifo<Waiting>()

  constructor(id: string, directory: string, stored: StoredJournal) {
    this.#context = new JournalContext(id, directory, toJournalState(stored))
  }

  get id(): string {
    return this.#context.id
  }

  get state(): Readonly<JournalState> {
    return this.#context.state
  }

  step(input: JournalInput): readonly JournalEffect[] {
    const effects = this.#context.effects.begin()
    if (input.kind === 'waits') this.#context.state.waitsFor = input.why
    else if (input.kind === 'reopened') this.#onReopened(input)
    else if (input.kind === 'call') this.#onCall(input)
    else this.#onOutcome(input.outcome)
    this.#startNext()
    return effects
  }

  #onReopened({ proposed, overwritten }: Extract<JournalInput, { kind: 'reopened' }>): void {
    this.#context.state.proposed = proposed
    this.#context.state.overwritten = overwritten
  }

  #onCall(input: Waiting): void {
    const { effects } = this.#context
    if (this.#waiting.length >= WAITING_MAX) {
      const error = this.#context.error(
        'io',
        `${WAITING_MAX} calls are already queued for this journal`,
      )
      return effects.emit({ kind: 'refuse', ticket: input.ticket, error })
    }
    this.#waiting.push(input)
    if (this.#running?.operation?.kind !== 'fetchSegment') return
    const why = this.#whyNotFetch(this.#running)
    if (why !== undefined) effects.emit({ kind: 'abortFetch', why })
  }

  /**
   * Decides whether the running call must give up downloading a segment for its recovery. That is
   * the case if a call from a writer with a newer epoch is waiting. Returns the reason as text, or
   * undefined if the download may go on.
   */
  #whyNotFetch({ epoch = Infinity }: Running): string | undefined {
    const isNewer = ({ call }: Waiting): boolean =>
      (epochOf(call) ?? 0) > epoch && !this.#isForeign(call)
    const newer = this.#waiting.find(isNewer)
    return newer === undefined ? undefined : `a writer of epoch ${epochOf(newer.call)} came`
  }

  /**
   * True for a `newEpoch` call from a NameNode of another namespace. Such a call will be refused,
   * so it must not abort the download of a running recovery.
   */
  #isForeign({ method, request }: JournalCall): boolean {
    if (method !== 'newEpoch') return false
    const { namespceID, clusterID } = request.nsInfo.storageInfo
    const { info } = this.state
    return namespceID !== info?.namespceID || clusterID !== info.clusterID
  }

  #startNext(): void {
    while (this.#running === undefined) {
      const next = this.#waiting.shift()
      if (next === undefined) return
      const { ticket, call, client } = next
      this.#context.client = client
      // If a disk error kept an accepted recovery from installing its segment, install that segment
      // before the call changes anything else.
      const steps = [(j: JournalContext) => planCall(j, call), finishHalfDone]
      this.#running = { ticket, epoch: epochOf(call), steps, operation: undefined }
      this.#proceed(this.#running)
    }
  }

  #onOutcome(outcome: StorageOutcome): void {
    const running = this.#running
    const operation = running?.operation
    assert(
      running !== undefined && operation !== undefined,
      'a storage operation must be running when an outcome arrives',
    )
    running.operation = undefined
    running.steps.push(j => onOutcome(j, operation, outcome))
    this.#proceed(running)
  }

  /** Runs the steps of a call until the call must wait for a storage operation or is finished. */
  #proceed(running: Running): void {
    const { ticket, steps } = running
    const { effects } = this.#context
    const step = this.#nextStep(steps)
    if (step.kind === 'answer' || step.kind === 'refuse') {
      this.#running = undefined
      if (step.kind === 'refuse') effects.emit({ kind: 'refuse', ticket, error: step.error })
      else effects.emit({ kind: 'answer', ticket, response: step.response })
      return
    }
    running.operation = step
    const message = step.kind === 'fetchSegment' ? this.#whyNotFetch(running) : undefined
    if (message !== undefined) return this.#onOutcome({ kind: 'failed', error: 'io', message })
    effects.emit({ kind: 'storage', operation: step })
  }

  #nextStep(steps: Step[]): Exclude<Step, Decision> {
    for (;;) {
      const step = steps.pop() ?? DONE
      if (typeof step !== 'function') return step
      try {
        const plan = step(this.#context) ?? []
        for (let at = plan.length - 1; at >= 0; at--) steps.push(plan[at] as Step)
      } catch (error) {
        if (!(error instanceof JournalError)) throw error
        return { kind: 'refuse', error }
      }
    }
  }
}

function planCall<M extends Method>(
  j: JournalContext,
  { method, request }: { readonly method: M; readonly request: RequestOf<M> },
): Plan {
  return CALLS[method](j, request)
}

function epochOf({ method, request }: JournalCall): number | undefined {
  if (method === 'newEpoch') return request.epoch
  return 'reqInfo' in request ? request.reqInfo.epoch : undefined
}
