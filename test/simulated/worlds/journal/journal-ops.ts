import CRC32 from 'crc-32'

/*
 * Builds an edit log operation whose body is a text that identifies its writer. A checker can then
 * detect two different operations with the same txid.
 */

export function opOf(txid, text, opcode = 3) {
  const body = new TextEncoder().encode(text)
  const bytes = new Uint8Array(17 + body.length)
  const view = new DataView(bytes.buffer)
  bytes[0] = opcode
  view.setUint32(1, 12 + body.length)
  view.setUint32(9, txid)
  bytes.set(body, 13)
  view.setInt32(bytes.length - 4, CRC32.buf(bytes.subarray(0, bytes.length - 4), 0))
  return bytes
}

/** Builds the OP_START_LOG_SEGMENT operation for a txid. It has the same bytes for every writer. */
export function startOf(txid) {
  return opOf(txid, START_TEXT, 24)
}

export const START_TEXT = ''

/** Parses a sequence of complete ops, and throws on any other data. */
export function opsIn(bytes) {
  const found = []
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  for (let at = 0; at < bytes.length;) {
    const end = at + view.getUint32(at + 1) + 5
    if (end > bytes.length) throw new Error(`op at ${at} is cut`)
    const text = new TextDecoder().decode(bytes.subarray(at + 13, end - 4))
    found.push({ txid: view.getUint32(at + 9), text })
    at = end
  }
  return found
}

/** Parses the ops of a segment file, skipping its header and padding. */
export function opsOfFile(bytes) {
  let end = 8
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  while (end < bytes.length && bytes[end] !== 0xff) end += view.getUint32(end + 1) + 5
  return opsIn(bytes.subarray(8, end))
}
