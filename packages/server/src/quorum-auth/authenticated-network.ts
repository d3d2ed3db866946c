/**
 * Adds SASL authentication to the quorum port and the election port. A connection is passed on only
 * after the login. On the election port, a greeting precedes the login.
 *
 * Each direction has its own key, so that SASL can be enabled in a rolling restart. With
 * `learnerRequireSasl`, this server logs in when it connects. With `serverRequireSasl`, it refuses
 * peers that do not log in.
 */
import { JuteError } from '@baton/jute'
import { isReplacedInTime, messageOf, NetworkError, sleep, within } from '@baton/runtime'
import { TICKETS_PER_LOGIN_MAX } from '@baton/runtime'
import type { Address, Clock, Connection, ConnectOptions, Listener } from '@baton/runtime'
import type { Network, SecuredOptions, TlsSource } from '@baton/runtime'
import type { PeerWarnings } from '../network/peer-warnings.ts'
import { admit, beginsWithLogin, logIn, LoginCutOff } from './login-exchange.ts'
import type { QuorumAuth } from './quorum-auth.ts'
import { ReadAhead } from './read-ahead.ts'

export interface Greeting {
  readonly own: Uint8Array
  /**
   * Returns the length of the greeting at the start of `bytes`, or undefined if it is incomplete.
   * Throws `JuteError` if it is malformed.
   */
  lengthIn(bytes: Uint8Array): number | undefined
}

interface Options {
  readonly network: Network
  readonly clock: Clock
  readonly auth: QuorumAuth
  /** The time limit for a whole login. */
  readonly timeoutMs: number
  readonly warnings: PeerWarnings
  readonly greeting?: Greeting
}

/** If the login is optional, a peer that is silent for this long is accepted without one. */
const SILENCE_MS = 1_000
/**
 * The delay after a failed SASL login. Without it, this server would retry in a tight loop,
 * although the next login would most likely fail too.
 */
const RETRY_MS = 1_000
const UNKNOWN_MAX = 64

export class AuthenticatedNetwork implements Network {
  readonly #options: Options
  /** The accepted connections that have not logged in yet, oldest first. */
  readonly #unknown = new Set<Connection>()

  constructor(options: Options) {
    this.#options = options
  }

  connect(address: Address, options: ConnectOptions): Promise<Connection> {
    return this.#connect(address, options, 1)
  }

  async #connect(address: Address, options: ConnectOptions, attempt: number): Promise<Connection> {
    const { network, auth, greeting } = this.#options
    const connection = await network.connect(address, options)
    if (greeting !== undefined) connection.send(greeting.own.slice())
    return auth.learnerRequireSasl ? this.#logIn(connection, address, options, attempt) : connection
  }

  async #logIn(
    connection: Connection,
    address: Address,
    options: ConnectOptions,
    attempt: number,
  ): Promise<Connection> {
    const { signal } = options
    const { auth, warnings, clock } = this.#options
    const login = auth.begin(address.host)
    const link = new ReadAhead(connection)
    const end = this.#endAfterTime(connection)
    const abort = (): void => connection.destroy('no longer wanted')
    signal?.addEventListener('abort', abort, { once: true })
    try {
      await logIn(link, login)
      return link.handOn()
    } catch (error) {
      connection.destroy('the login failed')
      if (signal?.aborted === true) throw new NetworkError('ABORTED', address, 'no longer wanted')
      const retryAtMs = clock.now() + RETRY_MS
      const rejection = error instanceof LoginCutOff ? 'closed' : 'refused'
      const replacement = login.sentTicket?.replace(rejection)
      if (replacement !== undefined && attempt < TICKETS_PER_LOGIN_MAX) {
        const isReplaced = await isReplacedInTime(clock, replacement, { leftMs: RETRY_MS, signal })
        if (isReplaced) return this.#connect(address, options, attempt + 1)
      }
      const text = `could not log in to this peer: ${messageOf(error)}`
      warnings.warn(address, 'login', text)
      await sleep(clock, Math.max(0, retryAtMs - clock.now()))
      throw new NetworkError('EACCES', address, text)
    } finally {
      end()
      signal?.removeEventListener('abort', abort)
      login.release()
    }
  }

  listen(address: Address, onConnection: (connection: Connection) => void): Promise<Listener> {
    return this.#options.network.listen(address, connection => {
      const [oldest] = this.#unknown
      if (oldest !== undefined && this.#unknown.size >= UNKNOWN_MAX) {
        oldest.destroy(
          `the peer has not logged in, and ${UNKNOWN_MAX} connections are waiting to do so`,
        )
      }
      this.#unknown.add(connection)
      const end = this.#endAfterTime(connection)
      void this.#admitted(connection).then(admitted => {
        end()
        this.#unknown.delete(connection)
        if (admitted !== undefined) onConnection(admitted)
      })
    })
  }

  resolve(host: string): Promise<readonly string[]> {
    return this.#options.network.resolve(host)
  }

  reverse(ip: string): Promise<string> {
    return this.#options.network.reverse(ip)
  }

  slowLookups(): ReturnType<Network['slowLookups']> {
    return this.#options.network.slowLookups()
  }

  isOwnAddress(ip: string): boolean {
    return this.#options.network.isOwnAddress(ip)
  }

  secured(tls: TlsSource, options?: SecuredOptions): Network {
    const network = this.#options.network.secured(tls, options)
    return new AuthenticatedNetwork({ ...this.#options, network })
  }

  /** Authenticates an incoming connection. Returns undefined if the peer is refused. */
  async #admitted(connection: Connection): Promise<Connection | undefined> {
    const { auth, warnings } = this.#options
    const link = new ReadAhead(connection)
    const greeting = await this.#readGreeting(link)
    if (greeting === undefined) return link.handOn()
    const login = auth.accept()
    try {
      if (await this.#wantsLogin(link)) await admit(link, login, user => auth.mayJoin(user))
      else if (auth.serverRequireSasl)
        throw new Error('the peer did not log in, but quorum.auth.serverRequireSasl is set')
      return link.handOn(greeting)
    } catch (error) {
      warnings.warn(connection.remote, 'login', `is refused: ${messageOf(error)}`)
      connection.close('the login failed')
      return undefined
    } finally {
      login.release()
    }
  }

  /**
   * Reads the header that precedes the SASL login on the election port. The quorum port has no such
   * header, so the result is empty there. Returns undefined if the header is malformed or
   * incomplete. The election port's own handler reports that error later.
   */
  async #readGreeting(link: ReadAhead): Promise<Uint8Array | undefined> {
    const { greeting } = this.#options
    try {
      let length = greeting === undefined ? 0 : greeting.lengthIn(link.bytes)
      while (length === undefined) {
        if (!(await link.has(link.bytes.length + 1))) return undefined
        length = greeting?.lengthIn(link.bytes)
      }
      return link.take(length).slice()
    } catch (error) {
      if (error instanceof JuteError) return undefined
      throw error
    }
  }

  async #wantsLogin(link: ReadAhead): Promise<boolean> {
    const { auth, clock } = this.#options
    const isLogin = beginsWithLogin(link)
    if (auth.serverRequireSasl) return isLogin
    return (await within(clock, SILENCE_MS, isLogin)) ?? false
  }

  #endAfterTime(connection: Connection): () => void {
    const { clock, timeoutMs } = this.#options
    return clock.after(timeoutMs, () => connection.destroy(`no login within ${timeoutMs} ms`))
  }
}
