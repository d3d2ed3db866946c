export {
  decodeActiveNodeInfo,
  encodeActiveNodeInfo,
  type ActiveNodeInfo,
} from './active-node-info.ts'
export {
  HAServiceProtocol,
  REQUEST_SOURCES,
  SERVICE_STATES,
  type RequestSource,
  type ServiceState,
  type ServiceStatus,
  type TransitionRequest,
} from './ha-service-protocol.ts'
export { javaShape } from './java-values.ts'
export { CONTROL_PROTOCOL, defineJsonMethod } from './json-method.ts'
export { ProtocolError } from './message-codec.ts'
export { ClientProtocol, SAFEMODE_GET } from './client-protocol.ts'
export { NamenodeProtocol } from './namenode-protocol.ts'
export { ProtocolMetaInfo } from './protocol-meta-info.ts'
export {
  defineMethod,
  emptyShape,
  messageShape,
  type Empty,
  type Method,
  type Shape,
} from './method.ts'
export { ZKFCProtocol, type CedeActiveRequest } from './zkfc-protocol.ts'
export {
  decodePaxosData,
  encodePaxosData,
  encodeJournaledEdits,
  encodeManifestPart,
  InterQJournalProtocol,
  INVALID_TXID,
  QJournalProtocol,
} from './qjournal-protocol.ts'
export type * from './qjournal-protocol.ts'
