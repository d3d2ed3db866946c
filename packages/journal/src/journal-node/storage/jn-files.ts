/** The names and formats of a JournalNode's files, which are identical to Hadoop's. */
import { joinBytes } from '@baton/runtime'
import { decodePaxosData, encodePaxosData, INVALID_TXID, ProtocolError } from '@baton/hadoop'
import type { PersistedRecoveryPaxosData } from '@baton/hadoop'
import type { Segment } from '../../core/journal-node/inputs-and-effects.ts'

export const LOCK_FILE = 'in_use.lock'
export const VERSION_FILE = 'VERSION'
export const PROMISED_FILE = 'last-promised-epoch'
export const WRITER_FILE = 'last-writer-epoch'
export const COMMITTED_FILE = 'committed-txid'
/** Only Baton has this file: see `overwritten-record.ts`. */
export const OVERWRITTEN_FILE = 'overwritten-segment'
export const PAXOS_DIRECTORY = 'paxos'
/** The name that the old `current` directory has while an upgrade is in progress. */
export const PREVIOUS_TMP = 'previous.tmp'
/**
 * The directory for segments that are downloaded from other JournalNodes, until they are installed.
 */
export const STAGING_DIRECTORY = 'edits.sync'

/** The suffix of a segment that was moved aside because it held no txn. */
export const EMPTY = '.empty'
/** The suffix of a damaged segment. */
export const CORRUPT = '.corrupt'
/** The suffix of a segment that was discarded by a rollback. */
export const TRASH = '.trash'
/** The suffix that Baton 0.6 gave to an in-progress segment that reached into a later one. */
export const OVERLAPPED = '.overlapped'
/** The suffix that a purge by Hadoop's JournalNode gives to in-progress segments. */
export const STALE = '.stale'
/** The suffix of an in-progress segment with edits that the copy which replaced it lacks. */
export const SUPERSEDED = '.superseded'
/** The suffixes that JournalNodes give to in-progress segments, and that a purge removes. */
const ASIDE = new Set([EMPTY, CORRUPT, TRASH, STALE, OVERLAPPED, SUPERSEDED])
/** With a number, this takes the place of `SUPERSEDED` if those edits were committed. */
export const CONFLICT = '.conflict'

export function isConflictName(name: string): boolean {
  return /^edits_inprogress_\d+\.conflict\.\d+$/.test(name)
}

const TXID_DIGITS = 19

/** The parsed name of an edit log file. */
export type EditsFile =
  | { readonly kind: 'finalized'; readonly firstTxid: number; readonly lastTxid: number }
  | { readonly kind: 'inProgress'; readonly firstTxid: number }
  /** A segment that was downloaded for a recovery but is not installed yet. */
  | { readonly kind: 'fetched'; readonly firstTxid: number; readonly name: string }
  /** A download that is not complete yet. */
  | { readonly kind: 'part'; readonly firstTxid: number; readonly name: string }
  /** A file that was moved aside. `lastTxid` is undefined if the segment was in progress. */
  | {
      readonly kind: 'aside'
      readonly firstTxid: number
      readonly lastTxid: number | undefined
      readonly suffix: string
    }

export function finalizedName(firstTxid: number, lastTxid: number): string {
  return `edits_${digits(firstTxid)}-${digits(lastTxid)}`
}

export function inProgressName(firstTxid: number): string {
  return `edits_inprogress_${digits(firstTxid)}`
}

export function segmentName({ firstTxid, lastTxid = firstTxid, isInProgress }: Segment): string {
  return isInProgress ? inProgressName(firstTxid) : finalizedName(firstTxid, lastTxid)
}

export function fetchedName(firstTxid: number, epoch: number): string {
  return `${inProgressName(firstTxid)}.epoch=${epoch}`
}

export function partName(firstTxid: number, epoch: number): string {
  return `${fetchedName(firstTxid, epoch)}.part`
}

/**
 * Returns the name under which an in-progress segment is copied. It is that of an incomplete download
 * in an epoch that no writer has, so the next startup removes the file if a crash leaves it behind.
 */
export function copyName(firstTxid: number): string {
  return partName(firstTxid, 0)
}

function digits(txid: number): string {
  return String(txid).padStart(TXID_DIGITS, '0')
}

