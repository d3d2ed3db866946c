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
