/** Builds the `/getJournal` URLs at which JournalNodes serve segments (`GetJournalEditServlet`). */
import type { NamespaceInfo } from '@baton/hadoop'
import { formatAddress, type Address } from '@baton/runtime'

/** The HTTP endpoint as reported by `getJournalState` and `getEditLogManifest`. */
export interface HttpEndpoint {
  readonly httpPort: number
  readonly fromURL?: string
}

/** Returns the address of a JournalNode's web port as `scheme://host:port`. */
export function webUrlOf(
  { host }: Address,
  { httpPort: port, fromURL = '' }: HttpEndpoint,
): string {
  const scheme = fromURL.startsWith('https:') ? 'https' : 'http'
  return `${scheme}://${formatAddress({ host, port })}`
}

export interface SegmentOwner {
  readonly journalId: string
  readonly namespace: Pick<NamespaceInfo, 'storageInfo'>
}

/**
 * Builds the URL from which a segment can be downloaded. The scheme and port are those that the
 * JournalNode reported. The host is the one from the caller's configuration, because a JournalNode
 * with several addresses may report one that the caller cannot reach. Returns undefined if the
 * JournalNode has no HTTP port. Without `inProgressOk`, the JournalNode serves only a finalized file,
 * also if an in-progress remnant lies beside it.
 */
export function segmentUrl(
  host: string,
  { httpPort, fromURL }: HttpEndpoint,
  { journalId, namespace }: SegmentOwner,
  segmentTxid: number,
  inProgressOk = true,
): string | undefined {
  const said = fromURL === undefined ? undefined : /^(https?):\/\/.*:(\d+)\/?$/.exec(fromURL)
  const scheme = said?.[1] ?? 'http'
  const port = said?.[2] ?? httpPort
  if (Number(port) <= 0) return undefined
  const { layoutVersion, namespceID, cTime, clusterID } = namespace.storageInfo
  const storageInfo = `${layoutVersion}:${namespceID}:${cTime}:${clusterID}`
  const literal = host.includes(':') ? `[${host}]` : host
  return (
    `${scheme}://${literal}:${port}/getJournal?jid=${encodeURIComponent(journalId)}` +
    `&segmentTxId=${segmentTxid}&storageInfo=${encodeURIComponent(storageInfo)}` +
    `&inProgressOk=${inProgressOk}`
  )
}
