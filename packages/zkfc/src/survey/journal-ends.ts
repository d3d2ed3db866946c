/** Asks the JournalNodes where their edits end, and keeps asking those that are absent. */
import { IpcError, RemoteException, unlessOfPeer } from '@baton/hadoop'
import type { IpcClient } from '@baton/hadoop'
import { formatAddress, isSilence, maxOf, sleep } from '@baton/runtime'
import type { Address, Clock } from '@baton/runtime'
import { isHeldByMajority, isMajorityAbsent } from '../core/edit-log/mark.ts'
import type { JournalEnd } from '../core/edit-log/mark.ts'
import type { SurveyedQuorum } from './surveyed-quorum.ts'

const CONNECT_MS = 2000
const CALL_MS_MIN = 5000
/** A NameNode tries a closed port again after a second, so this controller is never the slower one. */
const AGAIN_MS = 500
/** An older refusal does not show that the JournalNode is still absent. */
const FRESH_MS = 100
/** A silent JournalNode gets at least this long to answer after a majority has. */
const TOGETHER_MS = 1000
const UNANSWERED_CODES = ['refused', 'connectTimeout', 'timeout', 'closed', 'reset']

export interface JournalSources {
  readonly clock: Clock
  readonly ipc: IpcClient
  readonly journal: SurveyedQuorum
}

interface EndsQuery {
  /** The last txid of a JournalNode whose edits end earlier is reported as `sinceTxid - 1`. */
  readonly sinceTxid: number
  /** An answer that reaches this txid may be too low. */
  readonly wantedTxid: number
  /** How long absent JournalNodes are asked again, and the answers of a majority wait for the others. */
  readonly limitMs: number
}

/** Resolves as soon as a majority has the wanted txid, so that a lost host delays nothing. */
export async function askJournalEnds(
  s: JournalSources,
  query: EndsQuery,
): Promise<readonly JournalEnd[]> {
  const { clock, journal } = s
  const done = new AbortController()
  const ends = journal.journalNodes.map(absentEnd)
  /** When the last call to each JournalNode ended. */
  const triedMs = ends.map(() => -Infinity)
  let endMs = clock.now() + query.limitMs
  const endIfKnown = (isLate = clock.now() >= endMs): void => {
    const isCurrent = triedMs.every((ms, at) => !ends[at]?.isAbsent || ms >= clock.now() - FRESH_MS)
    // A first call runs to its own end, because only its error tells whose obstacle it has met.
    const hasTriedAll = !triedMs.includes(-Infinity)
    const isComplete = isMajorityAbsent(ends) ? isLate && hasTriedAll : isLate || isCurrent
    if (isComplete || isHeldByMajority(ends, query.wantedTxid)) done.abort()
  }
  let cancel = clock.after(query.limitMs, () => endIfKnown(true))
  const keepAsking = async (address: Address, at: number): Promise<void> => {
    while (!done.signal.aborted) {
      const end = await askEnd(s, address, query)
      const wasMajorityAbsent = isMajorityAbsent(ends)
      ends[at] = end
      triedMs[at] = clock.now()
      // JournalNodes often return together, and the one that completes a majority is only the first.
      if (wasMajorityAbsent && !isMajorityAbsent(ends) && endMs < clock.now() + TOGETHER_MS) {
        endMs = clock.now() + TOGETHER_MS
        cancel()
        cancel = clock.after(TOGETHER_MS, () => endIfKnown(true))
      }
      endIfKnown()
      if (!end.isAbsent) return
      await sleep(clock, AGAIN_MS, done.signal)
    }
  }
  await new Promise((resolve, reject) => {
    done.signal.addEventListener('abort', resolve)
    Promise.all(journal.journalNodes.map(keepAsking)).then(resolve, reject)
  })
  cancel()
  return [...ends]
}

/** Resolves as soon as a majority of the JournalNodes is not absent. */
export function askPresence(s: JournalSources, limitMs: number): Promise<readonly JournalEnd[]> {
  const sinceTxid = Number.MAX_SAFE_INTEGER
  return askJournalEnds(s, { sinceTxid, wantedTxid: 0, limitMs })
}

function absentEnd(address: Address): JournalEnd {
  return { name: formatAddress(address), lastTxid: undefined, isAbsent: true }
}

/**
 * Hadoop's JournalNode scans its open segment to list it, so that is asked for only if necessary.
 * A JournalNode that merely knows a txid to be committed counts too, because a recovery with it
 * fails rather than drop that txid (`QuorumJournalManager.recoverUnclosedSegment`).
 */
async function askEnd(
  { ipc, journal }: JournalSources,
  address: Address,
  { sinceTxid, wantedTxid, limitMs }: EndsQuery,
): Promise<JournalEnd> {
  const name = formatAddress(address)
  // An attempt to connect that began while the host was down says nothing about the present.
  const limits = {
    rpcTimeoutMs: Math.max(limitMs, CALL_MS_MIN),
    connectTimeoutMs: CONNECT_MS,
    isUrgent: true,
  }
  const ask = async (inProgressOk: boolean): Promise<number> => {
    const query = { sinceTxId: sinceTxid, inProgressOk }
    const { logs, committedTxnId = 0 } = await journal.askManifest(ipc, address, query, limits)
    return maxOf([sinceTxid - 1, committedTxnId, ...logs.map(({ endTxId }) => endTxId)])
  }
  try {
    const txid = await ask(false).catch((error: unknown) => {
      // A host that was restored from a snapshot resets the connection that was open before.
      if (error instanceof IpcError && error.code === 'reset') return ask(false)
      throw error
    })
    return { name, lastTxid: txid >= wantedTxid ? txid : await ask(true) }
  } catch (error) {
    return showsAbsence(error) ? absentEnd(address) : { name, lastTxid: unlessOfPeer(error) }
  }
}

/** False if the obstacle may be this controller's own, such as a denial, a lookup or a login. */
function showsAbsence(error: unknown): boolean {
  if (error instanceof RemoteException) {
    return error.className.endsWith('.JournalNotFormattedException')
  }
  if (!(error instanceof IpcError)) return false
  return UNANSWERED_CODES.includes(error.code) || isSilence(error.cause)
}
