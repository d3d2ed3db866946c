import { batonCmd } from '@baton/hadoop/cluster-commands'
import type { SharedEventReader } from '@baton/notifications'
import type { NameserviceWatch } from '@baton/diagnosis/status'
import { REDIS_URL } from '@baton/notifications/settings'
import { isAutomaticFailoverEnabled, type Configuration } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import { mergeEvents, type ControllerEvent } from '@baton/zkfc'
import { collectEvents, type Collected } from '@baton/diagnosis/history/collect-events'
import { EventTail } from '../web/event-tail.ts'
import { atMostEvery } from './at-most-every.ts'
import {
  buildConsoleHistory,
  withCompleteCommands,
  type ConsoleHistory,
  type Gap,
} from '../web/failovers.ts'

/**
 * How often the controllers' event files are read. Reading them is expensive, and it is rarely
 * needed, because running controllers report the same events sooner over RPC.
 */
const COLLECT_EVERY_MS = 10_000
/**
 * How long one update of the console waits for the controllers to send their new events. If a
 * controller answers later, its events appear in a later update.
 */
const FOLLOW_WITHIN_MS = 300

export interface HistoryReaderOptions {
  readonly conf: Configuration
  readonly runtime: Runtime
  /**
   * The nameservice whose history is shown. If undefined, all nameservices are shown, including
   * those of other clusters that store their events in the same Redis server.
   */
  readonly nameservice: string | undefined
  readonly watches: readonly NameserviceWatch[]
}

interface Controller {
  readonly nameservice: string
  readonly id: string
  readonly tail: EventTail
}

function describeGap({ nameservice, id, tail: { lack } }: Controller): readonly Gap[] {
  if (lack === undefined) return []
  const text =
    lack === 'newest'
      ? `the controller of ${id} has not returned its events, so a failover, its length or its reason may be missing. Hadoop's own controller keeps none`
      : `the oldest events of the controller of ${id} are left out. ${batonCmd('history')} reads all`
  return [{ nameservice, text }]
}

/**
 * Collects the failover history for the web console. It merges the events that running controllers
 * send over RPC with the events that are stored in files or in Redis.
 */
export class HistoryReader {
  readonly #options: HistoryReaderOptions
  readonly #controllers: readonly Controller[]
  readonly #shared: SharedEventReader | undefined
  readonly #collect: () => Promise<Collected>
  #fingerprint = ''

  private constructor(options: HistoryReaderOptions, shared: SharedEventReader | undefined) {
    this.#options = options
    this.#shared = shared
    const { conf, runtime, nameservice } = options
    const files = conf.with([[REDIS_URL.key, '']])
    this.#collect = atMostEvery(runtime.clock, COLLECT_EVERY_MS, () =>
      collectEvents(files, runtime, nameservice),
    )
    this.#controllers = options.watches
      .filter(watch => isAutomaticFailoverEnabled(conf, watch.nameservice))
      .flatMap(watch =>
        watch.nameNodeIds.map(id => {
          const tail = new EventTail(request => watch.askEvents(id, request))
          return { nameservice: watch.nameservice, id, tail }
        }),
      )
  }

  static async create(options: HistoryReaderOptions): Promise<HistoryReader> {
    const { conf, runtime } = options
    if (conf.read(REDIS_URL) === undefined) return new HistoryReader(options, undefined)
    const { createSharedEventReader } = await import('@baton/notifications')
    return new HistoryReader(options, createSharedEventReader(conf, runtime))
  }

  /** Returns the history, or undefined if nothing has changed since the last call. */
  async read(): Promise<ConsoleHistory | undefined> {
    const [kept, problem] = await Promise.all([
      this.#collect(),
      this.#followShared(),
      this.#followControllers(),
    ])
    const live = this.#controllers.map(({ tail }) => tail.events)
    const gaps = this.#controllers.flatMap(describeGap)
    const lists = [kept.events, ...live, ...this.#sharedEvents()]
    // The event files on disk are only a fallback for controllers that send no events over RPC. So
    // if every controller has sent events, do not show errors from reading those files.
    const problems =
      live.length > 0 && live.every(events => events.length > 0) ? [] : [...kept.problems]
    if (problem !== undefined) problems.push(problem)
    const fingerprint = JSON.stringify([
      lists.map(list => [list.length, list.at(-1)]),
      problems,
      gaps,
    ])
    if (fingerprint === this.#fingerprint) return undefined
    this.#fingerprint = fingerprint
    const history = buildConsoleHistory(mergeEvents(lists), kept.nodes, problems, gaps)
    const isHeardOld = problem !== undefined
    return withCompleteCommands({ ...history, isHeardOld }, this.#options.conf)
  }

  close(): void {
    this.#shared?.close()
  }

  async #followControllers(): Promise<void> {
    const { clock } = this.#options.runtime
    const late = new Promise(resolve => clock.after(FOLLOW_WITHIN_MS, () => resolve(undefined)))
    await Promise.race([Promise.all(this.#controllers.map(({ tail }) => tail.follow())), late])
  }

  /** Reads new events from Redis. Returns an error message if that fails. */
  async #followShared(): Promise<string | undefined> {
    try {
      await this.#shared?.follow()
      return undefined
    } catch (error) {
      if (!(error instanceof Error)) throw error
      return `the controllers' events cannot be read from Redis: ${error.message}`
    }
  }

  #sharedEvents(): readonly (readonly ControllerEvent[])[] {
    const { nameservice } = this.#options
    const all = [...(this.#shared?.events ?? [])]
    return all.flatMap(([id, events]) => ((nameservice ?? id) === id ? [events] : []))
  }
}
