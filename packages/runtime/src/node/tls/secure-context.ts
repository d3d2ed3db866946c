/** Turns Baton's TLS options into a context of OpenSSL. */
import { createSecureContext, DEFAULT_CIPHERS, rootCertificates } from 'node:tls'
import type { SecureContext } from 'node:tls'
import type { TlsOptions } from '../../security/tls.ts'

export function makeSecureContext(options: TlsOptions): SecureContext {
  const { key, certificates: cert, trusted, alsoTrusted, minVersion, maxVersion } = options
  const ciphers = withJavaKeySizes(options.ciphers ?? DEFAULT_CIPHERS)
  const ca = trusted ? [...trusted] : alsoTrusted && [...rootCertificates, ...alsoTrusted]
  const given = { key, cert, ca, minVersion, maxVersion, ciphers, sessionIdContext: 'baton' }
  const set = Object.entries(given).filter(([, value]) => value !== undefined)
  return createSecureContext({
    ...Object.fromEntries(set),
    // Accept a certificate chain that ends at any trusted certificate, even if that certificate is
    // an intermediate CA and not a self-signed root. Java does the same.
    allowPartialTrustChain: true,
  })
}

/**
 * Sets OpenSSL's security level 1, which allows RSA keys from 1024 bits, as Java and Node 20 do.
 * Node 24.5 has raised the default to 2. A list with only suites of TLS 1.3 cannot carry a level.
 */
function withJavaKeySizes(ciphers: string): string {
  const isOnlyTls13 = ciphers.split(':').every(name => /^!?TLS_/.test(name))
  return isOnlyTls13 || ciphers.includes('@SECLEVEL') ? ciphers : `${ciphers}:@SECLEVEL=1`
}
