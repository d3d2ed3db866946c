/** Recognizes four-letter words and foreign protocols by the first four bytes of a connection. */

export const FOUR_LETTER_WORDS = [
  'conf',
  'cons',
  'crst',
  'dirs',
  'dump',
  'envi',
  'gtmk',
  'hash',
  'isro',
  'mntr',
  'ruok',
  'srst',
  'srvr',
  'stat',
  'stmk',
  'wchc',
  'wchp',
  'wchs',
] as const

/** A four-letter word of ZooKeeper. */
export type FourLetterWord = (typeof FOUR_LETTER_WORDS)[number]

/**
 * The answer to a four-letter word. A long answer is an iterator of pieces, so that the server can
 * serve other clients between two pieces.
 */
export type WordAnswer = string | Iterator<string>

/**
 * The bytes that telnet sends when its user presses Ctrl-C. The server closes such a connection.
 */
const TELNET_CLOSE = 0xfff4fffd

/** A connect request is short, so its length begins with 0. That spares clients the other tests. */
function isFrameLength(bytes: Uint8Array): boolean {
  return bytes[0] === 0
}

/** Returns the four-letter word, '' for telnet's interrupt, or undefined for any other bytes. */
export function detectFourLetterWord(bytes: Uint8Array): FourLetterWord | '' | undefined {
  if (isFrameLength(bytes)) return undefined
  const [a = 0, b = 0, c = 0, d = 0] = bytes
  if (((a << 24) | (b << 16) | (c << 8) | d) >>> 0 === TELNET_CLOSE) return ''
  const word = String.fromCharCode(a, b, c, d)
  return FOUR_LETTER_WORDS.find(known => known === word)
}

const HTTP_METHODS = /^(GET |HEAD|POST|PUT |DELE|OPTI|PATC|CONN|TRAC)/
/** The start of a TLS handshake record, in any version since SSL 3.0. */
const TLS_HELLO = /^\x16\x03/

/**
 * Recognizes protocols that reach the client port by mistake: HTTP from load balancers, monitors
 * and browsers, and TLS from misconfigured clients. These bytes cannot be a valid frame length.
 */
export function detectForeignProtocol(bytes: Uint8Array): 'HTTP' | 'TLS' | undefined {
  if (isFrameLength(bytes)) return undefined
  const first = Array.from(bytes.subarray(0, 4), byte => String.fromCharCode(byte)).join('')
  if (HTTP_METHODS.test(first)) return 'HTTP'
  return TLS_HELLO.test(first) ? 'TLS' : undefined
}
