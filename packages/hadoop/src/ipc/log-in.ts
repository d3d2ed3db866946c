import type { Connection } from '@baton/runtime'
import type { RpcSasl } from '../protocol/gen/rpc_pb.ts'
import type { SaslMessage } from './rpc-messages.ts'

/**
 * A function that authenticates the client on a new connection. No other code may use the
 * connection until the login has finished. If the login fails, the function closes the connection
 * and rejects with `IpcError` or `RemoteException`.
 */
export interface LogIn {
  (link: Connection, options: LogInOptions): Promise<LoggedIn>
  /** Returns the IP address from which a server expects this client's connections, if it has one. */
  readonly sourceAddress?: () => Promise<string | undefined>
}

export interface LogInOptions {
  readonly protocol: string
  readonly callerContext: string | undefined
  /** The size limit for a response, whether it is plain, signed or encrypted. */
  readonly frameBytesMax: number
  /**
   * The time limit of the request that needs this connection. It limits the wait for a KDC, and a
   * command's wait for the server.
   */
  readonly requestLimitMs?: number
  /** Opens another connection to the server, on which a rejected login can be repeated. */
  readonly reconnect?: (limitMs: number) => Promise<Connection>
  readonly signal: AbortSignal
}

export interface LoggedIn {
  /**
   * The connection to use after the login. If the login negotiated signing or encryption, this is a
   * wrapper around the original connection.
   */
  readonly link: Connection
  /** The user as whom the client has authenticated. */
  readonly user: string
}

/** The server side of a login, which authenticates the caller of one connection. */
export interface ServerLogIn {
  /**
   * Handles a SASL message from the client and returns the server's reply. If the login fails, it
   * rejects with the `ServiceException` that should be sent to the client.
   */
  answer(message: RpcSasl): Promise<ServerLogInStep>
  /**
   * Frees the login's resources, whether or not it succeeded. The object is not used afterwards.
   */
  release(): void
}

export interface ServerLogInStep {
  readonly reply: SaslMessage
  /** The authenticated caller. It is set only in the last step of the login. */
  readonly caller?: Caller
}

export interface Caller {
  /** The full principal, such as `nn/host@REALM`. */
  readonly principal: string
  /** The short name of the principal. */
  readonly user: string
  /**
   * Wraps the connection so that all further traffic is signed or encrypted. This function is
   * absent if the login negotiated neither signing nor encryption.
   */
  readonly protect?: (link: Connection, options: { readonly frameBytesMax: number }) => Connection
}
