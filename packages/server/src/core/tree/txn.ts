/**
 * Encodes and decodes txns, which the log stores, proposals carry and the tree applies. A txn
 * contains the result of a request, such as the new version and the final path, so applying it
 * twice has the same effect as applying it once.
 *
 * On disk, a txn is a `TxnHeader`, the record for the header's type, and an optional `TxnDigest`.
 * Baton writes no digest. ZooKeeper accepts that, because its own error txns have none either
 * (ZooKeeper 3.9 `SerializeUtils.deserializeTxn`).
 */
import {
  CreateTxn,
  JuteError,
  MultiTxn,
  OpCode,
  opCodeName,
  Reader,
  TxnDigest,
  TxnHeader,
  wireOperations,
  Writer,
} from '@baton/jute'
import type {
  AnyType,
  CheckVersionTxn,
  CloseSessionTxn,
  CreateContainerTxn,
  CreateSessionTxn,
  CreateTTLTxn,
  DeleteTxn,
  ErrorTxn,
  SetACLTxn,
  SetDataTxn,
  SubTxn,
} from '@baton/jute'
import { assert } from '@baton/runtime'

export type Txn =
  | { readonly type: typeof OpCode.create | typeof OpCode.create2; readonly body: CreateTxn }
  | { readonly type: typeof OpCode.createContainer; readonly body: CreateContainerTxn }
  | { readonly type: typeof OpCode.createTTL; readonly body: CreateTTLTxn }
  | {
      readonly type: typeof OpCode.delete | typeof OpCode.deleteContainer
      readonly body: DeleteTxn
    }
  | { readonly type: typeof OpCode.setData | typeof OpCode.reconfig; readonly body: SetDataTxn }
  | { readonly type: typeof OpCode.setACL; readonly body: SetACLTxn }
  | { readonly type: typeof OpCode.check; readonly body: CheckVersionTxn }
  | { readonly type: typeof OpCode.createSession; readonly body: CreateSessionTxn }
  | { readonly type: typeof OpCode.closeSession; readonly body: CloseSessionTxn | undefined }
  | { readonly type: typeof OpCode.error; readonly body: ErrorTxn }
  | { readonly type: typeof OpCode.multi; readonly body: readonly Txn[] }

/** Whether a txn of this type may be part of a multi txn. */
function isPart(type: number): boolean {
  const row = wireOperations[type]
  return row?.txn !== undefined && (row.listedAs !== undefined || type === OpCode.deleteContainer)
}

const TXN_INITIAL_BYTES = 256
const TXN_DIGEST_BYTES = 12
/**
 * The `parentCVersion` that is assumed for a `CreateTxn` from an old ZooKeeper version, which did
 * not write that field. It means that the parent's cversion is incremented by 1.
 */
const PARENT_CVERSION_UNKNOWN = -1

/** Writes a txn with its header. `header.type` must equal `txn.type`. */
export function writeTxn(writer: Writer, header: TxnHeader, txn: Txn): void {
  TxnHeader.write(writer, header)
  writeBody(writer, txn)
}

function writeBody(writer: Writer, txn: Txn): void {
  if (txn.type === OpCode.multi) {
    const parts: SubTxn[] = txn.body.map(part => {
      assert(isPart(part.type), `${opCodeName(part.type)} must be an operation that a multi allows`)
      const inner = new Writer(TXN_INITIAL_BYTES)
      writeBody(inner, part)
      return { type: part.type, data: inner.finish() }
    })
    return MultiTxn.write(writer, { txns: parts })
  }
  // A closeSession txn has no body if ZooKeeper before 3.6 logged it.
  if (txn.body === undefined) return
  bodyType(txn.type).write(writer, txn.body)
}

function bodyType(type: number): AnyType {
  const body = wireOperations[type]?.txn
  if (body === undefined) throw new JuteError(`txn: ${type} is not a valid txn type`)
  return body
}

/** Decodes a txn, or throws `JuteError`. The buffers in the result are views into `bytes`. */
export function decodeTxn(bytes: Uint8Array): {
  readonly header: TxnHeader
  readonly txn: Txn
  readonly digest: TxnDigest | undefined
} {
  const reader = new Reader(bytes)
  const header = TxnHeader.read(reader)
  const txn = readBody(reader, header.type)
  checkPaths(txn)
  const digest = reader.remaining >= TXN_DIGEST_BYTES ? TxnDigest.read(reader) : undefined
  if (reader.remaining > 0) {
    throw new JuteError(
      `txn ${opCodeName(header.type)}: ${reader.remaining} unexpected bytes after its end`,
    )
  }
  return { header, txn, digest }
}

/** The tree looks up the parent of each znode that a txn creates or deletes. */
function checkPaths(txn: Txn): void {
  switch (txn.type) {
    case OpCode.multi:
      return txn.body.forEach(checkPaths)
    case OpCode.closeSession:
      return txn.body?.paths2Delete.forEach(checkHasParent)
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
    case OpCode.delete:
    case OpCode.deleteContainer:
      return checkHasParent(txn.body.path)
    default:
  }
}

function checkHasParent(path: string): void {
  if (path.length > 1 && path.includes('/')) return
  throw new JuteError(`txn: the path ${JSON.stringify(path)} has no parent`)
}

function readBody(reader: Reader, type: number): Txn {
  if (type === OpCode.multi) {
    const parts = MultiTxn.read(reader).txns.map(part => {
      if (!isPart(part.type)) {
        throw new JuteError(`multi txn: ${opCodeName(part.type)} is not allowed in it`)
      }
      if (part.data === null) throw new JuteError('multi txn: an operation has no data')
      return readBody(new Reader(part.data), part.type)
    })
    return { type, body: parts }
  }
  if (type === OpCode.closeSession && reader.remaining === 0) return { type, body: undefined }
  if (type === OpCode.create || type === OpCode.create2) {
    return { type, body: readCreate(reader) }
  }
  return { type, body: bodyType(type).read(reader) } as Txn
}

function readCreate(reader: Reader): CreateTxn {
  const start = reader.offset
  try {
    return CreateTxn.read(reader)
  } catch (error) {
    if (!(error instanceof JuteError)) throw error
    // This may be the old format without `parentCVersion`. Append that field and try again.
    const padded = Buffer.alloc(reader.end - start + 4)
    reader.buffer.copy(padded, 0, start, reader.end)
    padded.writeInt32BE(PARENT_CVERSION_UNKNOWN, reader.end - start)
    const inner = new Reader(padded)
    const txn = CreateTxn.read(inner)
    if (inner.remaining > 0) throw error
    reader.offset = reader.end
    return txn
  }
}
