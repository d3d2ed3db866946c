/** The TLS settings of a network. Keys and certificates are in PEM format. */
export interface TlsOptions {
  /** This side's private key and certificate chain. */
  readonly key?: string | undefined
  readonly certificates?: string | undefined
  /** The trusted certificates. The default is Node's built-in certificate authorities. */
  readonly trusted?: readonly string[] | undefined
  readonly minVersion?: TlsVersion | undefined
  readonly maxVersion?: TlsVersion | undefined
  /** Cipher suites in OpenSSL's notation, separated by ":". The default is Node's list. */
  readonly ciphers?: string | undefined
  /** Whether a client certificate is not requested, optional or required. */
  readonly clientAuth?: 'none' | 'want' | 'need'
  /** Whether a server's certificate must match its host name. The default is true. */
  readonly checksServerName?: boolean
  /** Whether a client's certificate must match its IP address. The default is false. */
  readonly checksClientName?: boolean
  /** With `checksClientName`, also accepts the host name found by a reverse lookup. */
  readonly asksClientName?: boolean
}

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3'

/**
 * Called for each new connection, so that certificates can be renewed. Must return the same object
 * as long as nothing has changed.
 */
export type TlsSource = () => TlsOptions
