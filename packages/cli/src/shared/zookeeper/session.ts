/** Manages the shell's session: opens it, reports lost connections, and replaces it. */
import { parseConnectString, ZooKeeper } from '@baton/client'
import type { BeginSaslLogin, SessionState, ZooKeeperOptions } from '@baton/client'
import type { Runtime } from '@baton/runtime'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import { explainServers } from './explain-servers.ts'

/**
 * The size limit of a response. It is high, so that users can list and delete a znode with very
 * many children.
 */
const RESPONSE_BYTES_MAX = 256 * 1024 * 1024
/**
 * How long the shell waits for a connection. A user is waiting, and a server that has not answered
 * within this time is unlikely to answer later.
 */
const CONNECT_TIMEOUT_MS = 10_000
/**
 * How long closing the session may take. It is short, so that an unreachable server does not delay
 * quitting.
 */
const CLOSE_TIMEOUT_MS = 2_000
/**
 * If the shell has waited this long for a connection, it tells the user that it is still trying to
 * connect.
 */
const NOTICE_AFTER_MS = 2_000

export interface SessionOptions {
  /** The connect string of the first session. */
  readonly server: string
  readonly sessionTimeoutMs: number
  /**
   * If true, the client may also connect to a server that has lost its quorum and is in read-only
   * mode.
   */
  readonly readOnly: boolean
  readonly sasl?: BeginSaslLogin | undefined
  readonly limits?: Pick<ZooKeeperOptions, 'requestBytesMax' | 'outstandingBytesMax'> | undefined
}

/**
 * Thrown if no server granted a session before the timeout. The message gives the reason for each
 * server.
 */
export class NoServerError extends CommandFailure {}

const LOGIN_REMEDY =
  'Check the section Client of the JAAS file that -Djava.security.auth.login.config names in CLIENT_JVMFLAGS.'

/** The messages that are printed when the session's state changes. */
const STATE_MESSAGES: Partial<Record<SessionState, (server: string) => string>> = {
  disconnected: server => `The connection to ${server} is lost; looking for a server.`,
  connected: server => `Connected again, to ${server}.`,
  expired: () => 'The session has expired: its ephemeral znodes are gone. A new one begins.',
  authFailed: () => 'Authentication failed, which ended the session (try: connect).',
}

export class ZkSession {
  readonly #runtime: Runtime
  readonly #options: SessionOptions
  readonly #report: (text: string) => void
  #connectString: string
  #zk: ZooKeeper | undefined
  #server = ''
  #isLost = false
  #isOpening = false

  /** `report` receives a message for the user whenever the state of the connection changes. */
  constructor(runtime: Runtime, options: SessionOptions, report: (text: string) => void) {
    this.#runtime = runtime
    this.#options = options
    this.#report = report
    this.#connectString = options.server
  }

  /** The current client. Throws `CommandFailure` if there is no session. */
  get zk(): ZooKeeper {
    if (this.#zk === undefined || isOver(this.#zk.state)) {
      throw new CommandFailure('Not connected (try: connect)')
    }
    return this.#zk
  }

  /** The client if it is connected to a server, or else undefined. */
  get live(): ZooKeeper | undefined {
    return this.#zk?.state === 'connected' ? this.#zk : undefined
  }

