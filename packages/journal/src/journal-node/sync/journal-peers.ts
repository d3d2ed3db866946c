/** Queries another JournalNode for its state of a journal. */
import {
  beanUrl,
  InterQJournalProtocol,
  IpcError,
  isDenial,
  journalNodeBean,
  parseBean,
  QJournalProtocol,
  RemoteException,
} from '@baton/hadoop'
import type {
  Bean,
  CallOptions,
  GetEditLogManifestRequest,
  GetEditLogManifestResponse,
  IpcClient,
  RemoteEditLog,
  RemoteEditLogManifest,
  StorageInfo,
} from '@baton/hadoop'
import { formatAddress, joinBytes } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { HEADER_BYTES } from '../../core/edit-log/edit-log-ops.ts'
import { JAVA_CLASSES, waitsForIn } from '../../core/journal-node/journal-error.ts'
import { FetchError, isRefusalOfSegment } from '../../edit-log/http-get.ts'
import { webUrlOf } from '../../core/edit-log/segment-url.ts'
import type { HttpEndpoint } from '../../core/edit-log/segment-url.ts'
import type { SegmentFetch } from '../../edit-log/http-get.ts'
import type { JournalPeers } from './quorum-members.ts'

const RPC_TIMEOUT_MS = 10_000
const CONNECT_TIMEOUT_MS = 5_000
/**
 * Matches the exceptions with which a peer says that an RPC method is missing or forbidden, so that
 * an alternative method should be tried. Hadoop 2.10 lacks InterQJournalProtocol, and 3.0 to 3.4
 * lack one of its methods. With Kerberos, only NameNodes may use QJournalProtocol, and only
 * JournalNodes may use InterQJournalProtocol.
 */
const LACKS =
  /^org\.apache\.hadoop\.(?:ipc\.RpcNoSuch(?:Method|Protocol)|security\.authorize\.Authorization)Exception$/
/**
 * The layout version of Hadoop 3.0. It is assumed for a JournalNode that has no segment from which
 * the real version could be read.
 */
const OLD_LAYOUT = -64
const SEGMENT_BYTES_MAX = 2 ** 40
/**
 * Listing the segments of a Hadoop JournalNode takes one extra request for each in-progress segment
 * that an old writer left behind. This is the limit of such requests.
 */
const LEFT_OVER_MAX = 1_000
const JMX_BYTES_MAX = 1024 * 1024

/** The state of a journal on another JournalNode. */
export interface PeerJournal {
  readonly address: Address
  readonly info: StorageInfo
  readonly promisedEpoch: number
  readonly writerEpoch: number
  readonly committedTxid: number
  readonly logs: readonly RemoteEditLog[]
  readonly web: HttpEndpoint
}

/** A JournalNode that could not be queried or is not formatted. */
export interface SilentPeer {
  readonly address: Address
  readonly problem: string
  /** The address, followed by `problem`. */
  readonly why: string
  /** True if the JournalNode answered that it is not formatted. */
  readonly isBlank: boolean
  /** Present if the caller lacks the right to ask. */
  readonly isDenied?: true
  /**
   * If the JournalNode is unformatted, the reason that it gave for not having restored its journal
   * yet.
   */
  readonly waitsFor?: string
}

export interface PeerTools {
  readonly client: IpcClient
  readonly fetch: SegmentFetch
  readonly signal: AbortSignal
}

/**
 * Queries one peer for the state that is needed to restore a journal. With `newestCount`, the peer
 * may leave out all segments but that many of the newest.
 */
