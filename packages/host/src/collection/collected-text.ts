/**
 * Prepares logs and configuration files for the filter of secrets. The filter cannot recognize a
 * secret in garbled text, so a file that cannot be decoded is refused with `EncodingError`.
 */
import { decodeText, EncodingError, encodingOf, utf8OrLatin1 } from '@baton/security'

/** The length of the byte-order mark of UTF-16. */
export const MARK_BYTES = 2
/** The end of a line in ASCII. Inside a file, a shorter one could be Chinese text in UTF-16. */
const ASCII_LINE = /[\t\r -~]{32}\n(?!\0)|[\t\r -~]{8}\n$/
const ASCII_IN_UTF16 = /(?:[ -~]\0){8}/
/** UTF-16 has such a pair of bytes only for a character beyond Latin-1. */
const PAIR_WITHOUT_ZERO = /[^\0]{2}/

export function wholeText(bytes: Buffer): string {
  refuseMixture(bytes)
  return tidy(decodeText(bytes, utf8OrLatin1(bytes)))
}

/**
 * Returns the whole lines in the `tail` of a file, because half of a secret would not be
 * recognized. `mark` has the first `MARK_BYTES` of the file.
 */
export function tailText(mark: Buffer, tail: Buffer): string {
  if (!isUtf16(mark)) return wholeText(tail.subarray(tail.indexOf('\n') + 1 || tail.length))
  // In UTF-16, the byte of a line feed is also a half of other characters.
  const marked = Buffer.concat([mark, tail])
  refuseMixture(marked)
  return lossyText(marked).replace(/^[^\n]*\n?/, '')
}

/** Returns as much as can be decoded. Use it to learn the secrets of a file, never to show it. */
export function lossyText(bytes: Buffer): string {
  return tidy(decodeText(bytes, utf8OrLatin1(bytes), { isLossy: true }))
}

function isUtf16(bytes: Buffer): boolean {
  return encodingOf(bytes, 'utf-8') !== 'UTF-8'
}

/**
 * Refuses bytes that are valid, but would turn into other letters: ASCII in a file in UTF-16, and
 * UTF-16 in a file without its mark. There, half of a character can even end a secret's line.
 */
function refuseMixture(bytes: Buffer): void {
  const raw = bytes.toString('latin1')
  if (isUtf16(bytes)) {
    if (ASCII_LINE.test(raw)) throw new EncodingError('UTF-16')
  } else if (ASCII_IN_UTF16.test(raw) && PAIR_WITHOUT_ZERO.test(raw)) {
    throw new EncodingError('UTF-8')
  }
}

/** Dropping zeros closes the holes that a rotation leaves, and makes UTF-16 without a mark readable. */
function tidy(text: string): string {
  return text.replaceAll('\0', '').replace(/\r\n?/g, '\n')
}