/** Parses the name of an edit log file. Returns undefined for any other name. */
export function parseEditsName(name: string): EditsFile | undefined {
  const found = /^edits_(?:(\d+)-(\d+)|inprogress_(\d+))(\..*)?$/.exec(name)
  if (found === null) return undefined
  const isInProgress = found[3] !== undefined
  const firstTxid = Number(found[3] ?? found[1])
  const lastTxid = isInProgress ? undefined : Number(found[2])
  const suffix = found[4]
  if (!Number.isSafeInteger(firstTxid) || !Number.isSafeInteger(lastTxid ?? 0)) return undefined
  if (lastTxid !== undefined && lastTxid < firstTxid) return undefined
  if (suffix === undefined) {
    if (lastTxid === undefined) return { kind: 'inProgress', firstTxid }
    return { kind: 'finalized', firstTxid, lastTxid }
  }
  // Only a rollback renames a finalized segment. Any unknown suffix marks an operator's copy.
  if (isInProgress ? ASIDE.has(suffix) : suffix === TRASH)
    return { kind: 'aside', firstTxid, lastTxid, suffix }
  const fetched = /^\.epoch=\d{1,15}(\.part)?$/.exec(suffix)
  if (!isInProgress || fetched === null) return undefined
  return { kind: fetched[1] === undefined ? 'fetched' : 'part', firstTxid, name }
}

const FIXED_NAMES: ReadonlySet<string> = new Set([
  PAXOS_DIRECTORY,
  ...[VERSION_FILE, PROMISED_FILE, WRITER_FILE, COMMITTED_FILE, OVERWRITTEN_FILE].flatMap(at => [
    at,
    `${at}.tmp`,
  ]),
])

/** True if a journal would read, replace or purge an entry of `current` that has this name. */
export function isJournalName(name: string): boolean {
  return FIXED_NAMES.has(name) || parseEditsName(name) !== undefined
}

export function encodeEpoch(epoch: number): Uint8Array {
  return new TextEncoder().encode(`${epoch}\n`)
}

/** Parses an epoch file. Returns undefined if its content is invalid. */
export function decodeEpoch(bytes: Uint8Array): number | undefined {
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)
  if (!/^\d{1,16}\s*$/.test(text)) return undefined
  const epoch = Number(text)
  return Number.isSafeInteger(epoch) ? epoch : undefined
}

const COMMITTED_BYTES = 8
const UINT32 = 0x1_0000_0000

export function encodeCommitted(txid: number): Uint8Array {
  const bytes = new Uint8Array(COMMITTED_BYTES)
  new DataView(bytes.buffer).setBigInt64(0, BigInt(txid))
  return bytes
}

/**
 * Decodes the file `committed-txid`. The file is never synced, so a crash may leave it with invalid
 * content. The committed txid is then unknown, and `INVALID_TXID` is returned.
 */
export function decodeCommitted(bytes: Uint8Array | undefined): number {
  if (bytes?.length !== COMMITTED_BYTES) return INVALID_TXID
  const view = new DataView(bytes.buffer, bytes.byteOffset, COMMITTED_BYTES)
  const txid = view.getInt32(0) * UINT32 + view.getUint32(4)
  return Number.isSafeInteger(txid) && txid >= 0 ? txid : INVALID_TXID
}

/**
 * The size limit of an encoded recovery decision. Decisions are never longer, so their length
 * prefix is always a one-byte varint.
 */
const PAXOS_BYTES_MAX = 127

/**
 * Encodes a recovery decision in the format of Hadoop's Paxos files: a protobuf message with a
 * length prefix, followed by the same data as text (`TextFormat`) for human readers.
 */
export function encodePaxosFile(data: PersistedRecoveryPaxosData): Uint8Array {
  const message = encodePaxosData(data)
  const { startTxId, endTxId, isInProgress } = data.segmentState
  const text = [
    '',
    'segmentState {',
    `  startTxId: ${startTxId}`,
    `  endTxId: ${endTxId}`,
    `  isInProgress: ${isInProgress}`,
    '}',
    `acceptedInEpoch: ${data.acceptedInEpoch}`,
    '',
    '',
  ].join('\n')
  return joinBytes([Uint8Array.of(message.length), message, new TextEncoder().encode(text)])
}

/** Parses a recovery decision. Returns undefined if the content is invalid. */
export function decodePaxosFile(bytes: Uint8Array): PersistedRecoveryPaxosData | undefined {
  const length = bytes[0] ?? 0
  if (length > PAXOS_BYTES_MAX || bytes.length < 1 + length) return undefined
  try {
    return decodePaxosData(bytes.subarray(1, 1 + length))
  } catch (error) {
    if (error instanceof ProtocolError) return undefined
    throw error
  }
}
