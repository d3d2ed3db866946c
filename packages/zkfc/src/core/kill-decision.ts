/*
 * Decides whether the controller may kill its NameNode. Every kill goes through `reasonToKill`.
 *
 * A freeze can be undone, so a suspicion is enough for it. A kill costs a large NameNode half an
 * hour of loading and block reports, so it needs a proof, and it must help somebody.
 *
 * | the NameNode is          | the proof                                                        |
 * | frozen, and was replaced | A majority of the JournalNodes has promised an epoch above the   |
 * |                          | NameNode's own, or the breadcrumb names only other NameNodes.    |
 * | frozen, and clients are  | Requests from other hosts have waited in its sockets for 20 s,   |
 * | stuck on it              | and another NameNode says that it is active.                     |
 * | hung                     | Requests or edits are stuck (`hang-verdict.ts`), and another     |
 * |                          | NameNode and its controller can take over now.                   |
 *
 * A NameNode that does not answer is not taken for an active one. When two of three hosts are down,
 * the frozen NameNode is the only one left, and killing it would help nobody.
 *
 * During a pause only the first row applies. A NameNode that has reported that it is a standby is
 * never frozen, and one that was replaced but still runs can step down until its lease runs out.
 */
export interface KillFacts {
  readonly isPaused: boolean
  /** Absent unless this controller has frozen the NameNode because its lease ran out. */
  readonly frozen?: FrozenFacts
  /** Absent unless the NameNode is proven to hang. */
  readonly hung?: { readonly proof: string; readonly hasSuccessor: boolean }
}

export interface FrozenFacts {
  /** An epoch above the NameNode's own that a majority of the JournalNodes has promised. */
  readonly newerEpoch?: number | undefined
  /** The NameNode that the breadcrumb names, if it was just read and does not name ours. */
  readonly successorId?: string | undefined
  /** Absent unless the NameNode's sockets and the other NameNodes were just checked. */
  readonly clients?: { readonly waitingMs: number; readonly isAnotherActive: boolean }
}

const CLIENTS_WAITING_MS_MAX = 20_000

/** Returns the reason for the log, or undefined if the NameNode must not be killed. */
export function reasonToKill({ isPaused, frozen = {}, hung }: KillFacts): string | undefined {
  const { newerEpoch, successorId, clients } = frozen
  if (newerEpoch !== undefined) {
    return `it was replaced: a majority of the JournalNodes has promised the newer epoch ${newerEpoch}`
  }
  if (successorId !== undefined) return `it was replaced: the breadcrumb names ${successorId}`
  if (isPaused) return undefined
  if (clients?.isAnotherActive === true && clients.waitingMs >= CLIENTS_WAITING_MS_MAX) {
    const seconds = Math.round(clients.waitingMs / 1000)
    return `clients have waited for it for ${seconds} s while it was frozen, and another NameNode is active`
  }
  return hung?.hasSuccessor === true ? hung.proof : undefined
}
