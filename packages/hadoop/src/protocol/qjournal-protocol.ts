/**
 * Defines version 1 of QJournalProtocol, which NameNodes use to call JournalNodes, and
 * InterQJournalProtocol, which JournalNodes use among themselves. The messages are plain objects
 * with the same field names as in Java. Integer fields are signed numbers, and a field that is not
 * set is absent (see `java-values.ts`).
 */
import type { DescMessage } from '@bufbuild/protobuf'
import { WireType } from '@bufbuild/protobuf/wire'
import { assert, totalBytes } from '@baton/runtime'
import * as pb from './gen/qjournal_pb.ts'
import { javaShape } from './java-values.ts'
import { defineMethod, emptyShape } from './method.ts'
import type { Empty, Method } from './method.ts'
import { WireWriter } from './wire.ts'

/** The value that means "no txid" (Java `HdfsServerConstants.INVALID_TXID`). */
export const INVALID_TXID = -12345

export interface JournalId {
  readonly identifier: string
}

/** The header that the writing NameNode sends with every call to a JournalNode. */
export interface RequestInfo {
  readonly journalId: JournalId
  readonly epoch: number
  /** A counter that the writing NameNode increases with every call to this JournalNode. */
  readonly ipcSerialNumber: number
  /**
   * The highest txid that the writer knows to be committed. If the writer knows of no committed
   * txid, this field is absent or `INVALID_TXID`.
   */
  readonly committedTxId?: number
  readonly nameServiceId?: string | undefined
}

export interface StorageInfo {
  /** The layout version. It is negative and decreases with newer layouts; Hadoop 3.4 has -67. */
  readonly layoutVersion: number
  /** The namespace ID. The field's name is misspelled in the same way in Hadoop's protocol. */
  readonly namespceID: number
  readonly clusterID: string
  readonly cTime: number
}

export interface NamespaceInfo {
  readonly buildVersion: string
  readonly unused: number
  readonly blockPoolID: string
  readonly storageInfo: StorageInfo
  readonly softwareVersion: string
  readonly capabilities?: number
  readonly state?: number
}

export interface SegmentState {
  readonly startTxId: number
  readonly endTxId: number
  readonly isInProgress: boolean
}

export interface PersistedRecoveryPaxosData {
  readonly segmentState: SegmentState
  readonly acceptedInEpoch: number
}

export interface RemoteEditLog {
  readonly startTxId: number
  readonly endTxId: number
  readonly isInProgress?: boolean
}

export interface RemoteEditLogManifest {
  readonly logs: readonly RemoteEditLog[]
  readonly committedTxnId?: number
}

interface WriterRequestBase {
  readonly reqInfo: RequestInfo
}
interface JournalRequestBase {
  readonly jid: JournalId
  readonly nameServiceId?: string | undefined
}

