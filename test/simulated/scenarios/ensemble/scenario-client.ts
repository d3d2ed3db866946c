/*
 * A ZooKeeper client for scenarios. It sends only the requests that the scenario names, never
 * retries, and adds each reply to the scenario's output.
 */
import { encode, OPEN_ACL_UNSAFE, OpCode, Reader, Xid } from '@baton/jute'
import * as jute from '@baton/jute'
import { NetworkError } from '@baton/runtime'
import { RawClient } from '../../../../packages/server/test/support/raw-client.ts'
import { shortZxid } from './narrator.ts'

const CLIENT_PORT = 2181
const REFUSALS = {
  [-13]: 'no quorum of the new list is in sync',
  [-14]: 'another change is under way',
  [-101]: 'there is no such znode',
  [-110]: 'the znode exists',
  [-112]: 'the session has expired',
  [-118]: 'the session has moved',
  [-119]: 'the server only reads',
}

export class ScenarioClient {
  name
  #runtime
  #tell
  options
  #raw
  /** The previous connection, which the session used before it moved to another server. */
  #old
  #sid = 0
  #sessionId = 0n
  #password = new Uint8Array(16)
  #calls = []
  #cancelPing = () => {}
  #busy = false

  constructor(name, runtime, options, tell) {
    this.name = name
    this.#runtime = runtime
    this.options = { ...options }
    this.#tell = text => tell(`${name}: ${text}`)
  }

  get isOpen() {
    return this.#raw !== undefined && !this.#raw.closed
  }

  /** True if no connection attempt and no request is pending. */
  get isIdle() {
    return !this.#busy && this.#calls.length === 0
  }

  get unanswered() {
    return this.#busy ? 'its session' : this.#calls.map(({ what }) => what).join(', ')
  }

  /** Connects to server `sid`. Resumes this client's session if it has one, or else creates one. */
  async open(sid) {
    this.#busy = true
    const again = this.#sessionId !== 0n
    try {
      const raw = await RawClient.session(
        this.#runtime,
        { host: `s${sid}`, port: CLIENT_PORT },
        {
          sessionId: this.#sessionId,
          password: this.#password,
          timeoutMs: this.options.timeoutMs,
          readOnly: this.options.readOnly,
        },
      )
      this.#onSession(raw, sid, again)
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      this.#tell(`server ${sid} takes no connection (${error.code})`)
    } finally {
      this.#busy = false
    }
  }

  #onSession(raw, sid, again) {
    if (!raw.wasAnswered) return this.#tell(`server ${sid} closes the connection without a word`)
    if (raw.timeoutMs === 0) {
      this.#sessionId = 0n
      return this.#tell(`server ${sid} says that its session has expired`)
    }
    const what = again ? 'goes on with its session' : 'has a session'
    this.#tell(`${what} through ${sid}${raw.readOnly ? ', which only reads' : ''}`)
    this.#old = this.#raw
    this.#raw = raw
    this.#sid = sid
    if (!raw.readOnly) this.#sessionId = raw.sessionId
    if (!raw.readOnly) this.#password = raw.password
    this.#cancelPing()
    this.#cancelPing = this.#runtime.clock.every(raw.timeoutMs / 3, () => {
      if (!raw.closed) raw.send(OpCode.ping, undefined, Xid.ping)
    })
    void this.#listen(raw, sid)
  }

  async #listen(raw, sid) {
    for (;;) {
      const reply = await raw.replyOrEnd()
      if (reply === undefined) break
      if (reply.xid < 0) continue
      if (this.#raw !== raw && this.#old === raw) {
        const outcome = REFUSALS[reply.err] ?? `written as ${shortZxid(reply.zxid)}`
        this.#tell(`over its old connection to ${sid}: ${outcome}`)
        continue
      }
      const call = this.#calls.shift()
      if (call === undefined) throw new Error('an answer that nobody asked for')
      const refusal = REFUSALS[reply.err] ?? `error ${reply.err}`
      this.#tell(`${call.what}: ${reply.err === 0 ? call.onReply(reply) : refusal}`)
    }
    if (this.#raw !== raw) return this.#tell(`its old connection to ${sid} is closed`)
    this.#raw = undefined
    this.#cancelPing()
    const lost = this.#calls.map(({ what }) => what)
    this.#calls = []
    const without = lost.length === 0 ? '' : `, without an answer to ${lost.join(', ')}`
    this.#tell(`its connection to ${sid} is closed${without}`)
  }

  create(path, value) {
    const record = { path, data: Buffer.from(value), acl: OPEN_ACL_UNSAFE, flags: 0 }
    const written = ({ zxid }) => `written as ${shortZxid(zxid)}`
    this.#ask(OpCode.create, encode(jute.CreateRequest, record), {
      what: `create ${path}=${value}`,
      onReply: written,
    })
  }

  set(path, value) {
    const record = { path, data: Buffer.from(value), version: -1 }
    const written = ({ zxid }) => `written as ${shortZxid(zxid)}`
    this.#ask(OpCode.setData, encode(jute.SetDataRequest, record), {
      what: `set ${path}=${value}`,
      onReply: written,
    })
  }

  /** Sends a `reconfig`. `how` is `join`, `leave` or `members`, and the values are its argument. */
  reconfig(how, ...values) {
    const value = Buffer.from(values.join('='))
    const record = {
      joiningServers: how === 'join' ? value : null,
      leavingServers: how === 'leave' ? value : null,
      newMembers: how === 'members' ? value : null,
      curConfigId: -1,
    }
    this.#ask(OpCode.reconfig, encode(jute.ReconfigRequest, record), {
      what: `reconfig ${how} ${value}`,
      onReply: ({ body }) => {
        const { data } = jute.GetDataResponse.read(new Reader(body))
        return `the list is ${data?.toString().replaceAll(/=\S+/g, '').split('\n').slice(0, -1)}`
      },
    })
  }

  /**
   * Sends a setData on the session's previous connection, after the session has moved to another
   * one.
   */
  'over-old'(path, value) {
    const record = { path, data: Buffer.from(value), version: -1 }
    this.#old?.send(OpCode.setData, encode(jute.SetDataRequest, record))
  }

  read(path) {
    this.#ask(OpCode.getData, encode(jute.PathAndWatchRequest, { path, watch: false }), {
      what: `read ${path} through ${this.#sid}`,
      onReply: ({ body }) => {
        const { data } = jute.GetDataResponse.read(new Reader(body))
        return data === null ? 'no data' : Buffer.from(data).toString()
      },
    })
  }

  #ask(type, body, call) {
    if (this.#raw === undefined) return
    this.#calls.push(call)
    this.#raw.send(type, body)
  }

  /** Closes the session. */
  close() {
    this.#ask(OpCode.closeSession, new Uint8Array(0), {
      what: 'close',
      onReply: () => 'its session is closed',
    })
    this.#sessionId = 0n
  }
}
