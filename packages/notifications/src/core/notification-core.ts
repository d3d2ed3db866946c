/**
 * Decides when to notify the operator: after a failover, when a NameNode stalls or cannot be made active, and
 * when the next failure would cause an outage. Each case is reported once. This state machine runs
 * in the failover controller's process, but has no influence on its decisions.
 */
import { describeStall } from '@baton/hadoop'
import { Effects, type Core } from '@baton/runtime'
import { FAILURE_ADVICE, ControllerStory, describeChange, stallIn } from '@baton/zkfc'
import type { ControllerEvent, NameNodeIds } from '@baton/zkfc'
import { withoutChatMarkup } from './chat-markup.ts'

/** The fields of `baton status --json` that decide about a notification. */
export interface PolledStatus {
  readonly nameservice: string
  readonly atMs: number
  readonly verdict: { readonly outcome: string; readonly text: string }
  /** The most severe finding comes first. */
  readonly findings: readonly PolledFinding[]
  readonly nameNodes: readonly { readonly id: string; readonly state: string | null }[]
}

interface PolledFinding extends Readonly<Record<'rule' | 'about' | 'remedy', string>> {
  readonly facts?: readonly Readonly<Record<'kind' | 'about' | 'text', string>>[]
}

export interface Notification {
  /** Stays the same when a notification is sent again, so the receiver can drop duplicates. */
  readonly id: string
  readonly kind: 'failover' | 'failoverFailed' | 'protectionLost' | 'stall'
  /** Wall time, ms since 1970. */
  readonly atMs: number
  readonly nameservice: string
  /** The id of the NameNode whose controller sends the notification. */
  readonly namenode: string
  /** The whole message as readable text. */
  readonly text: string
}

export type NotificationInput =
  | { readonly kind: 'event'; readonly event: ControllerEvent }
  | { readonly kind: 'tick' }
  /** The result of a status poll. `status` is undefined if the poll failed. */
  | { readonly kind: 'polled'; readonly status: PolledStatus | undefined }

export type NotificationEffect =
  | { readonly kind: 'send'; readonly notification: Notification }
  /** Requests a status poll. The result comes back as the input `polled`. */
  | { readonly kind: 'poll' }

/**
 * How long after its NameNode became active a controller first polls the cluster's status. The
 * delay gives the old active NameNode time to restart, so that it is not reported as down.
 */
const FIRST_POLL_MS = 60_000
const POLL_EVERY_MS = 60_000
/**
 * The delay before a second status poll. A problem may be transient, so the operator is notified
 * only if the second poll finds it too.
 */
const CONFIRM_POLL_MS = 15_000
/** Stalls often come in series, so each cause is reported at most once in this time. */
const SAME_STALL_MS = 600_000

export class NotificationCore implements Core<NotificationInput, NotificationEffect> {
  readonly #effects = new Effects<NotificationEffect>()
  readonly #story: ControllerStory
  #pollDueMs = Infinity
  #isFailing = false
  readonly #quietUntilMs = new Map<string, number>()
  /**
   * `#found` is the most severe problem that the last status poll found. `#sent` is the last
   * problem about which the operator was notified.
   */
  #found = ''
  #sent = ''

  constructor(nodes: NameNodeIds) {
    this.#story = new ControllerStory(nodes)
  }

  get wakeAt(): number {
    return this.#pollDueMs
  }

  step(input: NotificationInput, now: number): readonly NotificationEffect[] {
    const effects = this.#effects.begin()
    this.#onInput(input, now)
    return effects
  }

  #onInput(input: NotificationInput, now: number): void {
    switch (input.kind) {
      case 'event':
        return this.#onEvent(input.event, now)
      case 'tick':
        if (now < this.#pollDueMs) return
        this.#pollDueMs = now + POLL_EVERY_MS
        return this.#effects.emit({ kind: 'poll' })
      case 'polled':
        return this.#onPolled(input.status, now)
    }
  }

  #onEvent(event: ControllerEvent, now: number): void {
    const stall = stallIn(event)
    if (stall !== undefined) {
      if (stall.phase === 'ended' || now < (this.#quietUntilMs.get(stall.cause) ?? -Infinity))
        return
      this.#quietUntilMs.set(stall.cause, now + SAME_STALL_MS)
      return this.#send(
        'stall',
        event,
        `${event.namenodeId} has ${describeStall(stall)}. Do this: ${stall.advice}`,
      )
    }
    const change = this.#story.take(event)
    const { failure, role } = this.#story.view ?? {}
    // Only the controller of the active NameNode polls, so that a problem is reported once.
    if (role !== 'active') this.#pollDueMs = Infinity
    else if (this.#pollDueMs === Infinity) this.#pollDueMs = now + FIRST_POLL_MS
    const wasFailing = this.#isFailing
    this.#isFailing = failure !== undefined
    if (change !== undefined) return this.#send('failover', event, describeChange(change))
    if (failure === undefined || wasFailing) return
    const output =
      failure.output && ". The output of the fencing methods is in that controller's log"
    const text = `${event.namenodeId} cannot take over, and its controller keeps trying: ${failure.reason}${output}. Do this: ${FAILURE_ADVICE[failure.kind]}`
    this.#send('failoverFailed', event, text)
  }

  #onPolled(status: PolledStatus | undefined, now: number): void {
    if (status === undefined || status.verdict.outcome === 'cannotTell') return
    const { verdict, findings, nameservice, atMs, nameNodes } = status
    const [worst] = findings
    const found = verdict.outcome === 'ready' ? '' : `${worst?.rule} ${worst?.about}`
    const isSure = found === this.#found
    this.#found = found
    if (found === '') this.#sent = ''
    if (found === this.#sent) return
    if (!isSure) {
      this.#pollDueMs = Math.min(this.#pollDueMs, now + CONFIRM_POLL_MS)
      return
    }
    this.#sent = found
    const namenodeId = nameNodes.find(({ state }) => state === 'active')?.id ?? ''
    // A script may print a password, and a notification leaves the cluster.
    const facts = (worst?.facts ?? [])
      .filter(({ kind }) => kind !== 'output')
      .map(({ about, text }) => `. ${about}: ${text}`)
      .join('')
    const remedy = worst === undefined ? '' : `. Do this: ${worst.remedy}`
    const origin = { at: atMs, nameserviceId: nameservice, namenodeId }
    this.#send('protectionLost', origin, verdict.text + facts + remedy)
  }

  #send(
    kind: Notification['kind'],
    { at, nameserviceId, namenodeId }: Pick<ControllerEvent, 'at' | 'nameserviceId' | 'namenodeId'>,
    text: string,
  ): void {
    const id = `${nameserviceId}-${namenodeId}-${kind}-${at}`
    const whose = { nameservice: nameserviceId, namenode: namenodeId }
    const notification = {
      id,
      kind,
      atMs: at,
      ...whose,
      text: withoutChatMarkup(`${nameserviceId}: ${text}`),
    }
    this.#effects.emit({ kind: 'send', notification })
  }
}
