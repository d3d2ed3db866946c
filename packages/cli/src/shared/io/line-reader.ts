/**
 * The maximum length of an input line. If a line is longer, the reader stops and reports the end of
 * the input.
 */
const LINE_LENGTH_MAX = 1_048_576

/**
 * Returns a function that reads one line per call, and returns undefined at the end of the stream.
 * The last line does not need a line break.
 */
export function lineReader(
  open: () => AsyncIterable<Uint8Array | string>,
): () => Promise<string | undefined> {
  const decoder = new TextDecoder()
  let chunks: AsyncIterator<Uint8Array | string> | undefined
  let text = ''
  let ended = false
  return async () => {
    chunks ??= open()[Symbol.asyncIterator]()
    while (!ended && !text.includes('\n')) {
      const { value, done } = await chunks.next()
      if (done === true) ended = true
      else text += typeof value === 'string' ? value : decoder.decode(value, { stream: true })
      if (text.length > LINE_LENGTH_MAX) ended = true
    }
    const end = text.indexOf('\n')
    if (end < 0 && text === '') return undefined
    const line = end < 0 ? text : text.slice(0, end)
    text = end < 0 ? '' : text.slice(end + 1)
    return line.endsWith('\r') ? line.slice(0, -1) : line
  }
}
