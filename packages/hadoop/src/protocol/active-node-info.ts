import type { MessageInitShape, MessageShape } from '@bufbuild/protobuf'
import { decodeMessage, encodeMessage } from './message-codec.ts'
import { ActiveNodeInfoSchema } from './gen/ha_pb.ts'

/** Content of the znodes ActiveStandbyElectorLock and ActiveBreadCrumb (Java `HAZKInfoProtos`). */
export interface ActiveNodeInfo {
  readonly nameserviceId: string
  readonly namenodeId: string
  /**
   * The NameNode's host name as Java reports it. If an IP address is configured, this is the
   * reverse DNS name of that address.
   */
  readonly hostname: string
  /** The service RPC port if it is configured, otherwise the RPC port. */
  readonly port: number
  readonly zkfcPort: number
  /**
   * Previously active NameNodes that have not been fenced and may therefore still be active. Only
   * Baton uses this field, and Hadoop's ZKFC ignores it.
   */
  readonly unfenced?: readonly ActiveNodeInfo[]
}

/**
 * Encodes the content of the lock znode or the breadcrumb znode. Unless `info` has Baton's
 * additional field `unfenced`, the bytes are identical to those that Hadoop's ZKFC writes.
 */
export function encodeActiveNodeInfo(info: ActiveNodeInfo): Uint8Array {
  return encodeMessage(ActiveNodeInfoSchema, toMessage(info))
}

function toMessage({
  unfenced = [],
  ...info
}: ActiveNodeInfo): MessageInitShape<typeof ActiveNodeInfoSchema> {
  return { ...info, also: unfenced.map(toMessage) }
}

/** Decodes the znode content. Throws `ProtocolError` if it is malformed or a field is missing. */
export function decodeActiveNodeInfo(bytes: Uint8Array): ActiveNodeInfo {
  return fromMessage(decodeMessage(ActiveNodeInfoSchema, bytes))
}

function fromMessage(message: MessageShape<typeof ActiveNodeInfoSchema>): ActiveNodeInfo {
  const { nameserviceId, namenodeId, hostname, port, zkfcPort } = message
  const info = { nameserviceId, namenodeId, hostname, port, zkfcPort }
  return message.also.length === 0 ? info : { ...info, unfenced: message.also.map(fromMessage) }
}
