/**
 * The client's state machine for SASL authentication in Hadoop RPC (Java `SaslRpcClient`). Kerberos
 * is the only supported method. The driver, `kerberos-log-in.ts`, computes the tokens and does the
 * network I/O.
 */
import { Effects, unreachable, type Core } from '@baton/runtime'
import { isFieldSet } from '@bufbuild/protobuf'
import { RpcSaslSchema, type RpcSasl, type RpcSaslAuth } from '../protocol/gen/rpc_pb.ts'
import {
  SASL_CHALLENGE,
  SASL_INITIATE,
  SASL_NEGOTIATE,
  SASL_RESPONSE,
  SASL_STATE_NAMES,
  SASL_SUCCESS,
} from '../ipc/rpc-constants.ts'
import type { SaslMessage } from '../ipc/rpc-messages.ts'
import { GssError } from '@baton/security'
import { CLASS_ACCESS, CLASS_SASL, SaslError } from '@baton/security'

export type SaslInput =
  | { readonly kind: 'begin' }
  | { readonly kind: 'received'; readonly message: RpcSasl }
  /**
   * Reports the SASL token that the driver (the code that does the I/O for this state machine)
   * computed for an `initiate` or `evaluate` effect. `isComplete` is true if the SASL mechanism has
   * finished.
   */
  | { readonly kind: 'evaluated'; readonly token: Uint8Array; readonly isComplete: boolean }
  /** Reports that the SASL token for an `initiate` or `evaluate` effect could not be computed. */
  | { readonly kind: 'failed'; readonly error: Error }
  | { readonly kind: 'wake' }

type ServerAuth = Pick<RpcSaslAuth, 'method' | 'mechanism' | 'protocol' | 'serverId'>

export type SaslEffect =
  | { readonly kind: 'send'; readonly message: SaslMessage }
  /**
   * Asks the driver to start the SASL mechanism for the service principal that the server
   * advertised, such as `nn/host`. The driver must first check that principal against the
   * configuration.
   */
  | { readonly kind: 'initiate'; readonly service: string }
  | { readonly kind: 'evaluate'; readonly challenge: Uint8Array }
  | { readonly kind: 'succeed' }
  /** Authentication failed. `silent` names the party that did not respond, if that is the cause. */
  | { readonly kind: 'fail'; readonly error: Error; readonly silent?: 'server' | 'kdc' }

const SIMPLE_SERVER =
  'Server asks us to fall back to SIMPLE auth, but this client is configured to only allow secure connections.'

interface SaslClientOptions {
  /** The limit of the whole login. */
  readonly timeoutMs: number
  /** The limit of each wait for the server. */
  readonly answerMs: number
  readonly adviceWithoutTicket: string
}

export class SaslClient implements Core<SaslInput, SaslEffect> {
  readonly #effects = new Effects<SaslEffect>()
  readonly #timeoutMs: number
  readonly #answerMs: number
  readonly #adviceWithoutTicket: string
  /**
   * The source of the next expected input: the server, the local SASL mechanism, or nobody if no
   * login is in progress.
   */
  #waitsFor: 'nobody' | 'server' | 'mechanism' = 'nobody'
  #auth: ServerAuth | undefined
  #offered: readonly RpcSaslAuth[] = []
  #isInitiated = false
  #isComplete = false
  #logInEndsAt = Number.POSITIVE_INFINITY
  #answerDueAt = Number.POSITIVE_INFINITY

  constructor(options: SaslClientOptions) {
    this.#timeoutMs = options.timeoutMs
    this.#answerMs = options.answerMs
    this.#adviceWithoutTicket = options.adviceWithoutTicket
  }

