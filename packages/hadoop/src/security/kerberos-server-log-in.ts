/** The server's side of a login with Kerberos (Java `Server.Connection.processSaslMessage`). */
import { isFieldSet } from '@bufbuild/protobuf'
import type { Logger } from '@baton/runtime'
import type { Configuration } from '../conf/index.ts'
import { ServiceException } from '../ipc/ipc-error.ts'
import type { Caller, ServerLogIn, ServerLogInStep } from '../ipc/log-in.ts'
import {
  GSS_REFUSED,
  SASL_CHALLENGE,
  SASL_INITIATE,
  SASL_NEGOTIATE,
  SASL_RESPONSE,
  SASL_STATE_NAMES,
  SASL_SUCCESS,
} from '../ipc/rpc-constants.ts'
import { RpcSaslSchema, type RpcSasl, type RpcSaslAuth } from '../protocol/gen/rpc_pb.ts'
import { authToLocal } from './auth-to-local.ts'
import type { AuthToLocal } from '@baton/security'
import { GssapiAcceptor, type Protection } from '@baton/security'
import { GssError, type Gssapi, type SecurityContext } from '@baton/security'
import { rpcProtections } from './rpc-protections.ts'
import { SaslConnection, SERVER_SIDE } from './sasl-connection.ts'
import { CLASS_ACCESS, CLASS_ARGUMENT, CLASS_SASL, SaslError } from '@baton/security'

export interface ServerIdentity {
  readonly keytab: string
  /** The full principal, with `_HOST` replaced by the host name. */
  readonly principal: string
}

interface Options {
  readonly conf: Configuration
  readonly gssapi: Gssapi
  readonly identity: ServerIdentity
  readonly logger: Logger
}

/**
 * Returns a function that the RPC server calls for each new connection, to create the object that
 * authenticates the client with Kerberos. Throws `ConfigurationError` if a setting is invalid.
 */
export function kerberosServerLogIn(options: Options): () => ServerLogIn {
  const { conf, gssapi, identity } = options
  const names = authToLocal(conf, gssapi)
  const offered = rpcProtections(conf)
  const [protocol = '', serverId = ''] = identity.principal.split(/[/@]/)
  const auth = { method: 'KERBEROS', mechanism: 'GSSAPI', protocol, serverId }
  return () => new KerberosServerLogIn({ ...options, names, offered, auth })
}

interface OwnOptions extends Options {
  readonly names: AuthToLocal
  readonly offered: readonly Protection[]
  readonly auth: Pick<RpcSaslAuth, 'method' | 'mechanism' | 'protocol' | 'serverId'>
}

class KerberosServerLogIn implements ServerLogIn {
  readonly #options: OwnOptions
  #hasNegotiated = false
  #context: SecurityContext | undefined
  #mechanism: GssapiAcceptor | undefined

  constructor(options: OwnOptions) {
    this.#options = options
  }

  async answer(message: RpcSasl): Promise<ServerLogInStep> {
    switch (message.state) {
      case SASL_NEGOTIATE:
        if (this.#hasNegotiated) throw refusal(CLASS_ACCESS, 'Client already attempted negotiation')
        return this.#negotiate()
      case SASL_INITIATE:
        return this.#onInitiate(message)
      case SASL_RESPONSE:
        if (this.#mechanism === undefined) throw refusal(CLASS_SASL, 'no login was initiated')
        return this.#onToken(message, this.#mechanism)
      default: {
        const name = SASL_STATE_NAMES[message.state] ?? message.state
        throw refusal(CLASS_SASL, `Client sent unsupported state ${name}`)
      }
    }
  }

  release(): void {
    this.#context?.release()
  }

  #negotiate(): ServerLogInStep {
    this.#hasNegotiated = true
    return { reply: { state: SASL_NEGOTIATE, auths: [this.#options.auth] } }
  }

  async #onInitiate(message: RpcSasl): Promise<ServerLogInStep> {
    const [theirs, ...more] = message.auths
    if (theirs === undefined || more.length > 0 || this.#mechanism !== undefined) {
      throw refusal(CLASS_SASL, 'Client mechanism is malformed')
    }
    const { auth, gssapi, identity, offered } = this.#options
    const isOurs = (['method', 'mechanism', 'protocol', 'serverId'] as const).every(
      field => theirs[field] === auth[field],
    )
    if (!isOurs && !this.#hasNegotiated) return this.#negotiate()
    if (!isOurs) {
      const what = `${theirs.method} authentication is not enabled.  Available:[KERBEROS]`
      throw refusal(CLASS_ACCESS, what)
    }
    this.#context = gssapi.accept(identity.keytab, identity.principal)
    this.#mechanism = new GssapiAcceptor(this.#context, offered)
    return this.#onToken(message, this.#mechanism)
  }

  async #onToken(message: RpcSasl, mechanism: GssapiAcceptor): Promise<ServerLogInStep> {
    if (!isFieldSet(message, RpcSaslSchema.field.token)) {
      throw refusal(CLASS_SASL, 'Client did not send a token')
    }
    const token = await mechanism.evaluate(message.token).catch((error: unknown) => {
      if (error instanceof SaslError) throw refusal(error.className, error.message)
      if (!(error instanceof GssError)) throw error
      // An unauthenticated caller should not learn why its login failed. Write the reason to the
      // log, and send the caller only the generic error that a Java server sends.
      const text = `a login with Kerberos was refused: ${error.message}`
      this.#options.logger.warn({ error: error.message }, text)
      throw refusal(CLASS_SASL, GSS_REFUSED)
    })
    const { protection } = mechanism
    if (protection === undefined) return { reply: { state: SASL_CHALLENGE, token } }
    return { reply: { state: SASL_SUCCESS }, caller: this.#callerWith(protection) }
  }

  #callerWith(protection: Protection): Caller {
    const context = this.#context
    if (context === undefined) throw refusal(CLASS_SASL, 'no login was initiated')
    const principal = context.initiator
    const who = { principal, user: this.#shortName(principal) }
    if (protection === 'authentication') return who
    const options = { side: SERVER_SIDE, encrypted: protection === 'privacy' }
    return {
      ...who,
      protect: (link, { frameBytesMax }) =>
        new SaslConnection(link, context, { ...options, frameBytesMax }),
    }
  }

  #shortName(principal: string): string {
    try {
      return this.#options.names.shortName(principal)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      throw refusal(CLASS_ARGUMENT, `Illegal principal name ${principal}: ${error.message}`)
    }
  }
}

function refusal(className: string, message: string): ServiceException {
  return new ServiceException(className, message)
}
