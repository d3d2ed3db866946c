/**
 * Defines the records that ZooKeeper stores in its transaction log and sends in proposals (the
 * modules `txn` and `persistence` of `zookeeper.jute`).
 */
import { coded, setDataCode, txnHeaderCode } from './coded.ts'
import { ACL } from './records.ts'
import {
  boolean,
  buffer,
  int,
  long,
  long64,
  nullableVector,
  record,
  ustring,
  vector,
} from './types.ts'
import type { TypeOf } from './types.ts'

/**
 * The 32-byte header of every txn. `clientId` is the session ID, and `cxid` is the request's xid.
 */
export const TxnHeader = coded(
  record('TxnHeader', { clientId: long64, cxid: int, zxid: long, time: long, type: int }),
  txnHeaderCode,
)
export type TxnHeader = TypeOf<typeof TxnHeader>

export const TxnDigest = record('TxnDigest', { version: int, treeDigest: long64 })
export type TxnDigest = TypeOf<typeof TxnDigest>

/** The txn of create and create2. `parentCVersion` is the parent's cversion after the create. */
export const CreateTxn = record('CreateTxn', {
  path: ustring,
  data: buffer,
  acl: nullableVector(ACL),
  ephemeral: boolean,
  parentCVersion: int,
})
export type CreateTxn = TypeOf<typeof CreateTxn>

export const CreateContainerTxn = record('CreateContainerTxn', {
  path: ustring,
  data: buffer,
  acl: nullableVector(ACL),
  parentCVersion: int,
})
export type CreateContainerTxn = TypeOf<typeof CreateContainerTxn>

export const CreateTTLTxn = record('CreateTTLTxn', {
  path: ustring,
  data: buffer,
  acl: nullableVector(ACL),
  parentCVersion: int,
  ttl: long,
})
export type CreateTTLTxn = TypeOf<typeof CreateTTLTxn>

export const DeleteTxn = record('DeleteTxn', { path: ustring })
export type DeleteTxn = TypeOf<typeof DeleteTxn>

/** The txn of setData. `version` is the znode's version after the write. */
export const SetDataTxn = coded(
  record('SetDataTxn', { path: ustring, data: buffer, version: int }),
  setDataCode,
)
export type SetDataTxn = TypeOf<typeof SetDataTxn>

export const SetACLTxn = record('SetACLTxn', {
  path: ustring,
  acl: nullableVector(ACL),
  version: int,
})
export type SetACLTxn = TypeOf<typeof SetACLTxn>

export const CheckVersionTxn = record('CheckVersionTxn', { path: ustring, version: int })
export type CheckVersionTxn = TypeOf<typeof CheckVersionTxn>

export const CreateSessionTxn = record('CreateSessionTxn', { timeOut: int })
export type CreateSessionTxn = TypeOf<typeof CreateSessionTxn>

/**
 * The txn of closeSession. It lists the session's ephemeral znodes, which the txn deletes. Logs
 * from before ZooKeeper 3.6 lack this record.
 */
export const CloseSessionTxn = record('CloseSessionTxn', { paths2Delete: vector(ustring) })
export type CloseSessionTxn = TypeOf<typeof CloseSessionTxn>

export const ErrorTxn = record('ErrorTxn', { err: int })
export type ErrorTxn = TypeOf<typeof ErrorTxn>

/** One operation in a multi txn: its op code and its encoded txn record. */
export const SubTxn = record('Txn', { type: int, data: buffer })
export type SubTxn = TypeOf<typeof SubTxn>

export const MultiTxn = record('MultiTxn', { txns: vector(SubTxn) })
