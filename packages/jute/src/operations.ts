/**
 * ZooKeeper's operations: their op codes, and a table of the records that represent each operation
 * on the wire and in the transaction log. `multi.ts`, the log and the server's responses use this
 * table. Read operations that a multi cannot contain have no row; their handlers encode and decode
 * them directly.
 */
import * as records from './records.ts'
import * as txns from './txns.ts'
import type { AnyType, Fields, RecordType } from './types.ts'

/** Request types (ZooKeeper 3.9 `ZooDefs.OpCode`). */
export const OpCode = {
  notification: 0,
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getACL: 6,
  setACL: 7,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  checkWatches: 17,
  removeWatches: 18,
  createContainer: 19,
  deleteContainer: 20,
  createTTL: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  createSession: -10,
  closeSession: -11,
  error: -1,
} as const
export type OpCode = (typeof OpCode)[keyof typeof OpCode]

const names = new Map<number, string>(Object.entries(OpCode).map(([name, code]) => [code, name]))

export function opCodeName(code: number): string {
  return names.get(code) ?? `op ${code}`
}

export interface WireOperation {
  /** The record of the request body. Absent if the request has no body. */
  readonly request?: RecordType<Fields>
  /** The record of the response body. Absent if the reply consists of only a header. */
  readonly response?: RecordType<Fields>
  /** The record that the transaction log stores for this operation. */
  readonly txn?: AnyType
  /**
   * The op code that marks this operation's result in a multi response. The field is absent if the
   * operation is not allowed inside a multi request.
   */
  readonly listedAs?: OpCode
}

export const wireOperations: Readonly<Record<number, WireOperation>> = {
  [OpCode.create]: {
    request: records.CreateRequest,
    response: records.CreateResponse,
    txn: txns.CreateTxn,
    listedAs: OpCode.create,
  },
  [OpCode.create2]: {
    request: records.CreateRequest,
    response: records.Create2Response,
    txn: txns.CreateTxn,
    listedAs: OpCode.create2,
  },
  [OpCode.createContainer]: {
    request: records.CreateRequest,
    response: records.Create2Response,
    txn: txns.CreateContainerTxn,
    listedAs: OpCode.create2,
  },
  [OpCode.createTTL]: {
    request: records.CreateTTLRequest,
    response: records.Create2Response,
    txn: txns.CreateTTLTxn,
    listedAs: OpCode.create2,
  },
  [OpCode.delete]: {
    request: records.DeleteRequest,
    txn: txns.DeleteTxn,
    listedAs: OpCode.delete,
  },
  [OpCode.deleteContainer]: { request: records.PathRequest, txn: txns.DeleteTxn },
  [OpCode.setData]: {
    request: records.SetDataRequest,
    response: records.StatResponse,
    txn: txns.SetDataTxn,
    listedAs: OpCode.setData,
  },
  [OpCode.setACL]: {
    request: records.SetACLRequest,
    response: records.StatResponse,
    txn: txns.SetACLTxn,
  },
  [OpCode.check]: {
    request: records.CheckVersionRequest,
    txn: txns.CheckVersionTxn,
    listedAs: OpCode.check,
  },
  [OpCode.reconfig]: {
    request: records.ReconfigRequest,
    response: records.GetDataResponse,
    txn: txns.SetDataTxn,
  },
  // A learner sends createSession to the leader. Clients never send it; they open a session with a
  // ConnectRequest.
  [OpCode.createSession]: { request: txns.CreateSessionTxn, txn: txns.CreateSessionTxn },
  [OpCode.closeSession]: { txn: txns.CloseSessionTxn },
  [OpCode.error]: { response: records.ErrorResponse, txn: txns.ErrorTxn, listedAs: OpCode.error },
  [OpCode.getData]: {
    request: records.PathAndWatchRequest,
    response: records.GetDataResponse,
    listedAs: OpCode.getData,
  },
  [OpCode.getChildren]: {
    request: records.PathAndWatchRequest,
    response: records.GetChildrenResponse,
    listedAs: OpCode.getChildren,
  },
}
