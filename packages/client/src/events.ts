/**
 * Implements `ZooKeeper.events`, which delivers the watch events of a path as an async iterator.
 */
import { ErrorCode, EventType } from '@baton/jute'
import type { Clock } from '@baton/runtime'
import type { SessionState } from './core/inputs-and-effects.ts'
import type { CallOptions, WatchMode } from './core/operation.ts'
import type { Watch, WatchedEvent } from './core/watch-manager.ts'
import { onAbort } from './on-abort.ts'
import { CALL_OPTIONS, optionsProblem } from './core/options.ts'
import { sharedDeadline } from './shared-deadline.ts'
import type { OptionNames } from './core/options.ts'
import { AbortError, isCode, ZooKeeperError } from './core/zookeeper-error.ts'

/**
 * The options of `ZooKeeper.events`. Aborting `signal` ends the stream of events at any time.
 * `timeoutMs` limits only the wait for the first event.
 */
export interface EventsOptions extends CallOptions {
  /** If true, the stream also reports changes of the znode's descendants. */
  readonly recursive?: boolean
}

const EVENTS_OPTIONS: OptionNames<EventsOptions> = { ...CALL_OPTIONS, recursive: true }

/** The parts of the client that `streamEvents` uses. */
interface Session {
  readonly runtime: { readonly clock: Clock }
  readonly state: SessionState
  readonly isOver: boolean
  onState(listener: (state: SessionState) => void): () => void
  addWatch(path: string, mode: WatchMode, watch: Watch, options: CallOptions): Promise<void>
  unwatch(path: string, watch: Watch): void
}

/**
 * The limit of buffered events. Beyond it, all buffered events are replaced by one event of type
 * `none`, which tells the application to read the znodes again.
 */
const WAITING_MAX = 10_000

export async function* streamEvents(
  zk: Session,
  path: string,
  options: EventsOptions,
): AsyncGenerator<WatchedEvent, void, undefined> {
  const detail = optionsProblem(options, EVENTS_OPTIONS)
  if (detail !== undefined) {
    throw new ZooKeeperError(ErrorCode.badArguments, { operation: 'events', path, detail })
  }
  const { recursive = false, signal } = options
  const reread = { type: EventType.none, path, zxid: -1 }
  let waiting: WatchedEvent[] = []
  let wake = (): void => {}
  const add = (event: WatchedEvent): void => {
    if (waiting.length < WAITING_MAX) waiting.push(event)
    else waiting = [reread]
    wake()
  }
  const cancels = [
    zk.onState(state => (state === 'connected' ? add(reread) : wake())),
    signal === undefined ? () => {} : onAbort(signal, () => wake()),
  ]
  try {
    await arm(zk, path, recursive ? 'persistentRecursive' : 'persistent', add, options)
    waiting = [reread]
    while (!zk.isOver) {
      if (signal?.aborted === true) throw abortError(path, signal)
      const event = waiting.shift()
      if (event === undefined) await new Promise<void>(resolve => (wake = resolve))
      else yield event
    }
    if (zk.state === 'expired' || zk.state === 'authFailed') {
      throw new ZooKeeperError(ErrorCode[GONE[zk.state]], { operation: 'events', path })
    }
  } finally {
    for (const cancel of cancels) cancel()
    zk.unwatch(path, add)
  }
}

const GONE = { expired: 'sessionExpired', authFailed: 'authFailed' } as const

/** Sets the persistent watch for the event stream, and tries again if the connection is lost. */
async function arm(
  zk: Session,
  path: string,
  mode: WatchMode,
  watch: (event: WatchedEvent) => void,
  options: CallOptions,
): Promise<void> {
  const remaining = sharedDeadline(zk.runtime.clock, options)
  for (;;) {
    try {
      return await zk.addWatch(path, mode, watch, remaining())
    } catch (error) {
      if (!isCode(error, 'connectionLoss') || zk.isOver) throw error
    }
  }
}

function abortError(path: string, signal: AbortSignal): AbortError {
  const context = { operation: 'events', path, detail: 'it was aborted', cause: signal.reason }
  return new AbortError(ErrorCode.requestTimeout, context)
}
