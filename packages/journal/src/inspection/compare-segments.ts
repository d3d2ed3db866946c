/** Lists the segments of all JournalNodes, and hashes each JournalNode's copy. */
import { createHash } from 'node:crypto'
import { atMost, formatAddress } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { askPeer } from '../journal-node/sync/journal-peers.ts'
import { FetchError } from '../edit-log/http-get.ts'
import { SegmentScanner } from '../edit-log/segment-scanner.ts'
import { segmentUrl } from '../core/edit-log/segment-url.ts'
import type { JournalPeers } from '../journal-node/sync/quorum-members.ts'
import type { PeerJournal, PeerTools } from '../journal-node/sync/journal-peers.ts'
import { isPurged, compareSegmentLists, silentProblems } from '../core/journal-differences.ts'
import type { Compared, Overview, HashedRange, Range } from '../core/journal-differences.ts'
import { mapConcurrently } from '../map-concurrently.ts'
import { askAll } from './ask-all.ts'

const TIMEOUT_MS = 60_000
/** Each JournalNode serves this many downloads at once, beside its writer. */
const SEGMENTS_AT_ONCE = 8
/** Fewer of them may be large, so that the reads leave the disk to the writer. */
const LARGE_SEGMENTS_AT_ONCE = 2
const SMALL_SEGMENT_TXNS_MAX = 5_000
const SEGMENT_BYTES_MAX = 2 ** 40

export async function listSegmentsOnce(
  tools: PeerTools,
  peers: JournalPeers,
  dueTxid?: number,
): Promise<Overview> {
  const answers = await askAll(tools, peers)
  const silent = answers.filter(answer => 'why' in answer)
  const answered = answers.filter(answer => 'info' in answer)
  const quorum = { answered, size: answers.length }
  const overview = compareSegmentLists(dueTxid === undefined ? quorum : { ...quorum, dueTxid })
  return {
    ...overview,
    problems: [...silentProblems(silent, answers.length), ...overview.problems],
  }
}

interface Reading {
  readonly tools: PeerTools
  readonly peers: JournalPeers
  readonly isPurgedNow: (address: Address, firstTxid: number) => Promise<boolean>
}

/**
 * Returns a function that tells whether a JournalNode has purged a segment that it no longer serves.
 * One new list of its segments answers this for all segments of the same purge.
 */
function purgeCheck(tools: PeerTools, peers: JournalPeers): Reading['isPurgedNow'] {
  const lists = new Map<Address, PeerJournal>()
  return async (address, firstTxid) => {
    const known = lists.get(address)
    if (known !== undefined && isPurged(known, firstTxid)) return true
    const now = await askPeer(tools, address, peers)
    if ('why' in now) return false
    lists.set(address, now)
    return isPurged(now, firstTxid)
  }
}

/** Hashes all copies of the ranges, and calls `onRange` before each range. */
export function compareRanges(
  tools: PeerTools,
  peers: JournalPeers,
  ranges: readonly Range[],
  onRange: (range: Range) => void,
): Promise<readonly Compared[]> {
  const reading = { tools, peers, isPurgedNow: purgeCheck(tools, peers) }
  const asLarge = atMost(LARGE_SEGMENTS_AT_ONCE)
  return mapConcurrently(ranges, Array.from({ length: SEGMENTS_AT_ONCE }), range => {
    onRange(range)
    const compare = (): Promise<Compared> => compareRange(reading, range)
    return range.lastTxid - range.firstTxid < SMALL_SEGMENT_TXNS_MAX ? compare() : asLarge(compare)
  })
}

async function compareRange(
  reading: Reading,
  { firstTxid, lastTxid, isInProgress, holders }: Range,
): Promise<Compared> {
  const parts = await Promise.all(
    holders.map(peer => hashCopy(reading, peer, { firstTxid, lastTxid })),
  )
  const there = parts.filter(part => part !== undefined)
  return { firstTxid, lastTxid, isInProgress, parts: there }
}

/**
 * Downloads an edit log segment from one JournalNode and computes its hash. Returns undefined if
 * the JournalNode has purged the segment since it was listed.
 */
async function hashCopy(
  { tools, peers, isPurgedNow }: Reading,
  { address, info, web }: PeerJournal,
  { firstTxid, lastTxid }: { readonly firstTxid: number; readonly lastTxid: number },
): Promise<HashedRange | undefined> {
  const journalNode = formatAddress(address)
  const owner = { journalId: peers.journalId, namespace: { storageInfo: info } }
  const url = segmentUrl(address.host, web, owner, firstTxid) ?? ''
  const scanner = new SegmentScanner(firstTxid, lastTxid)
  const hash = createHash('sha256')
  let hashedBytes = 0
  const limits = { timeoutMs: TIMEOUT_MS, bytesMax: SEGMENT_BYTES_MAX, signal: tools.signal }
  const pieces: Uint8Array[] = []
  try {
    await tools.fetch(url, limits, bytes => {
      pieces.push(bytes)
      scanner.push(bytes)
      // Hash only up to the end of the last complete edit log op. The bytes of an incomplete op
      // stay in `pieces` until the rest arrives.
      hashedBytes = hashUpTo(hash, pieces, hashedBytes, scanner.endBytes)
      return Promise.resolve()
    })
  } catch (error) {
    if (!(error instanceof FetchError)) throw error
    if (error.status === 404 && (await isPurgedNow(address, firstTxid))) return undefined
    return { journalNode, problem: `was not read: ${error.message}` }
  }
  const { lastTxid: found, why } = scanner.finish()
  const digest = hash.digest('hex')
  if (found === lastTxid) return { journalNode, digest }
  const problem = `is intact only up to txid ${found}, then it ${why ?? 'ends'}`
  return { journalNode, digest, problem }
}

/**
 * Adds the buffered bytes in `pieces` to `hash`, up to the offset `endBytes` in the segment, and
 * removes those bytes from `pieces`. Returns the offset up to which the segment is now hashed.
 */
function hashUpTo(
  hash: ReturnType<typeof createHash>,
  pieces: Uint8Array[],
  hashedBytes: number,
  endBytes: number,
): number {
  let at = hashedBytes
  for (let piece = pieces[0]; piece !== undefined && at < endBytes; piece = pieces[0]) {
    const taken = Math.min(piece.length, endBytes - at)
    hash.update(piece.subarray(0, taken))
    at += taken
    if (taken === piece.length) pieces.shift()
    else pieces[0] = piece.subarray(taken)
  }
  return at
}
