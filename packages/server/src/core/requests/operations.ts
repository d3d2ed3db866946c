/**
 * The table of all client operations, each with the function that handles it (ZooKeeper 3.9
 * `PrepRequestProcessor`, `FinalRequestProcessor`). The wire records are in `wireOperations`, and
 * `DataTree` applies the txns.
 *
 * An operation without a row gets the error `unimplemented`, and its connection is closed.
 */
import { MultiRequest, OpCode, Perms, wireOperations, type AnyType } from '@baton/jute'
import { prepareMulti } from './prep-multi.ts'
import * as prepare from './prep-operations.ts'
import type { Preparer } from './prep-operations.ts'
import * as answer from './read-operations.ts'
import type { Answer, CatchUp } from './read-operations.ts'

interface Facts {
  readonly type: number
  /** The name that the four-letter word `cons` shows as a connection's last operation. */
  readonly shortName: string
  /** The operation's name in the audit log, or undefined if it is not audited. */
  readonly auditedAs: string | undefined
  /**
   * The permission bits, of which the client needs at least one. For create and delete they apply
   * to the parent. 0 means that no permission is needed.
   */
  readonly rights: number
}

/** An operation that is answered without a txn. */
export interface AnsweredOperation extends Facts {
  /**
   * A `read` is answered from the tree at once, unless its session has an earlier uncommitted
   * request. A `sync` is answered after every write that was proposed before it.
   */
  readonly kind: 'read' | 'sync'
  readonly body: undefined
  readonly answer: Answer
  /** Queues the watch events that the client has missed, before the reply is written. */
  readonly catchUp: CatchUp | undefined
}

/** An operation that is prepared into a txn, which is then proposed, logged and applied. */
interface WriteOperation extends Facts {
  /**
   * An operation of the kind `part` is allowed only inside a multi. An operation of the kind
   * `session` is sent only by servers, never by clients.
   */
  readonly kind: 'write' | 'part' | 'session'
  /** The type of the request body, which is decoded before ordering. Undefined if it has none. */
  readonly body: AnyType | undefined
  readonly prepare: Preparer
}

export type Operation = AnsweredOperation | WriteOperation

function read(
  type: number,
  shortName: string,
  rights: number,
  run: Answer,
  catchUp?: CatchUp,
): AnsweredOperation {
  return {
    type,
    shortName,
    auditedAs: undefined,
    rights,
    kind: 'read',
    body: undefined,
    answer: run,
    catchUp,
  }
}

function write(
  type: number,
  shortName: string,
  auditedAs: string | undefined,
  rights: number,
  run: Preparer,
  kind: WriteOperation['kind'] = 'write',
): WriteOperation {
  const body = type === OpCode.multi ? MultiRequest : wireOperations[type]?.request
  return { type, shortName, auditedAs, rights, kind, body, prepare: run }
}

const ROWS: readonly Operation[] = [
  write(OpCode.create, 'CREA', 'create', Perms.create, prepare.create),
  write(OpCode.create2, 'CREA', 'create', Perms.create, prepare.create),
  write(OpCode.createContainer, 'CREA', 'create', Perms.create, prepare.create),
  write(OpCode.createTTL, 'CREA', 'create', Perms.create, prepare.create),
  write(OpCode.delete, 'DELE', 'delete', Perms.delete, prepare.remove),
  write(OpCode.deleteContainer, 'DELE', 'delete', Perms.delete, prepare.removeContainer),
  write(OpCode.setData, 'SETD', 'setData', Perms.write, prepare.setData),
  write(OpCode.setACL, 'SETA', 'setAcl', Perms.admin, prepare.setAcl),
  write(OpCode.check, 'NA', undefined, Perms.read, prepare.check, 'part'),
  write(OpCode.multi, 'MULT', 'multiOperation', 0, prepareMulti),
  write(OpCode.reconfig, 'RECO', 'reconfig', Perms.write, prepare.reconfig),
  write(OpCode.createSession, 'SESS', undefined, 0, prepare.createSession, 'session'),
  write(OpCode.closeSession, 'CLOS', undefined, 0, prepare.closeSession),
  { ...read(OpCode.sync, 'SYNC', 0, answer.sync), kind: 'sync' },
  read(OpCode.ping, 'PING', 0, answer.nothing),
  read(OpCode.exists, 'EXIS', Perms.read, answer.exists),
  read(OpCode.getData, 'GETD', Perms.read, answer.getData),
  read(OpCode.getACL, 'GETA', Perms.read | Perms.admin, answer.getAcl),
  read(OpCode.getChildren, 'GETC', Perms.read, answer.getChildren),
  read(OpCode.getChildren2, 'GETC', Perms.read, answer.getChildren2),
  read(OpCode.getAllChildrenNumber, 'GETACN', Perms.read, answer.getAllChildrenNumber),
  read(OpCode.multiRead, 'MLTR', Perms.read, answer.multiRead),
  read(OpCode.getEphemerals, 'GETE', 0, answer.getEphemerals),
  read(OpCode.addWatch, 'ADDW', 0, answer.addWatch),
  read(OpCode.checkWatches, 'CHKW', 0, answer.checkWatches),
  read(OpCode.removeWatches, 'REMW', 0, answer.removeWatches),
  read(OpCode.setWatches, 'SETW', 0, answer.nothing, answer.setWatches),
  read(OpCode.setWatches2, 'STW2', 0, answer.nothing, answer.setWatches2),
  read(OpCode.whoAmI, 'HOMI', 0, answer.listIdentities),
]

const operations: Readonly<Record<number, Operation>> = Object.fromEntries(
  ROWS.map(row => [row.type, row]),
)

/** Returns the row of an operation, or undefined if the type is unknown. */
export function operationOf(type: number): Operation | undefined {
  return operations[type]
}

/** Returns ZooKeeper's short name of an operation, or `NA` for an unknown one. */
export function shortNameOf(type: number | undefined): string {
  return (type === undefined ? undefined : operations[type]?.shortName) ?? 'NA'
}
