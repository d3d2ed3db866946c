/**
 * The quorum and the election port where servers log in to each other: links made through it are
 * handed over once that is done. On the election port a greeting stands in front of the login.
 *
 * For a rolling switch-over each side of it is asked for by a key of its own: who connects logs in
 * with `learnerRequireSasl`, and whoever does not is refused with `serverRequireSasl`.
 */
import { JuteError } from '@baton/jute'
import { messageOf, NetworkError, sleep, within } from '@baton/runtime'
import type { Address, Clock, Connection, ConnectOptions, Listener } from '@baton/runtime'
import type { Network, SecuredOptions, TlsSource } from '@baton/runtime'
import type { PeerWarnings } from '../election/peer-warnings.ts'
import { admit, beginsWithLogin, logIn } from './login-exchange.ts'
import type { QuorumAuth } from './quorum-auth.ts'
import { ReadAhead } from './read-ahead.ts'

export interface Greeting {
  readonly own: Uint8Array
  /** Of the one that `bytes` begin with; undefined while it is not whole. Throws `JuteError`. */
  lengthIn(bytes: Uint8Array): number | undefined
}

interface Options {
  readonly network: Network
  readonly clock: Clock
  readonly auth: QuorumAuth
  /** For a whole login. */
  readonly timeoutMs: number
  readonly warnings: PeerWarnings
  readonly greeting?: Greeting
}

/** Who wants to log in does so at once; where it is no duty, the others are not kept waiting. */
const SILENCE_MS = 1_000
/** What was refused is refused again: nobody has to ask a hundred times a second. */
const RETRY_MS = 1_000
const UNKNOWN_MAX = 64

export class AuthenticatedNetwork implements Network {
  readonly #options: Options
  /** Not logged in yet; oldest first. */
  readonly #unknown = new Set<Connection>()

  constructor(options: Options) {
    this.#options = options
  }

  async connect(address: Address, options: ConnectOptions): Promise<Connection> {
    const { network, auth, greeting } = this.#options
    const connection = await network.connect(address, options)
    if (greeting !== undefined) connection.send(greeting.own.slice())
    return auth.learnerRequireSasl ? this.#logIn(connection, address, options) : connection
  }

  async #logIn(
    connection: Connection,
    address: Address,
    { signal }: ConnectOptions,
  ): Promise<Connection> {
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
      connection.destroy('no login')
      if (signal?.aborted === true) throw new NetworkError('ABORTED', address, 'no longer wanted')
      const text = `we could not log in there: ${messageOf(error)}`
      warnings.warn(address, 'login', text)
      await sleep(clock, RETRY_MS)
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
        oldest.destroy(`did not log in; ${UNKNOWN_MAX} others wait`)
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

  secured(tls: TlsSource, options?: SecuredOptions): Network {
    const network = this.#options.network.secured(tls, options)
    return new AuthenticatedNetwork({ ...this.#options, network })
  }

  /** undefined: it was refused. */
  async #admitted(connection: Connection): Promise<Connection | undefined> {
    const { auth, warnings } = this.#options
    const link = new ReadAhead(connection)
    const greeting = await this.#greetingOf(link)
    if (greeting === undefined) return link.handOn()
    const login = auth.accept()
    try {
      if (await this.#wantsLogin(link)) await admit(link, login, user => auth.mayJoin(user))
      else if (auth.serverRequireSasl) throw new Error('it did not log in, which is a duty here')
      return link.handOn(greeting)
    } catch (error) {
      warnings.warn(connection.remote, 'login', `is turned away: ${messageOf(error)}`)
      connection.close('no login')
      return undefined
    } finally {
      login.release()
    }
  }

  /** Empty where none is due; undefined: it is none, and who listens has words for that. */
  async #greetingOf(link: ReadAhead): Promise<Uint8Array | undefined> {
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
