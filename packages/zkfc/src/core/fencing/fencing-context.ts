import { assert, Effects } from '@baton/runtime'
import type { NodeRef } from '../inputs-and-effects.ts'
import { EVIDENCE_VALID_MS } from '../lease/lease-as-fence.ts'
import type { Answered, Answers, FencingEffect, Request } from './fencing-messages.ts'

/** The usual pause between an answer and the next request of its kind. */
export const POLL_MS = 400

interface Sent {
  /** The time at which the request was sent or answered. */
  readonly atMs: number
  readonly isPending: boolean
  /** The time from which the last answer of this kind is no longer current. */
  readonly staleMs?: number
}

interface RequestsState {
  node: NodeRef | undefined
  /** The last request of each kind. */
  sent: { [R in Request]?: Sent }
  answers: { -readonly [R in Request]?: Answers[R] }
}

/**
 * Holds what the components of the fencing sequence share: the time, the effects, and the requests
 * of the current attempt with their last answers. At most one request of each kind is pending, so a
 * busy peer is awaited and not asked twice.
 */
export class FencingContext {
  now = 0
  wakeAt = Infinity
  private readonly state: RequestsState = { node: undefined, sent: {}, answers: {} }
  readonly #effects = new Effects<FencingEffect>()

  /** Starts handling one input, and returns the list that collects its effects. */
  begin(now: number): readonly FencingEffect[] {
    this.now = now
    this.wakeAt = Infinity
    return this.#effects.begin()
  }

  emit(effect: FencingEffect): void {
    this.#effects.emit(effect)
  }

  /** Returns true if this time has come. Otherwise the sequence gets a tick at that time. */
  isDue(atMs: number): boolean {
    if (this.now < atMs) this.wakeAt = Math.min(this.wakeAt, atMs)
    return this.now >= atMs
  }

  /** The NameNode to fence. */
  get node(): NodeRef {
    assert(this.state.node !== undefined, 'fencing must begin with a request to step down')
    return this.state.node
  }

  get answers(): Partial<Answers> {
    return this.state.answers
  }

  isPending(request: Request): boolean {
    return this.state.sent[request]?.isPending === true
  }

  wasSent(request: Request): boolean {
    return this.state.sent[request] !== undefined
  }

  /**
   * True until the next answer to a polled request is overdue. It may take as long as the last one,
   * because two slow peers would otherwise never have current answers at the same time.
   */
  isCurrent(request: Request): boolean {
    return this.now < (this.state.sent[request]?.staleMs ?? -Infinity)
  }

  /** Sends a request, unless the last one of its kind is pending or has ended within `pauseMs`. */
  poll(request: Request, pauseMs = POLL_MS): void {
    const last = this.state.sent[request]
    if (last !== undefined && (last.isPending || !this.isDue(last.atMs + pauseMs))) return
    this.state.sent[request] = { ...last, atMs: this.now, isPending: true }
    this.emit({ kind: 'send', request, node: this.node })
  }

  sendOnce(request: Request): void {
    this.poll(request, Infinity)
  }

  /** Stores an answer, and returns how long it took. */
  onAnswered({ request, answer }: Answered): number {
    const sent = this.state.sent[request]
    assert(sent?.isPending === true, `the request ${request} must be pending when it is answered`)
    const tookMs = this.now - sent.atMs
    const staleMs = this.now + tookMs + EVIDENCE_VALID_MS
    this.state.sent[request] = { atMs: this.now, isPending: false, staleMs }
    Object.assign(this.state.answers, { [request]: answer })
    return tookMs
  }

  /** Cancels a request, and drops its last answer. */
  forget(request: Request): void {
    if (this.isPending(request)) this.emit({ kind: 'cancel', request })
    delete this.state.sent[request]
    delete this.state.answers[request]
  }

  /** Forgets all requests. Later ones concern `node`. */
  reset(node?: NodeRef): void {
    for (const request of Object.keys(this.state.sent)) this.forget(request as Request)
    this.state.node = node
    this.wakeAt = Infinity
  }
}
