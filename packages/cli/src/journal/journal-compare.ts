import { commandCompleter, completeFields } from '@baton/hadoop'
import { createHash } from 'node:crypto'
import { askPeer, FetchError, SegmentScanner, segmentUrl } from '@baton/journal'
import type { JournalPeers, PeerJournal, PeerTools } from '@baton/journal'
import { formatAddress, sleep } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import {
  findDifferences,
  isPurged,
  compareSegmentLists,
  silentProblems,
} from '@baton/journal/differences'
import type { Compared, Overview, Part, Problem, Range } from '@baton/journal/differences'
import { printJson, table } from '../shared/io/print.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { askAll, selectJournal, withTools } from './journal-run.ts'
import type { JournalRun } from './journal-run.ts'

const TIMEOUT_MS = 60_000
const SEGMENT_BYTES_MAX = 2 ** 40
/**
 * How long to wait before a segment that seems to be missing is checked again. JournalNodes start
 * and finalize a segment at slightly different times, so the difference may be temporary.
 */
const RECHECK_DELAY_MS = 2_000

/** `baton journal compare`: checks that all JournalNodes hold the same edits, byte for byte. */
export async function compare(run: JournalRun): Promise<number> {
  const { io, options } = run
  const peers = await selectJournal(run)
  const { segments, problems } = await withTools(run, async tools => {
    const { ranges, problems: missing } = await listSegments(run, tools, peers)
    const compared: Compared[] = []
    const reading = { tools, peers, isPurgedNow: purgeCheck(tools, peers) }
    for (const range of ranges) {
      if (!options.json) io.progress(`reading ${range.firstTxid}-${range.lastTxid}\n`)
      compared.push(await compareRange(reading, range))
    }
    const differences = findDifferences(compared, peers.all.length)
    const complete = commandCompleter(run.conf, peers.nameServiceId)
    const all = [...missing, ...differences].map(one => completeFields(complete, one, ['advice']))
    return { segments: compared, problems: all }
  })
  if (options.json) printJson(io, { segments, problems })
  else {
    io.stdout(table([['SEGMENT', 'JOURNALNODES', 'EDITS'], ...segments.map(formatRow)]))
    io.stdout(problems.map(describe).join(''))
  }
  return problems.length === 0 ? EXIT.ok : EXIT.problem
}

/**
 * Lists the edit log segments of all JournalNodes. If a JournalNode seems to lack edits, it may
 * only be lagging, so the segments are listed again after a delay. Edits are reported as missing
 * only if they were already committed at the first listing and are still absent at the second.
 */
async function listSegments(
  run: JournalRun,
  tools: PeerTools,
  peers: JournalPeers,
): Promise<Overview> {
  const first = await listSegmentsOnce(tools, peers)
  if (first.problems.every(({ segment }) => segment === undefined)) return first
  run.io.progress(
    'the segment lists differ: checking again, because the log may just have been rolled\n',
  )
  await sleep(run.runtime.clock, RECHECK_DELAY_MS)
  return listSegmentsOnce(tools, peers, first.committedTxid)
}

async function listSegmentsOnce(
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
): Promise<Part | undefined> {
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
      hashedBytes = hashUpTo(hash, pieces, hashedBytes, scanner.finish().endBytes)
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

function describe({ journalNode, segment, problem, advice }: Problem): string {
  const where = segment === undefined ? journalNode : `${journalNode}: segment ${segment}`
  return `PROBLEM: ${where} ${problem}\n  ${advice}\n`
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

function formatRow({ firstTxid, lastTxid, isInProgress, parts }: Compared): readonly string[] {
  const nodes = parts.map(({ journalNode }) => journalNode).join(', ')
  const read = parts.filter(({ digest }) => digest !== undefined)
  const whole = read.filter(({ problem }) => problem === undefined)
  const unreadCount = parts.length - read.length
  const damagedCount = read.length - whole.length
  const versionCount = new Set(whole.map(({ digest }) => digest)).size
  const wrong = [
    ...(unreadCount > 0 ? [`NOT READ from ${unreadCount}`] : []),
    ...(damagedCount > 0 ? [`DAMAGED on ${damagedCount}`] : []),
    ...(versionCount > 1 ? [`DIFFERENT (${versionCount} versions)`] : []),
  ]
  const verdict = parts.length === 1 ? 'only one copy' : 'the same'
  const segment = isInProgress
    ? `${firstTxid}-${lastTxid}, in progress`
    : `${firstTxid}-${lastTxid}`
  return [segment, nodes, wrong.length > 0 ? wrong.join(', ') : verdict]
}
