/** Turns the bytes of a file that people or other programs have saved into text. */
import { isUtf8 } from 'node:buffer'
import { createSinglebyteDecoder } from '@exodus/bytes/single-byte.js'
import { getEncoding } from 'encoding-sniffer/sniffer'

/**
 * The encoding of a file that has no byte-order mark. `declared` is the one in its XML declaration,
 * or else UTF-8. Only XML may declare one, because a log can quote a page with a `<meta>` tag.
 */
export type UnmarkedEncoding = 'utf-8' | 'iso-8859-1' | 'windows-1252' | 'declared'

/** The bytes are invalid in the file's encoding. The caller adds the name of the file. */
export class EncodingError extends RangeError {
  /** The first line with invalid bytes, starting at 1, or undefined if it is not known. */
  readonly line: number | undefined
  constructor(encoding: string, line?: number) {
    super(`the file is not valid ${encoding}: save it as UTF-8`)
    this.line = line
  }
}

/** The sniffer follows browsers, which read these ISO encodings as Windows'. Java does not. */
const ISO_ENCODINGS: Readonly<Record<string, string>> = {
  'windows-1252': 'iso-8859-1',
  'windows-1254': 'iso-8859-9',
}
/** Node's decoder confuses these encodings with each other, and lacks them with small ICU. */
const SINGLE_BYTE = new Set(Object.entries(ISO_ENCODINGS).flat())

export function encodingOf(bytes: Uint8Array, unmarked: UnmarkedEncoding): string {
  const isDeclared = unmarked === 'declared'
  // The sniffer gets only the first tag, or it would obey a `<meta>` tag that a value quotes.
  const head = isDeclared ? bytes.subarray(0, bytes.indexOf('>'.charCodeAt(0)) + 1) : bytes
  const hint = isDeclared ? { defaultEncoding: 'utf-8' } : { userEncoding: unmarked }
  const found = getEncoding(head, hint)
  const asksForWindows = /125[24]/.test(isDeclared ? Buffer.from(head).toString() : unmarked)
  return asksForWindows ? found : (ISO_ENCODINGS[found] ?? found)
}

/** Throws `EncodingError`. With `isLossy`, invalid bytes become U+FFFD instead. */
export function decodeText(
  bytes: Uint8Array,
  unmarked: UnmarkedEncoding,
  { isLossy = false } = {},
): string {
  const encoding = encodingOf(bytes, unmarked)
  if (SINGLE_BYTE.has(encoding)) return createSinglebyteDecoder(encoding)(bytes)
  try {
    return new TextDecoder(encoding, { fatal: !isLossy }).decode(bytes)
  } catch (error) {
    // Node has no decoder for a few rare encodings, and with small ICU it has few others.
    if (error instanceof RangeError) throw new EncodingError(encoding)
    if (!(error instanceof TypeError) || isLossy) throw error
    const [valid = ''] = decodeText(bytes, unmarked, { isLossy: true }).split('\ufffd', 1)
    throw new EncodingError(encoding, valid.split('\n').length)
  }
}

/**
 * The likely encoding of a file that is only shown, such as a log. Most editors and locales use
 * UTF-8, and the others a variant of Latin-1.
 */
export function utf8OrLatin1(bytes: Uint8Array): UnmarkedEncoding {
  return isUtf8(bytes) ? 'utf-8' : 'windows-1252'
}

/**
 * Decodes a hand-edited text file, such as a password file, as UTF-8, or as UTF-16 if it has a
 * byte-order mark. Throws `EncodingError`, because replacing invalid bytes would silently change a
 * password and cause a confusing error later.
 */
export function textOfFile(bytes: Uint8Array): string {
  return plainText(decodeText(bytes, 'utf-8'))
}

/**
 * Checks the content of a file that the caller has already decoded as UTF-8, and returns it
 * unchanged. Throws `EncodingError` if the text contains NUL or the replacement character U+FFFD,
 * because that indicates that the file had another encoding.
 */
export function plainText(text: string): string {
  if (/[\0\ufffd]/.test(text)) throw new EncodingError('UTF-8')
  return text
}