export async function askPeer(
  tools: PeerTools,
  address: Address,
  { journalId, nameServiceId }: Pick<JournalPeers, 'journalId' | 'nameServiceId'>,
  newestCount?: number,
): Promise<PeerJournal | SilentPeer> {
  const request = { jid: { identifier: journalId }, nameServiceId }
  try {
    const { client, signal } = tools
    const options = { rpcTimeoutMs: RPC_TIMEOUT_MS, connectTimeoutMs: CONNECT_TIMEOUT_MS, signal }
    const { getJournalState, getEditLogManifest } = QJournalProtocol
    const asked = client.call(address, getJournalState, request, options)
    const state = await asked.catch(unlessLacking)
    const list =
      state === undefined ? InterQJournalProtocol.getEditLogManifestFromJournal : getEditLogManifest
    const ask = (sinceTxId: number, inProgressOk: boolean) =>
      client.call(address, list, { ...request, sinceTxId, inProgressOk, newestCount }, options)
    const { httpPort, fromURL } = state ?? (await ask(0, false))
    const web = fromURL === undefined ? { httpPort } : { httpPort, fromURL }
    const url = webUrlOf(address, web)
    const reported = await fetchStorageInfo(tools, address, request, url)
    const epochs = await fetchEpochs(tools, url, journalId)
    const manifest = await wholeManifest(ask)
    const { committedTxnId: committedTxid = 0, logs } = manifest
    const { writerEpoch } = epochs
    const promisedEpoch = state?.lastPromisedEpoch ?? epochs.promisedEpoch
    if (promisedEpoch === undefined) throw new PeerAnswerError('did not report its promised epoch')
    const layoutVersion =
      reported.layoutVersion ?? (await fetchLayoutVersion(tools, url, journalId, logs))
    const info = { ...reported, layoutVersion }
    return { address, info, promisedEpoch, writerEpoch, committedTxid, logs, web }
  } catch (error) {
    return silent(address, error)
  }
}

/**
 * Lists all segments of another JournalNode.
 *
 * Hadoop's JournalNode fails with "Invalid log manifest" if an old writer left an in-progress
 * segment behind. The request is then repeated, starting at the next segment, whose first txid is
 * in the error message. It is safe to skip the leftover segment, because a majority has finalized
 * its edits. If the leftover segment extends past that txid, this function fails until the log is
 * rolled.
 *
 * Finalized segments are requested last, so that a segment that is finalized between two requests
 * is not missed.
 */
export async function wholeManifest(
  ask: (
    sinceTxid: number,
    inProgressOk: boolean,
  ) => Promise<Pick<GetEditLogManifestResponse, 'manifest'>>,
): Promise<RemoteEditLogManifest> {
  let sinceTxid = 0
  for (let count = 0; ; count++) {
    try {
      const { manifest } = await ask(sinceTxid, true)
      if (sinceTxid === 0) return manifest
      const begun = manifest.logs.filter(({ isInProgress }) => isInProgress)
      const finalized = (await ask(0, false)).manifest
      return { ...finalized, logs: finalized.logs.concat(begun) }
    } catch (error) {
      const nextTxid = behindLeftOver(error)
      if (nextTxid === undefined || nextTxid <= sinceTxid || count >= LEFT_OVER_MAX) throw error
      sinceTxid = nextTxid
    }
  }
}

