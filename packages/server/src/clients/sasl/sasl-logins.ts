/**
 * Runs the SASL exchange with clients (ZooKeeper 3.9 `ZooKeeperServer.processSasl`). Each token is
 * evaluated asynchronously, possibly on another thread. The client's later requests wait meanwhile,
 * as they do in ZooKeeper.
 */
import { ErrorCode, JuteError, SaslToken } from '@baton/jute'
import type { Logger, RepeatedWarnings } from '@baton/runtime'
import { GssError, SaslError, type SaslAcceptance } from '@baton/security'
import type { AuthConfig } from '../../config/auth-config.ts'
import { bodyReader } from '../../core/requests/request.ts'
import { SUPER_ID } from '../../core/tree/acl.ts'
import { addIds } from '../connections/authentication.ts'
import type { SaslAcceptor } from './sasl-acceptor.ts'
import type { ServerCnxn } from '../connections/server-cnxn.ts'

interface Options {
  readonly acceptor: SaslAcceptor | undefined
  readonly auth: AuthConfig
  readonly logger: Logger
  readonly warnings: RepeatedWarnings
  readonly onFailed: () => void
  /**
   * Is called after a SASL reply was buffered asynchronously. The server must then resume the
   * connection and flush its output.
   */
  readonly onAnswered: (cnxn: ServerCnxn) => void
}

const NO_TOKEN = new Uint8Array(0)

export class SaslLogins {
  readonly #options: Options
  readonly #logins = new Map<ServerCnxn, SaslAcceptance>()
  readonly #evaluating = new Set<ServerCnxn>()

  constructor(options: Options) {
    this.#options = options
  }

  /** Returns true if the server is still evaluating the last SASL token from this connection. */
  isEvaluating(cnxn: ServerCnxn): boolean {
    return this.#evaluating.size > 0 && this.#evaluating.has(cnxn)
  }

  onToken(cnxn: ServerCnxn, payload: Buffer): void {
    const xid = payload.readInt32BE(0)
    let token: Uint8Array
    try {
      token = Uint8Array.from(SaslToken.read(bodyReader(payload)).token ?? NO_TOKEN)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      return cnxn.reject('the client sent a malformed SASL token', { error: error.message })
    }
    const { acceptor } = this.#options
    // Without SASL, reply with an empty token, as ZooKeeper does.
    if (acceptor === undefined) return answer(cnxn, xid, undefined)
    const login = this.#logins.get(cnxn) ?? acceptor.begin()
    this.#logins.set(cnxn, login)
    this.#evaluating.add(cnxn)
    void this.#evaluate({ cnxn, xid, token, login, acceptor })
  }

  async #evaluate(asked: {
    readonly cnxn: ServerCnxn
    readonly xid: number
    readonly token: Uint8Array
    readonly login: SaslAcceptance
    readonly acceptor: SaslAcceptor
  }): Promise<void> {
    const { cnxn, xid, login, acceptor } = asked
    let challenge: Uint8Array | undefined
    let failure: Error | undefined
    try {
      challenge = await login.evaluate(asked.token)
    } catch (error) {
      if (!(error instanceof GssError || error instanceof SaslError)) throw error
      failure = error
    }
    this.#evaluating.delete(cnxn)
    if (cnxn.isClosed) return
    if (failure !== undefined) this.#refuse(cnxn, xid, failure)
    else {
      if (login.user !== undefined) this.#admit(cnxn, acceptor.idOf(login.user))
      answer(cnxn, xid, challenge)
    }
    this.#options.onAnswered(cnxn)
  }

  #admit(cnxn: ServerCnxn, id: string): void {
    const { superUsers } = this.#options.auth
    const isSuper = superUsers.has(id)
    addIds(cnxn, [{ scheme: 'sasl', id }, ...(isSuper ? [SUPER_ID] : [])])
    const fields = { remote: cnxn.remote.host, id, isSuper }
    this.#options.logger.info(fields, 'a client logged in by SASL')
  }

  #refuse(cnxn: ServerCnxn, xid: number, error: Error): void {
    const { auth, warnings, onFailed } = this.#options
    const isRequired = auth.enforcedSchemes.has('sasl')
    const isKept = auth.allowSaslFailedClients && !isRequired
    const then = isKept ? 'the client stays connected, unauthenticated' : 'its connection is closed'
    warnings.warn(cnxn.remote, `a login by SASL was refused: ${error.message}; ${then}`)
    onFailed()
    if (isKept) {
      this.onClosed(cnxn)
      return answer(cnxn, xid, undefined)
    }
    const { authFailed, sessionClosedRequireSaslAuth } = ErrorCode
    // Include a token field in the error reply too. The Java client expects that field, and would
    // retry forever without it.
    answer(cnxn, xid, undefined, isRequired ? sessionClosedRequireSaslAuth : authFailed)
    cnxn.close('its login by SASL was refused')
  }

  /** Releases the SASL state of a connection. */
  onClosed(cnxn: ServerCnxn): void {
    this.#logins.get(cnxn)?.release()
    this.#logins.delete(cnxn)
    this.#evaluating.delete(cnxn)
  }
}

function answer(
  cnxn: ServerCnxn,
  xid: number,
  challenge: Uint8Array | undefined,
  error: number = ErrorCode.ok,
): void {
  cnxn.beginReply(xid, 0).bytes(challenge ?? null)
  cnxn.endReply(error, true)
}
