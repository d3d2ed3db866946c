/**
 * Encodes and decodes the edit log ops that this NameNode uses. They have Hadoop's format (Java
 * `FSEditLogOp`, layout version -67), so that `hdfs oev` can display them:
 *
 * - OP_START_LOG_SEGMENT and OP_END_LOG_SEGMENT have no body.
 * - OP_MKDIR creates one directory in an existing parent.
 * - OP_ADD and OP_CLOSE create and close an empty file.
 * - OP_SET_XATTR appends an entry to a file, as the attribute `user.entry.<n>` (n starts at 1).
 *
 * Owner, group and mode are constants, because this NameNode has no permissions. Ops have no RPC
 * IDs, because it has no retry cache.
 */
import { opcodeName, readOp } from '@baton/journal'
import { unreachable, viewOf } from '@baton/runtime'
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire'
import CRC32 from 'crc-32'
import { FieldError, FieldReader, FieldWriter } from './op-fields.ts'

/** The layout version of the edit log files that contain these ops. */
export const LAYOUT_VERSION = -67

/** One edit log op. `timeMs` is in milliseconds since 1970. */
export type EditLogOp =
  | { readonly kind: 'startLogSegment' | 'endLogSegment' }
  | {
      readonly kind: 'mkdir' | 'add' | 'close'
      readonly inodeId: number
      readonly path: string
      readonly timeMs: number
    }
  /** Appends an entry to a file. `count` is the file's number of entries, including this one. */
  | {
      readonly kind: 'addEntry'
      readonly path: string
      readonly count: number
      readonly entry: string
    }

/**
 * This error is thrown if the journal is corrupt, or if it contains an op that the reference
 * NameNode never writes.
 */
export class DamagedEditsError extends Error {
  override readonly name = 'DamagedEditsError'
}

type Kind = EditLogOp['kind']
type InodeOp = Extract<EditLogOp, { inodeId: number }>
type EntryOp = Extract<EditLogOp, { kind: 'addEntry' }>

/** The opcode of each kind of edit log op, as defined in Hadoop's `FSEditLogOpCodes`. */
const OPCODES: Readonly<Record<Kind, number>> = {
  add: 0,
  mkdir: 3,
  close: 9,
  endLogSegment: 23,
  startLogSegment: 24,
  addEntry: 43,
}
const KINDS = new Map(Object.entries(OPCODES).map(([kind, code]) => [code, kind as Kind]))

const OWNER = 'hdfs'
const GROUP = 'supergroup'
const DIRECTORY_MODE = 0o755
const FILE_MODE = 0o644
const REPLICATION = 3
const BLOCK_BYTES = 128 * 1024 * 1024
const CALL_ID_NONE = -2
const USER_NAMESPACE = 0
/**
 * The decoder for strings in ops. A U+FEFF at the start of such a string is part of the text. The
 * option `ignoreBOM` stops the decoder from removing it as a byte-order mark.
 */
const TEXT = new TextDecoder('utf-8', { ignoreBOM: true })
const ENTRY_NAME = /^entry\.([1-9]\d{0,14})$/
/** The size of an op's header, which consists of the opcode, the length and the txid. */
const HEAD_BYTES = 13
const CHECKSUM_BYTES = 4
/**
 * The bytes that an op's length field counts in addition to the body: 4 for the length field itself
 * and 8 for the txid.
 */
const LENGTH_AND_TXID_BYTES = 12

/** Encodes a complete op, including its header and checksum. */
export function encodeEditLogOp(op: EditLogOp, txid: number): Uint8Array {
  const body = encodeBody(op)
  const fields = new FieldWriter().byte(OPCODES[op.kind]).int(LENGTH_AND_TXID_BYTES + body.length)
  const bytes = fields.long(txid).raw(body).finish()
  return new FieldWriter().raw(bytes).int(CRC32.buf(bytes, 0)).finish()
}

function encodeBody(op: EditLogOp): Uint8Array {
  switch (op.kind) {
    case 'startLogSegment':
    case 'endLogSegment':
      return new Uint8Array(0)
    case 'mkdir':
      return mkdirBody(op)
    case 'add':
    case 'close':
      return fileBody(op)
    case 'addEntry':
      return entryBody(op)
    default:
      return unreachable(op)
  }
}

/**
 * Encodes the body of OP_MKDIR like Java's `MkdirOp.writeFields`, without ACLs or extended
 * attributes.
 */
function mkdirBody({ inodeId, path, timeMs }: InodeOp): Uint8Array {
  const fields = new FieldWriter().long(inodeId).string(path).long(timeMs).long(timeMs)
  fields.shortText(OWNER).shortText(GROUP).short(DIRECTORY_MODE)
  return fields.int(0).byte(0).finish()
}

/**
 * Encodes the body of OP_ADD or OP_CLOSE like Java's `AddCloseOp.writeFields`, without blocks, ACLs
 * or extended attributes.
 */
