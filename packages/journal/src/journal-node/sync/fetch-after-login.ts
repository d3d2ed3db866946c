import { InterQJournalProtocol, IpcError, RemoteException, type IpcClient } from '@baton/hadoop'
import { FetchError, type SegmentFetch } from '../../edit-log/http-get.ts'
import type { JournalPeers } from './quorum-members.ts'

const FORBIDDEN = 403
const LOGIN_WITHIN_MS = 2_000

/**
 * Repeats a forbidden download once, after a login at the peers' RPC ports. A peer without an `HTTP/`
 * principal recognizes a host behind NAT only by such a login, and a recovery has none.
 */
export function fetchAfterLogin(
  fetch: SegmentFetch,
  client: Pick<IpcClient, 'call'>,
  quorums: readonly JournalPeers[],
): SegmentFetch {
  return async (url, limits, onBytes) => {
    try {
      return await fetch(url, limits, onBytes)
    } catch (error) {
      if (!(error instanceof FetchError) || error.status !== FORBIDDEN) throw error
      const jid = new URL(url).searchParams.get('jid')
      const quorum = quorums.find(({ journalId }) => journalId === jid)
      if (quorum === undefined) throw error
      await logInAt(quorum, client, limits.signal)
      return fetch(url, limits, onBytes)
    }
  }
}

async function logInAt(
  { journalId, nameServiceId, all }: JournalPeers,
  client: Pick<IpcClient, 'call'>,
  signal: AbortSignal,
): Promise<void> {
  const method = InterQJournalProtocol.getEditLogManifestFromJournal
  const request = {
    jid: { identifier: journalId },
    nameServiceId,
    sinceTxId: Number.MAX_SAFE_INTEGER,
  }
  const options = { rpcTimeoutMs: LOGIN_WITHIN_MS, connectTimeoutMs: LOGIN_WITHIN_MS, signal }
  const calls = all.map(address =>
    client.call(address, method, request, options).catch((error: unknown) => {
      // Only the login matters. If it has failed, the second download reports the refusal.
      if (!(error instanceof IpcError) && !(error instanceof RemoteException)) throw error
    }),
  )
  await Promise.all(calls)
}