export interface JournalRequest extends WriterRequestBase {
  readonly firstTxnId: number
  /**
   * The number of transactions in `records`. If it is 0, the request writes no edits and only tells
   * the JournalNode the committed txid.
   */
  readonly numTxns: number
  /** The serialized edit log operations, concatenated. */
  readonly records: Uint8Array
  readonly segmentTxnId: number
}
export interface StartLogSegmentRequest extends WriterRequestBase {
  readonly txid: number
  readonly layoutVersion?: number
}
export interface FinalizeLogSegmentRequest extends WriterRequestBase {
  readonly startTxId: number
  readonly endTxId: number
}
export interface PurgeLogsRequest extends WriterRequestBase {
  readonly minTxIdToKeep: number
}
export interface PrepareRecoveryRequest extends WriterRequestBase {
  readonly segmentTxId: number
}
export interface PrepareRecoveryResponse {
  /**
   * The state of the segment that starts at the requested txid. The field is absent if the
   * JournalNode has no such segment.
   */
  readonly segmentState?: SegmentState
  readonly acceptedInEpoch?: number
  readonly lastWriterEpoch: number
  readonly lastCommittedTxId?: number
}
export interface AcceptRecoveryRequest extends WriterRequestBase {
  readonly stateToAccept: SegmentState
  /** The URL from which the segment can be downloaded. */
  readonly fromURL: string
}
export interface LeaseProbeAgeRequest {
  /** Asks Baton's JournalNode to add `leaseProbeAgeMs` to its answer. Hadoop's ignores the field. */
  readonly wantsLeaseProbeAge?: boolean
}
export interface GetJournalStateRequest extends JournalRequestBase, LeaseProbeAgeRequest {
  /**
   * Baton's controller sets this if the answer may extend its lease. Only Baton's JournalNode knows
   * the field.
   */
  readonly isLeaseProbe?: boolean
  /** Asks Baton's JournalNode when a watchdog last greeted it with this text. */
  readonly greeting?: string
}
export interface LeaseProbeAge {
  /**
   * The time since the JournalNode last answered a lease probe, or since it opened the journal.
   */
  readonly leaseProbeAgeMs?: number
}
export interface GetJournalStateResponse extends LeaseProbeAge {
  readonly lastPromisedEpoch: number
  /**
   * Set by Baton's JournalNode while its disk hangs, and names the operation. The rest of the answer
   * is valid, but the JournalNode would complete no write.
   */
  readonly hungDisk?: string
  /** The time since the greeting that was asked for. Absent if the JournalNode has not heard it. */
  readonly greetingAgeMs?: number
  readonly httpPort: number
  /**
   * The JournalNode's web URL. A client takes only the scheme and the port from it, and combines
   * them with the host name that it already uses for RPC.
   */
  readonly fromURL?: string
}
export interface FormatRequest extends JournalRequestBase {
  readonly nsInfo: NamespaceInfo
  /** If true, the JournalNode formats the journal even if its directory already contains files. */
  readonly force?: boolean
}
export interface NewEpochRequest extends JournalRequestBase, LeaseProbeAgeRequest {
  readonly nsInfo: NamespaceInfo
  readonly epoch: number
}
export interface NewEpochResponse extends LeaseProbeAge {
  /** The first txid of the newest segment. Absent if there is no segment. */
  readonly lastSegmentTxId?: number
}
export interface GetEditLogManifestRequest extends JournalRequestBase {
  readonly sinceTxId: number
  readonly inProgressOk?: boolean
  /** Baton's JournalNode then considers only this many of its newest segments. Hadoop's lists all. */
  readonly newestCount?: number | undefined
  /** Baton's JournalNode then lists at most this many segments from `sinceTxId` on. */
  readonly oldestCount?: number
}
export interface GetEditLogManifestResponse {
  readonly manifest: RemoteEditLogManifest
  readonly httpPort: number
  readonly fromURL?: string
}
export interface GetJournaledEditsRequest extends JournalRequestBase {
  readonly sinceTxId: number
  readonly maxTxns: number
}
export interface GetJournaledEditsResponse {
  readonly txnCount: number
  /** The transactions, preceded by an edit log file header. Absent if there are no transactions. */
  readonly editLog?: Uint8Array
}
export interface DoUpgradeRequest {
  readonly jid: JournalId
  readonly sInfo: StorageInfo
}
export interface CanRollBackRequest extends JournalRequestBase {
  readonly storage: StorageInfo
  readonly prevStorage: StorageInfo
  readonly targetLayoutVersion: number
}
/**
 * The request of `doRollback`. Hadoop spells its field `nameserviceId`, whereas the other requests
 * have `nameServiceId`.
 */
export interface DoRollbackRequest {
  readonly jid: JournalId
  readonly nameserviceId?: string
}
export interface DiscardSegmentsRequest extends JournalRequestBase {
  readonly startTxId: number
}

const NAME = 'org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol'
const INTER_NAME = 'org.apache.hadoop.hdfs.qjournal.protocol.InterQJournalProtocol'

/**
 * Finds the protobuf schema of a method's request or response. Hadoop names each schema after its
 * method, so the schema's name can be computed from the method's name.
 */
function findSchema(method: string, side: 'Request' | 'Response'): DescMessage {
  const name = `${method.charAt(0).toUpperCase()}${method.slice(1)}${side}`
  const schema = pb.file_qjournal.messages.find(message => message.name === name)
  assert(schema !== undefined, `the protocol must define the message ${name}`)
  return schema
}

function methodWithResponse<Request extends object, Response extends object>(
  name: string,
): Method<Request, Response> {
  const request = javaShape<Request>(findSchema(name, 'Request'))
  return defineMethod(NAME, name, request, javaShape<Response>(findSchema(name, 'Response')))
}

function methodWithoutResponse<Request extends object>(name: string): Method<Request, Empty> {
  const request = javaShape<Request>(findSchema(name, 'Request'))
  return defineMethod(NAME, name, request, emptyShape(findSchema(name, 'Response')))
}

