/** What the first four bytes on the client port say, where they are not the length of a frame. */

export const FOUR_LETTER_WORDS = [
  ...['conf', 'cons', 'crst', 'dirs', 'dump', 'envi', 'gtmk', 'hash', 'isro', 'mntr'],
  ...['ruok', 'srst', 'srvr', 'stat', 'stmk', 'wchc', 'wchp', 'wchs'],
] as const

/** Every word of ZooKeeper, answered here or not. */
export type FourLetterWord = (typeof FOUR_LETTER_WORDS)[number]

/** What is long comes in pieces: others are served in between. */
export type WordAnswer = string | Iterator<string>

/** What telnet sends on an interrupt; answered with a plain close. */
const TELNET_CLOSE = 0xfff4fffd

/** The word that opens a connection, '' for telnet's close, undefined where it is a frame. */
export function fourLetterWordOf(bytes: Uint8Array): FourLetterWord | '' | undefined {
  const [a = 0, b = 0, c = 0, d = 0] = bytes
  if (((a << 24) | (b << 16) | (c << 8) | d) >>> 0 === TELNET_CLOSE) return ''
  const word = String.fromCharCode(a, b, c, d)
  return FOUR_LETTER_WORDS.find(known => known === word)
}

const HTTP_METHODS = /^(GET |HEAD|POST|PUT |DELE|OPTI|PATC|CONN|TRAC)/
/** A record of the handshake, of any version since SSL 3.0. */
const TLS_HELLO = /^\x16\x03/

/**
 * What is sent there by mistake: by load balancers, monitors and browsers that take it for a web
 * server, and by clients that were told to speak TLS. As the length of a frame it would be far too
 * much.
 */
export function foreignProtocolOf(bytes: Uint8Array): 'HTTP' | 'TLS' | undefined {
  const first = String.fromCharCode(...bytes.subarray(0, 4))
  if (HTTP_METHODS.test(first)) return 'HTTP'
  return TLS_HELLO.test(first) ? 'TLS' : undefined
}
