import { UnusableArgument } from '@baton/runtime/command-errors'

const LINE_LENGTH_MAX = 1_048_576

/**
 * Returns a function that reads one line per call, and returns undefined at the end of the stream.
 * The last line does not need a line break. A line above the limit is refused with
 * `UnusableArgument`, because a part of a command must never run.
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
    while (!ended && !text.includes('\n') && text.length <= LINE_LENGTH_MAX) {
      const { value, done } = await chunks.next()
      if (done === true) ended = true
      else text += typeof value === 'string' ? value : decoder.decode(value, { stream: true })
    }
    const end = text.indexOf('\n')
    if (end < 0 && text === '') return undefined
    const line = end < 0 ? text : text.slice(0, end)
    if (line.length > LINE_LENGTH_MAX) {
      throw new UnusableArgument(
        `a line of the input is longer than the limit of ${LINE_LENGTH_MAX} characters`,
      )
    }
    text = end < 0 ? '' : text.slice(end + 1)
    return line.endsWith('\r') ? line.slice(0, -1) : line
  }
}
