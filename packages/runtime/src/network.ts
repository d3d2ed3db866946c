import type { Address } from './address.ts'
import type { TlsSource } from './tls.ts'

export interface Network {
  /** Listens on `address`; port 0 picks a free port. Rejects with a `NetworkError`. */
  listen(address: Address, onConnection: (connection: Connection) => void): Promise<Listener>
  /**
   * Opens a connection. Rejects with a `NetworkError`, whose code is `ETIMEDOUT` after `timeoutMs`.
   */
  connect(address: Address, options: ConnectOptions): Promise<Connection>
  /**
   * Returns the IP addresses of a host name. An IP address is returned as it is. Rejects with
   * `ENOTFOUND` if the name is unknown.
   */
  resolve(host: string): Promise<readonly string[]>
  /** Looks up the host name of an IP address. Returns the address if it has no name. */
  reverse(ip: string): Promise<string>
  /** Returns a network that uses TLS on every connection. Throws if the keys are unusable. */
  secured(tls: TlsSource, options?: SecuredOptions): Network
}

export interface SecuredOptions {
  /** Listeners also accept plaintext connections, which they recognize by the first byte. */
  readonly acceptsPlain?: boolean
}

export interface ConnectOptions {
  readonly timeoutMs: number
  readonly signal?: AbortSignal
}

export interface Listener {
  /** The address, with the port that was actually bound. */
  readonly address: Address
  /** Stops accepting connections. Existing connections stay open. */
  close(): Promise<void>
}

/**
 * A TCP connection. Set the three handlers in the event loop turn in which you receive the
 * connection; earlier data is buffered until then. No handler is called after `onClose`.
 */
export interface Connection {
  readonly remote: Address
  readonly local: Address
  /** The peer's verified certificate (DER). Undefined without TLS. */
  readonly peerCertificate?: Uint8Array | undefined
  /**
   * Queues `bytes` for sending and takes ownership of the buffer. Returns false if the queue is
   * above its high-water mark; wait for `onDrain` before sending more. Bytes sent after the
   * connection has closed are dropped.
   */
  send(bytes: Uint8Array): boolean
  /** Bytes queued and not yet handed to the system. */
  readonly queuedBytes: number
  /** Pauses or resumes `onData`. While paused, TCP flow control slows the peer down. */
  pause(): void
  resume(): void
  onData: (bytes: Uint8Array) => void
  onDrain: () => void
  /** Called exactly once, also after a local `close`. */
  onClose: (cause: CloseCause) => void
  /** Sends what is queued, then FIN. `reason` is for the log only. */
  close(reason?: string): void
  /** Discards the queued bytes and resets the connection. */
  destroy(reason?: string): void
}

/** `end`: the peer sent FIN. `reset`: RST or a broken connection. `local`: this side closed it. */
export interface CloseCause {
  readonly kind: 'end' | 'reset' | 'local'
  readonly reason?: string
  /** The reason, if a TLS failure closed the connection. See `NetworkError.fault`. */
  readonly fault?: string | undefined
}

/**
 * `code` is ECONNREFUSED, ECONNRESET, ETIMEDOUT, EHOSTUNREACH, ENETUNREACH, ENOTFOUND, EADDRINUSE,
 * EADDRNOTAVAIL, EACCES, ABORTED or ETLS. ETLS means that the TLS negotiation failed or that a
 * certificate was rejected; the message says which.
 */
export class NetworkError extends Error {
  override readonly name = 'NetworkError'
  readonly code: string
  readonly address: Address
  /** For ETLS, the reason for the failure without the peer's address. */
  readonly fault: string | undefined
  constructor(code: string, address: Address, message: string, fault?: string) {
    super(message)
    this.code = code
    this.address = address
    this.fault = fault
  }
}
