/** Types shared by the RPC server, its connections and its handlers. */
import type { Address } from '@baton/runtime'
import type { ServerLogIn } from './log-in.ts'
import type { CallIdentity, ErrorAnswer } from './rpc-messages.ts'

/**
 * The caller's identity. With Kerberos it is verified; with simple authentication it is whatever
 * the caller claims.
 */
export interface CallContext {
  /** The effective user of the connection. It is empty if the caller did not name a user. */
  readonly user: string
  /** The caller's full principal. It is set only with Kerberos. */
  readonly principal?: string
  readonly remote: Address
  /** The server's end of the connection. */
  readonly local: Address
  readonly callerContext: string | undefined
}

/** Formats a caller like Java's `UserGroupInformation.toString`. */
export function callerName({ user, principal }: Pick<CallContext, 'user' | 'principal'>): string {
  return principal === undefined ? `${user} (auth:SIMPLE)` : `${principal} (auth:KERBEROS)`
}

/** A received call whose request message has not been decoded yet. */
export interface Call {
  readonly identity: CallIdentity
  readonly protocol: string
  readonly protocolVersion: bigint
  readonly methodName: string
  /** The encoded request, or undefined if the frame ends without a request message. */
  readonly request: Uint8Array | undefined
  readonly context: CallContext
  /**
   * The time, on the monotonic clock, at which the call's connection last received data. The RPC
   * metrics use this value as the arrival time of the call.
   */
  readonly heardMs: number
}

/** An encoded response whose pieces may be sent without a copy. Their bytes must never change. */
export type EncodedPieces = readonly Uint8Array[]

/** The outcome of one call: the encoded response, or the error to send to the caller. */
export type CallOutcome =
  | { readonly kind: 'response'; readonly response: Uint8Array | EncodedPieces }
  | { readonly kind: 'error'; readonly error: ErrorAnswer }

export interface IpcServerOptions {
  readonly address: Address
  /** Creates the authenticator for a connection. If absent, callers are not authenticated. */
  readonly logIn?: () => ServerLogIn
  /**
   * The server calls this function to authorize a caller, before the first call of each protocol on
   * a connection. To deny access, the function rejects with a `ServiceException`, and the server
   * then closes the connection.
   */
  readonly authorize?: (protocol: string, caller: CallContext) => Promise<void>
  /** Receives each greeting (`greeting.ts`). Its sender is not authenticated. */
  readonly onGreeting?: (text: string) => void
  /** The largest request accepted. Default: 4 MiB (Java's `ipc.maximum.data.length` is 128 MiB). */
  readonly requestBytesMax?: number
  /**
   * The server closes a connection that has been idle for this long, but only while it has more
   * than `idleThresholdCount` connections. Default: 20,000 ms, as in Java.
   */
  readonly maxIdleMs?: number
  /**
   * The server closes idle connections only while it has more than this number of connections.
   * Default: 4,000, like `ipc.client.idlethreshold`.
   */
  readonly idleThresholdCount?: number
  /** A connection that has not completed its handshake in this time is closed. Default: 20,000. */
  readonly handshakeTimeoutMs?: number
  /**
   * The maximum number of calls that are handled at once across all connections. Further calls wait
   * unread in their sockets. Default: 1,000.
   */
  readonly callsInFlightMax?: number
  /**
   * The maximum number of calls that are handled at once for one connection, so that one client
   * cannot starve the others. Default: 100.
   */
  readonly callsPerConnectionMax?: number
  /**
   * A connection is reset if more than this many response bytes wait to be sent, not counting its
   * largest response. Default: 8 MiB.
   */
  readonly answerBytesMax?: number
}

export type ServerLimits = Required<
  Omit<IpcServerOptions, 'address' | 'logIn' | 'authorize' | 'onGreeting'>
>