/** The methods of `org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol`. */
export const QJournalProtocol = {
  name: NAME,
  isFormatted: methodWithResponse<JournalRequestBase, { readonly isFormatted: boolean }>(
    'isFormatted',
  ),
  getJournalCTime: methodWithResponse<JournalRequestBase, { readonly resultCTime: number }>(
    'getJournalCTime',
  ),
  doPreUpgrade: methodWithoutResponse<{ readonly jid: JournalId }>('doPreUpgrade'),
  doUpgrade: methodWithoutResponse<DoUpgradeRequest>('doUpgrade'),
  doFinalize: methodWithoutResponse<JournalRequestBase>('doFinalize'),
  canRollBack: methodWithResponse<CanRollBackRequest, { readonly canRollBack: boolean }>(
    'canRollBack',
  ),
  doRollback: methodWithoutResponse<DoRollbackRequest>('doRollback'),
  discardSegments: methodWithoutResponse<DiscardSegmentsRequest>('discardSegments'),
  getJournalState: methodWithResponse<GetJournalStateRequest, GetJournalStateResponse>(
    'getJournalState',
  ),
  format: methodWithoutResponse<FormatRequest>('format'),
  newEpoch: methodWithResponse<NewEpochRequest, NewEpochResponse>('newEpoch'),
  journal: methodWithoutResponse<JournalRequest>('journal'),
  heartbeat: methodWithoutResponse<WriterRequestBase>('heartbeat'),
  startLogSegment: methodWithoutResponse<StartLogSegmentRequest>('startLogSegment'),
  finalizeLogSegment: methodWithoutResponse<FinalizeLogSegmentRequest>('finalizeLogSegment'),
  purgeLogs: methodWithoutResponse<PurgeLogsRequest>('purgeLogs'),
  getEditLogManifest: methodWithResponse<GetEditLogManifestRequest, GetEditLogManifestResponse>(
    'getEditLogManifest',
  ),
  getJournaledEdits: methodWithResponse<GetJournaledEditsRequest, GetJournaledEditsResponse>(
    'getJournaledEdits',
  ),
  prepareRecovery: methodWithResponse<PrepareRecoveryRequest, PrepareRecoveryResponse>(
    'prepareRecovery',
  ),
  acceptRecovery: methodWithoutResponse<AcceptRecoveryRequest>('acceptRecovery'),
} as const

/**
 * Encodes a part of a manifest. The joined parts may stand in a response for the manifest itself, so
 * that a long one need not be encoded at once.
 */
export const { encode: encodeManifestPart } = javaShape<RemoteEditLogManifest>(
  pb.RemoteEditLogManifestSchema,
)

/** Encodes a response of `getJournaledEdits` in pieces, without copying the pieces of its edit log. */
export function encodeJournaledEdits(
  txnCount: number,
  editLog: readonly Uint8Array[],
): readonly Uint8Array[] {
  const field = new WireWriter()
  field.varint(
    (pb.GetJournaledEditsResponseSchema.field.editLog.number << 3) | WireType.LengthDelimited,
  )
  field.varint(totalBytes(editLog))
  const count = QJournalProtocol.getJournaledEdits.encodeResponse({ txnCount })
  return [count, field.finish(), ...editLog]
}

const getStorageInfo = defineMethod(
  INTER_NAME,
  'getStorageInfo',
  javaShape<JournalRequestBase>(pb.GetStorageInfoRequestSchema),
  javaShape<StorageInfo>(pb.StorageInfoSchema),
)

/**
 * The methods of `InterQJournalProtocol`, which JournalNodes use among themselves. `getStorageInfo`
 * was added in Hadoop 3.5 (HDFS-16690).
 */
export const InterQJournalProtocol = {
  name: INTER_NAME,
  getEditLogManifestFromJournal: {
    ...QJournalProtocol.getEditLogManifest,
    protocol: INTER_NAME,
    name: 'getEditLogManifestFromJournal',
  },
  getStorageInfo,
} as const

/**
 * These functions encode and decode the record of an accepted recovery, which a JournalNode stores
 * in a file in its `paxos/` directory. They do not handle the length prefix at the start of that
 * file. `decodePaxosData` throws `ProtocolError` if the record is malformed.
 */
export const { encode: encodePaxosData, decode: decodePaxosData } =
  javaShape<PersistedRecoveryPaxosData>(pb.PersistedRecoveryPaxosDataSchema)
