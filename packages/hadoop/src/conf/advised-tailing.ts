/** The settings that keep a busy standby close to the active NameNode. `operation.md` compares them. */

/**
 * A period of 0 keeps a core busy, and a long one falls behind, because one attempt fetches at most
 * 5,000 edits. The JournalNodes need the first key too.
 */
export const IN_PROGRESS_TAILING: ReadonlyMap<string, string> = new Map([
  ['dfs.ha.tail-edits.in-progress', 'true'],
  ['dfs.ha.tail-edits.period', '100ms'],
])

/**
 * For older releases of Hadoop, and only for clusters that write all the time. Each roll is a write, so an idle
 * NameNode would no longer survive a brief loss of its JournalNodes. Hadoop 2 accepts no units.
 */
export const FREQUENT_ROLLS: ReadonlyMap<string, string> = new Map([
  ['dfs.ha.tail-edits.in-progress', 'false'],
  ['dfs.ha.log-roll.period', '10'],
  ['dfs.ha.tail-edits.period', '2'],
])

/**
 * Before 3.5, a failover can make such a standby mark appended blocks as corrupt (HDFS-17453). Before
 * 3.4, it can also exit if a JournalNode lags (HDFS-16689).
 */
export function isInProgressTailingSafe(hadoopVersion: string | undefined): boolean {
  const [major = 0, minor = 0] = hadoopVersion?.split('.').map(Number) ?? []
  return major > 3 || (major === 3 && minor >= 5)
}
