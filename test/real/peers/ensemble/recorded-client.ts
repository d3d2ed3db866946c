/*
 * A real client that records every call, answer, event and session change for the checkers in
 * test/support/linearizability. If its session expires, it continues with a new one.
 */
import { CreateMode, EventType, ZooKeeper } from '@baton/client'
import type {
  Kind,
  OperationOf,
  Results,
  SessionState,
  Stat,
  WatchedEvent,
  ZooKeeperError,
} from '@baton/client'
import { createNodeRuntime } from '@baton/runtime/node'
import type {
  Answer,
  ClientHistory,
  Request,
  StatSeen,
  Told,
} from '../../../support/linearizability/client-history.ts'
import { Moments } from '../../../support/linearizability/history.ts'

/** The shared clock and history of all clients in a run. */
export class Recorder {
  readonly #moments = new Moments()
  readonly #entries: ClientHistory[number][] = []

  get history(): ClientHistory {
    return this.#entries
  }

  now(): number {
    return this.#moments.next(performance.now())
  }

  add(entry: ClientHistory[number]): void {
    this.#entries.push(entry)
  }
}

export interface RecordedClientOptions {
  readonly name: string
  readonly recorder: Recorder
  readonly connectString: string
  readonly sessionTimeoutMs: number
}

export class RecordedClient {
  readonly name: string
  /** The number of this client's sessions that have expired. */
  expiredCount = 0
  readonly #options: RecordedClientOptions
  #zookeeper: ZooKeeper
  #session = ''
  #closing = false

  constructor(options: RecordedClientOptions) {
    this.name = options.name
    this.#options = options
    this.#zookeeper = this.#open()
  }

  get state(): SessionState {
    return this.#zookeeper.state
  }

  create(path: string, value: string, ephemeral = false): Promise<Answer> {
    const mode = ephemeral ? CreateMode.ephemeral : CreateMode.persistent
    return this.#call(
      { kind: 'create', path, value, ephemeral },
      { kind: 'create2', path, data: Buffer.from(value), mode },
      ({ stat }) => ({ stat: statSeen(stat) }),
    )
  }

  set(path: string, value: string, version = -1): Promise<Answer> {
    return this.#call(
      { kind: 'set', path, value, version },
      { kind: 'setData', path, data: Buffer.from(value), version },
      stat => ({ stat: statSeen(stat) }),
    )
  }

  delete(path: string, version = -1): Promise<Answer> {
    const request = { kind: 'delete', path, version } as const
    return this.#call(request, request, () => ({}))
  }

  getData(path: string, watch = false): Promise<Answer> {
    const request = { kind: 'getData', path, watch } as const
    return this.#call(request, { ...request, watch: this.#watch(watch) }, ({ data, stat }) => ({
      stat: statSeen(stat),
      value: Buffer.from(data ?? []).toString(),
    }))
  }

  exists(path: string, watch = false): Promise<Answer> {
    const request = { kind: 'exists', path, watch } as const
    return this.#call(request, { ...request, watch: this.#watch(watch) }, stat => ({
      stat: stat === undefined ? null : statSeen(stat),
    }))
  }

  getChildren(path: string, watch = false): Promise<Answer> {
    const request = { kind: 'getChildren', path, watch } as const
    return this.#call(request, { ...request, watch: this.#watch(watch) }, ({ children, stat }) => ({
      stat: statSeen(stat),
      children,
    }))
  }

  sync(path: string): Promise<Answer> {
    const request = { kind: 'sync', path } as const
    return this.#call(request, request, () => ({}))
  }

  async close(): Promise<void> {
    this.#closing = true
    const { recorder } = this.#options
    const called = recorder.now()
    const session = this.#session
    await this.#zookeeper.close()
    const acknowledged = this.#zookeeper.closeAcknowledged
    recorder.add({
      kind: 'call',
      client: this.name,
      session,
      request: { kind: 'close', path: '' },
      called,
      returned: acknowledged ? recorder.now() : Number.POSITIVE_INFINITY,
      answer: { kind: acknowledged ? 'ok' : 'unknown' },
    })
  }

  #open(): ZooKeeper {
    const { connectString, sessionTimeoutMs } = this.#options
    const zookeeper: ZooKeeper = new ZooKeeper({
      runtime: createNodeRuntime(),
      connectString,
      sessionTimeoutMs,
      onState: state => this.#onState(zookeeper, state),
    })
    return zookeeper
  }

  #onState(zookeeper: ZooKeeper, state: SessionState): void {
    const { recorder } = this.#options
    this.#session = idOf(zookeeper)
    if (state === 'connecting' || state === 'authFailed' || state === 'closed') return
    const entry = { kind: 'session', client: this.name, session: this.#session, state } as const
    recorder.add({ ...entry, at: recorder.now() })
    if (state !== 'expired' || this.#closing) return
    this.expiredCount += 1
    this.#zookeeper = this.#open()
  }

  #watch(wanted: boolean): ((event: WatchedEvent) => void) | undefined {
    if (!wanted) return undefined
    const { recorder } = this.#options
    const session = this.#session
    return ({ type, path, zxid }) => {
      const name = EVENTS[type]
      if (name === undefined) return
      const at = recorder.now()
      recorder.add({ kind: 'event', client: this.name, session, at, type: name, path, zxid })
    }
  }

  /**
   * Sends a request, and records its answer directly in the client's callback. A promise would
   * delay the recording. A watch event that arrived after the answer could then be recorded before
   * the answer.
   */
  #call<K extends Kind>(
    request: Request,
    operation: OperationOf<K>,
    shown: (value: Results[K]) => Omit<Extract<Answer, { kind: 'ok' }>, 'kind'>,
  ): Promise<Answer> {
    const { recorder } = this.#options
    const zookeeper = this.#zookeeper
    const called = recorder.now()
    return new Promise(resolve => {
      zookeeper.submit<K>(operation, (error, value) => {
        const answer: Answer =
          error === undefined ? { kind: 'ok', ...shown(value as Results[K]) } : failure(error)
        const isKnown = answer.kind === 'ok' || answer.kind === 'refused'
        const returned = isKnown ? recorder.now() : Number.POSITIVE_INFINITY
        const session = answer.kind === 'notSent' ? '' : idOf(zookeeper)
        recorder.add({
          kind: 'call',
          client: this.name,
          session,
          request,
          called,
          returned,
          answer,
        })
        resolve(answer)
      })
    })
  }
}

function idOf(zookeeper: ZooKeeper): string {
  return zookeeper.session?.id.toString(16) ?? ''
}

const EVENTS: Readonly<Record<number, Told['type']>> = {
  [EventType.nodeCreated]: 'created',
  [EventType.nodeDeleted]: 'deleted',
  [EventType.nodeDataChanged]: 'dataChanged',
  [EventType.nodeChildrenChanged]: 'childrenChanged',
}

/**
 * Converts a client error into an entry of the history. A request without an answer may have taken
 * effect, unless the error says that it was never sent.
 */
function failure({ codeName, message }: ZooKeeperError): Answer {
  if (message.includes('it was not sent')) return { kind: 'notSent' }
  if (codeName === 'connectionLoss' || codeName === 'sessionExpired') return { kind: 'unknown' }
  return { kind: 'refused', why: codeName }
}

export function statSeen(stat: Stat): StatSeen {
  const { czxid, mzxid, pzxid, version, cversion, ephemeralOwner } = stat
  const owner = ephemeralOwner === 0n ? '' : ephemeralOwner.toString(16)
  return { czxid, mzxid, pzxid, version, cversion, owner }
}
