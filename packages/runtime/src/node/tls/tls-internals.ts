/** Everything for which Baton needs private parts of Node's `TLSSocket`. */
import type { Socket } from 'node:net'
import { TLSSocket, type SecureContext } from 'node:tls'

interface Internals {
  readonly ssl: {
    verifyError(): Error | null
    onerror(error: Error & { readonly library?: string }): void
  }
  _releaseControl(): void
}

const internalsOf = (socket: TLSSocket): Internals => socket as unknown as Internals

/**
 * Returns the error that OpenSSL has found in the peer's chain, or undefined if the chain is valid.
 * It is also an error if OpenSSL has read no chain. The public `authorizationError` is set only
 * after a whole handshake, and lacks OpenSSL's text.
 */
export function chainErrorOf(socket: TLSSocket): Error | undefined {
  return internalsOf(socket).ssl.verifyError() ?? undefined
}

/**
 * Begins the server's side of a handshake. The result emits `secure` when the handshake is complete,
 * even if the client's chain is not valid: the caller must ask `chainErrorOf`.
 */
export function serveTls(
  tcp: Socket,
  secureContext: SecureContext,
  requestCert: boolean,
): TLSSocket {
  const socket = new TLSSocket(tcp, {
    secureContext,
    isServer: true,
    requestCert,
    rejectUnauthorized: false,
  })
  const internals = internalsOf(socket)
  const { ssl } = internals
  const onError = ssl.onerror.bind(ssl)
  // If OpenSSL has tried a wrong issuer's key, it leaves that error in its queue. Node takes it for
  // a failed handshake if the client's next message has not arrived yet. Ignoring one such error is
  // safe, because OpenSSL never completes a handshake that has really failed.
  ssl.onerror = error => {
    ssl.onerror = onError
    if (error.library === undefined || error.library === 'SSL routines') onError(error)
  }
  return socket.once('secure', () => {
    ssl.onerror = onError
    // Without this call, which Node's own server makes too, later errors of TLS are not emitted.
    internals._releaseControl()
  })
}
