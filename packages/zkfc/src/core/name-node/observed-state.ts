import type { ServiceState } from '@baton/hadoop'
import type { CallOutcome } from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'

/*
 * What the controller knows about the HA state of its NameNode. Every answer that shows this state
 * arrives here, dated by the time at which it was requested.
 *
 * One rule says when an answer is outdated: it was requested before the controller last stalled, or
 * before the newest observation or transition. Such an answer is ignored.
 */
interface Observation {
  value: 'active' | 'inactive' | 'unknown'
  /** When `value` was requested. Infinity while a transitionToActive is pending. */
  askedMs: number
  /** Since when every observation has shown an active NameNode. */
  activeSinceMs: number
  /** When the newest answer that showed an inactive NameNode was requested, even an outdated one. */
  wasInactiveMs: number
  /** When the last transitionToActive ended. Infinity while one is pending. */
  activatedMs: number
  /** True if a transitionToActive went unanswered, so that the NameNode may still carry it out. */
  mayActLate: boolean
  /** The pending query of `refresh`. */
  query: { readonly id: number; readonly askedMs: number } | null
}

/** A NameNode takes its calls in order, so one that answers this much later has no earlier call left. */
const LATE_ACTIVATION_MS_MAX = 60_000

export class ObservedState {
  private readonly state: Observation = {
    value: 'unknown',
    askedMs: -Infinity,
    activeSinceMs: -Infinity,
    wasInactiveMs: -Infinity,
    activatedMs: -Infinity,
    mayActLate: false,
    query: null,
  }
  readonly #context: StepContext

  constructor(context: StepContext) {
    this.#context = context
  }

  /** True if the NameNode was seen active, and the controller has not stalled since. */
  get isActive(): boolean {
    return this.state.value === 'active' && this.#context.isCurrent(this.state.activeSinceMs)
  }

  /** Since when the NameNode is known to have been active without a break, or Infinity. */
  get activeSinceMs(): number {
    return this.isActive ? this.state.activeSinceMs : Infinity
  }

  /** True if the NameNode was seen inactive after the last transitionToActive had ended. */
  get isInactive(): boolean {
    return this.state.value === 'inactive'
  }

  /** True if the NameNode is inactive, and no call of ours can still activate it. */
  get staysInactive(): boolean {
    return this.isInactive && !this.state.mayActLate
  }

  /** True if the NameNode was still inactive long after an unanswered transitionToActive. */
  get hasDroppedActivation(): boolean {
    return this.isInactive && this.state.askedMs >= this.state.activatedMs + LATE_ACTIVATION_MS_MAX
  }

  /** True if a transitionToActive is pending or went unanswered. */
  get isActivating(): boolean {
    return this.state.activatedMs === Infinity || this.state.mayActLate
  }

  /** True if the controller has stalled since the newest observation. */
  get isOutdated(): boolean {
    return !this.#context.isCurrent(this.state.askedMs)
  }

  get askedMs(): number {
    return this.state.askedMs
  }

  /** True if the NameNode has been inactive at some moment since `ms`, whatever it is now. */
  wasInactiveSince(ms: number): boolean {
    return this.state.wasInactiveMs >= ms
  }

  get mayActLate(): boolean {
    return this.state.mayActLate
  }

  get activatedMs(): number {
    return this.state.activatedMs
  }

  onAnswer(state: ServiceState, askedMs: number): void {
    const s = this.state
    if (state !== 'active') s.wasInactiveMs = Math.max(s.wasInactiveMs, askedMs)
    if (askedMs < s.askedMs || !this.#context.isCurrent(askedMs)) return
    if (state !== 'active') return this.#set('inactive', askedMs)
    if (s.mayActLate) s.activatedMs = askedMs
    s.mayActLate = false
    this.#set('active', askedMs)
  }

  onActivationSent(): void {
    this.#set('unknown', Infinity)
    this.state.activatedMs = Infinity
  }

  onActivationEnded(outcome: CallOutcome, sentMs: number): void {
    const s = this.state
    const { now } = this.#context
    s.activatedMs = now
    if (outcome.ok || outcome.how === 'noAnswer') s.mayActLate = !outcome.ok
    this.#set(outcome.ok && this.#context.isCurrent(sentMs) ? 'active' : 'unknown', now)
  }

  /** Called when the NameNode has confirmed transitionToStandby. */
  onSteppedDown(): void {
    this.#set('inactive', this.#context.now)
  }

  /** Called when a process of the NameNode has exited. */
  forget(): void {
    this.state.value = 'unknown'
  }

  #set(value: Observation['value'], askedMs: number): void {
    if (value === 'active' && !this.isActive) this.state.activeSinceMs = askedMs
    this.state.value = value
    this.state.askedMs = askedMs
  }

  /**
   * Queries the state now, beside the health checks and the queue of calls, which may be blocked.
   * The query has no timeout, so the answer arrives as soon as the NameNode serves requests again.
   */
  refresh(): void {
    const { query } = this.state
    if (query !== null && this.#context.isCurrent(query.askedMs)) return
    const id = this.#context.nextId()
    this.state.query = { id, askedMs: this.#context.now }
    this.#context.emit({ kind: 'call', call: 'getServiceStatus', id, limitMs: 0 })
  }

  /** If `id` is that of the pending query, ends the query and returns when it was sent. */
  endQuery(id: number): number | undefined {
    const { query } = this.state
    if (query?.id !== id) return undefined
    this.state.query = null
    return query.askedMs
  }
}
