import type { Identity } from '@baton/hadoop'
import { CoreRunner, messageOf } from '@baton/runtime'
import type { Logger, Runtime } from '@baton/runtime'
import type { CoreEvent } from '../core/inputs-and-effects.ts'
import { describeEvent } from '../core/events.ts'
import type { ControllerEvent, EventKind, EventListener } from '../core/events.ts'
import { actionIn } from '../reports/automatic-actions.ts'
import { OutageRecorder } from '../reports/outage-recorder.ts'
import { RoleNews } from '../reports/role-news.ts'
import type { NewsLine } from '../reports/role-news.ts'

type Level = 'debug' | 'info' | 'warn' | 'error'

/** The kinds of event that are not logged at the level `info`. */
const LEVELS: Readonly<Partial<Record<EventKind, Level>>> = {
  healthConnectionEnded: 'warn',
  stateMismatch: 'warn',
  lockLost: 'warn',
  breadcrumbKept: 'warn',
  breadcrumbMisread: 'warn',
  requestRefused: 'warn',
  paused: 'warn',
  retryScheduled: 'warn',
  eventsDropped: 'warn',
}

/** Adds the time, the NameNode's id and any outage to each event, logs it, and passes it to the listeners. */
export class EventSender {
  readonly #runtime: Pick<Runtime, 'clock'>
  readonly #logger: Logger
  readonly #identity: Identity
  readonly #listeners: readonly EventListener[]
  readonly #news: CoreRunner<ControllerEvent | 'tick', NewsLine>
  readonly #outages = new OutageRecorder()

  /** `nodes` are the ids of all NameNodes of the nameservice. */
  constructor(
    runtime: Pick<Runtime, 'clock' | 'logger'>,
    identity: Identity,
    nodes: readonly string[],
    listeners: readonly EventListener[],
  ) {
    this.#runtime = runtime
    this.#logger = runtime.logger
    this.#identity = identity
    this.#news = new CoreRunner({
      core: new RoleNews({ [identity.nameserviceId]: nodes }),
      clock: runtime.clock,
      carryOut: ({ level, text }) => this.#logger[level]({}, text),
      wake: () => this.#news.step('tick'),
    })
    this.#listeners = [...listeners, event => this.#news.step(event)]
  }

  /** Stops the timer that repeats log lines, such as the warning that no NameNode is active. */
  close(): void {
    this.#news.close()
  }

  send(details: CoreEvent): void {
    const { nameserviceId, namenodeId } = this.#identity
    const at = this.#runtime.clock.wallTime()
    const event = this.#outages.record({ at, nameserviceId, namenodeId, ...details })
    this.#logger[logLevelOf(event)]({ event }, describeEvent(event))
    for (const listener of this.#listeners) {
      try {
        listener(event)
      } catch (error) {
        this.#logger.error({ kind: event.kind, error: messageOf(error) }, 'an event listener threw')
      }
    }
  }
}

function logLevelOf(event: ControllerEvent): Level {
  if ('ok' in event && event.ok === false) return 'warn'
  if (event.kind === 'fencingRehearsed' && event.outcome === 'failed') return 'warn'
  if (event.kind === 'activationEnded' && event.outcome !== 'active') return 'error'
  if (event.kind === 'healthChanged' && event.to !== 'healthy') return 'warn'
  if (event.kind === 'leaseChanged' && event.what === 'problem') return 'warn'
  if (event.kind === 'decision' && event.fencingStep?.cause !== undefined) return 'warn'
  if (event.kind === 'decision' && event.stall && event.stall.phase !== 'ended') return 'warn'
  if (['freeze', 'kill'].includes(actionIn(event)?.kind ?? '')) return 'error'
  return LEVELS[event.kind] ?? 'info'
}
