import { CoreRunner, sleep } from '@baton/runtime'
import type { Clock, Logger } from '@baton/runtime'
import type { EventListener, NameNodeIds } from '@baton/zkfc'
import {
  NotificationCore,
  type Notification,
  type NotificationEffect,
  type NotificationInput,
  type PolledStatus,
} from '../core/notification-core.ts'

export interface NotifierOptions {
  readonly runtime: { readonly clock: Clock; readonly logger: Logger }
  readonly nodes: NameNodeIds
  /** Resolves with the nameservice's status, or undefined if the poll failed. Never rejects. */
  readonly poll: () => Promise<PolledStatus | undefined>
  /** Resolves with undefined on success, or with the reason for the failure. Never rejects. */
  readonly send: (notification: Notification) => Promise<string | undefined>
}

const WAITING_MAX = 100
const PAUSES_MS = [2_000, 10_000, 60_000] as const

/** Sends notifications one at a time in the background. The controller never waits for them. */
export class Notifier {
  /** Register this listener with the controller. */
  readonly listener: EventListener = event => this.#step({ kind: 'event', event })
  readonly #options: NotifierOptions
  readonly #runner: CoreRunner<NotificationInput, NotificationEffect>
  #waiting: Notification[] = []
  #isSending = false
  #isClosed = false

  constructor(options: NotifierOptions) {
    this.#options = options
    this.#runner = new CoreRunner({
      core: new NotificationCore(options.nodes),
      clock: options.runtime.clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.#step({ kind: 'tick' }),
    })
  }

  /** Stops the notifier. Queued notifications are not sent. */
  close(): void {
    this.#isClosed = true
    this.#runner.close()
  }

  /**
   * Passes an input to the state machine that decides on notifications. Errors are caught, because
   * a bug in that state machine must not crash the failover controller.
   */
  #step(input: NotificationInput): void {
    if (this.#isClosed) return
    try {
      this.#runner.step(input)
    } catch (error) {
      this.close()
      const why = error instanceof Error ? (error.stack ?? error.message) : String(error)
      this.#options.runtime.logger.error(
        {},
        `notifications have stopped because of an internal error: ${why}`,
      )
    }
  }

  #carryOut(effect: NotificationEffect): void {
    if (effect.kind === 'poll') return void this.#poll()
    this.#waiting.push(effect.notification)
    if (this.#waiting.length > WAITING_MAX) this.#waiting.shift()
    if (!this.#isSending) void this.#sendAll()
  }

  async #poll(): Promise<void> {
    const status = await this.#options.poll()
    this.#step({ kind: 'polled', status })
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      await this.#sendOne(next)
    }
    this.#isSending = false
  }

  async #sendOne(notification: Notification): Promise<void> {
    const { runtime, send } = this.#options
    let why: string | undefined
    for (const pauseMs of [0, ...PAUSES_MS]) {
      if (pauseMs > 0) await sleep(runtime.clock, pauseMs)
      if (this.#isClosed) return
      why = await send(notification)
      if (why === undefined) return
    }
    runtime.logger.warn(
      { news: notification },
      `a notification could not be delivered: "${notification.text}": ${why}`,
    )
  }
}
