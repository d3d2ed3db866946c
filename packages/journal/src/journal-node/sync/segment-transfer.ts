/** Downloads segments from other JournalNodes into `edits.sync`, from where they are installed. */
import type { SegmentFetch } from '../../edit-log/http-get.ts'
import type { StagedSegment } from '../storage/jn-format.ts'
import type { JNStorage } from '../storage/jn-storage.ts'

/** The size limit of a download. NameNodes roll their logs long before a segment is this large. */
const SEGMENT_BYTES_MAX = 64 * 1024 ** 3
/** The download fails after this long without data (Hadoop's `dfs.edit.log.transfer.timeout`). */
const SILENCE_MS_MAX = 30_000

/** Downloads a segment. It is verified and synced later, when it is installed. */
export async function stageSegment(
  { fetch, signal }: { readonly fetch: SegmentFetch; readonly signal: AbortSignal },
  storage: JNStorage,
  url: string,
  segment: StagedSegment,
  progress?: { segmentHas(bytes: number): void; received(bytes: number): void },
): Promise<void> {
  const file = await storage.stage(segment)
  try {
    const onLength = (bytes: number): void => progress?.segmentHas(bytes)
    const limits = { timeoutMs: SILENCE_MS_MAX, bytesMax: SEGMENT_BYTES_MAX, signal, onLength }
    await fetch(url, limits, async bytes => {
      await file.append(bytes)
      progress?.received(bytes.length)
    })
  } finally {
    await file.close()
  }
}