function fileBody({ kind, inodeId, path, timeMs }: InodeOp): Uint8Array {
  const fields = new FieldWriter().long(inodeId).string(path).short(REPLICATION)
  fields.long(timeMs).long(timeMs).long(BLOCK_BYTES).int(0)
  fields.shortText(OWNER).shortText(GROUP).short(FILE_MODE)
  if (kind === 'close') return fields.finish()
  fields.int(0).byte(0)
  // Write empty or zero values for the client name, the client machine, the overwrite flag, the
  // storage policy and the erasure coding policy.
  fields.string('').string('').byte(0).byte(0).byte(0)
  return withoutRpcIds(fields).finish()
}

/**
 * Encodes the body of OP_SET_XATTR like Java's `SetXAttrOp.writeFields`. The body is a
 * length-prefixed `XAttrEditLogProto`.
 */
function entryBody({ path, count, entry }: EntryOp): Uint8Array {
  const attribute = new BinaryWriter().tag(1, 0).int32(USER_NAMESPACE)
  attribute.tag(2, 2).string(`entry.${count}`)
  attribute.tag(3, 2).bytes(new TextEncoder().encode(entry))
  const edit = new BinaryWriter().tag(1, 2).string(path).tag(2, 2).bytes(attribute.finish())
  const message = new BinaryWriter().bytes(edit.finish()).finish()
  return withoutRpcIds(new FieldWriter().raw(message)).finish()
}

function withoutRpcIds(fields: FieldWriter): FieldWriter {
  return fields.short(0).int(CALL_ID_NONE)
}

export interface LoggedOp {
  readonly txid: number
  readonly op: EditLogOp
}

/** Decodes a sequence of complete ops. Throws `DamagedEditsError` if an op is invalid. */
export function* decodeEditLogOps(records: Uint8Array): Generator<LoggedOp> {
  const view = viewOf(records)
  for (let at = 0; at < records.length;) {
    const found = readOp(view, at)
    if (found.kind !== 'op') {
      const why = found.kind === 'damaged' ? found.why : 'is truncated'
      throw new DamagedEditsError(`an op of the journal ${why}`)
    }
    const { txid, end } = found
    const body = records.subarray(at + HEAD_BYTES, end - CHECKSUM_BYTES)
    yield { txid, op: decodeOp(records[at] ?? 0, txid, body) }
    at = end
  }
}

function decodeOp(opcode: number, txid: number, body: Uint8Array): EditLogOp {
  const kind = KINDS.get(opcode)
  const name = opcodeName(opcode)
  if (kind === undefined) {
    const why = 'is never written by a reference NameNode: this journal belongs to a real NameNode'
    throw new DamagedEditsError(`txid ${txid}, ${name}, ${why}`)
  }
  try {
    return readBody(kind, body)
  } catch (error) {
    if (!(error instanceof FieldError || error instanceof RangeError)) throw error
    throw new DamagedEditsError(`txid ${txid}, ${name}, cannot be read: ${error.message}`)
  }
}

function readBody(kind: Kind, body: Uint8Array): EditLogOp {
  switch (kind) {
    case 'startLogSegment':
    case 'endLogSegment':
      return { kind }
    case 'mkdir': {
      const fields = new FieldReader(body)
      return { kind, inodeId: fields.long(), path: fields.string(), timeMs: fields.long() }
    }
    case 'add':
    case 'close': {
      const fields = new FieldReader(body)
      const [inodeId, path] = [fields.long(), fields.string()]
      fields.skip(2)
      return { kind, inodeId, path, timeMs: fields.long() }
    }
    case 'addEntry':
      return readEntry(body)
    default:
      return unreachable(kind)
  }
}

function readEntry(body: Uint8Array): EntryOp {
  const edit = readDelimitedFields(new BinaryReader(body).bytes())
  const attribute = readDelimitedFields(edit.get(2) ?? new Uint8Array(0))
  const name = ENTRY_NAME.exec(decodeText(attribute.get(2)))
  if (name === null)
    throw new FieldError(`"${decodeText(attribute.get(2))}" is not the name of a file entry`)
  const [path, entry] = [decodeText(edit.get(1)), decodeText(attribute.get(3))]
  return { kind: 'addEntry', path, count: Number(name[1]), entry }
}

/**
 * Returns the length-delimited fields of a protobuf message, keyed by field number. If a field
 * occurs more than once, its last value is used.
 */
function readDelimitedFields(message: Uint8Array): ReadonlyMap<number, Uint8Array> {
  const reader = new BinaryReader(message)
  const found = new Map<number, Uint8Array>()
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag()
    if (type === 2) found.set(field, reader.bytes())
    else reader.skip(type, field)
  }
  return found
}

function decodeText(bytes: Uint8Array | undefined): string {
  return TEXT.decode(bytes ?? new Uint8Array(0))
}
