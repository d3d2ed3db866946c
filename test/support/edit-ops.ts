/* Builds edit log operations, for tests that write an edit log without a NameNode. */
import { crc32 } from 'node:zlib'

const OP_MKDIR = 3
const OP_START_LOG_SEGMENT = 24
/** The size of an operation without its body: opcode, length, txid and checksum. */
const FRAME_BYTES = 17

/**
 * Encodes one edit log operation with a valid header and checksum. The default body is only filler,
 * which a real NameNode could not parse.
 */
export function editOp(
  txid: number,
  body: Uint8Array = new Uint8Array(3),
  opcode = OP_MKDIR,
): Uint8Array {
  const bytes = Buffer.alloc(FRAME_BYTES + body.length)
  bytes[0] = opcode
  bytes.writeUInt32BE(12 + body.length, 1)
  bytes.writeBigUInt64BE(BigInt(txid), 5)
  bytes.set(body, 13)
  const end = bytes.length - 4
  bytes.writeUInt32BE(crc32(bytes.subarray(0, end)), end)
  return bytes
}

export function editOps(firstTxid: number, count: number): Uint8Array {
  return Buffer.concat(Array.from({ length: count }, (_, at) => editOp(firstTxid + at)))
}

/** Encodes OP_START_LOG_SEGMENT, the first operation of every segment. */
export function startOp(txid: number): Uint8Array {
  return editOp(txid, new Uint8Array(0), OP_START_LOG_SEGMENT)
}
