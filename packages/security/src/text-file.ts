const MARKS: readonly (readonly [first: number, second: number, encoding: string])[] = [
  [0xff, 0xfe, 'utf-16le'],
  [0xfe, 0xff, 'utf-16be'],
]
const NOT_UTF8 = 'the file is not valid UTF-8: save it as UTF-8'

/**
 * Decodes a hand-edited text file as UTF-8, or as UTF-16 if it has a byte-order mark. Throws a
 * `RangeError` for invalid bytes, because a garbled password would cause a confusing error later.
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
 * Checks text that was decoded elsewhere, and returns it unchanged. Throws `RangeError` if it
 * contains NUL or U+FFFD, which indicate that the file was not in UTF-8.
 */
export function plainText(text: string): string {
  if (/[\0\ufffd]/.test(text)) throw new RangeError(NOT_UTF8)
  return text
}
