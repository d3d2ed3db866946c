/*
 * Decides whether the controller may kill its NameNode. Every kill goes through `reasonToKill`.
 *
 * Freezing a NameNode with SIGSTOP can be undone, so the controller does that on a mere suspicion.
 * After a kill, a large NameNode needs half an hour to load its namespace and receive block
 * reports. So a kill requires one of the proofs below, and must make the cluster more available.
 *
 * | the NameNode is          | the proof                                                        |
 * | frozen, and was replaced | A majority of the JournalNodes has promised an epoch above the   |
 * |                          | NameNode's own, or the breadcrumb names only other NameNodes.    |
 * |                          | If its own epoch is unknown, a newer one counts only once the    |
 * |                          | breadcrumb names another NameNode first.                         |
 * | frozen, and can never    | It would have exited by itself, or would at its next write, and  |
 * | continue safely          | might confirm a change before that (`lease/unsynced-edits.ts`).  |
 * | hung                     | Requests or edits are stuck (`hang-verdict.ts`), and another     |
 * |                          | NameNode and its controller can take over now.                   |
 *
 * During a pause only the first two rows apply. A NameNode that has reported that it is a standby is
 * never frozen, and one that has confirmed that to its successor is continued. One that was replaced
 * but still runs can step down until its lease runs out.
 */
export interface KillFacts {
  /** An epoch above the NameNode's own that a majority of the JournalNodes has promised. */
  readonly newerEpoch?: number | undefined
  /**
   * The id of the NameNode that has replaced ours. Set only if the breadcrumb was just read, and
   * names that NameNode and not ours.
   */
  readonly successorId?: string | undefined
  /** True if the NameNode could confirm a change and then lose it, whenever it continued. */
  readonly cannotContinue?: boolean
  /** Present only if the NameNode is proven to hang. All other facts are about a frozen NameNode. */
  readonly hung?: { readonly proof: string; readonly hasSuccessor: boolean }
  readonly isPaused?: boolean
}

/**
 * Returns the reason to kill the NameNode as a log message, or undefined if it must not be killed.
 */
export function reasonToKill(facts: KillFacts): string | undefined {
  const { newerEpoch, successorId, cannotContinue, hung, isPaused = false } = facts
  if (newerEpoch !== undefined) {
    return `it was replaced: a majority of the JournalNodes has promised the newer epoch ${newerEpoch}`
  }
  if (successorId !== undefined) return `it was replaced: the breadcrumb names ${successorId}`
  if (cannotContinue === true) {
    return 'it could not write to a majority of the JournalNodes within dfs.qjournal.write-txns.timeout.ms. If it continued, it could confirm a change and then lose it'
  }
  return !isPaused && hung?.hasSuccessor === true ? hung.proof : undefined
}
