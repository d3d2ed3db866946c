/**
 * Selects the segments, and the JournalNodes to read them from, starting at a given txid (Java
 * `JournalSet.chainAndMakeRedundantStreams`).
 *
 * All finalized copies of a segment are identical, and they take precedence over in-progress copies
 * with the same first txid. Among in-progress copies, the longest is tried first.
 *
 * An in-progress copy may end with abandoned edits of an old writer. Reading is safe because:
 *
 * - Copies with the same first txid agree as far as each goes. A writer sends a second op only
 *   after a majority has the start op, so the next writer recovers that segment. The start op is
 *   the same for every writer.
 * - `startLogSegment(n)` is sent only after a majority finalized the segment up to n - 1. Edits in
 *   an in-progress copy at or after the start of a later segment were therefore abandoned.
 * - A txn that was committed before the query is on one of the answering nodes, in a copy of its
 *   own segment. It is therefore never read from an earlier segment.
 *
 * The last point needs the committed txid from **before** the query, because a late answer may know
 * of newer edits than the other answers list. See `asKnownBefore`.
 */
import type { RemoteEditLogManifest } from '@baton/hadoop'
import { maxOf } from '@baton/runtime'

export interface NodeManifest {
  readonly node: number
  readonly manifest: RemoteEditLogManifest
}

/** One JournalNode's copy of a segment, which may be read up to `endTxid`. */
export interface SegmentSource {
  readonly node: number
  readonly endTxid: number
}

/**
 * A segment to read, with the JournalNodes' copies of it in the order in which the reader tries
 * them.
 */
export interface SourcedSegment {
  readonly startTxid: number
  readonly isInProgress: boolean
  /** The last txid of the copy that is tried first, which is `sources[0]`. */
  readonly endTxid: number
  readonly sources: readonly SegmentSource[]
}

export interface Selection {
  readonly segments: readonly SourcedSegment[]
  /** The first txid of a gap in the log, or undefined if there is no gap. */
  readonly missingTxid: number | undefined
}

interface Copy extends SegmentSource {
  readonly startTxid: number
  readonly isInProgress: boolean
}

/**
 * Selects the segments that a reader must read, starting at `sinceTxid`. If `onlyDurable` is true,
 * an in-progress segment is read only up to the committed txid.
 */
export function selectSegments(
  manifests: readonly NodeManifest[],
  sinceTxid: number,
  onlyDurable: boolean,
): Selection {
  const byStart = new Map<number, Copy[]>()
  const copies = manifests.flatMap(manifest => listCopies(manifest, onlyDurable))
  for (const copy of copies) {
    byStart.set(copy.startTxid, [...(byStart.get(copy.startTxid) ?? []), copy])
  }
  const segments: SourcedSegment[] = []
  let nextTxid = sinceTxid
  const starts = [...byStart.keys()].sort((a, b) => a - b)
  for (const [at, startTxid] of starts.entries()) {
    const usable = byStart.get(startTxid)?.map(copy => withoutGivenUp(copy, starts[at + 1]))
    const segment = selectSegment(startTxid, usable ?? [])
    if (segment === undefined || segment.endTxid < nextTxid) continue
    if (startTxid > nextTxid) return { segments, missingTxid: nextTxid }
    segments.push(segment)
    nextTxid = segment.endTxid + 1
  }
  return { segments, missingTxid: undefined }
}

function listCopies({ node, manifest }: NodeManifest, onlyDurable: boolean): readonly Copy[] {
  const committedTxid = manifest.committedTxnId ?? -1
  return manifest.logs.map(({ startTxId: startTxid, endTxId, isInProgress = false }) => {
    const isBound = isInProgress && onlyDurable
    const endTxid = isBound ? Math.min(endTxId, committedTxid) : endTxId
    return { node, startTxid, endTxid, isInProgress }
  })
}

function withoutGivenUp(copy: Copy, nextStartTxid = Infinity): Copy {
  return copy.isInProgress ? { ...copy, endTxid: Math.min(copy.endTxid, nextStartTxid - 1) } : copy
}

/** Returns the highest committed txid in the manifests, or -1 if there is none. */
export function committedIn(manifests: readonly NodeManifest[]): number {
  return Math.max(-1, maxOf(manifests.map(({ manifest }) => manifest.committedTxnId ?? -1)))
}

/** Returns true if a reader that starts at `sinceTxid` would read from an in-progress segment. */
export function takesInProgress(manifests: readonly NodeManifest[], sinceTxid: number): boolean {
  return manifests
    .flatMap(manifest => listCopies(manifest, true))
    .some(({ isInProgress, endTxid }) => isInProgress && endTxid >= sinceTxid)
}

/**
 * Returns the manifests with their committed txid lowered to at most `committedTxid`, which is the
 * value that was known before the manifests were requested. A JournalNode that answers late may
 * report a newer committed txid. Trusting that txid could make a reader take abandoned edits from
 * the segments that another JournalNode listed earlier.
 */
export function asKnownBefore(
  manifests: readonly NodeManifest[],
  committedTxid: number,
): readonly NodeManifest[] {
  return manifests.map(({ node, manifest }) => {
    const { committedTxnId = -1 } = manifest
    const known = Math.min(committedTxnId, committedTxid)
    return { node, manifest: { ...manifest, committedTxnId: known } }
  })
}

function selectSegment(startTxid: number, copies: readonly Copy[]): SourcedSegment | undefined {
  const finalized = copies.filter(({ isInProgress }) => !isInProgress)
  const isInProgress = finalized.length === 0
  const sources = (isInProgress ? copies : finalized)
    .map(({ node, endTxid }) => ({ node, endTxid }))
    .sort((a, b) => b.endTxid - a.endTxid || a.node - b.node)
  const [first] = sources
  return first && { startTxid, isInProgress, endTxid: first.endTxid, sources }
}
