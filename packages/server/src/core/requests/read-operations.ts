/**
 * One function per read operation. Each reads its fields from the frame, checks permissions, writes
 * the body of the reply, and returns a result code. After an error, the body is discarded. The path
 * of a read is not validated: a malformed path simply matches no znode.
 */
import { ACL, ErrorCode, GetEphemeralsResponse, MultiRequest, OpCode, Perms } from '@baton/jute'
import { SetWatches, SetWatches2, ustring, vector, WhoAmIResponse } from '@baton/jute'
import type { Reader, Writer } from '@baton/jute'
import { maskAcl, whoAmI, type AclRules } from '../tree/acl.ts'
import type { DataTree } from '../tree/data-tree.ts'
import type { Znode } from '../tree/znode.ts'
import { writeMultiEnd, writeMultiError, writeMultiHeader } from './results.ts'
import type { ClientCnxn } from './request.ts'

export interface ReadContext {
  readonly tree: DataTree
  readonly aclRules: AclRules
  readonly readLimits: ReadLimits
}

/** A limit below 1 is off. */
export interface ReadLimits {
  readonly multiReadOpsMax: number
  /** The limit for the data and the names in the reply to a multiRead. */
  readonly multiReadBytesMax: number
}

/** Handles one read. `rights` are the permissions from the operation's row in `operations.ts`. */
export type Answer = (
  context: ReadContext,
  cnxn: ClientCnxn,
  reader: Reader,
  writer: Writer,
  rights: number,
) => number

/**
 * A function that queues the watch events that a reconnected client has missed. It runs before the
 * reply to `setWatches` is written.
 */
export type CatchUp = (context: ReadContext, cnxn: ClientCnxn, reader: Reader) => number

function allows(context: ReadContext, node: Znode, rights: number, cnxn: ClientCnxn): boolean {
  return context.tree.allows(node, rights, cnxn.ids, context.aclRules)
}

/** Returns the znode if the client has one of the permissions, and otherwise an error code. */
function readable(
  context: ReadContext,
  path: string,
  cnxn: ClientCnxn,
  rights: number,
): Znode | number {
  const node = context.tree.get(path)
  if (node === undefined) return ErrorCode.noNode
  return allows(context, node, rights, cnxn) ? node : ErrorCode.noAuth
}

/** Answers an operation whose reply has no body. */
export const nothing: Answer = () => ErrorCode.ok

export const sync: Answer = (_context, _cnxn, reader, writer) => {
  writer.string(reader.string() ?? '')
  return ErrorCode.ok
}

/**
 * Answers `exists`. A watch is set even if the znode is missing. The watch then fires when the
 * znode is created.
 */
export const exists: Answer = (context, cnxn, reader, writer, rights) => {
  const path = ustring.read(reader)
  const watch = reader.boolean()
  if (path.includes('\0')) return ErrorCode.badArguments
  const node = context.tree.get(path)
  if (node !== undefined && !allows(context, node, rights, cnxn)) return ErrorCode.noAuth
  if (watch) context.tree.dataWatches.add(path, cnxn)
  if (node === undefined) return ErrorCode.noNode
  node.writeStat(writer)
  return ErrorCode.ok
}

export const getData: Answer = (context, cnxn, reader, writer, rights) => {
  const path = ustring.read(reader)
  const watch = reader.boolean()
  const node = readable(context, path, cnxn, rights)
  if (typeof node === 'number') return node
  if (watch) context.tree.dataWatches.add(path, cnxn)
  node.writeData(writer)
  node.writeStat(writer)
  return ErrorCode.ok
}

function childrenAnswer(withStat: boolean): Answer {
  return (context, cnxn, reader, writer, rights) => {
    const path = ustring.read(reader)
    const watch = reader.boolean()
    const node = readable(context, path, cnxn, rights)
    if (typeof node === 'number') return node
    if (watch) context.tree.childWatches.add(path, cnxn)
    node.writeChildren(writer)
    if (withStat) node.writeStat(writer)
    return ErrorCode.ok
  }
}

