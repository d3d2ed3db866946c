const MARKS: readonly (readonly [first: number, second: number, encoding: string])[] = [
  [0xff, 0xfe, 'utf-16le'],
  [0xfe, 0xff, 'utf-16be'],
]
const NOT_UTF8 = 'the file is not valid UTF-8: save it as UTF-8'

/**
 * Decodes a hand-edited text file, such as a password file, as UTF-8, or as UTF-16 if it has a
 * byte-order mark. Throws a `RangeError` if the bytes are invalid. Replacing invalid bytes would
 * silently change a password and cause a confusing error later.
 */
export function textOfFile(bytes: Uint8Array): string {
  const marked = MARKS.find(([first, second]) => bytes[0] === first && bytes[1] === second)
  try {
    return plainText(new TextDecoder(marked?.[2] ?? 'utf-8', { fatal: true }).decode(bytes))
  } catch (error) {
    if (error instanceof TypeError) throw new RangeError(NOT_UTF8)
    throw error
  }
}

/**
 * Checks the content of a file that the caller has already decoded as UTF-8, and returns it
 * unchanged. Throws `RangeError` if the text contains NUL or the replacement character U+FFFD,
 * because that indicates that the file had another encoding.
 */
export function plainText(text: string): string {
  if (/[\0\ufffd]/.test(text)) throw new RangeError(NOT_UTF8)
  return text
}
