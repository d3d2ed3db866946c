import { InterQJournalProtocol, IpcError, RemoteException, type IpcClient } from '@baton/hadoop'
import { FetchError, type SegmentFetch } from '../../edit-log/http-get.ts'
import type { JournalNodeConfig } from '../journal-config.ts'
import type { JournalPeers } from './quorum-members.ts'

const FORBIDDEN = 403
const LOGIN_WITHIN_MS = 2_000

/**
 * Repeats a forbidden download once, after a login at the peers' RPC ports. A peer without an `HTTP/`
 * principal needs that login if its configuration does not name this host's address, and a recovery
 * has none.
 */
export function fetchAfterLogin(
  fetch: SegmentFetch,
  client: Pick<IpcClient, 'call'>,
  { peers, rpcAddress }: Pick<JournalNodeConfig, 'peers' | 'rpcAddress'>,
): SegmentFetch {
  return async (url, limits, onBytes) => {
    try {
      return await fetch(url, limits, onBytes)
    } catch (error) {
      if (!(error instanceof FetchError) || error.status !== FORBIDDEN) throw error
      const { hostname, searchParams } = new URL(url)
      const journalId = searchParams.get('jid') ?? ''
      // If the configuration names no peers, they most likely use this JournalNode's RPC port.
      const source = { host: hostname.replaceAll(/[[\]]/g, ''), port: rpcAddress.port }
      const guessed = { journalId, nameServiceId: undefined, all: [source] }
      const quorum = peers.find(one => one.journalId === journalId) ?? guessed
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
