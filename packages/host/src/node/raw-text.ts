/**
 * Linux allows any bytes in variables, arguments and paths, such as text in GBK. As in Python, each
 * byte that is not part of UTF-8 becomes a lone surrogate, which also survives in JSON.
 */
import { isUtf8 } from 'node:buffer'

const ESCAPE = 0xdc00

export function decodeText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (isUtf8(buffer)) return buffer.toString()
  let text = ''
  for (let at = 0; at < buffer.length;) {
    const length = [1, 2, 3, 4].find(count => isUtf8(buffer.subarray(at, at + count)))
    text += length
      ? buffer.toString('utf8', at, at + length)
      : String.fromCharCode(ESCAPE + buffer.readUInt8(at))
    at += length ?? 1
  }
  return text
}

export function encodeText(text: string): Buffer {
  const parts = text.split(/([\udc80-\udcff])/u)
  return Buffer.concat(
    parts.map((part, at) => (at % 2 ? Buffer.of(part.charCodeAt(0) - ESCAPE) : Buffer.from(part))),
  )
}
