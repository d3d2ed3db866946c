/** Reads header fields of an encoded txn without decoding the txn. */

/** The offsets of the fields in a TxnHeader: clientId, cxid, zxid, time and type. */
const ZXID_AT = 12
const TIME_AT = 20
const TYPE_AT = 28
const TWO_32 = 0x1_0000_0000

export function zxidOfTxn(bytes: Buffer): number {
  return bytes.readInt32BE(ZXID_AT) * TWO_32 + bytes.readUInt32BE(ZXID_AT + 4)
}

/** Returns the txn's `OpCode`. */
export function typeOfTxn(bytes: Buffer): number {
  return bytes.readInt32BE(TYPE_AT)
}

/** Returns the time at which the leader created the txn, in ms since 1970. */
export function timeOfTxn(bytes: Buffer): number {
  return bytes.readInt32BE(TIME_AT) * TWO_32 + bytes.readUInt32BE(TIME_AT + 4)
}
