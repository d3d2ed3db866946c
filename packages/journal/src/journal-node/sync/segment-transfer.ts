/** Downloads segments from other JournalNodes into `edits.sync`, from where they are installed. */
import type { SegmentFetch } from '../../edit-log/http-get.ts'
import type { JNStorage } from '../storage/jn-storage.ts'
import type { StagedSegment } from '../storage/segment-staging.ts'

/** The size limit of a download. NameNodes roll their logs long before a segment is this large. */
const SEGMENT_BYTES_MAX = 64 * 1024 ** 3
/** The download fails after this long without data (Hadoop's `dfs.edit.log.transfer.timeout`). */
const SILENCE_MS_MAX = 30_000

/**
 * Downloads, verifies and syncs a segment. Returns what is wrong with the peer's copy, or undefined
 * if it is good. Rejects with a `FetchError` if the peer does not deliver it.
 */
export function stageSegment(
  { fetch, signal }: { readonly fetch: SegmentFetch; readonly signal: AbortSignal },
  storage: JNStorage,
  url: string,
  segment: StagedSegment,
  progress?: { segmentHas(bytes: number): void; received(bytes: number): void },
): Promise<string | undefined> {
  const onLength = (bytes: number): void => progress?.segmentHas(bytes)
  const limits = { timeoutMs: SILENCE_MS_MAX, bytesMax: SEGMENT_BYTES_MAX, signal, onLength }
  return storage.stage(segment, append =>
    fetch(url, limits, async bytes => {
      await append(bytes)
      progress?.received(bytes.length)
    }),
  )
}
