/*
 * A real or simulated client that records every call, reply, watch event and state change in order.
 * The recorder is outside a simulated process, so the record survives when the client is killed.
 */
import { CreateMode, EventType, OpCode, ZooKeeper } from '@baton/client'

const STEP_MS = 1e-6

/** The history of one run, shared by all of its clients. */
export class Recorder {
  #lastMs = 0
  #nowMs
  #entries = []
  #open = new Set()

  constructor(nowMs) {
    this.#nowMs = nowMs
  }

  /** The recorded history. Calls that are still pending are included with an unknown outcome. */
  get history() {
    const open = [...this.#open].map(call => closed(call, { kind: 'unknown' }, Infinity))
    return [...this.#entries, ...open]
  }

  /** Returns the time, increased slightly if necessary so that no two times are equal. */
  moment() {
    this.#lastMs = Math.max(this.#nowMs(), this.#lastMs + STEP_MS)
    return this.#lastMs
  }

  begin(open) {
    const call = { ...open, called: this.moment() }
    this.#open.add(call)
    return call
  }

  end(call, answer) {
    this.#open.delete(call)
    this.#entries.push(closed(call, answer, this.moment()))
  }

  told(event) {
    this.#entries.push({ kind: 'event', at: this.moment(), ...event })
  }

  changed(change) {
    this.#entries.push({ kind: 'session', at: this.moment(), ...change })
  }

  /** Records that the client's process has died. */
  lost(client, session) {
    for (const call of [...this.#open]) {
      if (call.client === client) this.end(call, { kind: 'unknown' })
    }
    if (session !== '') this.changed({ client, session, state: 'lost' })
  }
}

function closed(open, answer, at) {
  const { client, request, called } = open
  const returned = answer.kind === 'ok' || answer.kind === 'refused' ? at : Infinity
  const seen = { session: open.session(), seenZxid: open.seenZxid() }
  return { kind: 'call', client, request, called, returned, answer, ...seen }
}

const EVENTS = {
  [EventType.nodeCreated]: 'created',
  [EventType.nodeDeleted]: 'deleted',
  [EventType.nodeDataChanged]: 'dataChanged',
  [EventType.nodeChildrenChanged]: 'childrenChanged',
}

const STATES = {
  connected: 'connected',
  disconnected: 'disconnected',
  expired: 'expired',
  closed: 'closed',
}

/**
 * A ZooKeeper client for one session that records its calls, replies and events for the checkers.
 */
export class RecordedClient {
  zk
  #name
  #recorder

  constructor({ client, recorder, ...options }) {
    this.#name = client
    this.#recorder = recorder
    this.zk = new ZooKeeper({ ...options, onState: state => this.#onState(state) })
  }

  /** The session id in hexadecimal, or '' before the session is established. */
  get session() {
    const id = this.zk.session?.id
    return id === undefined ? '' : id.toString(16)
  }

  /**
   * Sends a request, and calls `done` with the reply. Replies and watch events are recorded in the
   * order in which they arrive from the network.
   */
  call(request, done = () => {}) {
    const open = this.#begin(request)
    this.zk.submit(this.#operationOf(request), (error, value) => {
      const answer = error === undefined ? answerOf(request, value) : classifyFailure(error)
      this.#recorder.end(open, answer)
      done(answer)
    })
  }

  async close() {
    const request = { kind: 'close', path: '' }
    const open = this.#begin(request)
    await this.zk.close()
    this.#recorder.end(open, { kind: this.zk.closeAcknowledged ? 'ok' : 'unknown' })
  }

  #begin(request) {
    return this.#recorder.begin({
      client: this.#name,
      request,
      session: () => this.session,
      seenZxid: () => this.zk.lastZxidSeen,
    })
  }

  #onState(state) {
    const known = STATES[state]
    if (known === undefined || this.session === '') return
    this.#recorder.changed({ client: this.#name, session: this.session, state: known })
  }

  #onEvent({ type, path, zxid }) {
    const known = EVENTS[type]
    if (known === undefined) return
    this.#recorder.told({ client: this.#name, session: this.session, type: known, path, zxid })
  }

  #watch = event => this.#onEvent(event)

  #operationOf(request) {
    const { path } = request
    switch (request.kind) {
      case 'create': {
        const mode = request.ephemeral ? CreateMode.ephemeral : CreateMode.persistent
        return { kind: 'create2', path, data: Buffer.from(request.value), mode }
      }
      case 'set':
        return {
          kind: 'setData',
          path,
          data: Buffer.from(request.value),
          version: request.version,
        }
      case 'delete':
        return { kind: 'delete', path, version: request.version }
      case 'check':
        return {
          kind: 'multi',
          ops: [{ type: OpCode.check, body: { path, version: request.version } }],
        }
      case 'sync':
        return { kind: 'sync', path }
      case 'close':
        throw new Error('a session is closed with close()')
      default:
        return {
          kind: request.kind,
          path,
          ...(request.watch ? { watch: this.#watch } : {}),
        }
    }
  }
}

function classifyFailure(error) {
  if (error.message.includes('was not sent')) return { kind: 'notSent' }
  const name = error.codeName
  const isOpen = name === 'connectionLoss' || name === 'sessionExpired' || name === 'sessionMoved'
  return isOpen ? { kind: 'unknown' } : { kind: 'refused', why: name }
}

/** Converts the client library's result for this kind of request into a history entry. */
function answerOf(request, value) {
  switch (request.kind) {
    case 'create':
      return { kind: 'ok', stat: statSeen(value.stat) }
    case 'set':
      return { kind: 'ok', stat: statSeen(value) }
    case 'exists':
      return { kind: 'ok', stat: value === undefined ? null : statSeen(value) }
    case 'getData': {
      const { data, stat } = value
      return { kind: 'ok', stat: statSeen(stat), value: Buffer.from(data ?? []).toString() }
    }
    case 'getChildren': {
      const { children, stat } = value
      return { kind: 'ok', stat: statSeen(stat), children: [...children].sort() }
    }
    default:
      return { kind: 'ok' }
  }
}

export function statSeen({ czxid, mzxid, pzxid, version, cversion, ephemeralOwner }) {
  const owner = ephemeralOwner === 0n ? '' : ephemeralOwner.toString(16)
  return { czxid, mzxid, pzxid, version, cversion, owner }
}