  get wakeAt(): number {
    if (this.#waitsFor !== 'server') return this.#logInEndsAt
    return Math.min(this.#logInEndsAt, this.#answerDueAt)
  }

  step(input: SaslInput, now: number): readonly SaslEffect[] {
    const effects = this.#effects.begin()
    this.#onInput(input, now)
    return effects
  }

  #onInput(input: SaslInput, now: number): void {
    switch (input.kind) {
      case 'begin':
        this.#logInEndsAt = now + this.#timeoutMs
        return this.#send({ state: SASL_NEGOTIATE }, now)
      case 'received':
        return this.#onMessage(input.message)
      case 'evaluated':
        return this.#onEvaluated(input.token, input.isComplete, now)
      case 'failed':
        return this.#onFailed(input.error)
      case 'wake':
        if (now >= this.wakeAt) this.#timeOut()
        return
      default:
        return unreachable(input)
    }
  }

  #onMessage(message: RpcSasl): void {
    if (this.#waitsFor !== 'server') return this.#fail('the server sent an unexpected SASL message')
    switch (message.state) {
      case SASL_NEGOTIATE:
        return this.#onNegotiate(message.auths)
      case SASL_CHALLENGE:
        if (this.#auth === undefined) return this.#fail('Server sent unsolicited challenge')
        if (!isFieldSet(message, RpcSaslSchema.field.token)) {
          return this.#fail('Server challenge contains no token')
        }
        this.#waitsFor = 'mechanism'
        return this.#effects.emit({ kind: 'evaluate', challenge: message.token })
      case SASL_SUCCESS:
        return this.#onSuccess(message)
      default: {
        const name = SASL_STATE_NAMES[message.state] ?? String(message.state)
        return this.#fail(`RPC client doesn't support SASL ${name}`)
      }
    }
  }

  #onNegotiate(auths: readonly RpcSaslAuth[]): void {
    if (this.#auth !== undefined) return this.#fail('the server restarted the SASL negotiation')
    const kerberos = auths.find(
      ({ method, mechanism }) => method === 'KERBEROS' && mechanism === 'GSSAPI',
    )
    if (kerberos === undefined) {
      if (auths.some(({ method }) => method === 'SIMPLE'))
        return this.#fail(SIMPLE_SERVER, CLASS_ACCESS)
      return this.#fail(cannotAuthenticate(auths), CLASS_ACCESS)
    }
    this.#offered = auths
    const { method, mechanism, protocol, serverId } = kerberos
    this.#auth = { method, mechanism, protocol, serverId }
    this.#waitsFor = 'mechanism'
    this.#effects.emit({ kind: 'initiate', service: `${protocol}/${serverId}` })
  }

  /**
   * Handles the server's SUCCESS message. It is accepted only after the SASL mechanism has
   * completed, because until then the server has not proved its identity.
   */
  #onSuccess(message: RpcSasl): void {
    if (this.#auth === undefined) return this.#fail(SIMPLE_SERVER, CLASS_ACCESS)
    if (!this.#isComplete) return this.#fail('Client is out of sync with server')
    if (message.token.length > 0) return this.#fail('Client generated spurious response')
    this.#end()
    this.#effects.emit({ kind: 'succeed' })
  }

  #onEvaluated(token: Uint8Array, isComplete: boolean, now: number): void {
    // The token is computed asynchronously, so it can arrive after the login has ended. Ignore it
    // in that case.
    if (this.#waitsFor !== 'mechanism' || this.#auth === undefined) return
    this.#isComplete = isComplete
    if (this.#isInitiated) return this.#send({ state: SASL_RESPONSE, token }, now)
    this.#isInitiated = true
    this.#send({ state: SASL_INITIATE, token, auths: [this.#auth] }, now)
  }

  #onFailed(error: Error): void {
    if (this.#waitsFor !== 'mechanism') return
    if (!(error instanceof GssError)) return this.#failWith(error)
    if (!error.lacksCredential) {
      const failure = new SaslError(CLASS_SASL, `GSS initiate failed: ${error.message}`)
      return this.#failWith(failure, error.isKdcSilent)
    }
    const what = `${cannotAuthenticate(this.#offered)}: there is no valid Kerberos ticket`
    const message = `${what} (${error.message})${this.#adviceWithoutTicket}`
    this.#failWith(new NoTicketError(CLASS_ACCESS, message), error.isKdcSilent)
  }

  #timeOut(): void {
    const isServerSilent = this.#waitsFor === 'server'
    const party = isServerSilent ? 'server' : 'KDC (see krb5.conf)'
    const limitMs = this.wakeAt < this.#logInEndsAt ? this.#answerMs : this.#timeoutMs
    const text = `no answer from the ${party} within ${limitMs} ms`
    this.#end()
    const error = new SaslError(CLASS_SASL, text)
    this.#effects.emit({ kind: 'fail', error, silent: isServerSilent ? 'server' : 'kdc' })
  }

  #send(message: SaslMessage, now: number): void {
    this.#waitsFor = 'server'
    this.#answerDueAt = now + this.#answerMs
    this.#effects.emit({ kind: 'send', message })
  }

  #fail(message: string, className = CLASS_SASL): void {
    this.#failWith(new SaslError(className, message))
  }

  #failWith(error: Error, isKdcSilent = false): void {
    this.#end()
    this.#effects.emit({ kind: 'fail', error, ...(isKdcSilent && { silent: 'kdc' }) })
  }

  #end(): void {
    this.#waitsFor = 'nobody'
    this.#logInEndsAt = Number.POSITIVE_INFINITY
  }
}

function cannotAuthenticate(offered: readonly RpcSaslAuth[]): string {
  return `Client cannot authenticate via:[${offered.map(({ method }) => method).join(', ')}]`
}

/** The login failed because the caller has no valid Kerberos ticket. */
export class NoTicketError extends SaslError {}
