import { askHttp, HttpError } from '@baton/runtime'
import type { HttpAccess } from '@baton/runtime'

const ANSWER_BYTES_MAX = 64 * 1024

/** The values of a journal that only `/jmx` has. Hadoop caches them for up to ten seconds. */
export interface JournalBean {
  /**
   * True if the JournalNode has written nothing since its start. It then has no open segment,
   * because every segment begins with an edit.
   */
  readonly wasRestarted: boolean
  readonly writerEpoch: number
  /** Always false for Hadoop's JournalNode, which does not report it. */
  readonly isDiskFull: boolean
}

/** Reads a journal's bean at the web address `url`. Resolves to undefined if that fails. */
export async function fetchJournalBean(
  web: HttpAccess,
  url: string,
  journalId: string,
  withinMs: number,
): Promise<JournalBean | undefined> {
  const query = encodeURIComponent(`Hadoop:service=JournalNode,name=Journal-${journalId}`)
  try {
    const limits = { withinMs, bytesMax: ANSWER_BYTES_MAX }
    const { text } = await askHttp(web, `${url}/jmx?qry=${query}`, limits)
    const [batchCount, writerEpoch, diskFull] = [
      'BatchesWritten',
      'LastWriterEpoch',
      'DiskFull',
    ].map(name => new RegExp(`"${name}"\\s*:\\s*(\\d+)`).exec(text)?.[1])
    if (batchCount === undefined) return undefined
    return {
      wasRestarted: batchCount === '0',
      writerEpoch: Number(writerEpoch),
      isDiskFull: diskFull === '1',
    }
  } catch (error) {
    if (error instanceof HttpError) return undefined
    throw error
  }
}
