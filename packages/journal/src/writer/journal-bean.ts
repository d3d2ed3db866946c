import { journalNodeBean, parseJournalBean, readBean } from '@baton/hadoop'
import type { HttpAccess } from '@baton/runtime'

/** The values of a journal that only `/jmx` has. Hadoop caches them for up to ten seconds. */
export interface JournalBean {
  /**
   * True if the JournalNode has written nothing since its start. It then has no open segment,
   * because every segment begins with an edit. One that has left an overwritten segment counts too.
   */
  readonly wasRestarted: boolean
  /** True if it has noticed that its open segment was overwritten. Hadoop's never does. */
  readonly hasLeftSegment: boolean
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
  const query = journalNodeBean(`Journal-${journalId}`)
  const { bean } = await readBean({ access: web, url }, query, withinMs)
  const { hasMetrics, batchCount, hasLeftSegment, writerEpoch, isDiskFull } = parseJournalBean(bean)
  if (!hasMetrics) return undefined
  return {
    wasRestarted: batchCount === 0 || hasLeftSegment,
    hasLeftSegment,
    writerEpoch,
    isDiskFull,
  }
}
