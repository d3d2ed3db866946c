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
/** Notifications are rare, so the report of a loss cannot wait for the next one to end it. */
const LOSS_SHOWN_MS = 24 * 3_600_000

/** Sends notifications one at a time in the background. The controller never waits for them. */
export class Notifier {
  /** Register this listener with the controller. */
  readonly listener: EventListener = event => this.#step({ kind: 'event', event })
  readonly #options: NotifierOptions
  readonly #runner: CoreRunner<NotificationInput, NotificationEffect>
  #waiting: Notification[] = []
  #sending: Notification | undefined
  #isClosed = false
  #problem = { text: '', untilMs: Infinity }

  constructor(options: NotifierOptions) {
    this.#options = options
    this.#runner = new CoreRunner({
      core: new NotificationCore(options.nodes),
      clock: options.runtime.clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.#step({ kind: 'tick' }),
    })
  }

  /**
   * Says that notifications were lost, or is empty. It omits the reason, because everybody may read
   * a controller's status, and the output of the operator's program can contain a secret.
   */
  get problem(): string {
    return this.#options.runtime.clock.now() < this.#problem.untilMs ? this.#problem.text : ''
  }

  /** Stops the notifier. Queued notifications are only logged. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const one of [this.#sending, ...this.#waiting.splice(0)]) {
      if (one !== undefined) this.#onLost(one, 'the sender stopped before it had a confirmation')
    }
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
      const text = 'notifications have stopped because of an internal error'
      this.#problem = { text, untilMs: Infinity }
      const why = error instanceof Error ? (error.stack ?? error.message) : String(error)
      this.#options.runtime.logger.error({}, `${text}: ${why}`)
    }
  }

  #carryOut(effect: NotificationEffect): void {
    if (effect.kind === 'poll') return void this.#poll()
    this.#waiting.push(effect.notification)
    const dropped = this.#waiting.length > WAITING_MAX ? this.#waiting.shift() : undefined
    if (dropped !== undefined) this.#onLost(dropped, `${WAITING_MAX} newer ones are waiting`)
    if (this.#sending === undefined) void this.#sendAll()
  }

  async #poll(): Promise<void> {
    const status = await this.#options.poll()
    this.#step({ kind: 'polled', status })
  }

  async #sendAll(): Promise<void> {
    while ((this.#sending = this.#waiting.shift()) !== undefined) await this.#sendOne(this.#sending)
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
    if (!this.#isClosed) this.#onLost(notification, why)
  }

  #onLost(notification: Notification, why: string | undefined): void {
    const { clock, logger } = this.#options.runtime
    const text = `a notification was lost in the last 24 hours: "${notification.text}"`
    this.#problem = { text, untilMs: clock.now() + LOSS_SHOWN_MS }
    logger.warn(
      { news: notification },
      `a notification could not be delivered: "${notification.text}": ${why}`,
    )
  }
}
