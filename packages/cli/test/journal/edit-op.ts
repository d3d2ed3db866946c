import { crc32 } from 'node:zlib'

/** Builds an edit log op with a valid checksum and a dummy body. */
export function op(txid: number): Uint8Array {
  const bytes = Buffer.alloc(20)
  bytes[0] = 3
  bytes.writeUInt32BE(15, 1)
  bytes.writeUInt32BE(txid, 9)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 16)), 16)
  return bytes
}

/** Builds the OP_START_LOG_SEGMENT op with which a segment begins. */
export function startOp(txid: number): Uint8Array {
  const bytes = Buffer.alloc(17)
  bytes[0] = 24
  bytes.writeUInt32BE(12, 1)
  bytes.writeUInt32BE(txid, 9)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 13)), 13)
  return bytes
}