export const getChildren = childrenAnswer(false)
export const getChildren2 = childrenAnswer(true)

const ACL_LIST = vector(ACL)

/** Answers getACL. Digest hashes are masked unless the client has ADMIN rights (CVE-2019-0201). */
export const getAcl: Answer = (context, cnxn, reader, writer, rights) => {
  const node = readable(context, ustring.read(reader), cnxn, rights)
  if (typeof node === 'number') return node
  const isAdmin = allows(context, node, Perms.admin, cnxn)
  const acl = isAdmin ? node.acl.list : maskAcl(node.acl.list)
  ACL_LIST.write(writer, acl)
  node.writeStat(writer)
  return ErrorCode.ok
}

export const getAllChildrenNumber: Answer = (context, cnxn, reader, writer, rights) => {
  const path = ustring.read(reader)
  const node = readable(context, path, cnxn, rights)
  if (typeof node === 'number') return node
  writer.int(context.tree.allChildrenNumber(path))
  return ErrorCode.ok
}

/** Lists the session's ephemeral znodes whose path starts with a prefix. "" and "/" match all. */
export const getEphemerals: Answer = (context, cnxn, reader, writer) => {
  const prefix = reader.string() ?? ''
  const all = context.tree.ephemerals(cnxn.sessionId)
  const ephemerals = prefix === '/' ? all : all.filter(path => path.startsWith(prefix))
  GetEphemeralsResponse.write(writer, { ephemerals })
  return ErrorCode.ok
}

/** Answers addWatch. The reply's body is an `ErrorResponse` with code 0, as clients expect. */
export const addWatch: Answer = (context, cnxn, reader, writer) => {
  const path = ustring.read(reader)
  if (!context.tree.addWatch(path, reader.int(), cnxn)) return ErrorCode.marshallingError
  writer.int(ErrorCode.ok)
  return ErrorCode.ok
}

export const checkWatches: Answer = (context, cnxn, reader) => {
  const path = ustring.read(reader)
  return context.tree.checkWatches(path, reader.int(), cnxn)
}

export const removeWatches: Answer = (context, cnxn, reader) => {
  const path = ustring.read(reader)
  return context.tree.removeWatches(path, reader.int(), cnxn)
}

function rearm(type: typeof SetWatches | typeof SetWatches2): CatchUp {
  return (context, cnxn, reader) => {
    context.tree.setWatches(type.read(reader), cnxn)
    return ErrorCode.ok
  }
}

export const setWatches = rearm(SetWatches)
export const setWatches2 = rearm(SetWatches2)

export const listIdentities: Answer = (_context, cnxn, _reader, writer) => {
  WhoAmIResponse.write(writer, { clientInfo: whoAmI(cnxn.ids) })
  return ErrorCode.ok
}

/**
 * Answers a multiRead request. Each read in it gets its own result code. The watch flags of the
 * reads are ignored.
 */
export const multiRead: Answer = (context, cnxn, reader, writer, rights) => {
  const { multiReadOpsMax, multiReadBytesMax } = context.readLimits
  const parts = MultiRequest.read(reader)
  if (multiReadOpsMax > 0 && parts.length > multiReadOpsMax) return ErrorCode.badArguments
  let bytes = 0
  for (const part of parts) {
    if (part.type !== OpCode.getData && part.type !== OpCode.getChildren) {
      return ErrorCode.marshallingError
    }
    const node = readable(context, part.body.path, cnxn, rights)
    if (typeof node === 'number') {
      writeMultiError(writer, node)
      continue
    }
    writeMultiHeader(writer, part.type, ErrorCode.ok)
    if (part.type === OpCode.getChildren) {
      const start = writer.length
      node.writeChildren(writer)
      bytes += writer.length - start
    } else {
      node.writeData(writer)
      node.writeStat(writer)
      bytes += node.dataLength
    }
    if (multiReadBytesMax > 0 && bytes > multiReadBytesMax) return ErrorCode.badArguments
  }
  writeMultiEnd(writer)
  return ErrorCode.ok
}
