/**
 * Prepares logs and configuration files for the filter of secrets. The filter cannot recognize a
 * secret in garbled text, so a file that cannot be decoded is refused with `EncodingError`.
 */
import { decodeText, EncodingError, encodingOf, utf8OrLatin1 } from '@baton/security'

/** The length of the byte-order mark of UTF-16. */
export const MARK_BYTES = 2
/** The end of a line in ASCII. A shorter one could be Chinese or Japanese text in UTF-16. */
const ASCII_LINE = /[\t\r -~]{32}\n(?!\0)/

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

/** ASCII that was appended to a file in UTF-16 is valid there, but would turn into other letters. */
function refuseMixture(bytes: Buffer): void {
  if (isUtf16(bytes) && ASCII_LINE.test(bytes.toString('latin1'))) throw new EncodingError('UTF-16')
}

/** Dropping zeros closes the holes that a rotation leaves, and keeps appended UTF-16 readable. */
function tidy(text: string): string {
  return text.replaceAll('\0', '').replace(/\r\n?/g, '\n')
}
