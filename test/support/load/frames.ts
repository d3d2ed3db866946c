import {
  ConnectRequest,
  CreateRequest,
  DeleteRequest,
  encode,
  frame,
  OPEN_ACL_UNSAFE,
  OpCode,
  PathAndWatchRequest,
  PathRequest,
  RequestHeader,
  SetDataRequest,
} from '@baton/jute'

/*
 * Encodes whole ZooKeeper request frames. A frame is encoded once and sent many times; only its
 * xid, at `XID_AT`, is overwritten.
 */

export const XID_AT = 4
/** The size of the start of every reply frame: the length, the xid, the zxid and the error code. */
export const REPLY_HEADER_BYTES = 20

export interface Credentials {
  readonly sessionId: bigint
  readonly password: Uint8Array
}

export function connectFrame(options: {
  readonly sessionTimeoutMs: number
  readonly session?: Credentials
  readonly lastZxidSeen?: number
}): Buffer {
  const request = encode(ConnectRequest, {
    protocolVersion: 0,
    lastZxidSeen: options.lastZxidSeen ?? 0,
    timeOut: options.sessionTimeoutMs,
    sessionId: options.session?.sessionId ?? 0n,
    passwd: options.session?.password ?? Buffer.alloc(16),
  })
  return frame(Buffer.concat([request, Buffer.from([0])]))
}

export function requestFrame(type: number, body: Uint8Array, xid = 0): Buffer {
  return frame(Buffer.concat([encode(RequestHeader, { xid, type }), body]))
}

export const setDataFrame = (path: string, data: Uint8Array, xid = 0): Buffer =>
  requestFrame(OpCode.setData, encode(SetDataRequest, { path, data, version: -1 }), xid)

export const getDataFrame = (path: string, xid = 0, watch = false): Buffer =>
  requestFrame(OpCode.getData, encode(PathAndWatchRequest, { path, watch }), xid)

export const getChildrenFrame = (path: string): Buffer =>
  requestFrame(OpCode.getChildren, encode(PathAndWatchRequest, { path, watch: true }))

export const deleteFrame = (path: string): Buffer =>
  requestFrame(OpCode.delete, encode(DeleteRequest, { path, version: -1 }))

export const watchFrame = (path: string, xid = 0): Buffer =>
  requestFrame(OpCode.exists, encode(PathAndWatchRequest, { path, watch: true }), xid)

export const syncFrame = (path: string, xid = 0): Buffer =>
  requestFrame(OpCode.sync, encode(PathRequest, { path }), xid)

export const pingFrame = (): Buffer => requestFrame(OpCode.ping, new Uint8Array(), -2)

export const closeFrame = (xid = 0): Buffer =>
  requestFrame(OpCode.closeSession, new Uint8Array(), xid)

/** `flags` is 0 for a persistent znode, 1 for an ephemeral one, and 2 for a sequential one. */
export const createFrame = (path: string, data: Uint8Array, flags = 0, xid = 0): Buffer =>
  requestFrame(
    OpCode.create,
    encode(CreateRequest, { path, data, acl: OPEN_ACL_UNSAFE, flags }),
    xid,
  )
