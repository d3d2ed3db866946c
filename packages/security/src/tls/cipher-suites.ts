const GCM = ['AES_256_GCM_SHA384', 'AES_128_GCM_SHA256']
const MODERN = [...GCM, 'CHACHA20_POLY1305_SHA256']
const CBC = ['AES_128_CBC_SHA256', 'AES_256_CBC_SHA', 'AES_128_CBC_SHA']
const CIPHERS_BY_EXCHANGE = {
  ECDHE_ECDSA: [...MODERN, 'AES_256_CBC_SHA384', ...CBC],
  ECDHE_RSA: [...MODERN, 'AES_256_CBC_SHA384', ...CBC],
  RSA: [...GCM, 'AES_256_CBC_SHA256', ...CBC],
}

export const TLS_1_3_SUITES: readonly string[] = MODERN.map(cipher => `TLS_${cipher}`)

/** The cipher suites that the servers of both Java and Node offer by default, by Java's names. */
export const JAVA_SUITES: readonly string[] = [
  ...TLS_1_3_SUITES,
  ...Object.entries(CIPHERS_BY_EXCHANGE).flatMap(([exchange, ciphers]) =>
    ciphers.map(cipher => `TLS_${exchange}_WITH_${cipher}`),
  ),
]

/**
 * Converts a Java (IANA) cipher suite name to OpenSSL's name. Other names are returned unchanged.
 */
export function opensslCipher(name: string): string {
  const parts = /^TLS_(\w+)_WITH_(\w+)$/.exec(name.trim())
  // TLS 1.3 suites have the same names in Java and OpenSSL.
  if (parts === null) return name.trim()
  const [, exchange = '', cipher = ''] = parts
  const cipherName = cipher
    .replace(/AES_(\d+)_CBC/, 'AES$1')
    .replace(/AES_(\d+)/, 'AES$1')
    .replace(/^(CHACHA20_POLY1305)_SHA256$/, '$1')
    .replace('3DES_EDE_CBC', 'DES-CBC3')
  const words = exchange === 'RSA' ? [cipherName] : [exchange, cipherName]
  return words.join('-').replaceAll('_', '-')
}