  get chroot(): string {
    return parseConnectString(this.#connectString).chroot
  }

  /** The server address and the session state, formatted as in the prompt of zkCli.sh. */
  get summary(): string {
    const state = this.#zk?.state ?? 'closed'
    const kind = this.#zk?.isReadOnly === true ? 'READONLY' : ''
    return `${this.#server}(${state.toUpperCase()}${kind})`
  }

  /**
   * Closes the current session and opens a new one, by default with the same servers. Rejects with
   * `UnusableArgument`, `NoServerError`, or `CommandFailure` if the login fails.
   */
  async open(connectString = this.#connectString, signal?: AbortSignal): Promise<void> {
    try {
      parseConnectString(connectString)
    } catch (error) {
      if (error instanceof RangeError) throw new UnusableArgument(error.message)
      throw error
    }
    await this.close()
    this.#connectString = connectString
    const { sessionTimeoutMs, readOnly, sasl, limits } = this.#options
    const zk = new ZooKeeper({
      runtime: this.#runtime,
      connectString,
      sessionTimeoutMs,
      readOnly,
      ...(sasl === undefined ? {} : { sasl }),
      ...limits,
      responseBytesMax: RESPONSE_BYTES_MAX,
      closeTimeoutMs: CLOSE_TIMEOUT_MS,
      renewSession: true,
      onState: state => this.#changed(state),
    })
    this.#zk = zk
    this.#isOpening = true
    try {
      await this.#connected(zk, 'No server granted a session', signal)
    } catch (error) {
      zk.detach()
      this.#zk = undefined
      throw error
    } finally {
      this.#isOpening = false
    }
  }

  /** Waits for a server if the connection was lost. Rejects with `NoServerError`. */
  async reach(signal: AbortSignal): Promise<void> {
    await this.#connected(this.zk, 'No server answered', signal)
  }

  async close(): Promise<void> {
    const zk = this.#zk
    this.#zk = undefined
    await zk?.close()
  }

  #changed(state: SessionState): void {
    const server = this.#zk?.server ?? ''
    if (server !== '') this.#server = server
    // `open` reports a failed login with its cause.
    if (state === 'authFailed' && this.#isOpening) return
    // Tell the user about each change of the connection's state. The state `connected` is reported
    // only after a lost connection, and not when the session first connects.
    if (state !== 'connected' || this.#isLost) {
      const message = STATE_MESSAGES[state]
      if (message !== undefined) this.#report(message(this.#server))
    }
    this.#isLost = state === 'disconnected' || state === 'expired'
  }

  async #connected(zk: ZooKeeper, failure: string, signal?: AbortSignal): Promise<void> {
    const limitMs = Math.min(CONNECT_TIMEOUT_MS, this.#options.sessionTimeoutMs)
    const state = await this.#settled(zk, limitMs, signal)
    signal?.throwIfAborted()
    if (state === 'connected') return
    if (state === 'authFailed') {
      throw new CommandFailure(
        `Authentication to ${this.#connectString} failed: ${zk.stateReason}\n${LOGIN_REMEDY}`,
      ).advising(LOGIN_REMEDY)
    }
    if (state !== undefined) throw new CommandFailure(`The session is ${state}: ${zk.stateReason}`)
    const { servers } = parseConnectString(this.#connectString)
    const lines = await explainServers(this.#runtime, servers, this.#options.readOnly)
    const head = `${failure} in ${limitMs} ms (-server ${this.#connectString}):`
    throw new NoServerError([head, ...lines].join('\n  '))
  }

  /**
   * Waits until the session is connected or has ended. Returns its state, or undefined on timeout.
   */
  #settled(
    zk: ZooKeeper,
    limitMs: number,
    signal: AbortSignal | undefined,
  ): Promise<SessionState | undefined> {
    const { clock } = this.#runtime
    return new Promise(resolve => {
      const end = (state?: SessionState): void => {
        cancelLimit()
        cancelNotice()
        cancelListening()
        resolve(state)
      }
      const check = (): void => {
        if (zk.state === 'connected' || isOver(zk.state)) end(zk.state)
      }
      const cancelListening = zk.onState(check)
      const cancelLimit = clock.after(limitMs, () => end())
      const cancelNotice = clock.after(NOTICE_AFTER_MS, () => {
        this.#report(`No server answers yet; trying for up to ${limitMs / 1000} s.`)
      })
      signal?.addEventListener('abort', () => end())
      check()
    })
  }
}

function isOver(state: SessionState): boolean {
  return state === 'authFailed' || state === 'closed'
}