const LEFT_OVERS = {
  /**
   * Matches Hadoop's error for a leftover in-progress segment that overlaps a later segment.
   * Captures the first txid of the later segment.
   */
  alone: /Invalid log manifest \(log \[\d+-\S* \(in-progress\)\] overlaps \[(\d+)/,
  /**
   * Matches Hadoop's error for a leftover in-progress segment that overlaps its own finalized copy.
   * Captures the last txid of the finalized copy.
   */
  oneOfSeveral: /Invalid log manifest \(log \[\d+,(\d+)\] overlaps \[\d+-\S* \(in-progress\)\]/,
}

/**
 * Parses Hadoop's "Invalid log manifest" error. Returns the txid from which to ask again in order
 * to skip the leftover in-progress segment, or undefined for any other error.
 */
function behindLeftOver(error: unknown): number | undefined {
  if (!(error instanceof RemoteException)) return undefined
  const beginTxid = LEFT_OVERS.alone.exec(error.message)?.[1]
  if (beginTxid !== undefined) return Number(beginTxid)
  const endTxid = LEFT_OVERS.oneOfSeveral.exec(error.message)?.[1]
  return endTxid === undefined ? undefined : Number(endTxid) + 1
}

function silent(address: Address, error: unknown): SilentPeer {
  const known = [IpcError, RemoteException, FetchError, PeerAnswerError]
  if (!known.some(kind => error instanceof kind)) throw error
  const isBlank = error instanceof RemoteException && error.className === JAVA_CLASSES.notFormatted
  const text = error instanceof RemoteException ? error.shortMessage : (error as Error).message
  const problem = isBlank ? 'is not formatted' : text
  const waitsFor = isBlank ? waitsForIn(text) : undefined
  const found = { address, problem, why: `${formatAddress(address)}: ${problem}`, isBlank }
  if (isDenial(error)) return { ...found, isDenied: true }
  return waitsFor === undefined ? found : { ...found, waitsFor }
}

/**
 * Requests a manifest from another JournalNode with InterQJournalProtocol. Hadoop 2.10 lacks that
 * protocol, so QJournalProtocol is the fallback.
 */
export async function manifestOf(
  client: IpcClient,
  address: Address,
  request: GetEditLogManifestRequest,
  options: CallOptions,
): Promise<GetEditLogManifestResponse> {
  const { getEditLogManifestFromJournal } = InterQJournalProtocol
  try {
    return await client.call(address, getEditLogManifestFromJournal, request, options)
  } catch (error) {
    if (!isLacking(error)) throw error
    return client.call(address, QJournalProtocol.getEditLogManifest, request, options)
  }
}

function unlessLacking(error: unknown): undefined {
  if (!isLacking(error)) throw error
}

function isLacking(error: unknown): boolean {
  return error instanceof RemoteException && LACKS.test(error.className)
}

class PeerAnswerError extends Error {
  override readonly name = 'PeerAnswerError'
}

/**
 * Reads a peer's storage info. Hadoop before 3.5 has no call for that (HDFS-16690). For those
 * versions, a request with a wrong namespace is sent on purpose, and the ids are parsed from the
 * error message. That message does not include the layout version.
 */
async function fetchStorageInfo(
  tools: PeerTools,
  address: Address,
  request: { readonly jid: { readonly identifier: string } },
  url: string,
): Promise<Omit<StorageInfo, 'layoutVersion'> & { readonly layoutVersion?: number }> {
  const { client, signal } = tools
  const options = { rpcTimeoutMs: RPC_TIMEOUT_MS, signal }
  try {
    return await client.call(address, InterQJournalProtocol.getStorageInfo, request, options)
  } catch (error) {
    if (!isLacking(error)) throw error
  }
  const journalUrl = `${url}/getJournal?jid=${encodeURIComponent(request.jid.identifier)}`
  const refusal = await fetchRefusalText(
    tools,
    `${journalUrl}&segmentTxId=1&storageInfo=0%3A0%3A0%3A-`,
  )
  const plain = refusal.replace(/&apos;|&#39;/g, "'")
  const found = /namespaceId '(-?\d+) and clusterId '(.+?)' but/.exec(plain)
  if (found?.[2] === undefined) {
    throw new PeerAnswerError(`did not report its namespace (${refusal.slice(0, 200)})`)
  }
  const [, namespaceId = '', clusterID = ''] = found
  const { getJournalCTime } = QJournalProtocol
  const made = await client.call(address, getJournalCTime, request, options).catch(unlessLacking)
  const cTime = made?.resultCTime ?? (await fetchCreationTime(tools, url, namespaceId))
  return { namespceID: Number(namespaceId), clusterID, cTime }
}

/** Reads the namespace's creation time from the peer's metrics (HDFS-16461). */
async function fetchCreationTime(
  tools: PeerTools,
  url: string,
  namespaceId: string,
): Promise<number> {
  const text = String((await fetchBean(tools, url, 'JournalNodeInfo'))['StorageInfos'])
  const found = new RegExp(`CreationTime=(\\d+), NamespaceId=${namespaceId}\\b`).exec(text)
  if (found !== null) return Number(found[1])
  throw new PeerAnswerError('its metrics do not include the creation time of the namespace')
}

/**
 * Reads a peer's layout version from the header of its newest segment. The restored VERSION file
 * needs the real value, because a NameNode refuses a rollback if that file has a newer layout than
 * its own. If the peer has no segments, any layout version will do.
 */
async function fetchLayoutVersion(
  tools: PeerTools,
  url: string,
  journalId: string,
  logs: readonly RemoteEditLog[],
): Promise<number> {
  for (const { startTxId } of logs.toReversed()) {
    const segment = `${url}/getJournal?jid=${encodeURIComponent(journalId)}&segmentTxId=${startTxId}`
    try {
      const head = await fetchFirstBytes(tools, segment)
      return new DataView(head.buffer, head.byteOffset, head.length).getInt32(0)
    } catch (error) {
      if (!(error instanceof FetchError && isRefusalOfSegment(error))) throw error
    }
  }
  return OLD_LAYOUT
}

async function fetchFirstBytes({ fetch, signal }: PeerTools, url: string): Promise<Uint8Array> {
  let head: Uint8Array = new Uint8Array(0)
  const enough = new AbortController()
  const limits = {
    timeoutMs: RPC_TIMEOUT_MS,
    bytesMax: SEGMENT_BYTES_MAX,
    signal: AbortSignal.any([signal, enough.signal]),
  }
  try {
    await fetch(url, limits, bytes => {
      head = joinBytes([head, bytes])
      if (head.length >= HEADER_BYTES) enough.abort('the header is here')
      return Promise.resolve()
    })
  } catch (error) {
    if (head.length < HEADER_BYTES) throw error
  }
  if (head.length >= HEADER_BYTES) return head
  throw new PeerAnswerError(`${url} gave ${head.length} bytes, too few for a segment header`)
}

async function fetchRefusalText({ fetch, signal }: PeerTools, url: string): Promise<string> {
  const limits = { timeoutMs: RPC_TIMEOUT_MS, bytesMax: JMX_BYTES_MAX, signal }
  try {
    await fetch(url, limits, () => Promise.resolve())
    return 'it served a caller of another namespace'
  } catch (error) {
    if (error instanceof FetchError && error.status === 403) return error.message
    throw error
  }
}

/**
 * Reads the promised epoch and the writer epoch of another JournalNode from its `/jmx` metrics. No
 * RPC call reports the writer epoch.
 */
async function fetchEpochs(
  tools: PeerTools,
  url: string,
  journalId: string,
): Promise<{ readonly writerEpoch: number; readonly promisedEpoch: number | undefined }> {
  const bean = await fetchBean(tools, url, `Journal-${journalId}`)
  const [writerEpoch, promisedEpoch] = ['LastWriterEpoch', 'LastPromisedEpoch'].map(name => {
    const value = bean[name]
    return typeof value === 'number' ? value : undefined
  })
  if (writerEpoch !== undefined) return { writerEpoch, promisedEpoch }
  throw new PeerAnswerError(`its metrics (${url}/jmx) do not include LastWriterEpoch`)
}

/** Reads a bean through the connection that downloads segments. A missing bean is empty. */
export async function fetchBean(
  { fetch, signal }: PeerTools,
  url: string,
  name: string,
): Promise<Bean> {
  const parts: string[] = []
  const decoder = new TextDecoder()
  const limits = { timeoutMs: RPC_TIMEOUT_MS, bytesMax: JMX_BYTES_MAX, signal }
  await fetch(
    beanUrl(url, journalNodeBean(name)),
    { ...limits, mayEndWithConnection: true },
    bytes => {
      parts.push(decoder.decode(bytes, { stream: true }))
      return Promise.resolve()
    },
  )
  return parseBean(parts.join('')) ?? {}
}
